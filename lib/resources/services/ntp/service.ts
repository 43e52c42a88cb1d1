import { type Service, unitFields } from '../service';

export const ntp: Service = {
  ...unitFields({
    debian: ['chrony', 'ntpsec', 'ntp'],
    redHat: ['chronyd', 'ntpd'],
    suse: ['chronyd', 'ntpd'],
    unknown: ['chronyd', 'chrony', 'ntpd', 'ntp', 'ntpsec'],
  }),
  family: 'network',
  supervisor: 'node',
};
