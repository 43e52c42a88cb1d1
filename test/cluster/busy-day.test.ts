import { busyDayTests } from './busy-day/rows';

// Slow is not dead: the pair waits out what a single host would wait out, and recovers from a standstill that does not end.
// ROWS=pause-30s,row-lock selects rows.
busyDayTests('postgresql');
