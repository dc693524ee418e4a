// This drawing follows one request through a member. Each thing that happens to the request is a
// hop, and hop.step is its name, such as "proposed" or "applied". The hops are boxes in order from
// left to right, and each goroutine has a row. An arrow shows the request passing to another
// goroutine, and a bar shows a caller waiting. The caption links to the current hop's code.
//
// The prop "mark" names the hops to highlight, as in "proposed applied". It can also name the
// "database", the apply loop's "queue", and the wait "list", which maps the ID of each request to
// the channel on which its caller waits. Without a mark, the current hop is highlighted. The mark
// "contents" adds a note to the Ready, which says how it lists the entry.
//
// A lesson can hide parts of the drawing by their CSS classes: a row with its hops ("row-apply" and
// so on), the hops that have not happened yet ("upcoming"), the queue ("apply-queue"), the rows'
// names in the code ("code-name") and the caption ("last-hop"). The labels about IDs belong to
// "row-list".

import { html } from "../vendor/preact-htm.js";
import { Arrow, Cross, Handle, Part, Tile } from "../draw.js";
import {
  around,
  ascending,
  classes,
  fit,
  grown,
  horizontal,
  hue,
  range,
  sum,
  vertical,
  widthOf,
} from "../draw.js";
import { thing } from "../motion.js";
import { Box, boxAt } from "../requests.js";
import * as Server from "../server.js";

/**
 * The state of a frame. See Waterfall in ch01-intro/support/trace/trail/waterfall.go.
 *
 * @typedef {object} Waterfall
 * @property {string} request
 * @property {Hop[]} hops All hops, including those that have not happened yet.
 * @property {number} at The last hop that has happened.
 * @property {number} [term]
 * @property {{function: string, file: string}} [code] Where that hop happens.
 * @property {string} [response]
 *
 * @typedef {object} Hop
 * @property {string} row
 * @property {string} step
 * @property {string} [label] The text of the box, if it is not the name of the step.
 * @property {string} [value] A value that the request acquires or is known by at this hop.
 * @property {boolean} [broken]
 */

// goroutines lists the rows from top to bottom, each with the code that runs in it. The wait
// list and the database are not goroutines, but data that the goroutines share.
const goroutines = {
  client: "clientv3",
  call: "EtcdServer",
  list: "callers",
  reads: "readers",
  node: "node.run",
  loop: "raftNode.run",
  disk: "saveLoop",
  apply: "applyLoop",
  database: "backend",
};

// entryLooks gives the CSS class for the hops at which the request's log entry reaches memory,
// reaches the disk, and is committed. Their boxes are drawn to look like entries in a log.
const entryLooks = { appended: "memory", saved: "disk", committed: "committed" };

// waitLabels gives the label of the bar that shows a caller waiting, by the name of the hop at
// which the wait begins. The field "word" is the key of the label's translated text. Only a bar
// that is longer than minLength pixels gets its label.
const waitLabels = {
  proposed: { word: "waits", minLength: 250 },
  waiting: { word: "round", minLength: 124 },
};

/** @param {import("../pane.js").DrawingProps<Waterfall>} props */
export function Drawing({ state, states, step, width, height, mark, say, go }) {
  const { hops, at } = state;
  const happened = range(0, at + 1);
  const isMarked = i =>
    mark ? mark.split(" ").includes(hops[i].step) : i === at && !state.response;
  const view = layout({ state, states, width, height, isMarked, say });
  const marks = mark?.split(" ") ?? [];

  const stops = states.flatMap((other, i) => {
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

  const shared = { state, view, marks, say };
  const drawLink = i =>
    html`<g class="row-${hops[i - 1].row} row-${hops[i].row}"><${Link} i=${i} ...${shared} /></g>`;

  return html`
    ${hasHandle && html`<${Handle} ...${handle} ...${{ stops, width, step, go }} />`}
    <g class=${hue(state.term)} data-backdrop=${state.request}>
      ${(view.wide || !hasHandle) && html`<text y="19" class="mono strong">${state.request}</text>`}
      ${view.rows.map(row => html`<g class="row-${row}"><${Row} row=${row} ...${shared} /></g>`)}
      <g class="last-hop"><${Caption} ...${shared} /></g>
      ${happened.map(i => html`<${Wait} i=${i} ...${shared} />`)}
      ${range(1, hops.length - 1).map(drawLink)} ${view.showsData && html`<${Data} ...${shared} />`}
      ${hops.map((_, i) => html`<${HopBox} i=${i} marked=${isMarked(i)} ...${shared} />`)}
    </g>
  `;
}

function layout({ state, states, width, height, isMarked, say }) {
  const { hops, term, response } = state;
  const wide = width >= 600;
  const left = wide ? 100 : 78;
  const top = wide ? 36 : 40;
  const captionHeight = wide || response ? 36 : 14;

  // A request that fails also gets the rows of the demo's first request, to show what it has
  // missed. A request with a term always gets the disk's row.
  const fails = hops.some(hop => hop.broken || hop.step === "refused");
  const usedRows = [...hops, ...(fails ? states[0].hops : [])].map(hop => hop.row);
  if (term) usedRows.push("disk");

  // The shared data is drawn in a demo that follows a single write inside a member.
  const isAlone = states.every(other => other.request === state.request);
  const showsData = isAlone && Boolean(term) && !usedRows.includes("client");
  if (showsData) usedRows.push("list", "database");

  const rows = Object.keys(goroutines).filter(row => usedRows.includes(row));
  const rowHeight = (height - captionHeight - top) / rows.length;
  const rowY = row => top + (rows.indexOf(row) + 0.5) * rowHeight;

  // On a phone, the hops inside a member are stacked, so that all of them can have a label.
  const stacks = !wide && !usedRows.includes("client");
  const columns = layoutColumns(state, width - left, stacks, isMarked, say);
  const afterX = i => left + sum(columns.slice(0, i + 1).map(column => column.pitch));

  return {
    wide,
    showsData,
    roomy: wide && rowHeight >= 42,
    width,
    left,
    bottom: top + rows.length * rowHeight,
    rows,
    rowHeight,
    rowY,
    afterX,
    place: i => ({ ...columns[i], x: afterX(i) - columns[i].inset, y: rowY(hops[i].row) }),
    boxHeight: Math.min(rowHeight >= 70 ? 34 : 26, rowHeight - (stacks ? 10 : 6)),

    // A frame with a response adds all hops of a request, so they move one after another.
    turnOf: i => (response ? i : 0),
  };
}

// layoutColumns returns a column for each hop, with its label, the width of its box, and its pitch,
// which is the width of the whole column. If the labels do not all fit, the highlighted hops are
// labeled first, then the past hops from the newest to the oldest, and then the upcoming ones.
// The inset is the distance from the middle of the box to the end of the column. A stacked box
// needs no room of its own, because it lies below or above the previous one.
function layoutColumns({ hops, at }, room, stacks, isMarked, say) {
  const minPitch = 9;
  const columns = hops.map((hop, i) => {
    const isStacked = stacks && i > 0 && hop.row !== hops[i - 1].row;
    return { isStacked, size: minPitch, pitch: isStacked ? 0 : minPitch };
  });
  const rank = i => {
    if (isMarked(i)) return -1;
    return i <= at ? at - i : i;
  };
  let spare = room - sum(columns.map(column => column.pitch));

  for (const i of range(0, hops.length).sort(ascending(rank))) {
    const label = hops[i].label ?? say(hops[i].step);
    const size = widthOf(label) + 12;
    const growth = columns[i].isStacked ? 0 : size - minPitch;
    if (growth > spare) break;
    spare -= growth;
    Object.assign(columns[i], { label, size, pitch: columns[i].pitch + growth });
  }

  const extra = spare / hops.length;
  return columns.map(({ label, isStacked, size, pitch }) => ({
    label,
    isStacked,
    pitch: pitch + extra,
    inset: (size + extra) / 2,
    width: size - 3 + extra / 2,
  }));
}

// Row draws the name of a goroutine's row. If the request has finished without reaching that
// goroutine, the row is hatched and has a note that says so. The note is red if the request was
// acknowledged anyway, while a demo was holding up the sync.
function Row({ row, state: { hops, at }, view, say }) {
  const { left, width, boxHeight } = view;
  const y = view.rowY(row);
  const place = { y: y + (view.roomy ? -3 : 4.5), rule: y - view.rowHeight / 2, width };
  const note = view.roomy && html`<tspan class="code-name">${goroutines[row]}</tspan>`;
  const name = html`<${Part} name=${say(row)} note=${note} ...${place} />`;
  if (view.showsData || at < hops.length - 1 || hops.some(hop => hop.row === row)) return name;

  const isFault = hops.at(-1).broken;
  return html`
    ${name}
    <g class="gone">
      <rect x=${left} y=${y - boxHeight / 2} width=${width - left} height=${boxHeight} rx="5" />
      <text x=${left + 10} y=${y + 4.5} class=${classes(isFault && "strong bad")}
        >${say(isFault ? "held" : "unreached")}</text
      >
    </g>
  `;
}

// Data draws what a write leaves in the wait list, in the apply loop's queue and in the database.
function Data({ marks, state: { hops, at }, view, say }) {
  const indexOf = step => hops.findIndex(hop => hop.step === step);
  const [proposed, queued, stored, applied] = ["proposed", "committed", "stored", "applied"].map(
    indexOf,
  );
  const revision = hops[stored].value;
  const id = hops[proposed].value;
  const height = view.boxHeight;

  // item draws a box that comes out of hop i.
  function item(name, i, box, look) {
    const motion = thing(name, { from: [view.place(i)], turn: 1, fleeting: true });
    const glow = marks.includes(name) && "marked";
    return at >= i && html`<${Box} ...${box} ...${{ height, look, glow, motion }} />`;
  }

  // The wait list leads from the ID to the channel, through which the result returns.
  const key = boxAt(view.place(proposed).x, view.rowY("list"), id);
  key.x = Math.max(key.x, view.left + key.width / 2);
  const content = at === applied && view.wide ? `: ${revision}` : "";
  const channel = boxAt(0, key.y, "channel" + content);
  channel.x =
    at < applied ? key.x + 110 : Math.min(view.place(applied).x, view.width - channel.width / 2);
  const mapping = horizontal(key.y, key.x, channel.x - channel.width / 2);

  const entry = boxAt(view.place(queued).x, view.rowY("apply"), id);
  entry.x -= entry.width / 2 + 6; // The arrow into the apply loop passes to the right.
  const slots = range(0, 3).map(i => ({ ...entry, x: entry.x - i * (entry.width + 2), height }));
  const write = boxAt(0, view.rowY("database"), say("pending"));
  write.x = view.width - write.width / 2 - 8; // The write is still pending after the response.

  return html`
    ${
      at >= proposed &&
      html`
        <g class="row-list">
          <${Arrow} points=${mapping} />
          ${item("list", proposed, key, at > applied ? "gone" : "value")}
          <${Box} ...${channel} height=${height} />
        </g>
      `
    }
    ${
      view.wide &&
      html`<g class="apply-queue">
        <text x=${slots[2].x - entry.width / 2 - 8} y=${entry.y + 4.5} class="end faint"
          >applyQueue</text
        >
        ${slots.map(slot => html`<${Box} ...${slot} text="" />`)}
      </g>`
    }
    ${at === queued && item("queue", queued, entry, "committed")}
    <g class="row-database">${item("database", stored, write, "memory")}</g>
  `;
}

// Wait draws a bar for the time that the client or the server's call waits after hop i. The bar
// reaches to the next hop in the same row, or to the current hop if the wait is not over yet.
function Wait({ i, state: { request, hops, at }, view, say }) {
  const { row, step } = hops[i];
  if (row !== "client" && row !== "call") return null;
  const next = hops.findIndex((hop, n) => n > i && hop.row === row);
  if (next <= i + 1) return null;

  const { x, y, width } = view.place(i);
  const from = x + width / 2 + 2;
  const to = next <= at ? view.place(next - 1).x - 4 : view.afterX(at);
  if (i === at || to <= from) return null;

  const label = waitLabels[step];
  const text = label && to - from > label.minLength && say(label.word);
  return html`
    <g ...${thing(`${request} wait ${i}`, { grows: "right", turn: view.turnOf(i + 1) })}>
      <rect class="blocked" x=${from} y=${y - 10} width=${to - from} height="20" />
      ${text && html`<text x=${from + 8} y=${y + 4.5} class="soft row-list">${text}</text>`}
    </g>
  `;
}

// Link connects hop i to the previous one. Within a goroutine it is a plain line. Between
// goroutines it is an arrow, which leads down for a request and up for a result.
function Link({ i, state: { request, at }, view }) {
  const from = view.place(i - 1);
  const to = view.place(i);
  const direction = Math.sign(to.y - from.y);
  const tip = to.x - to.width / 2 - 1;
  if (direction === 0) {
    return html`<path
      class=${i > at ? "thin upcoming" : "thin"}
      d="M${from.x + from.width / 2} ${to.y}H${tip}"
    />`;
  }

  const startY = from.y + (direction * view.boxHeight) / 2;
  let line = `M${from.x} ${startY}V${to.y - 4 * direction}Q${from.x} ${to.y} ${from.x + 4} ${to.y}H${tip}`;
  let head = `M${tip} ${to.y}l-8 -3.6v7.2z`;
  if (to.isStacked) {
    const x = Math.max(from.x, tip + 8);
    const endY = to.y - (direction * view.boxHeight) / 2;
    line = `M${x} ${startY}V${endY}`;
    head = `M${x} ${endY}l-3.6 ${-6 * direction}h7.2z`;
  }
  if (i > at) return html`<path class="ahead upcoming" d=${line} />`;

  const grows = direction > 0 ? "down" : "up";
  return html`
    <g ...${thing(`${request} link ${i}`, { grows, turn: view.turnOf(i) })}>
      <path class="message" d=${line} />
      ${from.label && html`<path class=${classes("head", direction < 0 && "reply")} d=${head} />`}
    </g>
  `;
}

// HopBox draws the box of hop i, which is an empty outline until the hop happens. At that moment,
// the box slides into place from the previous hop.
function HopBox({ i, marked, marks, state: { request, hops, at }, view, say }) {
  const hop = hops[i];
  const { x, y, width, label } = view.place(i);
  const height = view.boxHeight;
  const box = { ...around(0, 0, width, height), rx: 5 };
  const halo = { ...grown(box, 4), rx: 9 };

  const happened = i <= at;
  const isBroken = happened && hop.broken;
  const entryLook = happened && !isBroken && entryLooks[hop.step];
  let boxLook = happened ? "record" : "slot";
  if (entryLook) boxLook = "";
  else if (isBroken) boxLook = "broken";
  else if (marked) boxLook = "marked";
  const font = classes(isBroken && "bad", !happened && "faint");

  // The value goes above the box, unless the arrow to the next hop leaves in that direction.
  const nextIsAbove = hops[i + 1] && view.place(i + 1).y < y;
  const valueY = 4.5 + (nextIsAbove ? 1 : -1) * (height / 2 + 11);
  const valueLook = classes("mid strong clear row-list", isBroken && "bad");
  const value =
    happened && label && (view.roomy || (marked && !view.showsData) || isBroken) && hop.value;

  const previous = view.place(Math.max(0, i - 1));
  const route = vertical(previous.x, previous.y, y);
  const motion = happened && thing(`${request} hop ${i}`, { from: route, turn: view.turnOf(i) });
  const note =
    happened && hop.step === "appended" && (view.wide || view.showsData) && say("carries");
  const contents = marked && marks.includes("contents") && say("contents");

  return html`
    <g
      class=${classes(`row-${hop.row}`, !happened && "upcoming")}
      transform="translate(${x} ${y})"
      data-step=${hop.step}
      ...${motion}
    >
      ${entryLook && html`<rect class=${marked ? "marked" : "reach"} ...${halo} />`}
      <${Tile} look=${entryLook} outline=${boxLook} text=${label} font=${font} ...${box} />
      ${isBroken && html`<${Cross} x=${width / 2 - 2} y=${-height / 2} />`}
      ${value && html`<text y=${valueY} class=${valueLook}>${value}</text>`}
      ${note && html`<text x=${width / 2 + 10} y="4.5" class="soft clear row-list">${note}</text>`}
      ${
        contents &&
        html`<text x=${width / 2} y=${height / 2 + 17} class="end strong clear">${contents}</text>`
      }
    </g>
  `;
}

// Caption shows the response, or else a link to the code of the current hop.
function Caption({ state: { code, response, hops, at }, view, say }) {
  if (!response && !(code && view.wide)) return null;

  const { left, width, bottom } = view;
  const y = bottom + 24;
  return html`
    <${Part} y=${y} name=${say(code ? "code" : "response")} rule=${bottom} width=${width} />
    ${
      response
        ? html`<text x=${left} y=${y} class="mono">${fit(response, width - left - 30)}</text>`
        : html`<${CodeLink} code=${code} step=${hops[at].step} y=${y} view=${view} />`
    }
  `;
}

function CodeLink({ code, step, y, view: { left, width } }) {
  const symbol = code.function.replace(/[(*)]/g, "");
  const href = Server.linkTo(`${Server.top}${code.file}#${symbol}-${step}`);
  const fileFits = width - left > 8 * (code.function + code.file).length + 16;
  return html`
    <a href=${href}>
      <text x=${left} y=${y} class="mono" text-decoration="underline">${code.function}</text>
    </a>
    ${fileFits && html`<text x=${width} y=${y} class="end mono faint">${code.file}</text>`}
  `;
}
