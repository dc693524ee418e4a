// This drawing shows the v2 store. At the top are the last request and its response. Below them is
// the tree, with one row per node and each watcher next to the path that it watches. At the bottom
// is the event history, which is a ring buffer. Several stores are drawn side by side.
//
// A mark is a comma-separated list such as "/app, event 2, C". Each item is a path, an event, a
// watcher, "index" or "response".

import { html } from "../vendor/preact-htm.js";
import { Cross, classes, fit } from "../draw.js";

/**
 * The state of a frame. See v2Frame in ch06-storage/demo/v2_picture.go.
 *
 * @typedef {object} V2Frame
 * @property {string} [request]
 * @property {string} [response]
 * @property {Store[]} stores
 * @property {WatcherState[]} [watchers]
 * @property {string} [broken] What is wrong in the last store, named as in a mark.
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
export function Drawing({ state, width, height, mark, say }) {
  const { stores, watchers = [] } = state;
  const trees = stores.map(store => rowsOf(store.nodes, watchers));
  const view = layout(stores, trees, width, height);
  const marked = mark?.split(", ") ?? [];

  function drawStore(store, i) {
    const broken = store === stores.at(-1) && state.broken;
    const shared = { store, spots: { marked, broken }, view, say };
    if (view.showsOnlyHistories) {
      return html`
        <g transform="translate(0 ${view.stackedY(i)})">
          <${History} name=${store.name} ...${shared} />
        </g>
      `;
    }
    return html`
      <g transform="translate(${view.storeX(i)} ${view.top})">
        <${Tree} rows=${trees[i]} watchers=${watchers} ...${shared} />
        ${view.showsHistory &&
        html`<g transform="translate(0 ${view.historyY})"><${History} ...${shared} /></g>`}
      </g>
    `;
  }

  return html`
    <${Exchange} spots=${{ marked }} ...${{ state, view, say }} />
    ${view.wide && html`<path class="grid" d="M0 ${view.top - 6}H${width}" />`}
    ${stores.map(drawStore)}
  `;
}

// rowsOf returns the rows of a tree in order. It adds a row for each watched path that does not
// exist, and for any of its parents that do not exist either.
function rowsOf(nodes, watchers) {
  const rows = [...nodes];
  for (const watcher of watchers) {
    let { path } = watcher;
    while (!rows.some(row => row.path === path)) {
      rows.push({ path, absent: true });
      path = parentOf(path);
    }
  }
  return rows.sort((a, b) => (a.path < b.path ? -1 : 1));
}

function layout(stores, trees, width, height) {
  const wide = width >= 600;
  const top = wide ? 58 : 40;
  const room = height - top;
  const maxRows = Math.max(...trees.map(rows => rows.length));

  // If several stores all have empty trees, their histories are stacked at full width instead.
  const showsOnlyHistories = stores.length > 1 && maxRows === 1;
  const gap = 16;
  const storeWidth = showsOnlyHistories ? width : (width + gap) / stores.length - gap;

  // A phone shows the history only if that leaves enough room for the tree.
  const historyHeight = wide ? 116 : 74;
  const minTreeHeight = 22 + 19 * maxRows;
  const showsHistory = stores[0].slots && (wide || room - minTreeHeight >= historyHeight);
  let treeHeight = room;
  if (showsHistory)
    treeHeight = wide ? Math.min(room - historyHeight - 14, 230) : room - historyHeight;

  return {
    wide,
    width,
    top,
    showsOnlyHistories,
    stackedY: i => top + i * Math.min(150, room / 2),
    storeX: i => i * (storeWidth + gap),
    storeWidth,
    rowHeight: Math.min(wide ? 36 : 26, (treeHeight - treeHeadingHeight) / maxRows),
    showsHistory,
    historyY: treeHeight + (wide ? 10 : 0),
  };
}

// Spot is a named area that a frame can point at. It is red if spots.broken names it, highlighted
// if spots.marked includes it, and otherwise invisible.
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
  const responseBox = { x: x - 4, y: wide ? 24 : 17, width: room + 4, height: wide ? 23 : 20 };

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
    ${request && drawLine("request", request, wide ? 16 : 13, "strong")}
    ${response && drawLine("response", responseText, wide ? 40 : 31, state.broken ? "bad" : "")}
  `;
}

// layoutTree divides the width of a store between its nodes and, to their right, the watchers.
function layoutTree(rows, hasWatchers, { wide, storeWidth, rowHeight }) {
  let nodesWidth = Math.min(storeWidth, 620);
  if (hasWatchers) nodesWidth = wide ? storeWidth - 500 : 150;

  return {
    wide,
    hasWatchers,
    nodesWidth,
    indent: wide ? 24 : 12,
    boxHeight: Math.min(26, rowHeight - 3),
    rowY: path => treeHeadingHeight + (rows.findIndex(row => row.path === path) + 0.5) * rowHeight,
    showsIndexes: nodesWidth > 300,
    createdX: nodesWidth - 100,
    modifiedX: nodesWidth - 36,
    watchersX: nodesWidth + (wide ? 16 : 6),
    watchersWidth: storeWidth - nodesWidth - (wide ? 30 : 16),
  };
}

function Tree({ store, rows, watchers, spots, view, say }) {
  const tree = layoutTree(rows, watchers.length > 0, view);

  function drawSpot({ path }) {
    const height = view.rowHeight;
    const box = { x: -4, y: tree.rowY(path) - height / 2, width: tree.nodesWidth + 2, height };
    return html`<${Spot} name=${path} spots=${spots} box=${box} />`;
  }

  function drawRow(row) {
    const y = tree.rowY(row.path);
    const watchersHere = watchers.filter(watcher => watcher.path === row.path);
    const width = Math.min(300, tree.watchersWidth / watchersHere.length);
    const drawWatcher = (watcher, i) => {
      const x = tree.watchersX + i * (width + (tree.wide ? 11 : 8));
      return html`<${Watcher} ...${{ watcher, x, y, width, spots, tree, say }} />`;
    };
    return html`
      <g data-path=${row.path}>
        <${Node} ...${{ row, y, tree, say }} />
        ${tree.showsIndexes &&
        !row.absent &&
        html`<${NodeIndexes} ...${{ row, y, store, tree }} />`}
        ${watchersHere.map(drawWatcher)}
      </g>
    `;
  }

  return html`
    <${TreeHeading} ...${{ store, spots, tree, say }} />
    ${rows.map(drawSpot)} ${rows.map(drawRow)}
  `;
}

// TreeHeading draws the store's name, index and clock, and the headings of the columns.
function TreeHeading({ store, spots, tree, say }) {
  const name = store.name ?? (tree.wide && say("tree"));
  const clock = store.clock !== undefined && say("clock", store.clock);
  const index = (tree.showsIndexes || !clock) && say("index", store.index);
  const hub = tree.wide && tree.hasWatchers && say("hub", store.inHub);
  const indexBox = { x: -4, y: 0, width: Math.min(tree.nodesWidth, 180), height: 22 };

  return html`
    <${Spot} name="index" spots=${spots} box=${indexBox} />
    <text y="16">
      ${name && html`<tspan class="strong">${name}</tspan>`}
      ${index && html`<tspan dx=${name ? 10 : 0} class="soft">${index}</tspan>`}
      ${clock && html`<tspan dx="10" class="strong">${clock}</tspan>`}
    </text>
    ${tree.showsIndexes && html`<text x=${tree.createdX} y="16" class="mid axis">created</text>`}
    ${tree.showsIndexes && html`<text x=${tree.modifiedX} y="16" class="mid axis">modified</text>`}
    ${hub && html`<text x=${tree.watchersX} y="16" class="soft">${hub}</text>`}
  `;
}

function labelOf(row, wide) {
  const fullName = row.path.split("/").at(-1);
  const name = wide ? fullName : fullName.replace(/^0{8,}/, "0…0");
  if (row.dir) return name + "/";
  if (row.absent) return name;
  return `${name} = ${row.value ?? ""}`;
}

// Node draws a key or directory, the line that connects it to its parent, and a note after it.
function Node({ row, y, tree, say }) {
  const { wide, boxHeight: height } = tree;
  const x = depthOf(row.path) * tree.indent;
  const label = labelOf(row, wide);
  const width = 14 + 7.9 * label.length;
  const parentBottom = tree.rowY(parentOf(row.path)) + height / 2;
  const branch = `M${x - tree.indent + 8} ${parentBottom}V${y}H${x}`;

  let looks = { branch: "thin", group: "", box: row.dir ? "thin" : "record", note: "soft" };
  let note = row.expires && (wide || !tree.hasWatchers) && say("expires", row.expires);
  if (row.absent) {
    looks = { branch: "ahead", group: "gone", box: "", note: "faint" };
    note = wide && say("absent");
  }

  return html`
    ${x > 0 && html`<path class=${looks.branch} d=${branch} />`}
    <g class=${looks.group}>
      <rect class=${looks.box} x=${x} y=${y - height / 2} width=${width} height=${height} rx="4" />
      <text x=${x + 7} y=${y + 4.5} class=${classes("mono", row.dir && "strong")}>${label}</text>
    </g>
    ${note && html`<text x=${x + width + 7} y=${y + 4.5} class=${looks.note}>${note}</text>`}
  `;
}

// NodeIndexes draws when a node was created and modified, emphasizing the store's current index.
function NodeIndexes({ row, y, store, tree }) {
  function drawIndex(x, index) {
    const look = index && index === store.index ? "strong" : "soft";
    return html`<text x=${x} y=${y + 4.5} class="mid ${look}">${index}</text>`;
  }
  return [drawIndex(tree.createdX, row.created), drawIndex(tree.modifiedX, row.modified)];
}

// newsOf says which events a watcher has just received, and whether it is closed.
function newsOf({ got, closed }, width, wide, say) {
  const news = [];
  if (got) {
    const [first, last] = got;
    if (first < last) news.push(say("got", `${first}–${last}`));
    else news.push(say("got", wide ? say("event", first) : first));
  }
  if (closed && (wide || !got || width > 150)) news.push(say("closed"));
  return news.join(", ");
}

// Watcher draws a capsule that is filled if it has just received an event, and hatched if it was
// closed earlier.
function Watcher({ watcher, x, y, width, spots, tree, say }) {
  const { wide, boxHeight: height } = tree;
  const { name } = watcher;
  const box = { x, y: y - height / 2, width, height, rx: height / 2 };
  const halo = { x: x - 3, y: box.y - 3, width: width + 6, height: height + 6 };
  const news = newsOf(watcher, width, wide, say);

  const traits = [watcher.stream ? "stream" : say("once")];
  if (watcher.recursive) traits.unshift("recursive");
  const kind = wide ? traits.join(", ") : !news && traits[0];

  let look = "memory";
  if (watcher.got) look = "committed";
  else if (watcher.closed) look = "gone";

  return html`
    <${Spot} name=${name} spots=${spots} box=${halo} />
    <g class="t0 ${look}" data-watcher=${name}>
      <rect ...${box} />
      <text x=${x + 10} y=${y + 4.5}>
        <tspan class="strong">${name}</tspan>
        ${kind && html`<tspan dx="7">${kind}</tspan>`}
      </text>
      <text x=${x + width - 10} y=${y + 4.5} class="end strong">${news}</text>
    </g>
  `;
}

const ellipsisWidth = 18;

// layoutSlots returns the slots to draw, in ring order, each with its x and width. It drops the
// least important slots until the remaining ones are wide enough to read.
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

  const places = [];
  let x = 0;
  for (const [i, slot] of shown.entries()) {
    if (followsGap(i)) x += ellipsisWidth;
    const width = slot.index ? eventWidth : emptyWidth;
    places.push({ slot, x, width: width - 4, followsGap: followsGap(i) });
    x += width;
  }
  return places;
}

// History draws as many slots of the ring buffer as fit, with an ellipsis where some are skipped.
function History({ store, name, spots, view, say }) {
  const { wide, storeWidth: width } = view;

  // In very little room, show only the newest events.
  const events = store.slots.filter(slot => slot.index).sort((a, b) => b.index - a.index);
  const slots = width < 200 && events.length > 0 ? events : store.slots;
  const places = layoutSlots(slots, width, wide);

  let y = 4;
  if (wide) y = 42;
  else if (name) y = 20;

  return html`
    ${(wide || name) &&
    html`
      <text y="14">
        <tspan class="strong">${name} ${say("history")}</tspan>
        ${wide && html`<tspan dx="10" class="faint">${say("ring")}</tspan>`}
      </text>
    `}
    ${width > 800 && html`<text x=${width} y="14" class="end faint">${say("frontback")}</text>`}
    ${places.map(place => html`<${SlotBox} ...${place} ...${{ y, store, spots, wide, say }} />`)}
  `;
}

// SlotBox draws one slot, and below it the ring's Front and Back if they point to it.
function SlotBox({ slot, x, y, width, followsGap, store, spots, wide, say }) {
  const height = wide ? 54 : 52;
  const ellipsis = { x: -ellipsisWidth / 2 - 2, y: height / 2 + 3 };

  const pointers = [];
  if (slot.slot === store.front) pointers.push("Front");
  if (slot.slot === store.back) pointers.push("Back");
  const caption = (wide ? "↑ " : "") + pointers.join(", ");
  // Centered below the leftmost slot, both words together would stick out of the picture.
  const isLeftAligned = pointers.length === 2 && x === 0;
  const captionPlace = isLeftAligned
    ? { x: 0, class: "strong" }
    : { x: width / 2, class: "mid strong" };

  return html`
    <g transform="translate(${x} ${y})" data-slot=${slot.slot}>
      ${followsGap && html`<text ...${ellipsis} class="mid faint">…</text>`}
      ${wide && html`<text x=${width / 2} y="-6" class="mid axis">${say("slot", slot.slot)}</text>`}
      <rect class=${slot.index ? "record" : "slot"} width=${width} height=${height} rx="5" />
      ${slot.index && html`<${SlotEvent} ...${{ slot, width, height, spots, say }} />`}
      ${pointers.length > 0 && html`<text ...${captionPlace} y=${height + 16}>${caption}</text>`}
    </g>
  `;
}

function SlotEvent({ slot, width, height, spots, say }) {
  const action = slot.refresh ? "refresh" : slot.action;
  const value = slot.value && width > 74 ? ` "${slot.value}"` : "";
  const path = fit(slot.path.replace(/0{8,}/, "0…0"), width + 6);
  return html`
    <${Spot} name="event ${slot.index}" spots=${spots} box=${{ x: 0, y: 0, width, height }} />
    <text x="5" y="15" class="strong">${width > 90 ? say("event", slot.index) : slot.index}</text>
    <text x="5" y="31" class="soft">${action}${value}</text>
    <text x="5" y="47">${path}</text>
  `;
}
