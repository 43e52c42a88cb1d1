import { drbdFeature } from './drbd/options';
import { drbdStorage } from './drbd/storage';
import { extraVipsFeature } from './extra-vips/options';
import { retirableAddresses } from './extra-vips/retire';
import type { Feature, RetirableOption, StorageFeature } from './feature';
import { sharesFeature } from './shares/options';
import { retirableShares } from './shares/retire';
import { unitsFeature } from './units/options';
import { retirableUnits } from './units/retire';

/** In the order of their resources in the configuration. */
export const features: readonly Feature[] = [extraVipsFeature, sharesFeature, unitsFeature, drbdFeature];

export const storageFeature: StorageFeature = drbdStorage;

/** In the order in which messages name them. */
export const retirableOptions: readonly RetirableOption[] = [retirableShares, retirableUnits, retirableAddresses];
