import { sortedUnique } from '../../host/lists';
import { staticHostname } from '../../host/names/static-hostname';
import { canonicalIp } from '../../host/network/ip-address';
import { ownAddresses } from '../../host/network/own-addresses';
import { corosyncNodes } from '../../pacemaker/corosync';
import { virtualAddressesHere } from '../../vip/state';

/** Finds the hosts' names and addresses in a file. All addresses are searched for, so that a new one makes no file be read again. */
export function hostWords(): { readonly words: RegExp; readonly isOfHost: (word: string) => boolean } {
  const nodes = [staticHostname(), ...corosyncNodes().flatMap(({ name, address }) => [name, address])];
  const names = sortedUnique(nodes.flatMap((name) => name?.toLowerCase().replace(/^([a-z][^.]*)\..*/, '$1') ?? []));
  const virtual = virtualAddressesHere().map(({ ip }) => canonicalIp(ip));
  const own = [...names, ...ownAddresses().filter((ip) => !virtual.includes(ip) && !ip.startsWith('127.'))];
  const forms = [
    '\\d+(?:\\.\\d+){3}',
    '[\\da-f]{4}:[\\da-f]*:[\\da-f:]*[\\da-f]',
    ...names.map((name) => name.replace(/\W/g, '\\$&')),
  ];
  return {
    words: new RegExp(`(?<![a-z\\d])(?:${forms.join('|')})(?![a-z\\d])`, 'gi'),
    isOfHost: (word) => own.includes(word.includes(':') ? canonicalIp(word) : word.toLowerCase()),
  };
}
