// This module draws the path of one request through the live cluster as a waterfall chart. Time
// runs from left to right, to scale. Each layer of each member, such as gRPC, raft or the WAL, has
// a row.
//
// A hop is a point in the code that the request passed, and is drawn as a mark in its layer's row.
// A link joins two hops, with a bar for a disk write or an arrow for a message. The caption leads
// from the chosen hop to its line of code, and to the walk (a guided reading of the code) that
// explains it.

import { html } from "./vendor/preact-htm.js";
import { clamp, hue, pressable, range, Sized, widthOf } from "./draw.js";
import { hasSources, say, Walk, walkAt } from "./live-parts.js";
import * as Server from "./server.js";

/**
 * See waterfall in final/cmd/cluster/web.go, and timeline.go next to it.
 *
 * @typedef {object} Timeline
 * @property {string} typed The request as the reader typed it.
 * @property {number} index The index of its entry, or 0 if it has none.
 * @property {number} term
 * @property {{member: string, layer: string, note: string, walk: string}[]} rows The first row is
 *   the client's.
 * @property {Hop[]} hops In chronological order.
 * @property {{from: number, to: number, kind: "wait"|"disk"|"request"|"reply"}[]} links The ends
 *   are positions in hops.
 * @property {?string[]} untraced The members whose hops are missing.
 *
 * @typedef {object} Hop
 * @property {number} row
 * @property {number} ms The time since the first hop.
 * @property {string} step
 * @property {string} meaning
 * @property {string} file
 * @property {number} line
 * @property {string} walk
 */

const axisHeight = 24;
const minRowHeight = 22;
const clientRow = 0;

const formatMillis = ms => `${ms.toFixed(2)} ms`;

// fitsDuration reports whether the bar between two points is long enough to hold its duration.
const fitsDuration = (from, to) => to.x - from.x > 76;

// RequestPath draws the path of a request through the cluster. Its caption explains
// timeline.hops[hop].
export function RequestPath({ timeline, hop, sending, onHop, onStep }) {
  const title = timeline?.index ? say("pathOfEntry", timeline.index) : say("path");
  const untraced =
    timeline?.untraced && html`<span>${say("untraced", timeline.untraced.join(", "))}</span>`;
  const style = timeline && { minHeight: axisHeight + timeline.rows.length * minRowHeight + "px" };
  const draw = (width, height) =>
    html`<${Waterfall} ...${{ timeline, hop, width, height, onHop }} />`;

  return html`
    <figure class="followed" tabindex="-1">
      <h2 tabindex="-1">${title} <code>${timeline?.typed}</code>${untraced}</h2>
      ${
        timeline
          ? html`
              <${Sized} class="room" style=${style}>${draw}<//>
              <${Caption} hop=${timeline.hops[hop]} onStep=${onStep} />
            `
          : html`<p class="empty">${say(sending ? "sending" : "noPath")}</p>`
      }
    </figure>
  `;
}

function Caption({ hop, onStep }) {
  const href = hasSources ? Server.linkTo(`${Server.top}${hop.file}#L${hop.line}`) : undefined;
  const shortPath = hop.file.split("/").slice(-2).join("/");
  const codeLink = html`<a href=${href}><code>${shortPath}:${hop.line}</code></a>`;
  const links = html`<span>${codeLink}<${Walk} id=${hop.walk} /></span>`;

  return html`
    <figcaption>
      <button class="round" aria-label=${say("previous")} onclick=${() => onStep(-1)}>←</button>
      <button class="round" aria-label=${say("next")} onclick=${() => onStep(1)}>→</button>
      <p aria-live="polite"><b>${formatMillis(hop.ms)}</b> ${hop.meaning} ${links}</p>
    </figcaption>
  `;
}

function layout(timeline, width, height) {
  const hasNotes = width > 600;
  const left = hasNotes ? 156 : 100;
  const right = width - (hasNotes ? 232 : 24); // The longest note must fit after the last hop.
  const totalMillis = timeline.hops.at(-1).ms || 1;
  const rowHeight = Math.min(38, (height - axisHeight) / timeline.rows.length);
  const x = ms => left + (ms / totalMillis) * (right - left);
  const y = row => axisHeight + (row + 0.5) * rowHeight;

  return {
    hasNotes,
    width,
    bottom: axisHeight + timeline.rows.length * rowHeight,
    rowHeight,
    x,
    y,
    ticks: roundNumbers(totalMillis, (right - left) / 70),
    points: timeline.hops.map(hop => ({ x: x(hop.ms), y: y(hop.row), ms: hop.ms })),
  };
}

// roundNumbers returns evenly spaced round numbers from 0 to total, at most about maxCount of them.
function roundNumbers(total, maxCount) {
  const power = 10 ** Math.floor(Math.log10(total / maxCount));
  const step = [1, 2, 5, 10].map(n => n * power).find(n => total / n <= maxCount);
  return range(0, Math.floor(total / step) + 1).map(i => Number((i * step).toPrecision(3)));
}

function Waterfall({ timeline, hop: chosen, width, height, onHop }) {
  const grid = layout(timeline, width, height);
  const { points } = grid;

  const drawLink = ({ kind, from, to }) =>
    html`<${Link} kind=${kind} from=${points[from]} to=${points[to]} />`;
  const drawHop = (hop, i) =>
    html`<${HopMark} hop=${hop} point=${points[i]} onPress=${() => onHop(i)} />`;

  return html`
    <svg
      class="picture ${hue(timeline.term)}"
      width=${width}
      height=${grid.bottom}
      role="group"
      aria-label=${say("path")}
    >
      <${Axis} grid=${grid} />
      ${timeline.rows.map((_, row) => html`<${RowName} ...${{ row, timeline, grid }} />`)}
      ${timeline.links.map(drawLink)}
      ${
        grid.hasNotes &&
        timeline.rows.map((_, row) => html`<${RowNote} ...${{ row, timeline, grid }} />`)
      }
      ${grid.hasNotes && html`<${AppendNote} timeline=${timeline} points=${points} />`}
      <circle class="marked" cx=${points[chosen].x} cy=${points[chosen].y} r="10" />
      ${timeline.hops.map(drawHop)}
    </svg>
  `;
}

function Axis({ grid }) {
  return grid.ticks.map((ms, i) => {
    const unit = i === grid.ticks.length - 1 ? " ms" : "";
    return html`
      <path class="grid" d="M${grid.x(ms)} 20V${grid.bottom}" />
      <text x=${grid.x(ms)} y="14" class="mid axis">${ms}${unit}</text>
    `;
  });
}

// RowName labels a row with the member and the layer that it stands for, and links to the walk that
// explains the layer. A member is named only in its first row.
function RowName({ row, timeline, grid }) {
  const { member, layer } = timeline.rows[row];
  const beginsMember = member !== timeline.rows[row - 1]?.member;
  const walk = grid.hasNotes && walkAt(timeline.rows[row].walk);
  const y = grid.y(row) + 4.5;
  const rule = `M0 ${grid.y(row) - grid.rowHeight / 2}H${grid.width}`;

  return html`
    ${beginsMember && html`<text y=${y} class="strong">${layer ? member : say("client")}</text>`}
    ${beginsMember && row > 0 && html`<path class="grid" d=${rule} />`}
    <text x="34" y=${y} class="soft">${layer}</text>
    ${
      walk &&
      html`
        <a href=${walk.href}>
          <title>${walk.title}</title>
          <text x="86" y=${y} class="axis">§${walk.id}</text>
        </a>
      `
    }
  `;
}

// RowNote draws the note that describes the outcome of a row. The note goes after the row's last
// hop, and after any reply whose arrow would otherwise run through the text.
function RowNote({ row, timeline, grid }) {
  const { points } = grid;
  const y = grid.y(row);
  const text = timeline.rows[row].note + durationNote(row, timeline, points);
  const noteWidth = widthOf(text) + 14;

  let x = points[timeline.hops.findLastIndex(hop => hop.row === row)].x;
  for (const link of timeline.links.filter(({ kind }) => kind === "reply")) {
    const from = points[link.from];
    const to = points[link.to];
    const crossesNote = from.y > y && y > to.y && to.x < x + noteWidth;
    if (from.y === y || crossesNote) x = Math.max(x, to.x - 6);
  }

  return html`<text x=${x + 14} y=${y + 4.5} class="soft clear">${text}</text>`;
}

// durationNote returns the duration to add to a row's note, in parentheses. In the client's row,
// that is the total time of the request. In a row with a disk write, it is the time of the write,
// unless the write's bar is long enough to show it. In all other cases, the result is "".
function durationNote(row, timeline, points) {
  const isClient = row === clientRow;
  const link = timeline.links.find(
    ({ to, kind }) => timeline.hops[to].row === row && (isClient || kind === "disk"),
  );
  if (!link) return "";

  const from = points[link.from];
  const to = points[link.to];
  if (!isClient && fitsDuration(from, to)) return "";
  return ` (${formatMillis(to.ms - from.ms)})`;
}

// AppendNote says that the leader appends the entry to its log and sends it to the followers in
// parallel. The note goes between the first request to a follower and the commit, and is omitted if
// there is no room.
function AppendNote({ timeline, points }) {
  const committed = points[timeline.hops.findIndex(hop => hop.step === "committed")];
  const sent = points[timeline.links.find(link => link.kind === "request")?.from];
  if (!committed || !sent || committed.x - sent.x <= 210) return null;
  return html`<text x=${sent.x + 12} y=${sent.y + 4.5} class="soft clear">${say("appends")}</text>`;
}

// HopMark draws a hop as a short vertical line. A hop that appends or commits the log entry is
// drawn as a small box instead.
function HopMark({ hop, point, onPress }) {
  let shape = html`<path class=${hop.step === "stored" ? "drawn" : "thin"} d="M0 -5v10" />`;
  if (hop.step === "appended") {
    shape = html`<g class="memory"><rect x="-7" y="-7" width="14" height="14" rx="3" /></g>`;
  } else if (hop.step === "committed") {
    shape = html`<g class="committed"><rect x="-5" y="-5" width="10" height="10" rx="2" /></g>`;
  }

  return html`
    <g
      transform="translate(${point.x} ${point.y})"
      data-step=${hop.step}
      ...${pressable(hop.meaning, onPress)}
    >
      <title>${hop.meaning}</title>
      <circle r="7" class="reach" />
      ${shape}
    </g>
  `;
}

// Link connects two hops. A wait is a horizontal line, and a disk write is a bar. A request is an
// arrow that first goes to the receiver's row and then runs along it. A reply is an arrow that runs
// along the sender's row and turns toward the receiver at the end.
function Link({ kind, from, to }) {
  const length = to.x - from.x;
  const direction = Math.sign(to.y - from.y);
  const bendX = clamp(length - 12, 0, 16);
  const bendY = direction * bendX;

  switch (kind) {
    case "wait":
      return html`<path class="drawn" d="M${from.x} ${from.y}H${to.x}" />`;
    case "disk": {
      const duration = fitsDuration(from, to) && formatMillis(to.ms - from.ms);
      return html`
        <g class="disk"><rect x=${from.x} y=${from.y - 9} width=${length} height="18" rx="3" /></g>
        ${duration && html`<text x=${from.x + 12} y=${from.y + 4.5}>${duration}</text>`}
      `;
    }
    case "request": {
      const line = `M${from.x} ${from.y}V${to.y - bendY}q0 ${bendY} ${bendX} ${bendY}H${to.x}`;
      return html`
        <path class="message" d=${line} />
        <path class="head" d="M${to.x - 4} ${to.y}l-8 -3.6v7.2z" />
      `;
    }
    case "reply": {
      const endY = to.y - direction * 18;
      const line = `M${from.x} ${from.y}H${to.x - bendX}q${bendX} 0 ${bendX} ${bendY}V${endY}`;
      const head = `M${to.x} ${to.y - direction * 11}l-3.6 ${-direction * 8}h7.2z`;
      return html`
        <path class="message" d=${line} />
        <path class="head reply" d=${head} />
      `;
    }
  }
}
