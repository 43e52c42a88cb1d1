import { gridStep, round, style, text } from '../bench/svg';
import { targetSeconds } from './judge';
import { byKind, type Result } from './results';

/** The position and width of the drawing area, and the height of a row, in pixels. */
const area = { left: 350, top: 60, width: 400, row: 22 };

/** A dot for each fault by its seconds to service, a line for each kind; orange where an invariant broke. `caption` is the first line. */
export function plot(results: readonly Result[], caption: string): string {
  const kinds = byKind(results);
  const longest = Math.max(targetSeconds, ...results.map(({ seconds }) => seconds ?? 0));
  const step = gridStep(longest);
  const end = Math.ceil(longest / step) * step;
  const across = (seconds: number) => (seconds / end) * area.width;
  const height = kinds.length * area.row;

  const grid = Array.from({ length: end / step + 1 }, (_, index) => index * step).map(
    (seconds) =>
      `<path class="grid" d="M${round(across(seconds))} 0v${height}"/>${text(across(seconds), height + 16, `${seconds} s`, 'middle')}`,
  );
  const rows = kinds.map(([kind, some], index) => {
    const middle = (index + 0.5) * area.row;
    // Faults without a recovery are drawn at the right edge.
    const dots = some.map(({ seconds, broken }) => {
      const look = broken.length === 0 ? 'ours' : 'stock';
      return `<circle class="${look}" fill-opacity="0.4" cx="${round(across(seconds ?? end))}" cy="${middle}" r="3"/>`;
    });
    return `${text(-12, middle + 4, `${kind} (${some.length})`, 'end')}${dots.join('')}`;
  });
  const limit = `<path class="stock line" d="M${round(across(targetSeconds))} -6v${height + 6}"/>`;
  const [width, down] = [area.left + area.width + 30, area.top + height + 30];
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${down}" width="${width}" role="img">
<title>Seconds to service after each random fault, by kind</title>
<style>${style}</style>
<rect class="ground" width="100%" height="100%" rx="6"/>
${text(16, 24, caption)}
<g transform="translate(${area.left},${area.top})">${[...grid, limit, text(across(targetSeconds), -10, 'target', 'middle'), ...rows].join('\n')}</g>
</svg>
`;
}
