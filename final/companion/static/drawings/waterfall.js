// This drawing follows one request through a member. Each goroutine has a row, and the hops of the
// request are boxes in order from left to right. An arrow shows the request passing to another
// goroutine, and a dotted line shows a caller waiting. The caption links to the current hop's code.
//
// A mark is a list of steps, such as "proposed applied". Without a mark, the current hop is
// highlighted.

import { html } from "../vendor/preact-htm.js";
import { Cross, Handle, Part, classes, fit, hue, range } from "../draw.js";
import * as Server from "../server.js";

/**
 * The state of a frame. See Way in ch01-intro/support/trace/trail/way.go.
 *
 * @typedef {object} Way
 * @property {string} request
 * @property {Hop[]} hops All hops, including those that have not happened yet.
 * @property {number} at The last hop that has happened.
 * @property {number} [term]
 * @property {{function: string, file: string, line: number}} [code] Where that hop happens.
 * @property {string} [response]
 *
 * @typedef {object} Hop
 * @property {string} row
 * @property {string} step
 * @property {string} [value] A value that the request acquires or is known by at this hop.
 * @property {boolean} [broken]
 */

// goroutines lists the rows from top to bottom, each with the code that runs in it.
const goroutines = {
  client: "clientv3",
  call: "EtcdServer",
  reads: "readers",
  node: "node.run",
  loop: "raftNode.run",
  disk: "raftNode.save",
  apply: "applyLoop",
};

// At these steps the entry becomes more durable, so they are drawn like entries in a log.
const entryLooks = { appended: "memory", saved: "disk", committed: "committed" };

// The wait after these steps has a label, if its line is longer than minLength.
const waitLabels = {
  proposed: { word: "waits", minLength: 250 },
  waiting: { word: "round", minLength: 124 },
};

/** @param {import("../pane.js").DrawingProps<Way>} props */
export function Drawing({ state, frames, step, width, height, mark, say, go }) {
  const { hops, at } = state;
  const view = layout(state, frames, width, height);
  const happened = view.shown.filter(i => i <= at);
  const isMarked = i =>
    mark ? mark.split(" ").includes(hops[i].step) : i === at && !state.response;

  const stops = frames.flatMap(({ state: other }, i) => {
    if (other.request !== state.request) return [];
    return { step: i, x: view.afterX(other.at) };
  });
  const hasHandle = stops.length > 1;
  const handle = {
    x: Math.min(view.afterX(at), width - 1),
    y: 14,
    bottom: view.bottom,
    label: say("now"),
  };

  const shared = { state, view, say };
  return html`
    <g class=${hue(state.term)}>
      ${(view.wide || !hasHandle) && html`<text y="19" class="mono strong">${state.request}</text>`}
      ${view.rows.map(row => html`<${RowName} row=${row} ...${shared} />`)}
      ${view.wide && html`<${Caption} ...${shared} />`}
      ${range(0, at + 1).map(i => html`<${Wait} i=${i} ...${shared} />`)}
      ${happened
        .slice(1)
        .map(i => html`<${Link} from=${view.place(i - 1)} to=${view.place(i)} view=${view} />`)}
      ${view.shown.map(i => html`<${HopBox} i=${i} marked=${isMarked(i)} ...${shared} />`)}
      ${view.wide && happened.map(i => html`<${AppendNote} i=${i} ...${shared} />`)}
      ${hasHandle && html`<${Handle} ...${handle} ...${{ stops, width, step, go }} />`}
    </g>
  `;
}

function layout({ hops, at, term }, frames, width, height) {
  const wide = width >= 600;
  const left = wide ? 94 : 78;
  const top = 32;
  const captionHeight = wide ? 36 : 0;

  // Show the rows that any frame uses. A request with a term always gets the disk's row too.
  const usedRows = new Set(frames.flatMap(frame => frame.state.hops.map(hop => hop.row)));
  if (term) usedRows.add("disk");
  const rows = Object.keys(goroutines).filter(row => usedRows.has(row));
  const rowHeight = Math.min(72, (height - captionHeight - top) / rows.length);
  const rowY = row => top + (rows.indexOf(row) + 0.5) * rowHeight;

  // If the hops do not all fit, scroll so that the current hop and the next one are visible.
  const maxHops = Math.max(...frames.map(frame => frame.state.hops.length));
  const columns = Math.min(maxHops, Math.floor((width - left) / 50));
  const first = Math.max(0, Math.min(at - columns + 2, hops.length - columns));
  const columnWidth = (width - left) / columns;
  const x = i => left + (i - first + 0.5) * columnWidth;

  return {
    wide,
    roomy: wide && rowHeight >= 42,
    width,
    left,
    bottom: top + rows.length * rowHeight,
    rows,
    rowHeight,
    rowY,
    shown: range(first, Math.min(columns, hops.length - first)),
    x,
    afterX: i => x(i + 0.5),
    place: i => ({ x: x(i), y: rowY(hops[i].row) }),
    boxWidth: Math.min(columnWidth - 1, 72),
    boxHeight: Math.min(26, rowHeight - 6),
  };
}

function RowName({ row, view, say }) {
  const y = view.rowY(row);
  const place = { y: y + (view.roomy ? -3 : 4.5), rule: y - view.rowHeight / 2, width: view.width };
  return html`<${Part} name=${say(row)} note=${view.roomy && goroutines[row]} ...${place} />`;
}

// Wait draws a dotted line from hop i of a caller to its next hop, or to the handle if the caller
// is still waiting.
function Wait({ i, state: { hops, at }, view, say }) {
  const { row, step } = hops[i];
  if (row !== "client" && row !== "call") return null;
  const next = hops.findIndex((hop, n) => n > i && hop.row === row);
  if (next <= i + 1) return null;

  const from = Math.max(view.left, view.x(i) + view.boxWidth / 2 + 4);
  const to = Math.min(view.width, next <= at ? view.x(next - 1) - 4 : view.afterX(at));
  if (to <= from) return null;

  const y = view.rowY(row);
  const label = waitLabels[step];
  const text = label && to - from > label.minLength && say(label.word);
  return html`
    <path class="ahead" d="M${from} ${y}H${to}" />
    ${text && html`<text x=${from + 8} y=${y + 4.5} class="soft clear">${text}</text>`}
  `;
}

// Link connects two consecutive hops. Within a goroutine it is a plain line. Between goroutines it
// is an arrow, which leads down for a request and up for a result.
function Link({ from, to, view }) {
  const direction = Math.sign(to.y - from.y);
  const boxLeft = to.x - view.boxWidth / 2;
  if (direction === 0) {
    return html`<path class="thin" d="M${from.x + view.boxWidth / 2} ${to.y}H${boxLeft}" />`;
  }

  const tip = boxLeft - 2;
  const startY = from.y + (direction * view.boxHeight) / 2;
  const bend = direction * 8;
  const line = `M${from.x} ${startY}V${to.y - bend}q0 ${bend} 8 ${bend}H${tip - 8}`;
  return html`
    <path class="message" d=${line} />
    <path class=${classes("head", direction < 0 && "reply")} d="M${tip} ${to.y}l-8 -3.6v7.2z" />
  `;
}

// HopBox draws hop i, as an empty outline if it has not happened yet.
function HopBox({ i, marked, state: { hops, at }, view, say }) {
  const hop = hops[i];
  const { x, y } = view.place(i);
  const { boxWidth: width, boxHeight: height } = view;
  const box = { x: -width / 2, y: -height / 2, width, height, rx: 5 };
  const halo = { x: box.x - 4, y: box.y - 4, width: width + 8, height: height + 8, rx: 9 };

  const happened = i <= at;
  const isBroken = happened && hop.broken;
  const entryLook = happened && !isBroken && entryLooks[hop.step];
  let boxLook = happened ? "record" : "slot";
  if (entryLook) boxLook = "";
  else if (isBroken) boxLook = "broken";
  else if (marked) boxLook = "marked";
  const labelLook = classes("mid", isBroken && "bad", !happened && "faint");

  // The value goes above the box, unless the arrow to the next hop leaves in that direction.
  const nextIsAbove = hops[i + 1] && view.place(i + 1).y < y;
  const valueY = 4.5 + (nextIsAbove ? 1 : -1) * (height / 2 + 11);
  const valueLook = classes("mid strong clear", isBroken && "bad");
  const value = happened && view.roomy && hop.value;

  return html`
    <g transform="translate(${x} ${y})" data-step=${hop.step}>
      ${marked && entryLook && html`<rect class="marked" ...${halo} />`}
      <g class=${classes(entryLook)}>
        <rect class=${boxLook} ...${box} />
        <text y="4.5" class=${labelLook}>${say(hop.step)}</text>
      </g>
      ${isBroken && html`<${Cross} x=${width / 2 - 2} y=${-height / 2} />`}
      ${value && html`<text y=${valueY} class=${valueLook}>${value}</text>`}
    </g>
  `;
}

// AppendNote writes a note after the hop at which the entry is appended.
function AppendNote({ i, state, view, say }) {
  if (state.hops[i].step !== "appended") return null;
  const { x, y } = view.place(i);
  const left = x + view.boxWidth / 2 + 10;
  return html`<text x=${left} y=${y + 4.5} class="soft clear">${say("carries")}</text>`;
}

// Caption shows the response, or else a link to the code of the current hop.
function Caption({ state: { code, response }, view, say }) {
  if (!code && !response) return null;

  const { left, width, bottom } = view;
  const y = bottom + 24;
  return html`
    <${Part} y=${y} name=${say(code ? "code" : "response")} rule=${bottom} width=${width} />
    ${response
      ? html`<text x=${left} y=${y} class="mono">${fit(response, width - left - 30)}</text>`
      : html`<${CodeLink} code=${code} y=${y} view=${view} />`}
  `;
}

function CodeLink({ code, y, view: { left, width } }) {
  const href = Server.linkTo(`${Server.top}${code.file}#L${code.line}`);
  const fileFits = width - left > 8 * (code.function + code.file).length + 16;
  return html`
    <a href=${href}>
      <text x=${left} y=${y} class="mono" text-decoration="underline">${code.function}</text>
    </a>
    ${fileFits && html`<text x=${width} y=${y} class="end mono faint">${code.file}</text>`}
  `;
}
