import { drbdFeature } from './drbd/options';
import { extraVipsFeature } from './extra-vips/options';
import type { Feature } from './feature';
import { sharesFeature } from './shares/options';
import { unitsFeature } from './units/options';

/** In the order of their resources in the configuration. */
export const features: readonly Feature[] = [extraVipsFeature, sharesFeature, unitsFeature, drbdFeature];
