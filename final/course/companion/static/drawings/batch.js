// This drawing shows where each record of the backend currently is. There is one column per
// revision and one row per place: what a reader sees, the read buffer, the uncommitted batch, the
// file, and the copy that a defragmentation left behind. Arrows show where the reader got each
// record, and a last column shows the consistent index.
//
// A record that has been removed can come back, but only through one of the labs' deliberate bugs.
//
// The lesson's text can highlight ("mark") a row by its name, or the consistent index in the file
// by the name "meta".

import { html } from "../vendor/preact-htm.js";
import { Cross, Part, Steps, Tile, classes, unique } from "../draw.js";
import { thing } from "../motion.js";

/**
 * The state of a frame. See batchFrame in ch06-storage/demo/backend_picture.go.
 *
 * @typedef {object} BatchFrame
 * @property {string} step The label of the handle.
 * @property {Records} read What the reader sees.
 * @property {boolean} [older] Whether the reader began before the last put.
 * @property {Records} buffer
 * @property {Place} batch The uncommitted changes.
 * @property {Place} file
 * @property {Place} [copy]
 * @property {Records} gone The records that an earlier step removed.
 *
 * @typedef {Object<string, string>} Records Texts by revision. An empty text is a removal.
 * @typedef {{records: Records, index?: number}} Place
 */

// The rows from top to bottom, and the CSS class of the boxes in each.
const looks = { read: "value", buffer: "memory", batch: "memory", file: "disk", copy: "value" };
const rowNames = Object.keys(looks);

/** @param {import("../pane.js").DrawingProps<BatchFrame>} props */
export function Drawing({ state, states, step, width, height, mark, say, go }) {
  const view = layout(states, mark, width, height);
  const places = {
    read: { records: state.read },
    buffer: { records: state.buffer },
    batch: state.batch,
    file: state.file,
    copy: state.copy,
  };
  const rows = rowNames.filter(row => places[row]);
  const shared = { state, view, say };

  return html`
    <${Steps} left=${view.left} ...${{ states, step, width, say, go }} />
    ${rows.map(row => html`<${Tray} row=${row} marked=${row === mark} view=${view} />`)}
    ${mark === "meta" && html`<${MarkedIndex} view=${view} />`}
    ${view.roomy && html`<${BucketNames} ...${shared} />`}
    ${rows.map(row => html`<${RowName} row=${row} ...${shared} />`)}
    ${Object.keys(state.read).map(rev => html`<${ReadArrow} rev=${rev} ...${shared} />`)}
    <${AbsentFromFile} ...${shared} />
    ${rows.toReversed().map(row => html`<${Row} row=${row} place=${places[row]} ...${shared} />`)}
  `;
}

function layout(states, mark, width, height) {
  const wide = width >= 600;
  const roomy = wide && height >= 330;
  const left = wide ? 150 : 68;
  const right = wide ? width - 166 : width;
  const top = roomy ? 68 : 36;

  // Collect the revisions of all frames, so that each keeps its column throughout the demo.
  const revsOf = state => Object.keys({ ...state.buffer, ...state.file.records });
  const revs = unique(states.flatMap(revsOf)).sort();
  const columnWidth = (right - left) / revs.length;
  const rowHeight = Math.min((height - top) / rowNames.length, 110);

  return {
    wide,
    roomy,
    width,
    left,
    right,
    top,
    // A phone shows the index only when it is marked, in place of the last columns.
    showsIndex: wide || mark === "meta",
    indexX: width - 156,
    rowHeight,
    boxWidth: columnWidth - (wide ? 14 : 6),
    boxHeight: Math.min(0.62 * rowHeight, 54),
    columnX: rev => left + revs.indexOf(rev) * columnWidth,
    rowY: row => top + (rowNames.indexOf(row) + 0.5) * rowHeight,
  };
}

// Tray draws the background of a row, so that the row is visible even when it has no records. The
// row of what a reader sees has a background only while it is highlighted.
function Tray({ row, marked, view }) {
  if (row === "read" && !marked) return null;

  const width = view.right - view.left + (view.wide ? -2 : 6);
  const look = marked ? "marked" : "behind";
  return html`<${Backdrop} x=${view.left - 6} ...${{ row, width, look, view }} />`;
}

function MarkedIndex({ view }) {
  return html`<${Backdrop}
    look="marked"
    x=${view.indexX - 6}
    row="file"
    width=${162}
    view=${view}
  />`;
}

function Backdrop({ x, row, width, look, view }) {
  const height = view.boxHeight + 10;
  const y = view.rowY(row) - height / 2;
  return html`<rect class=${look} ...${{ x, y, width, height }} rx="8" />`;
}

function BucketNames({ view, say }) {
  return html`
    <text x=${view.left} y=${view.top - 8} class="faint">${say("key")}</text>
    <text x=${view.indexX} y=${view.top - 8} class="faint">${say("meta")}</text>
  `;
}

// RowName labels a row. No line separates the batch from the buffer, since both are in memory.
function RowName({ row, state, view, say }) {
  const y = view.rowY(row) + (view.roomy ? -4 : 5);
  const note = view.roomy && say(row === "read" && state.older ? "older" : row + " note");
  const rule = row !== "batch" && view.rowY(row) - view.rowHeight / 2;
  return html`<${Part} name=${say(row)} width=${view.width} ...${{ y, note, rule }} />`;
}

const sourceOf = (rev, state) => (rev in state.buffer ? "buffer" : "file");

// motionOf returns the attributes that animate a record in a row; see motion.js. A new record
// enters the batch and is copied to the buffer. A commit moves it from the batch to the file. A
// removed record that has come back moves into the file from the defragmentation's copy.
function motionOf(row, rev, state) {
  const source = sourceOf(rev, state);
  if (row === "read") return thing(`read ${rev}`, { from: `${source} ${rev}`, turn: 2 });
  if (row === "file" && rev in state.gone && rev in state.file.records) {
    return thing(`revived ${rev}`, { from: `copy ${rev}` });
  }

  const routes = {
    batch: { grows: "right", to: `file ${rev}` },
    buffer: { from: `batch ${rev}`, turn: 1 },
    copy: { from: `file ${rev}` },
  };
  return thing(`${row} ${rev}`, routes[row]);
}

// ReadArrow points up to a record that the reader sees, from the buffer or from the file.
function ReadArrow({ rev, state, view }) {
  const source = sourceOf(rev, state);
  const x = view.columnX(rev) + view.boxWidth / 2;
  const from = view.rowY(source) - view.boxHeight / 2;
  const to = view.rowY("read") + view.boxHeight / 2;
  return html`
    <g class="t0">
      <path class="message" d="M${x} ${from}V${to + 7}" />
      <path class="head" d="M${x} ${to + 2}l-4 7h8z" />
    </g>
  `;
}

function Row({ row, place, state, view, say }) {
  // The batch holds only changes, so its index is shown only if it differs from the file's.
  const isUnchanged = row === "batch" && state.batch.index === state.file.index;
  const showsIndex = view.showsIndex && "index" in place && !isUnchanged;
  const records = Object.entries(place.records);

  return html`
    ${records.map(([rev, text]) => html`<${Record} ...${{ row, rev, text, state, view, say }} />`)}
    ${showsIndex && html`<${ConsistentIndex} row=${row} index=${place.index} view=${view} />`}
  `;
}

function ConsistentIndex({ row, index, view }) {
  const height = view.boxHeight;
  const box = { x: view.indexX, y: view.rowY(row) - height / 2, width: 150, height, rx: 6 };
  const text = `consistent index ${index}`;
  const motion = thing(`${row} index`, row === "batch" ? { to: "file index" } : {});
  return html`<${Tile} look="${looks[row]} t0" drop=${5} ...${box} ...${{ text, motion }} />`;
}

// Record draws one box. It is red if a record that was removed earlier has come back.
function Record({ row, rev, text, look = looks[row], state, view, say }) {
  const { boxWidth: width, boxHeight: height } = view;
  const box = { y: -height / 2, width, height, rx: 6 };
  const isLarge = width > 80;
  const hasComeBack = look !== "gone" && row !== "copy" && rev in state.gone;
  const showsRev = isLarge && row !== "read" && text !== "";
  const textX = width / 2 + (showsRev ? 8 : 0);
  const textLook = classes("mid", text && "mono strong", hasComeBack && "bad");

  return html`
    <g
      class="${look} t0"
      transform="translate(${view.columnX(rev)} ${view.rowY(row)})"
      ...${motionOf(row, rev, state)}
    >
      <rect ...${box} />
      ${showsRev && html`<text x="9" y="5" class="axis">${rev}.0</text>`}
      <text x=${textX} y="5" class=${textLook}>${text || say("remove")}</text>
      ${
        hasComeBack &&
        html`
          <g>
            <rect class="broken" ...${box} />
            ${isLarge && html`<${Cross} x=${width - 13} y=${0} />`}
          </g>
        `
      }
    </g>
  `;
}

// AbsentFromFile fills the gaps in the file's row: the records that are so far only in the batch,
// and those that have been removed.
function AbsentFromFile({ state, view, say }) {
  const isAbsent = rev => !(rev in state.file.records);
  const unwritten = Object.keys(state.batch.records).filter(isAbsent);
  const removed = Object.keys(state.gone).filter(isAbsent);

  function drawUnwritten(rev) {
    const x = view.columnX(rev) + view.boxWidth / 2;
    return html`<text x=${x} y=${view.rowY("file") + 5} class="mid faint">${say("missing")}</text>`;
  }

  function drawRemoved(rev) {
    const text = state.gone[rev];
    return html`<${Record} row="file" look="gone" ...${{ rev, text, state, view, say }} />`;
  }

  return [unwritten.map(drawUnwritten), removed.map(drawRemoved)];
}
