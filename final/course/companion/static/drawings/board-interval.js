// This module draws range reads for board.js. The keys of a store lie on a line in sorted order,
// and each read is a bar below the keys that it finds. The prop mark names a key to highlight.

import { html } from "../vendor/preact-htm.js";
import { unique } from "../draw.js";
import { thing } from "../motion.js";
import { Tag } from "./board-parts.js";

/**
 * The state of a frame. See prefixes in ch01-intro/demo/model.go.
 *
 * @typedef {{keys: string[], key: string, end: string, found: ?string[]}} RangeRead
 * @param {import("../pane.js").DrawingProps<RangeRead>} props
 */
export function Interval({ state, frames, step, width, height, mark, say }) {
  const reads = frames.filter(frame => frame.state.keys);
  const view = layout(reads, width, height);
  const reached = reads.slice(0, reads.indexOf(frames[step]) + 1);
  const drawKey = key => html`
    <path class="ahead" d="M${view.x(key)} ${view.lineY}V${view.y(reached.length - 1)}" />
    <${Tag} text=${key} x=${view.x(key)} y=${view.lineY} marked=${key === mark} />
  `;

  return html`
    <text y=${view.lineY - 24} class="strong large">${say("sorted")}</text>
    <path class="drawn" d="M0 ${view.lineY}H${width}" />
    ${state.keys.map(drawKey)}
    ${reached.map(
      (read, i) => html`<${Read} ...${read} y=${view.y(i)} ...${{ view, mark, say }} />`,
    )}
  `;
}

// layout places the keys and the bounds of the reads on one line, in sorted order. A bound that is
// not itself a key gets less room, because it has no label on the line.
function layout(reads, width, height) {
  const { keys } = reads[0].state;
  const ends = reads.flatMap(({ state }) => [state.key, state.end]).filter(Boolean);
  const names = unique([...keys, ...ends]).sort();

  const centers = {};
  let length = 0;
  for (const name of names) {
    const room = keys.includes(name) ? name.length + 3 : 2.5;
    centers[name] = length + room / 2;
    length += room;
  }

  const lineY = Math.max(40, 0.15 * height);
  return {
    lineY,
    x: name => (centers[name] / length) * width,
    y: i => lineY + ((i + 0.7) * (height - lineY)) / (reads.length + 0.2),
  };
}

// Read draws the interval of one read, with a dot for each key that it finds.
function Read({ name, state, y, view, mark, say }) {
  const found = state.found ?? [];
  const left = view.x(state.key);
  const right = state.end ? view.x(state.end) : left + 2;
  const drawDot = key => html`
    ${key === mark && html`<circle class="marked" cx=${view.x(key)} cy=${y} r="15" />`}
    <circle cx=${view.x(key)} cy=${y} r="7" />
  `;

  return html`
    <g ...${thing(name, state.end ? { grows: "right" } : {})}>
      <rect class="record" x=${left} y=${y - 11} width=${right - left} height="22" />
      ${found.map(drawDot)}
      <text x=${left} y=${y - 17} class="strong clear"
        >${name} → ${say("finds", found.length)}</text
      >
      ${
        state.end &&
        html`
          <text x=${left} y=${y + 26} class="soft clear">key = ${state.key}</text>
          <text x=${right} y=${y + 26} class="end soft clear">range_end = ${state.end}</text>
        `
      }
    </g>
  `;
}
