import { chmodSync, chownSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname } from 'node:path';
import { localAddresses } from '../system/addresses';
import { networkOf } from '../system/ipv4';
import { pause } from '../system/pause';
import { mustRun as answerOf, run } from '../system/run';
import { type DhcpHost, type DhcpServer, setAside } from './dhcp-server';
import { type KeaClass, nodeClasses } from './kea-classes';
import {
  CONTROL_SOCKET,
  ddnsConfiguration,
  findReservation,
  type KeaConfiguration,
  keaConfiguration,
  type Reservation,
  withClasses,
  withoutHosts,
  withReservations,
} from './kea-conf';
import { KEY_ALGORITHM, KEY_NAME } from './omapi-key';
import { isActive, systemctl } from './service';
import { unitOf } from './unit-names';

/** The programs of Kea, with what xCAT calls them when it complains. */
const titles = { 'kea-dhcp4': 'Kea DHCPv4', 'kea-dhcp-ddns': 'Kea DHCP-DDNS' } as const;
type Part = keyof typeof titles;

const fileOf = (part: Part) => `/etc/kea/${part}.conf`;
const CONFIGURATION = fileOf('kea-dhcp4');
/** The accounts that the packages run Kea under. */
const accounts = ['kea', '_kea'];

/** The run time of the real command, apart from Kea's own work (ms). */
const REST_OF_NEW = 1200;

/** Kea: hosts are reservations in its configuration file. */
export function keaServer(secret: string): DhcpServer {
  const unit = unitOf('kea-dhcp4');
  const key = { name: KEY_NAME, algorithm: KEY_ALGORITHM.toUpperCase(), secret };

  async function change(how: (configuration: KeaConfiguration) => KeaConfiguration): Promise<void> {
    await write('kea-dhcp4', how(read()));
    await serve('kea-dhcp4');
  }

  return {
    async configure(setup, output) {
      await write('kea-dhcp4', keaConfiguration(setup), () => setAside(CONFIGURATION, output));
      await write('kea-dhcp-ddns', ddnsConfiguration(setup, key));
      await pause(REST_OF_NEW);
      for (const part of ['kea-dhcp-ddns', 'kea-dhcp4'] as const) {
        if (!(await systemctl('enable', unitOf(part)))) throw new Error(`Failed to enable ${unitOf(part)}.`);
        await serve(part);
      }
    },
    async mustRun() {
      if (!(await isActive(unit))) throw new Error(`${unit} is not running. Please start the Kea DHCP service.`);
    },
    put: (hosts) => change((configuration) => withHosts(configuration, hosts)),
    remove: (names) => change((configuration) => withoutHosts(configuration, names)),
    async lookUp(names) {
      const configuration = read();
      return names.map((name) => {
        const found = findReservation(configuration, name);
        return { address: found?.['ip-address'], mac: found?.['hw-address'] };
      });
    },
  };
}

/** Brings a part up with the configuration that has been written. systemd learns nothing of a reload. The DDNS server has no socket. */
async function serve(part: Part): Promise<void> {
  const unit = unitOf(part);
  if (part === 'kea-dhcp4' && (await isActive(unit)) && (await reload())) return;
  await systemctl('reset-failed', unit);
  if (!(await systemctl('restart', unit))) throw new Error(`Failed to restart ${unit}.`);
}

function withHosts(configuration: KeaConfiguration, hosts: readonly DhcpHost[]): KeaConfiguration {
  const own = localAddresses();
  const classesOf = (host: DhcpHost): KeaClass[] => {
    // The first one, which is the host's own even while it holds a virtual address.
    const facing = own.find(
      ({ address, netmask }) => networkOf(address, netmask) === networkOf(host.address ?? address, netmask),
    );
    return nodeClasses(host, facing?.address ?? '');
  };
  const names = hosts.map(({ name }) => name);
  return withClasses(withReservations(configuration, hosts.flatMap(reservation)), names, hosts.flatMap(classesOf));
}

/** A host without an address has no subnet, so it is silently skipped. */
function reservation({ name, mac, address, nextServer, state }: DhcpHost): Reservation[] {
  if (address === undefined) return [];
  const boot = { ...(nextServer && { 'next-server': nextServer }), ...(state === 'boot' && { 'boot-file-name': '' }) };
  return [{ hostname: name, 'hw-address': mac.toLowerCase(), 'ip-address': address, ...boot }];
}

function read(): KeaConfiguration {
  if (!existsSync(CONFIGURATION)) return { Dhcp4: { subnet4: [] } };
  return JSON.parse(readFileSync(CONFIGURATION, 'utf8')) as KeaConfiguration;
}

/** Installs a configuration once Kea has validated it, after calling `beforeReplacing`. */
async function write(part: Part, configuration: object, beforeReplacing = () => {}): Promise<void> {
  const candidate = `${fileOf(part)}.xcat.${process.pid}`;
  mkdirSync(dirname(candidate), { recursive: true });
  writeFileSync(candidate, `${JSON.stringify(configuration, undefined, 3)}\n`);
  try {
    const account = await keaAccount();
    if (account) chownSync(candidate, 0, account.group);
    chmodSync(candidate, account ? 0o640 : 0o644);
    if (part === 'kea-dhcp4') await passToPerl(candidate);
    await validate(part, candidate, account?.name);
    beforeReplacing();
    renameSync(candidate, fileOf(part));
  } catch (error) {
    rmSync(candidate, { force: true });
    throw error;
  }
}

/** Calls the method with which the real one checks a file, from a module that it loads anew for each command. */
async function passToPerl(file: string): Promise<void> {
  const call = 'print xCAT::DHCP::Backend::Kea->validate_dhcp4_config(shift)->{error}';
  const error = await answerOf('perl', ['-I/opt/xcat/lib/perl', '-MxCAT::DHCP::Backend::Kea', '-e', call, file]);
  if (error) throw new Error(error);
}

/** Runs Kea's check under the server's account. As root, it would accept files that the server cannot access. */
async function validate(part: Part, file: string, account: string | undefined): Promise<void> {
  const command = account ? ['runuser', '-u', account, '--', part, '-t', file] : [part, '-t', file];
  const [program = '', ...args] = command;
  const { code, stdout, stderr } = await run(program, args);
  if (code !== 0) throw new Error(`${titles[part]} configuration validation failed: ${stdout}${stderr}`.trim());
}

async function keaAccount(): Promise<{ name: string; group: number } | undefined> {
  for (const name of accounts) {
    if ((await run('getent', ['passwd', name])).code === 0) {
      return { name, group: Number(await answerOf('id', ['-g', name])) };
    }
  }
  return undefined;
}

/** Has the running server read its file again; false when it does not say that it has taken it. */
function reload(): Promise<boolean> {
  return new Promise((resolve) => {
    let answer = '';
    const socket = connect(CONTROL_SOCKET, () => socket.end(JSON.stringify({ command: 'config-reload' })));
    socket.on('data', (piece) => {
      answer += piece.toString();
    });
    socket.on('error', () => resolve(false));
    socket.on('close', () => resolve(/"result":\s*0\b/.test(answer)));
  });
}
