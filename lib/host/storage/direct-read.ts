import { constants } from 'node:fs';

/** A device needs a buffer that is aligned to a page, which may have 64 KiB. */
const printDirectly = String.raw`
  my ($path, $flags, $part) = @ARGV;
  my ($size, $page) = (2 << 20, 1 << 16);
  sub fail { print STDERR "$path: $!\n"; exit 1 }
  sysopen(my $file, $path, $flags) or fail;
  vec(my $buffer, $size + $page, 8) = 0;
  my $start = $page - unpack('J', pack('p', $buffer)) % $page;
  while (my $length = sysread($file, $buffer, $size, $start) // fail) {
    print substr($buffer, $start, $length);
    last if $part eq 'start';
  }
  close STDOUT or fail;`;

/**
 * The command that prints a file, or its first 2 MiB, with O_DIRECT. dd is not used, because that of uutils (Ubuntu 26.04) does not align
 * its buffer.
 */
export function directReadCommand(path: string, part: 'all' | 'start'): [string, ...string[]] {
  return ['perl', '-e', printDirectly, path, String(constants.O_RDONLY | constants.O_DIRECT), part];
}
