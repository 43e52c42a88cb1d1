// Only a start reads pg_hba.conf, and it logs in the language of lc_messages. In every language, the log of a start that fails over that
// file ends with the same four entries:
//
//   LOG:  invalid authentication method "md6"           (a HINT may follow)
//   CONTEXT:  line 3 of configuration file "/etc/postgresql/15/main/pg_hba.conf"
//   FATAL:  could not load pg_hba.conf
//   LOG:  database system is shut down

/** Recognises that end by its shape. A reload, which the server survives, has LOG in place of FATAL. */
export function translatedHbaComplaint(log: string): Record<'what' | 'file' | 'line', string> | undefined {
  const entries = [...log.matchAll(/(\S+) ?: {2}(.*)/g)].map(([, label, text = '']) => ({ label, text }));
  const [context, fatal, shutDown] = entries.splice(-3);
  if (!context || !fatal || !shutDown) return undefined;
  if (!fatal.text.includes('pg_hba.conf') || [context.label, fatal.label].includes(shutDown.label)) return undefined;

  const cause = entries.findLast(({ label }) => label === shutDown.label || label === fatal.label);
  if (!cause || cause.label === fatal.label) return undefined;

  // Languages differ in their quotation marks, and in whether the file or the line comes first.
  const file = /\/[\w./+@-]+/.exec(context.text)?.[0];
  const line = file && /\d+/.exec(context.text.replace(file, ''))?.[0];
  return line ? { what: cause.text, file, line } : undefined;
}
