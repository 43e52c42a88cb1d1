import type { BootResult } from '../compute-node';
import type { BootService } from '../compute-node/probe';
import { markdownTable } from './markdown';
import { isFailure, judge } from './ratio';
import { type Event, type Report, type Side, seconds } from './results';

/** All nodes booting through one takeover. */
export interface Storm {
  readonly side: Side;
  readonly event: Event;
  readonly boots: readonly Pick<BootResult, 'failure' | 'waitedMs'>[];
  /** For how many seconds each service did not answer. */
  readonly without: Readonly<Record<BootService, number>>;
}

const events: readonly Event[] = ['planned move', 'power cut'];
const sideNames: Readonly<Record<Side, string>> = { stock: 'stock agents', ours: 'xcatha' };
const serviceNames = { dhcp: 'DHCP', tftp: 'tftp', http: 'http' } as const;

/** How many seconds longer than DNS each of these services may be away. */
const allowance = 0.5;

/** The tables of docs/performance.md. Only xcatha is judged. */
export function stormReport(storms: readonly Storm[]): Report {
  const of = (event: Event, side: Side) => storms.filter((storm) => storm.event === event && storm.side === side);
  const boots = events.flatMap((event) =>
    (['stock', 'ours'] as const).map((side) => bootRow(event, side, of(event, side))),
  );
  const outages = events.flatMap((event) => outageRows(event, of(event, 'stock'), of(event, 'ours')));
  const table = (alignment: string, head: readonly string[], rows: readonly Row[]) =>
    markdownTable(
      alignment,
      head,
      rows.map(({ cells }) => cells),
    );
  const text = [
    '### Boot storm',
    table('llrrll', ['takeover', 'group', 'failed boots', 'longest delay', 'causes', 'result'], boots),
    table('lrrll', ['takeover', ...Object.values(sideNames), 'budget', 'result'], outages),
  ].join('\n\n');
  return { text, passed: [...boots, ...outages].every(({ passed }) => passed) };
}

interface Row {
  readonly cells: readonly string[];
  readonly passed: boolean;
}

function bootRow(event: Event, side: Side, storms: readonly Storm[]): Row {
  const boots = storms.flatMap((storm) => storm.boots);
  const failures = boots.flatMap(({ failure }) => failure ?? []);
  const delays = boots.filter(({ failure }) => !failure).map(({ waitedMs }) => waitedMs / 1000);
  const verdict = side === 'ours' ? verdictOn(event, boots.length, failures) : '';
  const longest = delays.length > 0 ? seconds([Math.max(...delays)]) : '';
  const cells = [event, sideNames[side], `${failures.length} of ${boots.length}`, longest, causes(failures), verdict];
  return { cells, passed: !verdict.startsWith('**') };
}

/** A verdict in bold fails the benchmark. No takeover can save a transfer whose server has lost power. */
function verdictOn(event: Event, boots: number, failures: readonly string[]): string {
  if (boots === 0) return '**not measured**';
  if (failures.length === 0) return 'ok';
  const isInevitable = event === 'power cut' && failures.every((failure) => failure.endsWith('transfer cut off'));
  return isInevitable ? 'missed, only by transfers under way' : '**missed**';
}

/** Each cause with its count, the most frequent first. */
export function causes(failures: readonly string[]): string {
  const counted = [...new Set(failures)].map((cause) => ({
    cause,
    count: failures.filter((one) => one === cause).length,
  }));
  return counted
    .sort((one, other) => other.count - one.count)
    .map(({ cause, count }) => `${cause} (${count})`)
    .join('; ');
}

function outageRows(event: Event, stock: readonly Storm[], ours: readonly Storm[]): Row[] {
  const times = (storms: readonly Storm[], service: BootService) => storms.map(({ without }) => without[service]);
  const measured = (service: BootService, name: string) => [
    `${event}, without ${name}`,
    seconds(times(stock, service)),
    seconds(times(ours, service)),
  ];
  const allowed = times(ours, 'dns').map((time) => time + allowance);
  const judged = (['dhcp', 'tftp', 'http'] as const).map((service) => {
    const judgement = judge(times(ours, service), allowed, 1);
    const passed = !isFailure(judgement);
    const verdict = passed ? judgement.verdict : `**${judgement.verdict}**`;
    return { cells: [...measured(service, serviceNames[service]), `DNS + ${allowance} s`, verdict], passed };
  });
  return [{ cells: [...measured('dns', 'DNS'), '', ''], passed: true }, ...judged];
}
