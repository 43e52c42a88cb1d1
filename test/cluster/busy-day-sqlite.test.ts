import { busyDayTests } from './busy-day/rows';

// With SQLite, it is xcatd itself that waits for the disk.
busyDayTests('sqlite', ['pause-30s', 'slow-flushes', 'hung-xcatd']);
