import { testHostFiles } from './host-files/scenario';

// The rows whose daemons use paths that xcat-shareddata attaches.
const names = ['makedns-makedhcp', 'xcatd', 'database', 'without-shared-data'];

testHostFiles('host-files-symlink', names, { attach: 'symlink', engine: 'postgresql' });
