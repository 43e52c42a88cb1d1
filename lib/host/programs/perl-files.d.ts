// Importing a Perl file gives its text. bunfig.toml arranges that for the executable, and the Makefile for build/js.

declare module '*.pl' {
  const text: string;
  export = text;
}

declare module '*.pm' {
  const text: string;
  export = text;
}
