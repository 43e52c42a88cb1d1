import type { Accounts } from '../../host/accounts';
import { address, fields, line, listOf, mapOf, number, optional } from '../../host/files/shape';
import type { OwnAddress } from './node-record';
import type { NamedInterfaces } from './origin';

// The parts of these records that the nodes also send each other.

export const versionsFields = { xcatVersion: line, distribution: optional(line), databaseVersion: optional(line) };
export const ownersFields = { users: listOf(number), groups: listOf(number) };
export const accountsShape = fields<Accounts>({ users: mapOf(number), groups: mapOf(number) });
export const addressShape = fields<OwnAddress>({ nic: line, ip: address, prefix: number });
export const interfacesShape = fields<NamedInterfaces>({ dhcp: line, dns: optional(line), networks: listOf(line) });
