import { median } from './ratio';
import { type Event, type Figure, figures, type Side, type Takeover, thousands } from './results';
import { gridStep, round, style, text } from './svg';

/** What the four parts show. They share their scales, so that they compare at a glance. */
const parts: readonly (readonly [event: Event, figure: Figure, service: string])[] = [
  ['planned move', 'dns', 'DNS'],
  ['planned move', 'xcat', 'xCAT'],
  ['power cut', 'dns', 'DNS'],
  ['power cut', 'xcat', 'xCAT'],
];

/** In pixels: where the drawing area of the first part stands, how large each is, and how far it is to the next one. */
const area = { left: 40, top: 84, width: 280, height: 110, right: 340, down: 168 };
const page = { width: 690, height: 408 };

/** The seconds without DNS and without xCAT over the number of compute nodes, as SVG. `measuredWith` is the second line. */
export function plot(takeovers: readonly Takeover[], counts: readonly number[], measuredWith: string): string {
  const value = (side: Side, [event, figure]: (typeof parts)[number], nodes: number) =>
    median(figures(takeovers, { side, event, nodes }, figure));
  const values = parts.flatMap((part) =>
    counts.flatMap((nodes) => [value('ours', part, nodes), value('stock', part, nodes)]),
  );
  const step = gridStep(Math.max(...values));
  const steps = Math.max(1, Math.ceil(Math.max(...values) / step));

  const [first = 1, last = 1] = [counts[0], counts.at(-1)];
  const across = (nodes: number) =>
    last > first ? (Math.log(nodes / first) / Math.log(last / first)) * area.width : 0;
  const up = (seconds: number) => area.height * (1 - seconds / (step * steps));

  const grid = Array.from({ length: steps + 1 }, (_, index) => index * step).map(
    (seconds) =>
      `<path class="grid" d="M0 ${round(up(seconds))}h${area.width}"/>${text(-6, up(seconds) + 4, String(seconds), 'end')}`,
  );
  const ticks = counts.map((nodes) => text(across(nodes), area.height + 16, thousands(nodes), 'middle'));
  const drawn = parts.map((part, index) => {
    const [event, , service] = part;
    const lines = (['stock', 'ours'] as const).map((side) => {
      const points = counts.map((nodes) => [round(across(nodes)), round(up(value(side, part, nodes)))] as const);
      const dots = points.map(([x, y]) => `<circle class="${side}" cx="${x}" cy="${y}" r="3"/>`);
      return `<polyline class="${side} line" points="${points.join(' ')}"/>${dots.join('')}`;
    });
    const place = [area.left + (index % 2) * area.right, area.top + Math.floor(index / 2) * area.down];
    const title = text(0, -12, `${event}: seconds without ${service}`, 'title');
    return `<g transform="translate(${place})">${[title, ...grid, ...ticks, ...lines].join('\n')}</g>`;
  });

  const legend = (x: number, side: Side, name: string) =>
    `<path class="${side} line" d="M${x} 44h26"/>${text(x + 32, 48, name)}`;
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${page.width} ${page.height}" width="${page.width}" role="img">
<title>Seconds without DNS and without xCAT while another node takes over, by the number of compute nodes</title>
<style>${style}</style>
<rect class="ground" width="100%" height="100%" rx="6"/>
${text(16, 24, measuredWith)}
${legend(16, 'ours', 'xcatha')}
${legend(106, 'stock', 'stock agents')}
${drawn.join('\n')}
${text(page.width / 2, page.height - 8, 'compute nodes defined (logarithmic)', 'middle')}
</svg>
`;
}
