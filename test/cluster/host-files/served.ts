import { succeeds } from '../../../lib/ocf/failure';
import type { LabNode } from '../../lab';
import { waitUntil } from '../../lab/processes';
import type { Site } from '../support/site';

/** Runs a script in an administrator's shell, and throws at its first error. */
export function shell(site: Site, node: LabNode, script: string): Promise<string> {
  return site.xcat(node, 'sh', '-ec', script);
}

/** Adds a compute node to every service, and beside it a zone and a file that xCAT could not generate. */
export async function addSiteData(site: Site, node: LabNode, number: number): Promise<void> {
  const name = `cn${number}`;
  await site.defineComputeNode(node, name, number);
  const zone = `$TTL 60\n@ SOA ns root 1 60 60 60 60\n@ NS ns\nns A 10.88.0.${number}\n`;
  await node.writeFile(`/etc/bind/own.site${number}`, zone, 0o644);
  await shell(
    site,
    node,
    `makehosts ${name}; makedns ${name}; makedhcp ${name}
    if systemctl is-active goconserver; then makegocons; else makeconservercf; fi
    echo 'zone "site${number}.test" { type master; file "/etc/bind/own.site${number}"; };' >>${site.names.namedConf}
    rndc reconfig
    echo ${name} >/install/${name}; chmod a+r /install/${name}`,
  );
}

/** What the management node does not serve of what addSiteData has added. */
export async function unserved(site: Site, node: LabNode, number: number): Promise<string[]> {
  const [name, address] = [`cn${number}`, `10.88.0.${number}`];
  // named loads its zones in the background.
  const resolves = (host: string) =>
    succeeds(waitUntil(async () => (await site.client.resolve(host)) === address, 30_000, `${host} resolves`));
  const prints = async (text: string, script: string) =>
    (await shell(site, node, script).catch(() => '')).includes(text);
  const consoles = `if systemctl -q is-active goconserver; then grep -rh . /var/lib/goconserver
    else systemctl -q is-active ${site.names.conserver}; cat /etc/conserver.cf; fi`;
  const served = {
    'name in DNS': await resolves(`${name}.${site.lab.domain}`),
    "site's own zone": await resolves(`ns.site${number}.test`),
    'DHCP reservation': await prints(address, `makedhcp -q ${name}`),
    console: await prints(name, consoles),
    'file in /install': await prints(name, `curl -fsS http://${site.lab.vip}/install/${name}`),
    definition: await prints(address, `nodels ${name} hosts.ip`),
  };
  return Object.entries(served).flatMap(([what, isServed]) => (isServed ? [] : `${name}: ${what}`));
}

/** The files in `.xcatha/kept` that contain a text. */
export async function keptCopies(site: Site, node: LabNode, text: string): Promise<string[]> {
  const { stdout } = await node.exec(['grep', '-rlF', text, `${site.directory}/.xcatha/kept`]);
  return stdout.split('\n').filter(Boolean);
}

/** Sets a meta attribute of a resource, or deletes it, and waits until the cluster has acted. */
export async function setMeta(node: LabNode, resource: string, name: string, value?: string): Promise<void> {
  const change = value ? [`--set-parameter=${name}`, `--parameter-value=${value}`] : [`--delete-parameter=${name}`];
  await node.run(['crm_resource', `--resource=${resource}`, '--meta', ...change]);
  await node.run(['crm_resource', '--wait'], { timeoutMs: 300_000 });
}
