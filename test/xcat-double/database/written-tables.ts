/** The tables that this process has changed, or has had the daemon change. */
export const writtenTables = new Set<string>();
