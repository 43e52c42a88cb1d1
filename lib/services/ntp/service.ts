import { runBy, type Service } from '../service';

export const ntp: Service = {
  ...runBy({
    debian: ['chrony', 'ntpsec', 'ntp'],
    redHat: ['chronyd', 'ntpd'],
    suse: ['chronyd', 'ntpd'],
    unknown: ['chronyd', 'chrony', 'ntpd', 'ntp', 'ntpsec'],
  }),
  family: 'network',
  supervisor: 'node',
};
