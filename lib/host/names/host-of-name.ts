import { shortName } from './hosts-file';

/** What xCAT adds to a host's name for its further interfaces, as in mn2-ib0. */
const interfaceSuffix = /-(eth|en|ib|bond|br|vlan)\w*\d\w*$/;

/** The short name of the host that a name belongs to. An address stays whole. */
export function hostOfName(name: string): string {
  return shortName(name).replace(interfaceSuffix, '');
}
