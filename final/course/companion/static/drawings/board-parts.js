// This module holds two parts of board.js that several other drawings use too. A bead is a circle
// that stands for a change (a put or a delete of one key), and a tag is a text in a box. Each
// component passes any further attributes, such as those for motion.js, on to its outermost
// element.

import { html } from "../vendor/preact-htm.js";
import { Tile, around, classes, widthOf } from "../draw.js";

// Bead draws a change as a circle that holds its revision. For v2, the caller sets square, and the
// number is the index of the event.
export function Bead({ change, x, y, r, marked, square, children, ...attributes }) {
  const text = change.revision + (change.deleted ? "†" : "");
  const width = Math.max(2 * r, widthOf(text, 8) + (change.deleted ? 11 : 6));
  const corner = square ? 4 : r;
  const halo = around(x, y, width + 0.8 * r, 2.8 * r);

  let look = "committed";
  if (change.deleted) look = "disk";
  if (change.gone || change.missed) look = "gone";

  return html`
    <g ...${attributes}>
      <rect class=${marked ? "marked" : "reach"} ...${halo} rx=${corner + 0.4 * r} />
      ${change.missed && html`<rect class="broken" ...${halo} rx=${1.4 * r} />`}
      <${Tile}
        look="${look} t0"
        text=${text}
        font="strong"
        rx=${corner}
        ...${around(x, y, width, 2 * r)}
      />
      ${children}
    </g>
  `;
}

const lineHeight = 16;

// tagSize returns the size of the Tag for a text, which may have several lines.
export function tagSize(text) {
  const lines = text.split("\n");
  const width = Math.max(...lines.map(line => widthOf(line, 7.2))) + 14;
  return { width, height: lines.length * lineHeight + 6 };
}

// Tag draws a text in a box that is centered on x, y. The look is the CSS class of the box.
export function Tag({ text, x, y, look = "thing", marked, bad, ...attributes }) {
  const { width, height } = tagSize(text);
  const box = around(x, y, width, height);
  const textLook = classes("mid", bad && "bad");
  const drawLine = (line, i) =>
    html`<text x=${x} y=${box.y + (i + 1) * lineHeight} class=${textLook}>${line}</text>`;

  return html`
    <g ...${attributes}>
      <rect class=${marked ? "marked" : look} ...${box} rx="6" />
      ${bad && html`<rect class="broken" ...${box} rx="6" />`} ${text.split("\n").map(drawLine)}
    </g>
  `;
}
