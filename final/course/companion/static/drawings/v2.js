// This drawing shows the v2 store. At the top are the last request and its response. Below them is
// the tree of directories and files (keys), which grows to the right, with each watcher tied to the
// path it watches. At the bottom is the event history, a ring buffer with one event in each slot.
//
// A lesson says what to highlight with a mark, which is a comma-separated list such as "/app, event
// 2, C". Each item is a path, an event, a watcher, "index" or "response".

import { html } from "../vendor/preact-htm.js";
import { Arrow, Cross, Tile } from "../draw.js";
import { centerOf, clamp, classes, descending, fit, grown, sum, widthOf } from "../draw.js";
import { thing } from "../motion.js";
import { Tag } from "./board-parts.js";

/**
 * The state of a frame. See v2Frame in ch06-storage/demo/v2_picture.go.
 *
 * @typedef {object} V2Frame
 * @property {string} request
 * @property {string} [response]
 * @property {Store[]} stores
 * @property {WatcherState[]} [watchers]
 * @property {string} [broken] What is wrong in the last store, named as in a mark.
 * @property {string[]} [listed] The paths in a listing.
 * @property {string} [missing] A path that could not be read.
 * @property {{name: string, path: string, expected: number, won: boolean}} [client] Who tried a swap.
 * @property {number} [syncTime] The leader's time in a SYNC entry.
 *
 * @typedef {object} Store
 * @property {string} [name]
 * @property {number} [clock]
 * @property {number} index
 * @property {number} inHub The number of watchers in the hub.
 * @property {TreeNode[]} nodes
 * @property {?Slot[]} slots Some of the slots of the history, the most important first.
 * @property {number} front
 * @property {number} back
 *
 * @typedef {object} TreeNode
 * @property {string} path
 * @property {boolean} [dir]
 * @property {string} [value]
 * @property {number} created
 * @property {number} modified
 * @property {number} [expires] The second at which the node expires.
 *
 * @typedef {object} Slot
 * @property {number} slot The position in the ring.
 * @property {number} [index] The index of the event, unless the slot is empty.
 * @property {string} [action]
 * @property {string} [path]
 * @property {string} [value]
 * @property {boolean} [refresh]
 *
 * @typedef {object} WatcherState
 * @property {string} name
 * @property {string} path
 * @property {boolean} [recursive]
 * @property {boolean} [stream]
 * @property {[number, number]} [got] The first and last event that its client has just read.
 * @property {boolean} [closed]
 */

const treeHeadingHeight = 26;

const parentOf = path => path.slice(0, path.lastIndexOf("/")) || "/";
const depthOf = path => (path === "/" ? 0 : path.split("/").length - 1);

/** @param {import("../pane.js").DrawingProps<V2Frame>} props */
export function Drawing({ state, past, width, height, mark, say }) {
  const { watchers = [], broken } = state;
  const [store] = state.stores;
  const clients = state.client ? clientsOf(past) : [];
  const view = layout(store, width, height);
  const requested = state.request.match(/\/[\w/]+/)?.[0];

  // If a watcher is broken, it has missed all events after the last one that it got.
  const missedAfter = watchers.find(watcher => watcher.name === broken)?.got?.[1];
  const spots = {
    marked: mark?.split(", ") ?? [],
    broken: broken ?? state.missing,
    requested,
    missedAfter,
  };

  const shared = { store, spots, view, say };
  return html`
    <${Exchange} state=${state} ...${shared} />
    ${view.wide && html`<path class="grid" d="M0 ${view.top - 6}H${width}" />`}
    <g transform="translate(0 ${view.top})" data-backdrop=${state.client?.name}>
      <${Tree} state=${state} clients=${clients} ...${shared} />
      ${
        store.slots &&
        html`<g transform="translate(0 ${view.treeHeight})"><${History} ...${shared} /></g>`
      }
    </g>
  `;
}

// clientsOf returns the clients that try a compare-and-swap in the given states. It gives each a
// field "found", which is the key's modified index just before that client's request.
function clientsOf(states) {
  return states.flatMap(({ client }, i) => {
    if (!client) return [];
    const [before] = states[i - 1].stores;
    return { ...client, found: before.nodes.find(node => node.path === client.path).modified };
  });
}

// nodesOf returns the nodes of a store's tree, sorted by path. If one of the given paths is not in
// the tree, the result includes a placeholder for it and for each of its missing parents. The
// placeholders have the field "absent" set.
function nodesOf(store, paths) {
  const nodes = [...store.nodes];
  for (let path of paths) {
    while (!nodes.some(node => node.path === path)) {
      nodes.push({ path, absent: true });
      path = parentOf(path);
    }
  }
  return nodes.sort((a, b) => (a.path < b.path ? -1 : 1));
}

function layout(store, width, height) {
  const wide = width >= 700;
  const top = wide ? 58 : 40;
  const historyHeight = wide ? 116 : 74;
  const treeHeight = height - top - (store.slots ? historyHeight : 0);
  return { wide, width, top, treeHeight };
}

// Spot draws a rectangle around the part of the drawing with the given name. The rectangle is red
// if spots.broken is that name, and highlighted if spots.marked includes it. Otherwise, nothing is
// drawn.
function Spot({ name, spots, box }) {
  if (name === spots.broken) {
    return html`
      <rect class="broken" rx="6" ...${box} />
      <${Cross} x=${box.x + box.width} y=${box.y} />
    `;
  }
  return spots.marked.includes(name) && html`<rect class="marked" rx="6" ...${box} />`;
}

// Exchange draws the request and the response.
function Exchange({ state, spots, view, say }) {
  const { wide } = view;
  const { request, response } = state;
  const x = wide ? 70 : 4;
  const room = view.width - x;
  const width = Math.min(room + 4, widthOf(response ?? "", 7.9) + 16);
  const responseBox = { x: x - 4, y: wide ? 24 : 17, width, height: wide ? 23 : 20 };

  function drawLine(name, text, y, look) {
    if (!wide) return html`<text x=${x} y=${y} class=${look}>${fit(text, room * 1.1)}</text>`;
    return html`
      <text y=${y} class="faint">${say(name)}</text>
      <text x=${x} y=${y} class="mono ${look}">${fit(text, room * 0.96)}</text>
    `;
  }

  const responseText = wide ? response : "→ " + response;
  return html`
    <${Spot} name="response" spots=${spots} box=${responseBox} />
    <circle class="anchor" cx=${x + 70} cy="12" r="1" ...${thing("request")} />
    <g ...${thing(`request ${request}`, { grows: "right", fleeting: true })}>
      ${drawLine("request", request, wide ? 16 : 13, "strong")}
    </g>
    <g ...${thing(`response ${response}`, { fleeting: true })}
      >${
        response && drawLine("response", responseText, wide ? 40 : 31, state.broken ? "bad" : "")
      }</g
    >
  `;
}

// nodeName and eventName return the names that identify a node and an event in animations (see
// motion.js). A write is animated as moving from the request to its node, from there into the
// history, and from the history to the watchers.
const nodeName = node => `${node.path} ${node.modified}`;
const eventName = index => `event ${index}`;

// layoutTree returns a map from each path, and from the name of each watcher or client, to its box.
// There is a column for each depth of the tree, and a last one for the watchers and clients. Each
// watcher and client gets its own row, as does each leaf that has neither. Every other node is
// centered on the rows of its children, watchers and clients.
function layoutTree(nodes, watchers, clients, { wide, width, treeHeight }) {
  const visitors = [...watchers, ...clients];
  const rows = new Map();
  let rowCount = 0;
  function assignRows(path) {
    const first = rowCount;
    for (const visitor of visitors) {
      if (visitor.path === path) rows.set(visitor.name, rowCount++);
    }
    for (const node of nodes.slice(1)) {
      if (parentOf(node.path) === path) assignRows(node.path);
    }
    if (rowCount === first) rowCount++;
    rows.set(path, (first + rowCount - 1) / 2);
  }
  assignRows("/");

  const columns = [];
  for (const node of nodes) {
    const depth = depthOf(node.path);
    const labelWidth = widthOf(labelOf(node, wide), 7.9) + (wide ? 28 : 10);
    const digits = String(node.modified ?? 0).length;
    const noteWidth = wide && (node.created || node.absent) ? 128 + 15 * digits : 0;
    columns[depth] = Math.max(columns[depth] ?? 0, labelWidth, noteWidth);
  }
  if (watchers.length > 0) columns.push(wide ? 270 : 150);
  if (clients.length > 0) columns.push(96);

  const gap = Math.min(160, (width - 8 - sum(columns)) / (columns.length - 1));
  const rowHeight = (treeHeight - treeHeadingHeight - 4) / rowCount;
  function place(name, column, height) {
    const x = 4 + sum(columns.slice(0, column)) + column * gap;
    const y = treeHeadingHeight + (rows.get(name) + 0.5) * rowHeight - height / 2;
    return [name, { x, y, width: columns[column], height }];
  }

  const watcherHeight = Math.min(wide ? 34 : 26, 0.84 * rowHeight);
  const nodeHeight = wide ? clamp(0.7 * rowHeight, 40, 52) : watcherHeight;
  return new Map([
    ...nodes.map(node => place(node.path, depthOf(node.path), nodeHeight)),
    ...visitors.map(visitor => place(visitor.name, columns.length - 1, watcherHeight)),
  ]);
}

// Tree draws the nodes and the watchers. The edges along the request's path are heavier.
function Tree({ state, clients, ...shared }) {
  const { watchers = [], listed, missing } = state;
  const nodes = nodesOf(shared.store, missing ? [missing] : watchers.map(watcher => watcher.path));
  const boxes = layoutTree(nodes, watchers, clients, shared.view);

  function drawEdge({ path, absent }) {
    const isRequested = !absent && `${shared.spots.requested}/`.startsWith(`${path}/`);
    const look = isRequested || listed?.includes(path) ? "way t0" : "thin";
    return html`<${Edge} from=${boxes.get(parentOf(path))} to=${boxes.get(path)} look=${look} />`;
  }

  function drawWatcher(watcher) {
    const box = boxes.get(watcher.name);
    const look = watcher.got ? "way asked t0" : "ahead";
    const isCutOff = watcher.name === shared.spots.broken;
    return html`
      ${!isCutOff && html`<${Edge} from=${boxes.get(watcher.path)} to=${box} look=${look} />`}
      <${Watcher} watcher=${watcher} box=${box} ...${shared} />
    `;
  }

  return html`
    <${TreeHeading} hasWatchers=${watchers.length > 0} ...${shared} />
    ${listed && html`<${Listing} boxes=${listed.map(path => boxes.get(path))} ...${shared} />`}
    ${clients.map(client => html`<${Client} client=${client} boxes=${boxes} ...${shared} />`)}
    ${nodes.slice(1).map(drawEdge)} ${watchers.map(drawWatcher)}
    ${nodes.map(node => html`<${Node} node=${node} box=${boxes.get(node.path)} ...${shared} />`)}
  `;
}

// Listing draws an outline around the boxes of the listed nodes.
function Listing({ boxes, view, say }) {
  const x = boxes[0].x - 10;
  const y = Math.min(...boxes.map(box => box.y)) - 12;
  const bottom = Math.max(...boxes.map(box => box.y + box.height)) + 12;
  return html`
    <rect
      class="drawn"
      x=${x}
      y=${y}
      width=${view.width - x}
      height=${bottom - y}
      rx="12"
      ...${thing("listing", { grows: "right", fleeting: true })}
    />
    <text x=${view.width - 10} y=${bottom - 10} class="end strong">${say("listed")}</text>
  `;
}

// Client draws a client's compare-and-swap as an arrow toward the key, and a tag that says whether
// the client was told that it succeeded. The arrow of a refused request stops short of the key.
function Client({ client, boxes, spots, view, say }) {
  const { name, expected, found, won } = client;
  const box = boxes.get(name);
  const file = boxes.get(client.path);
  const center = centerOf(box);
  const { y } = center;
  const target = { x: file.x + file.width + 2, y: (y + 3 * centerOf(file).y) / 4 };
  const bend = { x: target.x + (view.wide ? 50 : 24), y };
  const points = won ? [{ x: box.x, y }, bend, target] : [{ x: box.x, y }, bend];

  const matches = expected === found;
  const formula = `${expected} ${matches ? "=" : "≠"} ${found}`;
  const comparison = view.wide ? say("compare", expected, found) : formula;
  const belief = `${name}\n${say(won ? "won" : "refused")}`;
  return html`
    <${Arrow} points=${points} ...${thing(`swap ${name}`, { grows: "left" })} />
    ${!won && html`<${Cross} x=${bend.x - 10} y=${y} r=${6} />`}
    <text x=${(bend.x + box.x) / 2} y=${y - 9} class=${classes("mid strong", !matches && "bad")}
      >${comparison}</text
    >
    <${Tag} text=${belief} bad=${spots.broken} ...${center} />
  `;
}

// Edge connects two boxes. It bends early, so that it passes the columns in between on its own row.
function Edge({ from, to, look }) {
  const start = { x: from.x + from.width, y: from.y + from.height / 2 };
  const rise = to.y + to.height / 2 - start.y;
  const bend = Math.min(to.x - start.x, 70);
  const path = `M${start.x} ${start.y}c${bend / 2} 0 ${bend / 2} ${rise} ${bend} ${rise}H${to.x}`;
  return html`<path class=${look} d=${path} />`;
}

// TreeHeading draws the store's index, and the number of its watchers.
function TreeHeading({ store, hasWatchers, spots, view, say }) {
  const name = view.wide && say("tree");

  // On a phone, the nodes have no room for their indexes, so those of the marked one go here.
  const node = store.nodes.find(({ path }) => spots.marked.includes(path));
  let note = !view.wide && node && say("indexes", node.created, node.modified);
  if (hasWatchers) note = say("hub", store.inHub);

  return html`
    <${Spot} name="index" spots=${spots} box=${{ x: -4, y: 0, width: 140, height: 22 }} />
    <text y="16">
      ${name && html`<tspan class="strong">${name}</tspan>`}
      <tspan dx=${name ? 10 : 0} class="soft">${say("index", store.index)}</tspan>
    </text>
    ${note && html`<text x=${view.width} y="16" class="end soft">${note}</text>`}
  `;
}

function labelOf(node, wide) {
  const fullName = node.path.split("/").at(-1);
  const name = wide ? fullName : fullName.replace(/^0{8,}/, "0…0");
  if (node.dir) return name + "/";
  if (node.absent) return name;
  return `${name}=${node.value ?? ""}`;
}

// Node draws a file or a directory, with the indexes at which it was created and modified.
function Node({ node, box, store, spots, view, say }) {
  const center = centerOf(box);
  const isNewest = node.modified > 0 && node.modified === store.index;
  const motion = thing(nodeName(node), isNewest ? { from: "request" } : {});

  let note = "";
  if (view.wide && node.absent) note = say("absent");
  else if (view.wide && node.created) note = say("indexes", node.created, node.modified);

  return html`
    <g class=${classes(node.absent && "gone")} ...${motion}>
      <rect class=${node.dir ? "thing" : "record"} rx="6" ...${box} />
      <${Spot} name=${node.path} spots=${spots} box=${box} />
      <text x=${center.x} y=${center.y + (note ? -3 : 4.5)} class="mid mono strong">
        ${labelOf(node, view.wide)}
      </text>
      ${note && html`<text x=${center.x} y=${center.y + 14} class="mid axis">${note}</text>`}
    </g>
    ${
      node.expires &&
      store.clock !== undefined &&
      html`<${Lifetime} ...${{ node, box, store, view, say }} />`
    }
  `;
}

// secondsShown is the length of the time axes that show when a key expires, here and in v2log.js.
export const secondsShown = 8;

// Lifetime draws a time axis next to a node. A bar on the axis ends where the node expires, and a
// clock face stands at the store's current time.
function Lifetime({ node, box, store, view, say }) {
  const left = box.x + box.width + 40;
  const second = (view.width - left - 16) / secondsShown;
  const y = box.y + box.height / 2 + 8;
  return html`
    <path class="thin" d="M${left} ${y}${`h${second}v4v-4`.repeat(secondsShown)}" />
    <rect class="record" x=${left} y=${y - 22} width=${node.expires * second} height="22" rx="4" />
    <text x=${left + 14} y=${y - 6}>${say("expires", node.expires)}</text>
    <${Clock} x=${left + store.clock * second} y=${y - 11} ...${{ store, say }} />
  `;
}

// Clock draws a store's own clock as a dial that is centered on x, y, with the time below it.
export function Clock({ store, x, y, say }) {
  return html`
    <g ...${thing(`clock ${store.name}`)}>
      <circle class="thing" cx=${x} cy=${y} r="10" />
      <path class="drawn" d="M${x} ${y - 6}v6h5" />
      <text x=${x} y=${y + 27} class="mid strong">${say("clock", store.clock)}</text>
    </g>
  `;
}

// Watcher draws a watcher as a capsule that holds the events that it has just received. A closed
// watcher is hatched.
function Watcher({ watcher, box, spots, view, say }) {
  const { name, got, closed } = watcher;
  const traits = [
    watcher.recursive && say("recursive"),
    watcher.stream ? "stream" : say("once"),
    closed && say("closed"),
  ].filter(Boolean);
  const halo = { ...grown(box, 3), rx: box.height / 2 + 3 };
  const description = view.wide ? traits.join(" · ") : traits.at(closed ? -1 : 0);

  return html`
    <${Spot} name=${name} spots=${spots} box=${halo} />
    <g class="t0 ${closed ? "gone" : "memory"}">
      <rect rx=${box.height / 2} ...${box} />
      <text x=${box.x + 10} y=${box.y + box.height / 2 + 4.5}>
        <tspan class="strong">${name}</tspan>
        <tspan dx="7">${description}</tspan>
      </text>
    </g>
    ${got && html`<${Delivery} box=${grown(box, -2)} ...${{ watcher, view, say }} />`}
  `;
}

// Delivery draws the indexes of the events that a watcher has received, at the right end of the
// watcher's box.
function Delivery({ watcher, box, view, say }) {
  const [first, last] = watcher.got;
  const events = first < last ? `${first}–${last}` : String(first);
  let label = events;
  if (view.wide) label = say("got", first < last ? events : say("event", first));

  const width = widthOf(label) + 16;
  const x = box.x + box.width - width;
  const motion = thing(`${watcher.name} ${events}`, { from: eventName(last), turn: 2 });
  const capsule = { ...box, x, width, rx: box.height / 2 };
  return html`<${Tile} look="committed t0" text=${label} motion=${motion} ...${capsule} />`;
}

const ellipsisWidth = 18;

// layoutSlots returns the slots to draw, in ring order, each with its x and width. The caller lists
// the most important slots first. Slots are dropped from the end of that list until the remaining
// ones are wide enough to read.
function layoutSlots(slots, room, wide) {
  const emptyWidth = wide ? 58 : 36;
  const shown = slots.toSorted((a, b) => a.slot - b.slot);
  const followsGap = i => i > 0 && shown[i].slot > shown[i - 1].slot + 1;

  const eventCount = shown.filter(slot => slot.index).length;
  const gapCount = shown.filter((_, i) => followsGap(i)).length;
  const fixedWidth = (shown.length - eventCount) * emptyWidth + gapCount * ellipsisWidth;
  const eventWidth = Math.min(124, (room - fixedWidth) / (eventCount || 1));
  const pathWidths = shown.map(slot => Math.min(80, 10 + 7 * (slot.path?.length ?? 0)));
  if (eventWidth < Math.max(54, ...pathWidths) && slots.length > 2) {
    return layoutSlots(slots.slice(0, -1), room, wide);
  }

  // The gaps, which stand for the skipped slots, share whatever room is left.
  const gapWidth = ellipsisWidth + (room - fixedWidth - eventCount * eventWidth) / gapCount;
  const places = [];
  let x = 0;
  for (const [i, slot] of shown.entries()) {
    const gap = followsGap(i) ? gapWidth : 0;
    x += gap;
    const width = slot.index ? eventWidth : emptyWidth;
    places.push({ slot, x, width: width - 4, gap, isRoomy: wide && eventWidth > 105 });
    x += width;
  }
  return places;
}

// History draws as many slots of the ring buffer as fit. Short vertical lines stand for the slots
// that are left out.
function History({ store, spots, view, say }) {
  const { wide, width } = view;

  const margin = wide ? 22 : 0;
  const isMarked = slot => spots.marked.includes(`event ${slot.index}`);
  const markedFirst = store.slots.toSorted(descending(isMarked));
  const places = layoutSlots(markedFirst, width - 2 * margin, wide);

  const y = wide ? 42 : 4;

  // The wire leads from the last slot back to the first.
  const rightBend = "q14 0 14 -14V24q0 -14 -14 -14";
  const leftBend = "q-14 0 -14 14V55q0 14 14 14";
  const wire = `M${width - margin - 4} ${y + 27}h10${rightBend}H15${leftBend}h6`;
  const titleWidth = widthOf(`${say("history")} ${say("ring")}`) + 12;
  return html`
    ${wide && html`<path class="capsule" d="${wire}m-7 -5l7 5l-7 5" />`}
    ${
      wide &&
      html`
        <rect class="blank" x=${margin} y="4" width=${titleWidth} height="12" />
        <text x=${margin + 6} y="14">
          <tspan class="strong">${say("history")}</tspan>
          <tspan dx="10" class="faint">${say("ring")}</tspan>
        </text>
      `
    }
    <g transform="translate(${margin} ${y})">
      ${places.map(place => html`<${SlotBox} ...${place} ...${{ store, spots, wide, say }} />`)}
    </g>
  `;
}

// SlotBox draws one slot of the ring buffer. The slot is labeled Front if it holds the oldest
// event, and Back if it is the next to be written.
function SlotBox({ slot, x, width, gap, isRoomy, store, spots, wide, say }) {
  const height = wide ? 54 : 52;
  const tickPitch = 6;
  const ticks = "M0 14" + `m${-tickPitch} 0v26m0 -26`.repeat(gap / tickPitch);

  const pointers = [];
  if (slot.slot === store.front) pointers.push("Front");
  if (slot.slot === store.back) pointers.push("Back");
  const caption = isRoomy && pointers.length === 1 ? say(pointers[0]) : pointers.join(" = ");
  const motion = thing(pointers.at(-1), { turn: 1, fleeting: true });

  return html`
    <g transform="translate(${x} 0)">
      ${gap > 0 && html`<path class="grid" d=${ticks} />`}
      ${wide && html`<text x=${width / 2} y="-6" class="mid axis">${say("slot", slot.slot)}</text>`}
      <rect class="thin" width=${width} height=${height} rx="5" />
      ${slot.index && html`<${SlotEvent} ...${{ slot, width, height, store, spots, say }} />`}
      ${
        pointers.length > 0 &&
        html`<text y=${height + 16} class="soft" ...${motion}>${isRoomy && "↑ "}${caption}</text>`
      }
    </g>
  `;
}

function SlotEvent({ slot, width, height, store, spots, say }) {
  const action = slot.refresh ? "refresh" : slot.action;
  const value = slot.value && width > 84 ? ` "${slot.value}"` : "";
  const path = fit(slot.path.replace(/0{8,}/, "0…0"), width + 6);
  const node = store.nodes.find(({ path }) => path === slot.path);
  const from = node ? nodeName(node) : "request";

  return html`
    <g ...${thing(eventName(slot.index), { from, turn: 1 })}>
      <rect
        class=${slot.index > spots.missedAfter ? "harmed" : "record"}
        width=${width}
        height=${height}
        rx="5"
      />
      <${Spot} name="event ${slot.index}" spots=${spots} box=${{ x: 0, y: 0, width, height }} />
      <text x="5" y="15" class="strong">${width > 90 ? say("event", slot.index) : slot.index}</text>
      <text x="5" y="31" class="soft">${action}${value}</text>
      <text x="5" y="47">${path}</text></g
    >
  `;
}
