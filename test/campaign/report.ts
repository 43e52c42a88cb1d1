import { byGround, inWords, type Result, table } from './results';

const introduction = `# Random faults

\`make campaign\` lets a fault happen to a live pair of hosts, waits until the pair is whole again, and goes on to the next. From outside,
all the time, it watches that

- the address, the attached data and whoever writes there are on one node at most,
- each acknowledged write is there after each fault,
- service is back without a hand within 45 s from where it is possible again,
- nobody is fenced, and no stop fails, unless the fault calls for it.

This page is made by \`make campaign REPORT=1\` from campaign.jsonl, to which it adds the runs in build/campaign. It holds the runs of
earlier versions too, and those that shared the machine with other work. Before seed 2311, a fault that left no node well and
met a move was timed from the end of that move, which made it look shorter than it was. Before seed 2335, the service between
two outages counted as outage however long it lasted; now only if it lasts less than 15 s.`;

/** All results as a page in Markdown; the plot stands beside it. */
export function report(results: readonly Result[]): string {
  const broken = results
    .filter((result) => result.broken.length > 0)
    .map(({ seed, number, kind, what, broken, idle = 1 }) => {
      const busy = idle < 0.03 ? ' (the machine had no processor to spare)' : '';
      return `- SEED=${seed} ONLY=${number}, ${kind} (${what}): ${broken.join('; ')}${busy}`;
    });
  const parts = [
    introduction,
    grounds(results),
    '![Seconds to service after each fault](campaign.svg)',
    table(results),
  ];
  return `${[...parts, ...(broken.length > 0 ? ['## Broken invariants', broken.join('\n')] : [])].join('\n\n')}\n`;
}

const groundsHead = `| site | faults | with attach=symlink | since an invariant last broke | the worst of these |
| --- | ---: | ---: | ---: | ---: |`;

/** A line for each kind of site; `results` are in the order of their runs. */
function grounds(results: readonly Result[]): string {
  const rows = byGround(results).map(([ground, all]) => {
    const linked = all.filter(({ attach }) => attach === 'symlink');
    const since = all.slice(all.findLastIndex(({ broken }) => broken.length > 0) + 1);
    const worst = since.length > 0 ? inWords(Math.max(...since.map(({ seconds }) => seconds ?? 0))) : '';
    return `| ${[ground, all.length, linked.length, since.length, worst].join(' | ')} |`;
  });
  return [groundsHead, ...rows].join('\n');
}
