import { escapeXmlText } from '../../lib/ocf/xml';

/** A line of the demo, and when it was printed (seconds from the beginning). */
export interface PrintedLine {
  readonly at: number;
  readonly text: string;
}

/** In characters and lines, then pixels. */
const screen = { columns: 112, rows: 26, advance: 7.2, line: 17, margin: 14 };
/** The longest pause, and below how long the last frame stays (s). */
const longestPause = 1.2;
const lastFrame = 8;

const style = `
  text { font: 12px ui-monospace, Menlo, Consolas, monospace; fill: #d1d7e0; white-space: pre }
  .title { fill: #58a6ff; font-weight: 600 } .outage { fill: #f0883e }
`;

/**
 * The demo as an animation for the README. Lines are visible by default and hidden until their time, so a viewer without animation shows
 * the last frame.
 */
export function recording(printed: readonly PrintedLine[]): string {
  const lines = paced(printed);
  const length = (lines.at(-1)?.at ?? 0) + lastFrame;
  const scrolled = (index: number) => `0 ${-Math.max(0, index + 1 - screen.rows) * screen.line}`;
  const texts = lines.map(({ at, text }, index) => {
    const look = text.startsWith('== ') ? ' class="title"' : text.includes('   -   ') ? ' class="outage"' : '';
    const hidden = `<set attributeName="visibility" to="hidden" begin="film.begin" dur="${seconds(at)}s"/>`;
    return `<text y="${(index + 1) * screen.line}"${look}>${escapeXmlText(text)}${hidden}</text>`;
  });
  const steps = lines.map(({ at }) => (at / length).toFixed(4));
  const width = Math.round(screen.columns * screen.advance + 2 * screen.margin);
  const height = screen.rows * screen.line + 2 * screen.margin;
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" role="img" xml:space="preserve">
<title>The demo: two nodes are set up, the management node is moved, and its power is cut</title>
<style>${style}</style>
<rect width="100%" height="100%" rx="6" fill="#0d1117">
<animate id="film" attributeName="rx" from="6" to="6" begin="0s;film.end" dur="${seconds(length)}s"/>
</rect>
<svg x="${screen.margin}" y="${screen.margin - 4}" width="${width - 2 * screen.margin}" height="${screen.rows * screen.line + 6}">
<g transform="translate(${scrolled(lines.length - 1)})">
<animateTransform attributeName="transform" type="translate" calcMode="discrete" begin="film.begin" dur="${seconds(length)}s" keyTimes="0;${steps.join(';')}" values="0 0;${lines.map((_line, index) => scrolled(index)).join(';')}"/>
${texts.join('\n')}
</g>
</svg>
</svg>
`;
}

/** With short pauses, and no line wider than the screen. */
function paced(printed: readonly PrintedLine[]): PrintedLine[] {
  let [before, at] = [0, 0];
  return printed.map((line) => {
    // The times of an animation must increase strictly.
    at += Math.min(longestPause, line.at - before) + 0.01;
    before = line.at;
    return { at, text: line.text.slice(0, screen.columns) };
  });
}

function seconds(value: number): string {
  return value.toFixed(2);
}
