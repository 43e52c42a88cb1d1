import { isUtf8 } from 'node:buffer';

/**
 * Tags such as UUID=… name a block device for mount(8), but the Filesystem agent takes them for paths and fails to start. This file
 * translates them to the links that udev keeps in /dev/disk.
 */
const tagPattern = /^(UUID|LABEL|PARTUUID|PARTLABEL|ID)=(.*)$/is;

/** Whether the text has the form TAG=VALUE, with a valid value or not. */
export function isDeviceTag(text: string): boolean {
  return tagPattern.test(text);
}

/** The link in /dev/disk that a tag names, spelled as in fstab or by blkid or lsblk. Undefined for anything but a valid tag. */
export function devicePathOfTag(text: string): string | undefined {
  const [, tag, written] = tagPattern.exec(text) ?? [];
  if (tag === undefined || written === undefined || /\p{Cc}/u.test(written)) return undefined;
  const value = unquoted(written);
  if (value === undefined) return undefined;
  const kind = tag.toLowerCase();
  const name = linkName(kind, decoded(value));
  return name === undefined || /^\.{0,2}$/.test(name) ? undefined : `/dev/disk/by-${kind}/${name}`;
}

/** Removes enclosing quotes. Returns undefined if the opening quote is not closed at the very end, as in a whole line of blkid's output. */
function unquoted(written: string): string | undefined {
  if (!/^["']/.test(written)) return written;
  const [, double, single] = /^(?:"((?:[^"\\]|\\.)*)"|'([^']*)')$/.exec(written) ?? [];
  return double ?? single;
}

/** One character for each byte: escapes stand for bytes, and a label need not be valid UTF-8. */
type Bytes = string;

/** fstab has \040, udev and lsblk \x20; blkid puts a backslash before shell characters, and writes other bytes than ASCII as M-x. */
const escapes = /\\([0-3][0-7]{2})|\\x([0-9a-fA-F]{2})|\\([ \\"'$`<>])|((?:M-(?:\^[@-_]|\\?[ -~])){2,})/g;

function decoded(value: string): Bytes {
  const byte = (digits: string, base: number): Bytes => String.fromCharCode(Number.parseInt(digits, base));
  return Buffer.from(value)
    .toString('latin1')
    .replace(escapes, (whole: string, octal?: string, hex?: string, literal?: string) => {
      if (octal !== undefined) return byte(octal, 8);
      if (hex !== undefined) return byte(hex, 16);
      return literal ?? fromMetaNotation(whole);
    });
}

/** Decodes blkid's M-x notation. Text that could be part of an ordinary label, as in LVM-VM-01, is left unchanged. */
function fromMetaNotation(text: string): Bytes {
  const bytes = text.replace(/M-(?:\^([@-_])|\\?([ -~]))/g, (_whole: string, control?: string, plain = '') =>
    String.fromCharCode(0x80 + (control === undefined ? plain.charCodeAt(0) : control.charCodeAt(0) - 0x40)),
  );
  return /^[\w.-]+$/.test(text) || !isUtf8(Buffer.from(bytes, 'latin1')) ? text : bytes;
}

function linkName(kind: string, value: Bytes): string | undefined {
  if (!kind.endsWith('uuid')) return udevEncoded(value);
  if (!/^[\w.:-]+$/.test(value)) return undefined;
  // udev writes real UUIDs and partition ids in lower case, but not the serial numbers that FAT and NTFS use as UUIDs.
  const isLowerCase = kind === 'partuuid' || /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.test(value);
  return isLowerCase ? value.toLowerCase() : value;
}

/** Matches what looks like a UTF-8 sequence, or else one byte that udev does not allow in a name. */
const unsafe = /[\xc0-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf7][\x80-\xbf]{3}|[^\w#+.:=@-]/g;

/** udev keeps letters, digits, #+-.:=@_ and valid UTF-8, and writes every other byte as \xNN. */
function udevEncoded(value: Bytes): string {
  return value.replace(unsafe, (found: Bytes) => {
    const bytes = Buffer.from(found, 'latin1');
    return bytes.length > 1 && isUtf8(bytes) ? bytes.toString() : bytes.toString('hex').replace(/../g, '\\x$&');
  });
}
