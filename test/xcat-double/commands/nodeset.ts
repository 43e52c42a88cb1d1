import { copyFileSync, existsSync, mkdirSync } from 'node:fs';
import type { Database, Row } from '../database/database';
import { siteValues } from '../database/site';
import { type Boot, bootMethods, FACING, writeBootFiles } from '../services/boot-files';
import { localAddresses, resolve } from '../system/addresses';
import { networkOf } from '../system/ipv4';
import { attributeReader, serverAddress } from './boot-attributes';
import type { Context } from './command';
import { makeDhcp } from './makedhcp';
import { expandNoderange, InvalidNoderange } from './noderange';

const [KERNEL, INITRD, ROOT_IMAGE] = ['kernel', 'initrd-stateless.gz', 'rootimg.cpio.gz'];

/** `nodeset noderange STATE[,STATE...] | stat`: what the nodes boot next. */
export async function setNextBoot(context: Context): Promise<void> {
  const { args, database, output } = context;
  const [range = '', state = ''] = args.filter((arg) => !arg.startsWith('-'));
  if (!/^((osimage(=.+)?|boot|shell|standby|runcmd=.+)(,.+)?|stat)$/.test(state))
    return output.error(`Unknown state ${state} requested`);
  const nodes = await expandNoderange(database, range).catch((error: unknown) => {
    if (!(error instanceof InvalidNoderange)) throw error;
    output.plainError(error.message);
    return [];
  });
  const site = await siteValues(database);
  const attributes = await attributeReader(database);
  const done: string[] = [];
  for (const node of nodes) {
    try {
      const own = attributes(node);
      output.data(
        `${node}: ${state === 'stat' ? own.currstate || 'offline' : await setNode(database, site, own, state)}`,
      );
      done.push(node);
    } catch (error) {
      output.error(`${node}: ${(error as Error).message}`);
    }
  }
  if (state === 'stat' || done.length === 0 || /0|n/i.test(site.get('dhcpsetup') ?? '')) return;
  await makeDhcp({ ...context, args: [done.join(',')] });
}

/** Writes one node's files and its row of the chain table; returns its new state. */
async function setNode(database: Database, site: ReadonlyMap<string, string>, own: Row, steps: string) {
  const [asked = '', ...rest] = steps.split(',');
  const { node = '', netboot = '' } = own;
  const method = bootMethods[netboot];
  if (!method) throw new Error(`Unable to identify plugin for this command, check relevant tables: noderes.netboot`);
  const address = await resolve(node);
  if (!address) throw new Error('xCAT unable to resolve IP');
  // The first one, which is the host's own even while it holds a virtual address.
  const facing = localAddresses().find(
    (one) => networkOf(one.address, one.netmask) === networkOf(address, one.netmask),
  );
  if (!facing) throw new Error(`The IP address of node ${node} is in an undefined subnet`);
  const tftpDirectory = site.get('tftpdir') || '/tftpboot';
  const name = asked.startsWith('osimage') ? (asked.split('=')[1] ?? own.provmethod ?? '') : undefined;
  const image = name === undefined ? undefined : await publishImage(database, name, tftpDirectory);
  const state = image
    ? `${installs(image) ? 'install' : 'netboot'} ${image.osvers}-${image.osarch}-${image.profile}`
    : asked;
  writeBootFiles(method, tftpDirectory, {
    node,
    address,
    arch: own.arch ?? '',
    state,
    facing: facing.address,
    tftpServer: (await serverAddress(own.tftpserver, own.xcatmaster)) ?? facing.address,
    httpPort: site.get('httpport') || '80',
    ...(state !== 'boot' && { linux: image ? await linuxOf(site, own, image) : genesis(state) }),
  });
  const currchain = rest.join(',') || (image && installs(image) ? 'boot' : '');
  await database.put('chain', { node }, { currstate: state, ...(currchain && { currchain }) });
  if (name) await database.put('nodetype', { node }, { provmethod: name });
  return state;
}

const installs = (image: Row) => image.provmethod === 'install';

function genesis(state: string): NonNullable<Boot['linux']> {
  const commandLine = `quiet xcatd=${FACING}:3001 destiny=${state}`;
  return { kernel: 'xcat/genesis.kernel.x86_64', initrd: 'xcat/genesis.fs.x86_64.gz', commandLine };
}

/** Copies an image's kernel and initrd to the tftp directory; returns its attributes. */
async function publishImage(database: Database, name: string, tftpDirectory: string): Promise<Row> {
  const rowOf = async (table: string) => (await database.rows(table)).find(({ imagename }) => imagename === name);
  const definition = await rowOf('osimage');
  if (!definition) throw new Error(`Cannot find the OS image ${name} in the osimage table.`);
  const image = { ...definition, ...(await rowOf('linuximage')) };
  if (installs(image)) return image;
  const missing = [KERNEL, INITRD, ROOT_IMAGE].find((file) => !existsSync(`${image.rootimgdir}/${file}`));
  if (missing) throw new Error(`Did you run "genimage" and "packimage"? ${image.rootimgdir}/${missing} is missing`);
  const directory = `${tftpDirectory}/xcat/osimage/${name}`;
  mkdirSync(directory, { recursive: true });
  for (const file of [KERNEL, INITRD]) copyFileSync(`${image.rootimgdir}/${file}`, `${directory}/${file}`);
  return image;
}

async function linuxOf(site: ReadonlyMap<string, string>, own: Row, image: Row): Promise<NonNullable<Boot['linux']>> {
  const httpPort = site.get('httpport') || '80';
  const imageServer = (await serverAddress(own.nfsserver, own.tftpserver, own.xcatmaster)) ?? FACING;
  const directory = `xcat/osimage/${image.imagename}`;
  if (installs(image)) {
    const commandLine = `quiet inst.ks=http://${imageServer}:${httpPort}/install/autoinst/${own.node}`;
    return { kernel: `${directory}/vmlinuz`, initrd: `${directory}/initrd.img`, commandLine };
  }
  const words = [
    `imgurl=http://${imageServer}:${httpPort}/${image.rootimgdir}/${ROOT_IMAGE}`,
    `XCAT=${(await serverAddress(own.xcatmaster)) ?? FACING}:${site.get('xcatdport') || 3001}`,
    `NODE=${own.node} FC=0 XCATHTTPPORT=${httpPort}`,
    own.addkcmdline,
    image.addkcmdline,
  ];
  return {
    kernel: `${directory}/${KERNEL}`,
    initrd: `${directory}/${INITRD}`,
    commandLine: words.filter(Boolean).join(' '),
  };
}
