// This drawing shows the log of one node along a ruler of indexes, on which applied and committed
// are marked. The upper row holds the unstable entries and the lower row those in Storage, each
// with its HardState on the right. At the bottom is the Ready that the node has handed out.
//
// A mark is a comma-separated list of any of these: "applied", "committed", "offset", "hardstate",
// "snapshot", "mustsync", an entry such as "unstable 3" or "storage 3", or a part of the Ready such
// as "save". Without a mark, the part of the Ready that was done last is highlighted.

import { html } from "../vendor/preact-htm.js";
import { Cross, Part, classes, fit, hue, range, sum } from "../draw.js";

/**
 * The state of a frame. See Ruler in ch03-etcdraft/demo/script/ruler_picture.go.
 *
 * @typedef {object} Ruler
 * @property {Entry[]} storage The entries in Storage, beginning with the dummy entry.
 * @property {number} [snapshot] The index of the snapshot.
 * @property {Object<number, string>} [terms] What Storage.Term returned for some indexes.
 * @property {string} [saved] The HardState in Storage.
 * @property {string} [node] The name of the node, if it is running.
 * @property {string} [hardState] The HardState in the node's memory.
 * @property {number} applied
 * @property {number} committed
 * @property {number} [offset] The index at which the unstable entries begin.
 * @property {Entry[]} [unstable]
 * @property {ReadyPart[]} [ready] The four parts of the Ready, in the order they are handled.
 * @property {number} [done] How many of those parts have been handled.
 * @property {boolean} [mustSync]
 * @property {string} [broken] An entry such as "storage 3", or the name of a part.
 *
 * @typedef {[index: number, term: number, text: string]} Entry
 * @typedef {{name: string, fields?: [name: string, value: string][]}} ReadyPart
 */

/** @param {import("../pane.js").DrawingProps<Ruler>} props */
export function Drawing({ state, frames, width, height, mark, say }) {
  const view = layout(state, frames, width, height);
  const marks = mark?.split(", ") ?? [state.ready?.[state.done - 1]?.name];
  const isMarked = name => marks.includes(name);
  const shared = { state, view, isMarked, say };

  return html`
    <${RowNames} ...${shared} />
    <${Axis} view=${view} />
    ${state.node && html`<${AppliedAndCommitted} ...${shared} />`}
    ${state.offset && html`<${Offset} ...${shared} />`}
    <${UnstableRow} ...${shared} />
    ${view.hasNode && !state.node && html`<${NodeIsDown} ...${shared} />`}
    ${state.snapshot && html`<${Snapshot} ...${shared} />`}
    <${StorageRow} ...${shared} />
    ${!view.hasNode && html`<${StorageResults} ...${shared} />`}
    ${view.showsHardStates && html`<${HardStates} ...${shared} />`}
    ${(state.ready || view.hasNode) &&
    html`
      <g transform="translate(0 ${view.readyY})">
        <${view.wide ? Ready : PhoneReady} ...${shared} />
      </g>
    `}
  `;
}

function layout(state, frames, width, height) {
  const wide = width >= 600;
  const left = wide ? 124 : 64;
  const showsHardStates = wide && state.saved;

  // The ruler covers the indexes of all frames, so that each index keeps its column.
  const states = frames.map(frame => frame.state);
  const storedIndexes = states.flatMap(({ storage }) => storage.map(([index]) => index));
  const first = Math.min(...storedIndexes);
  const last = Math.max(...storedIndexes, ...states.map(({ offset }) => offset ?? 0));
  const indexes = range(first, last - first + 1);
  const room = width - left - (showsHardStates ? 230 : 0);
  const columnWidth = Math.min(136, room / indexes.length);
  const x = index => left + (index - first) * columnWidth;
  const margin = wide ? 6 : 3; // The space on either side of a box within its column.

  const scale = Math.min(height / 380, 1.15);
  const rows = wide
    ? { axisY: 48, upperY: 72 * scale, storageY: 150 * scale, readyY: 260 * scale }
    : { axisY: 38, upperY: 48, storageY: 86, readyY: height - 84 };

  return {
    wide,
    hasNode: states.some(({ node }) => node), // Some scenes show only a Storage.
    showsHardStates,
    width,
    left,
    right: x(last + 1),
    indexes,
    x,
    centerX: index => x(index) + columnWidth / 2,
    columnWidth,
    margin,
    boxWidth: columnWidth - 2 * margin,
    boxHeight: wide ? 40 : 30,
    ...rows,
  };
}

function RowNames({ state, view, say }) {
  const upperName = view.hasNode ? "unstable" : say("snapshot");
  if (!view.wide) {
    return html`
      <text y=${view.upperY + 20} class="soft">${upperName}</text>
      <text y=${view.storageY + 20} class="soft">Storage</text>
    `;
  }
  return html`
    <${Part} y=${view.axisY - 10} name=${say("index")} />
    ${state.node && html`<text y=${view.axisY - 30} class="faint">${say("of", state.node)}</text>`}
    <${Part} y=${view.upperY + 16} name=${upperName} note=${view.hasNode && say("memory")} />
    <${Part} y=${view.storageY + 16} name="Storage" note=${say("saved")} />
  `;
}

function Axis({ view }) {
  const { indexes, axisY: y } = view;
  const edges = [...indexes.map(view.x), view.right];
  const ticks = edges.map(x => `M${x} ${y}v-6`).join("");
  return html`
    <path class="thin" d="M${view.left} ${y}H${view.right}${ticks}" />
    ${indexes.map(i => html`<text x=${view.centerX(i)} y=${y - 8} class="mid strong">${i}</text>`)}
  `;
}

// Label draws a text that can be highlighted. It starts at x, or ends there if alignEnd is set.
function Label({ x, y, text, marked, alignEnd }) {
  const width = 7.8 * text.length;
  const left = alignEnd ? x - width : x;
  const highlight = { x: left - 5, y: y - 15, width: width + 10, height: 21, rx: 5 };
  return html`
    ${marked && html`<rect class="marked" ...${highlight} />`}
    <text x=${x} y=${y} class=${classes("strong", alignEnd && "end")}>${text}</text>
  `;
}

// AppliedAndCommitted draws a line after each of the two entries. Their labels extend in opposite
// directions so that they never overlap. Near the right edge, "committed" is shortened.
function AppliedAndCommitted({ state, view, isMarked }) {
  const y = view.axisY;
  const appliedX = view.x(state.applied + 1);
  const committedX = view.x(state.committed + 1);

  const isNearEdge = committedX + 8 > view.width - 100;
  const committedLabel = {
    x: Math.min(committedX + 8, view.width - 70),
    text: `${isNearEdge ? "commit" : "‹ committed"} ${state.committed}`,
    marked: isMarked("committed"),
  };
  const appliedLabel = {
    x: Math.min(appliedX - 8, committedLabel.x - 16),
    text: `applied ${state.applied}`,
    marked: isMarked("applied"),
  };

  // The lines stop short if the label has been pushed back over them.
  const top = committedLabel.x > committedX ? y - 36 : y - 20;
  return html`
    <path class="drawn" d="M${view.left} ${y}H${appliedX}V${top}" />
    <path class="commit" d="M${committedX} ${y + 4}V${top}" />
    <${Label} y=${y - 28} ...${appliedLabel} alignEnd />
    <${Label} y=${y - 28} ...${committedLabel} />
  `;
}

// Offset draws the line at which the unstable entries begin.
function Offset({ state, view, isMarked }) {
  const x = view.x(state.offset);
  const y = view.upperY + view.boxHeight / 2 + 5;
  const text = `offset ${state.offset} ›`;
  return html`
    <path class="thin" d="M${x} ${view.upperY - 6}V${view.storageY + view.boxHeight + 6}" />
    <${Label} x=${x - 8} y=${y} text=${text} marked=${isMarked("offset")} alignEnd />
  `;
}

function UnstableRow({ state, view, isMarked }) {
  return state.unstable?.map(([index, term, text], i) => {
    const entry = { index, term, text, look: "memory", caption: `entries[${i}]` };
    return html`<${EntryBox}
      row="unstable"
      y=${view.upperY}
      ...${{ entry, state, view, isMarked }}
    />`;
  });
}

function StorageRow({ state, view, isMarked }) {
  // From the offset on, the unstable entries take precedence over those in Storage.
  const isCommitted = index =>
    state.node && index <= state.committed && index < (state.offset ?? Infinity);

  return state.storage.map(([index, term, text], i) => {
    const look = isCommitted(index) ? "committed" : "disk";
    const content = i === 0 ? { text: "dummy", look: "gone" } : { text, look };
    const entry = { index, term, caption: `ents[${i}]`, ...content };
    return html`<${EntryBox}
      row="storage"
      y=${view.storageY}
      ...${{ entry, state, view, isMarked }}
    />`;
  });
}

// EntryBox draws an entry's term and text, and below them its position in the slice that holds it.
function EntryBox({ row, y, entry, state, view, isMarked }) {
  const { wide, boxWidth: width, boxHeight: height } = view;
  const name = `${row} ${entry.index}`;
  const isLarge = view.columnWidth > 92;
  const isDummy = entry.look === "gone";
  const termPlace = wide ? { x: 8, class: "strong" } : { x: width / 2, class: "strong mid" };
  const textY = height / 2 + 5;

  // Data is quoted if there is room. In a small box, the word "dummy" moves to the caption.
  const isData = !["", "dummy", "conf"].includes(entry.text);
  const text = isLarge && isData ? `"${entry.text}"` : entry.text;
  const isSmallDummy = isDummy && !isLarge;
  const caption = isSmallDummy ? "dummy" : entry.caption;

  return html`
    <g transform="translate(${view.x(entry.index) + view.margin} ${y})" data-entry=${name}>
      ${isMarked(name) && html`<${Highlight} width=${width} height=${height} />`}
      <g class="${entry.look} ${hue(entry.term)}">
        <rect width=${width} height=${height} rx="5" />
        <text ...${termPlace} y=${textY}>t${entry.term}</text>
        ${wide &&
        !isSmallDummy &&
        html`<text x=${width - 8} y=${textY} class="end mono">${text}</text>`}
      </g>
      ${state.broken === name && html`<${BrokenOutline} width=${width} height=${height} />`}
      ${(wide || isDummy) &&
      html`<text x=${width / 2} y=${height + 18} class="mid axis">${caption}</text>`}
    </g>
  `;
}

function Highlight({ width, height }) {
  return html`<rect
    class="marked"
    x="-5"
    y="-5"
    width=${width + 10}
    height=${height + 10}
    rx="8"
  />`;
}

function BrokenOutline({ width, height }) {
  return html`
    <rect class="broken" x="-3" y="-3" width=${width + 6} height=${height + 6} rx="7" />
    <${Cross} x=${width - 6} y=${height + 14} r=${5} />
  `;
}

// NodeIsDown covers the upper row, because everything in memory is lost.
function NodeIsDown({ view, say }) {
  const { left, margin, upperY: y, boxHeight: height } = view;
  const right = view.showsHardStates ? view.width : view.right;
  return html`
    <g class="gone">
      <rect x=${left + margin} y=${y} width=${right - left - 2 * margin} height=${height} rx="5" />
      <text x=${left + 16} y=${y + height / 2 + 5}>${say("down")}</text>
    </g>
    <${Cross} x=${right - 28} y=${y + height / 2} r=${6} />
  `;
}

// Snapshot draws a bar over the indexes that the snapshot covers.
function Snapshot({ state, view, isMarked, say }) {
  const { margin, upperY: y, boxHeight: height } = view;
  const box = {
    x: view.x(1) + margin,
    y,
    width: state.snapshot * view.columnWidth - 2 * margin,
    height,
  };
  return html`
    <rect class=${isMarked("snapshot") ? "marked" : "record"} ...${box} rx="5" />
    <text x=${view.x(1) + 16} y=${y + height / 2 + 5}>${say("upTo", state.snapshot)}</text>
  `;
}

// StorageResults writes what the methods of Storage return below the entries concerned. Results
// that would overlap go on separate lines.
function StorageResults({ state, view }) {
  function drawResult(index, line, text) {
    const x = Math.min(view.centerX(index), view.width - 3.6 * text.length);
    const y = view.storageY + view.boxHeight + 37 + 17 * line;
    return html`<text x=${x} y=${y} class="mid soft">${text}</text>`;
  }

  if (state.terms) {
    return Object.entries(state.terms).map(([index, term], i) =>
      drawResult(Number(index), view.wide ? 0 : i, `Term(${index}): ${term}`),
    );
  }

  const [dummyIndex] = state.storage[0];
  const [lastIndex] = state.storage.at(-1);
  const firstIndex = dummyIndex + 1;
  const shareLine = view.wide && lastIndex !== firstIndex;
  return [
    drawResult(firstIndex, 0, `FirstIndex ${firstIndex}`),
    drawResult(lastIndex, shareLine ? 0 : 1, `LastIndex ${lastIndex}`),
  ];
}

function HardStates({ state, view, isMarked, say }) {
  const inMemory = {
    text: state.hardState,
    y: view.upperY,
    look: "memory",
    caption: say("inRaft"),
  };
  const saved = { text: state.saved, y: view.storageY, look: "disk", caption: "HardState" };
  const marked = isMarked("hardstate");
  return html`
    ${inMemory.text && html`<${HardState} ...${inMemory} marked=${marked} view=${view} />`}
    <${HardState} ...${saved} marked=${marked} view=${view} />
  `;
}

function HardState({ text, y, look, caption, marked, view }) {
  const width = 210;
  const height = view.boxHeight;
  return html`
    <g transform="translate(${view.width - width - 6} ${y})">
      ${marked && html`<${Highlight} width=${width} height=${height} />`}
      <g class="${look} t0">
        <rect width=${width} height=${height} rx="5" />
        <text x=${width / 2} y=${height / 2 + 5} class="mid mono">${text}</text>
      </g>
      <text x=${width / 2} y=${height + 18} class="mid axis">${caption}</text>
    </g>
  `;
}

// titleOf returns the name of part i, preceded by its number or, once it is done, a check mark.
function titleOf(i, state, say) {
  const { name } = state.ready[i];
  const prefix = i < state.done ? "✓" : i + 1;
  return `${prefix} ${name === "advance" ? "Advance" : say(name)}`;
}

// Ready draws the parts of the Ready from left to right.
function Ready({ state, view, isMarked, say }) {
  const heading = html`<${Part} y=${20} name="Ready" rule=${-14} width=${view.width} />`;
  const left = view.left + 6;
  if (!state.ready) {
    return html`
      ${heading}
      <text x=${left} y="20" class="faint">${say("none")}</text>
    `;
  }

  const shares = state.ready[0].name === "now" ? [0.27, 0.3, 0.29, 0.14] : [0.3, 0.3, 0.26, 0.14];
  const widths = shares.map(share => share * (view.width - left));

  function drawPart(part, i) {
    const x = left + sum(widths.slice(0, i));
    const isLast = i === shares.length - 1;
    const width = widths[i] - (isLast ? 0 : 18); // Leave room for the chevron.
    return html`<${PartBox} ...${{ part, i, x, width, isLast, state, isMarked, say }} />`;
  }

  return html`
    ${heading}
    ${isMarked("mustsync") &&
    html`<rect class="marked" x="-5" y="25" width="112" height="21" rx="5" />`}
    <text y="40" class="faint">MustSync ${state.mustSync ? "true" : "false"}</text>
    ${state.ready.map(drawPart)}
  `;
}

function PartBox({ part, i, x, width, isLast, state, isMarked, say }) {
  const height = 106;
  const isBroken = state.broken === part.name;
  let look = "thin";
  if (isBroken) look = "broken";
  else if (isMarked(part.name)) look = "marked";
  else if (i < state.done) look = "record";

  function drawField([name, value], n) {
    const y = 41 + 37 * n;
    return html`
      <text x="10" y=${y} class="soft">${name}</text>
      <text x="10" y=${y + 17}>${fit(value, width * 1.08 - 8)}</text>
    `;
  }

  return html`
    <g transform="translate(${x})" data-part=${part.name}>
      <rect class=${look} width=${width} height=${height} rx="6" />
      ${!isLast && html`<path class="drawn" d="M${width + 7} ${height / 2 - 5}l5 5l-5 5" />`}
      ${isBroken && html`<${Cross} x=${width - 15} y=${15} r=${5} />`}
      <text x="10" y="20" class="strong">${titleOf(i, state, say)}</text>
      ${part.fields?.map(drawField)}
      ${!part.fields && !isLast && html`<text x="10" y="41" class="soft">${say("nothing")}</text>`}
    </g>
  `;
}

// PhoneReady draws one line for each part of the Ready.
function PhoneReady({ state, view: { width }, isMarked, say }) {
  const lineHeight = 21;

  function drawPart({ name, fields = [] }, i) {
    const look = state.broken === name ? "broken" : isMarked(name) && "marked";
    const values = fields.map(([field, value]) =>
      name === "advance" ? `${field} ${value}` : value,
    );
    // The entries to apply are mostly digits, which are narrower than fit assumes.
    const room = width - (name === "apply" ? 88 : 110);
    return html`
      <g transform="translate(0 ${i * lineHeight})" data-part=${name}>
        ${look &&
        html`<rect class=${look} x="-4" width=${width + 8} height=${lineHeight} rx="5" />`}
        <text y="15" class="strong">${titleOf(i, state, say)}</text>
        <text x="122" y="15">${fit(values.join(", "), room)}</text>
      </g>
    `;
  }

  return html`
    <path class="grid" d="M0 -4H${width}" />
    ${state.ready?.map(drawPart) ?? html`<text y="15" class="faint">Ready: ${say("none")}</text>`}
  `;
}
