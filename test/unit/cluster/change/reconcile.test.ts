import { test } from 'tap';
import { type MergedModel, mergeModel } from '../../../../lib/cluster/change/reconcile';
import { buildModel } from '../../../../lib/cluster/configuration/model';
import { render } from '../../../../lib/cluster/configuration/render';
import type { GroupOptions } from '../../../../lib/cluster/configuration/resources';
import { parseCib } from '../../../../lib/pacemaker/cib';
import { cib, cibText, failureOf, sectionOf, templates, usual } from '../sources';

const model = (more: Partial<GroupOptions> = {}) => buildModel({ ...usual, ...more });
const storage = { id: 'fs', promoted: false };

/** A cluster with the group registered, as changed by `edit`. */
function registered(edit = (text: string) => text, options: Partial<GroupOptions> = {}) {
  const xml = render(buildModel({ ...usual, ...options }, { storage }), 'cib', templates);
  return cib(edit(sectionOf(xml, 'resources')), sectionOf(xml, 'constraints'));
}

function idsOf({ outdated }: MergedModel) {
  return outdated.map(({ attributes }) => attributes.id);
}

/** Replaces a text that must be there. */
function changed(from: string, to: string) {
  return (text: string) => {
    if (!text.includes(from)) throw new Error(`nothing to change: ${from}`);
    return text.replace(from, to);
  };
}

test('a cluster without the group gets all resources and constraints', async (t) => {
  const result = mergeModel(buildModel(usual, { storage, noFencing: true }), await cib());
  t.equal(result.isNew, true);
  t.same(result.kept, []);
  t.same(result.changes, [
    'add group g-xcat of xcat-vip, xcat-shareddata, xcat-db, xcat-services',
    'add resource xcat-network beside the group, where xcat-shareddata is',
    'add order: start fs, then start g-xcat',
    'add colocation: g-xcat where fs is',
    'set the cluster property stonith-enabled=false',
  ]);
});

test('--no-fencing sets fencing-enabled if the cluster uses that name, as Pacemaker 3.0.2 does', async (t) => {
  const named =
    '<cluster_property_set id="p"><nvpair id="p1" name="fencing-enabled" value="true"/></cluster_property_set>';
  const { changes } = mergeModel(buildModel(usual, { storage, noFencing: true }), await cib('', '', named));
  t.equal(changes.at(-1), 'set the cluster property fencing-enabled=false, which is true now');
});

test('registering the same configuration again changes nothing', async (t) => {
  const result = mergeModel(buildModel(usual, { storage }), await registered());
  t.equal(result.isNew, false);
  t.same([result.changes, result.kept, result.outdated], [[], [], []]);
  t.same(mergeModel(model(), await registered()).changes, [], 'storage that is not named again stays');
});

test('a trailing slash on the directory is not a change', async (t) => {
  const result = mergeModel(
    buildModel(usual, { storage }),
    await registered(undefined, { directory: `${usual.directory}/` }),
  );
  t.same(result.changes, []);
});

test('a dotted mask is changed only for another prefix length', async (t) => {
  const live = await registered(undefined, { netmask: '255.255.254.0' });
  t.strictSame(mergeModel(model({ netmask: '23' }), live).changes, []);
  t.strictSame(mergeModel(model({ netmask: '24' }), live).changes, [
    'change xcat-vip cidr_netmask from 255.255.254.0 to 24',
  ]);
});

test("an administrator's meta attributes are kept", async (t) => {
  const edit = (text: string) => {
    const group = changed(
      'name="resource-stickiness" value="100"/>',
      'name="resource-stickiness" value="INFINITY"/><nvpair id="mine" name="target-role" value="Stopped"/>',
    );
    const member = changed(
      'type="xcat-db">',
      'type="xcat-db"><meta_attributes id="m"><nvpair id="m1" name="is-managed" value="false"/></meta_attributes>',
    );
    return member(group(text));
  };
  const result = mergeModel(buildModel(usual, { storage }), await registered(edit));
  t.same(result.changes, []);
  t.same(result.kept, [
    'g-xcat resource-stickiness=INFINITY',
    'g-xcat target-role=Stopped',
    'xcat-db is-managed=false',
  ]);
  const loaded = render(result.model, 'cib', templates);
  t.match(loaded, /name="resource-stickiness" value="INFINITY"/, 'otherwise the merge would reset it');
  t.notMatch(loaded, /target-role|is-managed/, 'the merge keeps attributes that are not named');
});

test("an administrator's operation timeouts, intervals and attributes are kept, even under another id", async (t) => {
  const edit = (text: string) => {
    const slower = changed(
      'id="xcat-db-start-0s" name="start" interval="0s" timeout="300s"',
      'id="xcat-db-start-0s" name="start" interval="0s" timeout="900s" on-fail="block"',
    );
    const rarer = changed(
      'id="xcat-vip-monitor-60s" name="monitor" interval="60s"',
      'id="deep" name="monitor" interval="300s"',
    );
    return rarer(slower(text));
  };
  const result = mergeModel(model(), await registered(edit));
  t.same(result.changes, []);
  t.same(result.kept, ['xcat-vip monitor (depth 10) interval=300s', 'xcat-db start timeout=900s']);
  const loaded = render(result.model, 'cib', templates);
  t.match(loaded, /<op id="deep" name="monitor" interval="300s" timeout="20s">/);
  t.match(loaded, /<op id="xcat-db-start-0s" name="start" interval="0s" timeout="900s">/);
});

test('missing meta attributes and operations are added', async (t) => {
  const edit = (text: string) => {
    const noMeta = changed(
      '<nvpair id="g-xcat-meta_attributes-failure-timeout" name="failure-timeout" value="1h"/>',
      '',
    );
    const noOperation = (part: string) => part.replace(/<op id="xcat-services-stop-0s".*?<\/op>/s, '');
    return noOperation(noMeta(text));
  };
  t.same(mergeModel(model(), await registered(edit)).changes, [
    'set g-xcat failure-timeout=1h',
    'add operation xcat-services stop interval=0s timeout=300s',
  ]);
});

test('parameters that are given are set, and the others are kept', async (t) => {
  const edit = changed(
    'name="ip" value="10.0.0.100"/>',
    'name="ip" value="10.0.0.100"/><nvpair id="x" name="announce_count" value="9"/>',
  );
  const result = mergeModel(model({ ip: '10.0.0.101', nic: 'eth1' }), await registered(edit, { hostname: 'xcatmn' }));
  t.same(result.changes, ['change xcat-vip ip from 10.0.0.100 to 10.0.0.101', 'set xcat-vip nic=eth1']);
  const loaded = render(result.model, 'cib', templates);
  t.notMatch(loaded, /announce_count|hostname/);
});

test('an explicit default is written only if the cluster has a different value', async (t) => {
  t.same(mergeModel(model({ attach: 'symlink' }), await registered()).changes, []);
  const result = mergeModel(model({ attach: 'symlink' }), await registered(undefined, { attach: 'bind' }));
  t.same(result.changes, ['change xcat-shareddata attach from bind to symlink']);
  t.match(render(result.model, 'cib', templates), /name="attach" value="symlink"/);
});

test('attribute sets that an administrator has renamed keep their ids', async (t) => {
  const edit = (text: string) => text.replaceAll('xcat-vip-instance_attributes', 'params-of-vip');
  const result = mergeModel(model({ nic: 'eth1' }), await registered(edit));
  t.match(
    render(result.model, 'cib', templates),
    /<instance_attributes id="params-of-vip">\s*<nvpair id="params-of-vip-ip" name="ip" value="10.0.0.100"\/>\s*<nvpair id="params-of-vip-nic" name="nic" value="eth1"\/>/,
  );
});

test('a different storage resource replaces the storage constraints', async (t) => {
  const result = mergeModel(buildModel(usual, { storage: { id: 'drbd-clone', promoted: true } }), await registered());
  t.same(idsOf(result), ['g-xcat-after-storage', 'g-xcat-with-storage']);
  t.same(result.changes, [
    'change: order: start fs, then start g-xcat becomes order: promote drbd-clone, then start g-xcat',
    'add order: start drbd-clone, then start g-xcat',
    'change: colocation: g-xcat where fs is becomes colocation: g-xcat where drbd-clone is promoted',
  ]);
});

test('location bans are added, removed and corrected to match the excluded nodes', async (t) => {
  const on = (...nodes: string[]) => buildModel(usual, { notOn: nodes });
  const barred = async (...nodes: string[]) =>
    cib(
      sectionOf(render(model(), 'cib', templates), 'resources'),
      sectionOf(render(on(...nodes), 'cib', templates), 'constraints'),
    );
  t.same(mergeModel(on('mn3'), await barred()).changes, [
    'add location: g-xcat never on mn3',
    'add location: xcat-network never on mn3',
  ]);
  const same = mergeModel(on('mn3'), await barred('mn3'));
  t.same([same.changes, same.outdated], [[], []]);
  t.same(mergeModel(model(), await barred('mn3')).changes, [], 'without a list of nodes, existing bans are kept');
  const joined = mergeModel(on('mn4'), await barred('mn3', 'mn4'));
  t.same(joined.changes, ['remove location: g-xcat never on mn3', 'remove location: xcat-network never on mn3']);
  t.same(idsOf(joined), ['g-xcat-not-on-mn3', 'xcat-network-not-on-mn3']);
  const weak = await cib(
    '',
    '<rsc_location id="g-xcat-not-on-mn3" rsc="g-xcat" node="mn3" score="-10"/><rsc_location id="mine" rsc="g-xcat" node="mn2" score="50"/>',
  );
  const mended = mergeModel(on('mn3'), weak);
  t.same(mended.changes.slice(2, 3), [
    'change: location: g-xcat on mn3 (score -10, resource-discovery always) becomes location: g-xcat never on mn3',
  ]);
  t.same(idsOf(mended), ['g-xcat-not-on-mn3'], "the administrator's own constraint is not touched");
});

test('the Filesystem resource is registered once, and updated to match the options', async (t) => {
  const filesystem = { device: '/dev/a', type: 'xfs' };
  const wanted = (device = '/dev/a') => buildModel(usual, { filesystem: { ...filesystem, device } });
  t.match(mergeModel(wanted(), await cib()).changes, [
    /^add group/,
    /^add resource xcat-network/,
    /^add resource xcat-disk/,
    'add resource fs-xcat (Filesystem), which mounts /dev/a at /shared',
    'add order: start fs-xcat, then start g-xcat',
    'add colocation: g-xcat where fs-xcat is',
  ]);
  const xml = render(wanted(), 'cib', templates);
  const live = await cib(sectionOf(xml, 'resources'), sectionOf(xml, 'constraints'));
  t.same(mergeModel(wanted(), live).changes, []);
  t.same(mergeModel(wanted('/dev/b'), live).changes, [
    'change xcat-disk device from /dev/a to /dev/b',
    'change fs-xcat device from /dev/a to /dev/b',
  ]);
  const taken = await cib('<primitive id="fs-xcat" class="ocf" provider="pacemaker" type="Dummy"/>');
  t.equal(await failureOf(() => mergeModel(wanted(), taken)), 'id-taken');
});

test('a file system that is not on a disk gets no xcat-disk', async (t) => {
  for (const filesystem of [
    { device: 'filer:/xcat', type: 'nfs' },
    { device: '//filer/xcat', type: 'cifs' },
    { device: '/gpfs/xcat', type: 'none', options: 'rw,bind' },
  ])
    t.strictSame(buildModel(usual, { filesystem }).further, [], filesystem.device);
});

test("the stop timeout that 0.6.0 gave fs-xcat is raised above stall_timeout, and a site's own is kept", async (t) => {
  const changesWith = async (timeout: string, withoutDisk = true) => {
    const model = buildModel(usual, { filesystem: { device: '/dev/a', type: 'xfs' }, withoutDisk });
    const xml = render(model, 'cib', templates).replace(/(?<=fs-xcat-stop-0s[^>]*timeout=")\w+/, timeout);
    return mergeModel(model, await cib(sectionOf(xml, 'resources'), sectionOf(xml, 'constraints'))).changes;
  };
  t.strictSame(await changesWith('100s'), ['set fs-xcat stop timeout=150s']);
  t.strictSame(await changesWith('300s'), []);
  t.strictSame(await changesWith('100s', false), []);
});

test('--tune-cluster sets only the properties that have no value, and leaving it out removes none', async (t) => {
  const withProperty = (name: string, value: string) =>
    parseCib(
      cibText(
        '',
        '',
        `<cluster_property_set id="p"><nvpair id="p1" name="${name}" value="${value}"/></cluster_property_set>`,
      ),
    );
  const tuned = buildModel(usual, { tuneCluster: true });
  t.same(mergeModel(tuned, await parseCib(cibText())).changes.slice(-3), [
    'set the cluster property load-threshold=1000%',
    'set the cluster property transition-delay=50ms',
    'set the cluster property stonith-max-attempts=1000',
  ]);
  t.same(mergeModel(tuned, await withProperty('load-threshold', '90%')).kept, ['cluster property load-threshold=90%']);
  const renamed = mergeModel(tuned, await withProperty('fencing-max-attempts', '5'));
  t.notMatch(renamed.changes.join(), 'max-attempts', 'also under the name that Pacemaker 3.0.2 gave it');
  const untuned = mergeModel(buildModel(usual), await withProperty('load-threshold', '1000%'));
  t.notMatch(untuned.changes.join(), 'cluster property');
  t.same(untuned.outdated, []);
});

test('--no-fencing lists a change only if fencing is still enabled', async (t) => {
  const property = (value: string) =>
    cib(
      '',
      '',
      `<cluster_property_set id="p"><nvpair id="p1" name="stonith-enabled" value="${value}"/></cluster_property_set>`,
    );
  const changes = async (value: string) =>
    mergeModel(buildModel(usual, { noFencing: true }), await property(value)).changes.slice(2);
  t.same(await changes('off'), []);
  t.same(await changes('true'), ['set the cluster property stonith-enabled=false, which is true now']);
});

/** As a version without xcat-network has registered it: xcat-services ran DNS and DHCP too. */
function withoutNetwork(text: string): string {
  return text
    .replace(/<primitive id="xcat-network".*?<\/primitive>/s, '')
    .replace(/<instance_attributes id="xcat-services-instance_attributes">.*?<\/instance_attributes>/s, '');
}

async function registeredWithoutNetwork(edit = (text: string) => text) {
  const xml = render(buildModel(usual, { storage }), 'cib', templates);
  const constraints = sectionOf(xml, 'constraints').replace(/<\w+ id="xcat-network[^>]*>/g, '');
  return cib(edit(withoutNetwork(sectionOf(xml, 'resources'))), constraints);
}

test('a group registered without xcat-network gets that resource', async (t) => {
  const result = mergeModel(buildModel(usual, { storage }), await registeredWithoutNetwork());
  t.equal(result.isNew, false);
  t.same(result.changes, [
    'set xcat-services except=network',
    'set xcat-services stall_timeout=120s',
    'add resource xcat-network beside the group, where xcat-shareddata is',
  ]);
  t.same([result.kept, result.outdated], [[], []]);
});

test("a new xcat-network inherits the administrator's settings for xcat-services", async (t) => {
  const own = (text: string) => {
    const params = changed(
      'type="xcat-services">',
      'type="xcat-services"><instance_attributes id="s"><nvpair id="s1" name="services" value="xcatd,named"/><nvpair id="s2" name="retries" value="9"/><nvpair id="s3" name="database" value="sqlite"/></instance_attributes>',
    );
    return changed('name="migration-threshold" value="3"', 'name="migration-threshold" value="5"')(params(text));
  };
  const { model: merged, changes } = mergeModel(buildModel(usual, { storage }), await registeredWithoutNetwork(own));
  t.equal(changes[0], 'set xcat-services except=network', 'the services list is unchanged');
  const settings = (set: { readonly settings: readonly { name: string; value: string }[] }) =>
    Object.fromEntries(set.settings.map(({ name, value }) => [name, value]));
  t.same(settings(merged.network.resource.params), {
    except: 'xcatd,consoles',
    retries: '9',
    services: 'xcatd,named',
    stall_timeout: '120s',
  });
  t.same(settings(merged.network.meta), {
    'failure-timeout': '1h',
    'migration-threshold': '5',
    'resource-stickiness': '0',
  });
});

test("an administrator's change to a registered service list is kept", async (t) => {
  const edit = changed('name="except" value="xcatd,consoles"', 'name="except" value="xcatd,consoles,ntp"');
  const result = mergeModel(buildModel(usual, { storage }), await registered(edit));
  t.same([result.changes, result.kept], [[], ['xcat-network except=xcatd,consoles,ntp']]);
  t.match(render(result.model, 'cib', templates), /value="xcatd,consoles,ntp"/);
});

test('deleted constraints of xcat-network are added again', async (t) => {
  const whole = render(buildModel(usual, { storage }), 'cib', templates);
  const bare = await cib(sectionOf(whole, 'resources'));
  t.same(mergeModel(model(), bare).changes, [
    'add order: start xcat-shareddata, then start xcat-network',
    'add colocation: xcat-network where xcat-shareddata is',
    'add order: stop xcat-db, then stop xcat-network (Optional)',
  ]);
});

test('registration fails if one of its ids belongs to another resource', async (t) => {
  const others = [
    '<primitive id="g-xcat" class="ocf" provider="pacemaker" type="Dummy"/>',
    '<primitive id="xcat-vip" class="ocf" provider="heartbeat" type="IPaddr2"/>',
    '<primitive id="xcat-db" class="systemd" type="postgresql"/>',
    '<group id="xcat-db"><primitive id="p" class="ocf" provider="pacemaker" type="Dummy"/></group>',
    '<primitive id="xcat-vip" class="ocf" provider="xcat" type="xcat-vip"/>',
    '<primitive id="xcat-network" class="ocf" provider="xcat" type="xcat-services"/>',
  ];
  for (const resources of others) {
    const live = await cib(resources);
    t.equal(await failureOf(() => mergeModel(model(), live)), 'id-taken', resources);
  }
});

test('a group member with our id and type but another provider is refused', async (t) => {
  const live = await registered(changed('provider="xcat" type="xcat-db"', 'provider="site" type="xcat-db"'));
  t.throws(() => mergeModel(model(), live), {
    id: 'id-taken',
    message: /a resource ocf:site:xcat-db of the name xcat-db/,
  });
});

test('a group that lacks a member is refused, and the member is not appended', async (t) => {
  const live = await registered((text) => text.replace(/<primitive id="xcat-db".*?<\/primitive>/s, ''));
  t.throws(() => mergeModel(model(), live), {
    id: 'partly-registered',
    message: /lacks xcat-db: first run xcatha-setup/,
  });
});

const stopTimeout = (seconds: number) => (text: string) =>
  text.replace(/(id="xcat-shareddata-stop-0s".*?timeout=")180s/, `$1${seconds}s`);
const withoutStallTimeout = (text: string) => text.replace(/<nvpair [^>]*name="stall_timeout"[^>]*\/>/g, '');

test('a pair of release 0.5.0 gets stall_timeout and the longer stop timeout', async (t) => {
  const live = await registered((text) => stopTimeout(60)(withoutStallTimeout(text)));
  t.strictSame(mergeModel(buildModel(usual, { storage }), live).changes, [
    'set xcat-vip stall_timeout=120s',
    'set xcat-shareddata stall_timeout=120s',
    'set xcat-shareddata stop timeout=180s',
    'set xcat-db stall_timeout=120s',
    'set xcat-services stall_timeout=120s',
    'set xcat-network stall_timeout=120s',
  ]);
});

test("a site's own stall_timeout and stop timeout stay", async (t) => {
  const keptAfter = async (edit: (text: string) => string) => {
    const { kept, changes } = mergeModel(buildModel(usual, { storage }), await registered(edit));
    return [kept, changes.filter((change) => !change.endsWith('stall_timeout=120s'))];
  };
  t.strictSame(await keptAfter((text) => stopTimeout(75)(withoutStallTimeout(text))), [
    ['xcat-shareddata stop timeout=75s'],
    [],
  ]);
  t.strictSame(await keptAfter(stopTimeout(60)), [['xcat-shareddata stop timeout=60s'], []], 'set after the upgrade');
  t.strictSame(await keptAfter(changed('value="120s"', 'value="4m"')), [['xcat-network stall_timeout=4m'], []]);
});
