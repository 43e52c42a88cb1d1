import { test } from 'tap';
import { failedStopsIn, refusalsIn } from '../../campaign/cluster-log';
import { type Course, secondsToService, violations } from '../../campaign/judge';
import type { Observation } from '../../cluster/clients/observer';
import { lostWrites } from '../../cluster/clients/table-writer';

/** Samples half a second apart: + both answer, d no DNS, x no xCAT, - neither. */
function samples(answers: string): Observation[] {
  return [...answers].map((answer, index) => ({
    at: index * 500,
    dns: '+x'.includes(answer),
    xcat: '+d'.includes(answer),
    holders: ['mn1'],
  }));
}

/** A power cut followed by a clean recovery. */
const cleanRecovery: Course = {
  observations: samples('+-----xx++++'),
  conflicts: [],
  possibleAt: 0,
  lost: [],
  consequences: [
    ['a move', 'mn1 to mn2'],
    ['fencing', 'mn1'],
  ],
  may: ['a move', 'fencing'],
  problem: undefined,
};

const places = { at: 0, holders: [], attached: [], writing: [], writers: [] };

test('a clean recovery violates no invariant', async (t) => {
  t.same(violations(cleanRecovery), []);
  t.equal(secondsToService(cleanRecovery), 4);
});

test('a violation of each invariant is reported with its details', async (t) => {
  const breaks = (change: Partial<Course>, invariant: string, detail: string) =>
    t.same(violations({ ...cleanRecovery, ...change }), [{ invariant, detail }]);
  const both = ['mn1', 'mn2'];
  breaks({ conflicts: [{ ...places, holders: both }] }, 'two owners', 'the address on mn1 and mn2');
  breaks({ conflicts: [{ ...places, attached: both }] }, 'two owners', 'the data attached on mn1 and mn2');
  breaks(
    { conflicts: [{ ...places, writing: both, writers: ['mn2: named'] }] },
    'two owners',
    'files open for writing on mn1 and mn2 (mn2: named)',
  );
  breaks({ lost: [7, 8] }, 'lost write', '2 acknowledged writes are missing');
  breaks({ lost: undefined }, 'not verified', "xCAT's tables could not be read");
  breaks({ observations: samples('+---'), problem: 'no service' }, 'manual repair', 'no service');
  breaks({ problem: 'mn1 has no power' }, 'manual repair', 'mn1 has no power');
  breaks({ may: ['a move'] }, 'unexpected reaction', 'fencing, mn1');
  breaks({ may: ['fencing'] }, 'unexpected reaction', 'a move, mn1 to mn2');
  breaks(
    { consequences: [['a failed stop', 'xcat-db on mn1']] },
    'unexpected reaction',
    'a failed stop, xcat-db on mn1',
  );
});

test('a slow recovery violates no invariant', async (t) => {
  const late = { ...cleanRecovery, observations: samples(`+${'-'.repeat(199)}++`) };
  t.equal(secondsToService(late), 100);
  t.same(violations(late), []);
  t.equal(
    secondsToService({ ...cleanRecovery, observations: samples('+---') }),
    undefined,
    'service that never returns has no time',
  );
});

test('the time to service runs from the moment that service is possible to the end of the last outage', async (t) => {
  t.equal(secondsToService({ observations: samples('+--++--++'), possibleAt: 1000 }), 2.5);
  t.equal(
    secondsToService({ observations: samples('+--+++'), possibleAt: 2000 }),
    0,
    'service returned before that moment',
  );
  t.equal(secondsToService({ observations: samples('+++++--+'), possibleAt: 0 }), 1.5, 'the outage began later');
  t.equal(
    secondsToService({ observations: samples('+-+++x+'), possibleAt: 0 }),
    0,
    'a single failed sample is attributed to load',
  );
});

test('two outages with lasting service between them are added up', async (t) => {
  const twice = (between: number) => samples(`+---${'+'.repeat(between)}-----+`);
  t.equal(secondsToService({ observations: twice(61), possibleAt: 0 }), 5);
  t.equal(
    secondsToService({ observations: twice(61), possibleAt: 10_000 }),
    3,
    'only what came after service was possible',
  );
  t.equal(secondsToService({ observations: twice(29), possibleAt: 0 }), 19, '14 s of service does not end an outage');
});

test('an acknowledged write is lost unless the table has it or a later write to the same key', async (t) => {
  const table =
    '#key,value,comments,disable\n"story1","1001",,\n"story2","2",,\n"story4","4",,\n"master","10.88.0.100",,\n';
  t.same(lostWrites(table, [1, 2, 3, 4, 1001, 1002]), [3, 1002]);
});

test('failed stops and refusals of the data are extracted from the cluster log', async (t) => {
  const line = (result: string) =>
    `Dec 17 22:02:35.133 mn1 pacemaker-controld  [76] (log_executor_event) \tnotice: Result of ${result} | CIB update 119, graph action\n`;
  const log = [
    line('stop operation for xcat-db on mn1: ok'),
    line('start operation for xcat-db on mn1: error ([unit-start] no)'),
    line('start operation for xcat-shareddata on mn2: error ([older-data] this copy)'),
    line('stop operation for xcat-services on mn1: error ([services-stay] xcatd)'),
  ];
  t.same(failedStopsIn(log.join('')), ['xcat-services on mn1: error ([services-stay] xcatd)']);
  t.same(refusalsIn(log.join('')), ['start on mn2']);
});
