// This drawing shows the trees in a bbolt file, and below them the same pages in the order of the
// file. Each meta page has a column for its tree, and so does an open read transaction.
//
// A lesson says what to highlight with a mark, which here is a list of page IDs such as "4 5".
// Without a mark, the pages that were just written are highlighted. The mark "overwrite 6" shows
// page 6 as a power failure could leave it if bbolt changed pages in place.

import { html } from "../vendor/preact-htm.js";
import { Cross, Part, Steps, around, classes, range, unique } from "../draw.js";
import { thing } from "../motion.js";

/**
 * The state of a frame. See bboltFrame in ch06-storage/demo/bbolt_picture.go.
 *
 * @typedef {object} BboltFrame
 * @property {{meta: number, tx: number, root: number, current?: boolean, torn?: boolean}[]} trees
 *   The oldest comes first.
 * @property {Page[]} pages
 * @property {number} [pending] How many free pages a reader keeps from being reused.
 *
 * @typedef {object} Page
 * @property {"meta"|"root"|"branch"|"leaf"} [kind]
 * @property {boolean} [free]
 * @property {boolean} [written]
 * @property {number[]} [below]
 * @property {number[]} [records]
 */

// levels describes each level of a tree. The field "depth" is the level's vertical position, from 0
// at the top to 1 at the bottom. Levels with a lower "turn" are animated first, so that the
// animation follows a commit from the leaves up.
const levels = {
  meta: { depth: 0, turn: 4 },
  root: { depth: 0.27, turn: 2 },
  branch: { depth: 0.54, turn: 1 },
  leaf: { depth: 1, turn: 0 },
};
const savingTurn = 3; // The other pages reach the file before the meta page is written.

const isReader = tree => tree.meta < 0;

// nameOf returns the name that identifies a page in animations (see motion.js). The name includes
// the page's contents, so that a page that has been reused is animated as a new one.
const nameOf = (id, pages) => `page ${id}: ${pages[id].records ?? pages[id].below}`;

function pagesOf(tree, pages) {
  const descend = id => [id, ...(pages[id].below ?? []).flatMap(descend)];
  return tree.torn ? [] : descend(tree.root);
}

/** @param {import("../pane.js").DrawingProps<BboltFrame>} props */
export function Drawing({ state, states, step, width, height, mark, say, go }) {
  const { trees, pages } = state;
  const ids = unique(trees.flatMap(tree => pagesOf(tree, pages)));
  const view = layout(state, ids, states, width, height);
  const isMarked = id => (mark ? mark.split(" ").includes(String(id)) : pages[id].written);
  const isTorn = id =>
    mark === `overwrite ${id}` || trees.some(tree => tree.torn && tree.meta === id);
  const shared = { state, isMarked, isTorn, view, say };

  return html`
    <${Steps} left=${view.left} ...${{ states, step, width, say, go }} />
    ${Object.keys(levels).map(kind => html`<${Part} y=${view.y(kind) + 5} name=${say(kind)} />`)}
    ${trees.map(tree => !tree.torn && html`<${Edges} tree=${tree} ...${shared} />`)}
    ${trees.map(tree => html`<${Meta} tree=${tree} ...${shared} />`)}
    ${ids.map(id => html`<${TreePage} id=${id} ...${shared} />`)}
    <${File} ...${shared} />
  `;
}

function layout({ trees, pages }, ids, states, width, height) {
  const wide = width >= 600;
  const roomy = wide && height >= 330;
  const left = wide ? 76 : 52;
  const room = width - left;
  const boxHeight = roomy ? 30 : 22;
  const fileY = height - (roomy ? 58 : 44);
  const top = roomy ? 62 : 48;
  const bottom = fileY - (roomy ? 48 : 36);

  const columns = trees.some(isReader) ? [0.1, 0.42, 0.74] : [0, 0.3, 0.68];
  const treeX = tree => left + room * columns[tree.meta + 1];

  // Leaves are sorted by their records. Any other page is below the newest meta that leads to it.
  const records = id => pages[id].records;
  const leaves = ids.filter(records);
  leaves.sort((a, b) => records(a)[0] - records(b)[0] || records(a).length - records(b).length);
  const leafPitch = room / Math.max(leaves.length, 5);
  function x(id) {
    if (records(id)) return left + (leaves.indexOf(id) + 0.5) * leafPitch;
    return treeX(trees.findLast(tree => pagesOf(tree, pages).includes(id)));
  }

  const leafSize = { width: Math.min(leafPitch - 6, 120), height: roomy ? 44 : 38 };
  const innerSize = { width: wide ? 84 : 58, height: boxHeight };
  const fileX = wide ? left : 0;
  const cellPitch = (width - fileX) / Math.max(...states.map(state => state.pages.length));

  return {
    wide,
    roomy,
    width,
    height,
    left,
    treeX,
    x,
    y: kind => top + levels[kind].depth * (bottom - top),
    size: kind => (kind === "leaf" ? leafSize : innerSize),
    fileY,
    cell: id => ({
      x: fileX + (id + 0.5) * cellPitch,
      y: fileY + boxHeight / 2,
      width: cellPitch - (wide ? 4 : 2),
      height: boxHeight,
    }),
  };
}

function Edges({ tree, state: { pages }, view }) {
  function edge(x, kind, child) {
    const childKind = pages[child].kind;
    const from = view.y(kind) + view.size(kind).height / 2;
    const to = view.y(childKind) - view.size(childKind).height / 2;
    return `M${x} ${from}L${view.x(child)} ${to}`;
  }

  const edgesBelow = id => pages[id].below?.map(child => edge(view.x(id), pages[id].kind, child));
  const edges = [
    edge(view.treeX(tree), "meta", tree.root),
    ...pagesOf(tree, pages).flatMap(edgesBelow),
  ];
  return html`<path class=${tree.current ? "drawn" : "thin older-tree"} d=${edges.join("")} />`;
}

// Box draws the page with the given id, centered on x, y. A negative id stands for a read
// transaction's copy of a meta page.
function Box({ id, x, y, width, height, label, note, motion, state, isMarked, isTorn }) {
  const box = around(0, 0, width, height);
  const marked = id >= 0 && isMarked(id);

  let look = "disk";
  if (id < 0) look = "memory";
  else if (isTorn(id)) look = "missing";
  else if (marked) look = "";
  else if (state.pages[id].free) look = "gone";

  return html`
    <g class="${look} t0" transform="translate(${x} ${y})" ...${motion}>
      <rect class=${classes(marked && "marked")} rx="4" ...${box} />
      ${marked && state.pages[id].free && html`<${Hatching} ...${box} />`}
      <text y=${note ? -3 : 5} class="mid strong">${label}</text>
      ${note && html`<text y="15" class="mid">${note}</text>`}
    </g>
  `;
}

// Hatching draws diagonal lines over a free page that is highlighted. All free pages are hatched,
// but their usual pattern would be too pale to see on the highlight.
function Hatching(box) {
  const spacing = 7;
  const count = (box.width + box.height) / spacing;
  const lines = range(0, count).map(i => `M${i * spacing} 0l${-box.height} ${box.height}`);
  return html`<svg ...${box}><path class="pointer" opacity="0.5" d=${lines.join("")} /></svg>`;
}

function Meta({ tree, ...shared }) {
  const { view, say } = shared;
  const place = { x: view.treeX(tree), y: view.y("meta"), ...view.size("meta") };
  const label = isReader(tree) ? say("reader") : say("page", tree.meta);
  const motion = isReader(tree)
    ? thing("reader", { from: `meta ${tree.tx}` })
    : thing(`meta ${tree.tx}`, { from: `meta ${tree.tx - 1}`, turn: levels.meta.turn });

  let note = { text: `tx ${tree.tx}`, look: "faint" };
  if (tree.torn) note = { text: view.wide && say("torn"), look: "bad" };
  else if (tree.current && view.wide) note = { text: say("current", tree.tx), look: "strong" };

  return html`
    <g class=${classes(!tree.current && "older-tree")}>
      <${Box} id=${tree.meta} label=${label} motion=${motion} ...${place} ...${shared} />
    </g>
    <text x=${place.x + place.width / 2 + 6} y=${place.y + 5} class="${note.look} meta-note"
      >${note.text}</text
    >
    ${tree.torn && html`<${Cross} x=${place.x} y=${place.y + place.height} r=${6} />`}
  `;
}

// TreePage draws a page of a tree. A page that has just been written is animated as a copy that
// moves out of the page it replaces.
function TreePage({ id, ...shared }) {
  const { state, view, say } = shared;
  const { trees, pages } = state;
  const { kind, records, written, free } = pages[id];
  const place = { x: view.x(id), y: view.y(kind), ...view.size(kind) };

  const original = pagesOf(trees.at(-2), pages).findLast(old => pages[old].kind === kind);
  const copying = written && original && { from: nameOf(original, pages), turn: levels[kind].turn };
  const motion = thing(nameOf(id, pages), copying);

  const label = place.width > 52 ? say("page", id) : id;
  let note = records && `${records[0]}–${records.at(-1)}`;
  if (note && place.width > 90) note = say("records", note);
  if (shared.isTorn(id)) note = "✕ " + note;
  return html`
    <g class=${classes(free && "older-tree")}>
      <${Box} ...${{ id, label, note, motion }} ...${place} ...${shared} />
    </g>
  `;
}

// File draws all pages in a row. Pages that were just written move down from the tree into the row.
function File(shared) {
  const { state, view, say } = shared;
  const { pages, pending } = state;
  const { fileY: y, width } = view;
  const noteY = view.height - 6;
  const free = pages.flatMap((page, id) => (page.free ? id : []));

  function drawPage({ written }, id) {
    const name = nameOf(id, pages);
    const motion = written && thing(`saved ${name}`, { from: name, turn: savingTurn });
    return html`<${Box} id=${id} label=${id} motion=${motion} ...${view.cell(id)} ...${shared} />`;
  }

  return html`
    <path class="grid" d="M0 ${y - 10}H${width}" />
    <${Part}
      y=${view.wide ? y + 14 : noteY}
      name=${say("file")}
      note=${view.roomy && say("pages", pages.length)}
    />
    ${pages.map(drawPage)}
    ${
      (view.wide || !pending) &&
      html`
        <text x=${view.left} y=${noteY} class=${pending ? "strong" : "soft free-list"}>
          ${pending ? say("pending", pending) : say("free", free.join(", "))}
        </text>
      `
    }
  `;
}
