// This drawing shows how a database file changes in size during a demo. Each step of the demo has a
// row. Each row up to the current one has a strip that shows the pages of the file to scale, with
// the pages in use filled in. Pressing a row goes to its step.

import { html } from "../vendor/preact-htm.js";
import { pressable } from "../draw.js";
import { thing } from "../motion.js";

/**
 * The state of a frame. See pageStrip in ch06-storage/demo/size_picture.go.
 *
 * @typedef {object} PageStrip
 * @property {string} label The text at the left of the row.
 * @property {string} note The text at the right of the row.
 * @property {number} pages The length of the file in pages.
 * @property {[number, number][]} ink The half-open ranges of pages to fill in.
 */

/** @param {import("../pane.js").DrawingProps<PageStrip>} props */
export function Drawing({ states, step, width, height, say, go }) {
  const view = layout(states, width, height);

  return html`
    <${Legend} x=${view.left} look="soft" text=${say("ink")} />
    <${Legend} x=${view.left + 160} look="gone" text=${say("rest")} />
    ${states.map((strip, i) => html`<${Row} ...${{ strip, i, step, view, go }} />`)}
  `;
}

// layout gives each step a row, with a strip that stands for the file. The row's label goes to the
// left of the strip and its note to the right. On a phone, both go above the strip. Positions
// within a row are relative to the top of that row.
function layout(states, width, height) {
  const wide = width >= 600;
  const top = wide ? 34 : 24;
  const left = wide ? 170 : 6;
  const right = width - (wide ? 155 : 6);
  const rowHeight = Math.min((height - top) / states.length, 96);
  const stripHeight = wide ? Math.min(rowHeight - 18, 48) : Math.min(rowHeight - 21, 28);
  const maxPages = Math.max(...states.map(strip => strip.pages));

  return {
    width,
    left,
    rowHeight,
    rowTop: i => top + i * rowHeight,
    pageWidth: (right - left) / maxPages,
    stripTop: wide ? (rowHeight - stripHeight) / 2 : 18,
    stripHeight,
    labelX: wide ? 10 : left,
    noteX: width - (wide ? 10 : 6),
    textY: wide ? rowHeight / 2 + 5 : 14,
  };
}

function Legend({ x, look, text }) {
  return html`
    <g class="${look} t0"><rect x=${x} y="3" width="22" height="13" /></g>
    <text x=${x + 29} y="15" class="soft">${text}</text>
  `;
}

// Row draws the label of step i. Once the demo has reached that step, it also draws the strip.
function Row({ strip, i, step, view, go }) {
  const isReached = i <= step;
  const background = i === step ? "marked" : "reach";
  const labelLook = isReached ? "strong" : "faint unreached";
  const button = pressable(undefined, () => go(i));

  return html`
    <g transform="translate(0 ${view.rowTop(i)})" data-strip=${i} ...${button}>
      <rect class=${background} width=${view.width} height=${view.rowHeight} rx="6" />
      <text x=${view.labelX} y=${view.textY} class=${labelLook}>${strip.label}</text>
      ${isReached && html`<${Strip} strip=${strip} view=${view} />`}
      ${i === step && html`<${MovingParts} strip=${strip} view=${view} />`}
    </g>
  `;
}

// boxOf returns the rectangle for a range of pages.
function boxOf([from, to], view) {
  const minVisibleWidth = 0.6;
  const width = Math.max((to - from) * view.pageWidth, minVisibleWidth);
  return {
    x: view.left + from * view.pageWidth,
    y: view.stripTop,
    width,
    height: view.stripHeight,
  };
}

function Strip({ strip, view }) {
  const file = boxOf([0, strip.pages], view);
  return html`
    <text x=${view.noteX} y=${view.textY} class="end">${strip.note}</text>
    <g class="value"><rect ...${file} /></g>
    <g class="gone"><rect ...${file} /></g>
    ${strip.ink.map(pages => html`<rect class="soft" ...${boxOf(pages, view)} />`)}
  `;
}

// MovingParts draws a second copy of the file's outline and of its longest range of pages in use.
// Only the current row has these copies. When the step changes, they slide to the new row and
// shrink or grow on the way, which shows the change in size.
function MovingParts({ strip, view }) {
  const lengthOf = ([from, to]) => to - from;
  const longest = strip.ink.reduce((a, b) => (lengthOf(b) > lengthOf(a) ? b : a));
  return html`
    <rect class="soft" ...${boxOf(longest, view)} ...${thing("in use")} />
    <rect class="drawn" ...${boxOf([0, strip.pages], view)} ...${thing("file")} />
  `;
}
