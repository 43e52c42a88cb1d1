import type { Profile } from './profile';
import { debian12, debian13 } from './profile-debian';
import { el8 } from './profile-el8';
import { el9 } from './profile-el9';
import { rhel9 } from './profile-rhel9';
import { ubuntu24, ubuntu24Isc } from './profile-ubuntu24';

/** The machines that a lab can be made of, by name. */
export const profiles = {
  debian12,
  debian13,
  el8,
  rhel9,
  el9,
  ubuntu24,
  'ubuntu24-isc': ubuntu24Isc,
} as const satisfies Record<string, Profile>;

/** The name of a profile. */
export type ProfileName = keyof typeof profiles;

/** Whether there is a profile of that name. */
export function isProfile(name: string): name is ProfileName {
  return Object.hasOwn(profiles, name);
}
