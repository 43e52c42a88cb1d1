// What the plots have in common.

/** A plot has its own background, so it is readable on any page. It follows the reader's dark mode. */
export const style = `
  svg { font: 12px system-ui, sans-serif }
  text { fill: #24292f } .ground { fill: #ffffff } .grid { stroke: #d8dee4 }
  .ours { fill: #0969da; stroke: #0969da } .stock { fill: #bc4c00; stroke: #bc4c00 }
  @media (prefers-color-scheme: dark) {
    text { fill: #e6edf3 } .ground { fill: #0d1117 } .grid { stroke: #3d444d }
    .ours { fill: #58a6ff; stroke: #58a6ff } .stock { fill: #f0883e; stroke: #f0883e }
  }
  .line { stroke-width: 2 } .ours.line { fill: none } .stock.line { fill: none; stroke-dasharray: 6 3 }
  .title { font-weight: 600 } .middle { text-anchor: middle } .end { text-anchor: end }
`;

/** The distance of the grid's lines, in seconds: some four of them up to the highest value. */
export function gridStep(highest: number): number {
  return [1, 2, 5, 10, 20, 50, 100, 200].find((step) => highest / step <= 5) ?? 500;
}

/** A text element. `look` is a CSS class. */
export function text(x: number, y: number, words: string, look = ''): string {
  return `<text x="${round(x)}" y="${round(y)}"${look && ` class="${look}"`}>${words}</text>`;
}

/** To a tenth of a pixel. */
export function round(pixels: number): number {
  return Math.round(pixels * 10) / 10;
}
