import { test } from 'tap';
import { tuningRecordXml } from '../../../../lib/cluster/change/tuning-record';
import { buildModel, tuningProperties } from '../../../../lib/cluster/configuration/model';
import { render } from '../../../../lib/cluster/configuration/render';
import { setupOptionsForRestore } from '../../../../lib/commands/backup/running-pair';
import { readOptions } from '../../../../lib/commands/setup/read-options';
import { requestedSettings } from '../../../../lib/inspection/facts/settings';
import { parseCib } from '../../../../lib/pacemaker/cib';
import { cibText, sectionOf, templates } from '../../cluster/sources';
import { options, record } from '../setup/samples';

const earlier = { prefer: 'mn1', ping: ['10.88.0.250'], tuneCluster: true };

const tuning = Object.entries(tuningProperties).map(([name, value]) => ({ id: name, name, value }));

/** The CIB of a pair that was set up with these options. */
function cibWith(given: { tuneCluster?: boolean; prefer?: string; ping?: string[] }) {
  const xml = render(buildModel(record, given), 'cib', templates);
  const text = cibText(sectionOf(xml, 'resources'), sectionOf(xml, 'constraints'));
  const properties = given.tuneCluster ? tuningRecordXml(tuning) : '<crm_config/>';
  return parseCib(text.replace(/<crm_config>.*<\/crm_config>|<crm_config\/>/s, properties));
}

/** What a restore reads from the backup of a host with this record. */
function saved(recorded: object, cib) {
  const texts = setupOptionsForRestore(requestedSettings(options), { ...record, ...recorded }, cib);
  const { prefer, ping, tuneCluster } = readOptions(texts);
  return { prefer, ping, tuneCluster };
}

test('a backup has the options that were given on the other host', async (t) => {
  const given = { prefer: 'mn2', ping: ['10.88.0.251', '10.88.0.252'], tuneCluster: true };
  const cib = await cibWith(given);
  t.strictSame(saved({}, cib), given, 'this host has joined without options');
  t.strictSame(saved(earlier, cib), given, 'this host has recorded earlier values');
});

test('a backup lacks the options that were never given', async (t) => {
  t.strictSame(saved({}, await cibWith({})), { prefer: undefined, ping: undefined, tuneCluster: undefined });
});

test('a backup lacks a preference that has ended, since a restore would refuse a node that is gone', async (t) => {
  t.equal(saved(earlier, await cibWith({})).prefer, undefined);
});

test('a backup lacks the addresses of a ping resource that was deleted, which may no longer answer', async (t) => {
  t.equal(saved(earlier, await cibWith({})).ping, undefined);
});

test('a name that was put into the ping resource is not saved, because a restore would refuse it', async (t) => {
  t.strictSame(saved(earlier, await cibWith({ ping: ['gateway'] })).ping, earlier.ping);
});

test('without a cluster, a backup has the recorded options', async (t) => {
  t.strictSame(saved(earlier, undefined), earlier);
});
