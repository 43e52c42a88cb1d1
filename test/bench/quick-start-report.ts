import { markdownTable } from './markdown';
import { isFailure, judge, judgementCells, judgementColumns } from './ratio';
import {
  bothSides,
  crashAimSeconds,
  crashes,
  type Event,
  figureNames,
  floorReport,
  type Report,
  type Side,
  seconds,
  sideNames,
  type Times,
} from './results';

/** One event on the quick start's pair. */
export interface Incident extends Times {
  readonly side: Side;
  readonly event: Event;
}

export const incidentEvents: readonly Event[] = ['planned move', 'killed xcatd', ...crashes, 'power loss'];

/** The highest ratio of the time without a killed xcatd to the time of our own planned move. */
const killedLimit = 2;

/** The tables of docs/performance.md. The time from the confirmed "off" until DNS answers is reported, but not judged. */
export function quickStartReport(incidents: readonly Incident[], sides = bothSides): Report {
  const of = (side: Side, event: Event, figure: (times: Times) => number | undefined) =>
    incidents.filter((one) => one.side === side && one.event === event).flatMap((one) => figure(one) ?? []);
  const columns: Readonly<Record<string, (times: Times) => number | undefined>> = {
    'until "off" is confirmed': ({ off }) => off,
    'from then until DNS answers': ({ off, dns }) => off && dns - off,
    [figureNames.dns]: ({ dns }) => dns,
    [figureNames.xcat]: ({ xcat }) => xcat,
    [figureNames.started]: ({ started }) => started,
  };
  const rows = incidentEvents.flatMap((event) =>
    sides.map((side) => ({
      cells: [event, sideNames[side], ...Object.values(columns).map((figure) => seconds(of(side, event, figure)))],
      isMeasured: of(side, event, ({ started }) => started).length > 0,
    })),
  );
  const killed = judge(
    of('ours', 'killed xcatd', ({ xcat }) => xcat),
    of('ours', 'planned move', ({ started }) => started),
    killedLimit,
  );
  const crash = seconds(of('ours', 'host crash', ({ dns }) => dns));
  const moves = incidents.filter(({ side, event }) => side === 'ours' && event === 'planned move');
  const floor = floorReport([['planned move', moves]]);
  const text = [
    '### As the quick start sets it up',
    markdownTable(
      'llrrrrr',
      ['event', 'group', ...Object.keys(columns)],
      rows.map(({ cells }) => cells),
    ),
    markdownTable(
      'lrrrl',
      ['xcatha', ...judgementColumns],
      [['killed xcatd to planned move', ...judgementCells(killed)]],
    ),
    `Without DNS after a host crash: ${crash || 'not measured'}. The aim is ${crashAimSeconds} s.`,
    floor.text,
  ].join('\n\n');
  return { text, passed: rows.every(({ isMeasured }) => isMeasured) && !isFailure(killed) && floor.passed };
}
