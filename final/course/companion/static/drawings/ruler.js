// This drawing shows the log of one Raft node along a ruler of indexes, with lines at the applied
// and committed indexes. The upper row holds the unstable entries and the lower row those in
// Storage, each with its HardState on the right. When the demo is about the node's vote, the
// candidates take the place of the log. At the bottom is the Ready that the node has handed out.
// The Ready is drawn in parts, one for each step in handling it, such as saving or sending. If
// state.loop is set, the two rows give way to a box for raft, with arrows for Ready and Advance.
//
// A lesson says what to highlight with a mark, which is a comma-separated list of any of these:
// "applied", "committed", "offset", "hardstate", "snapshot", "mustsync", an entry such as "unstable
// 3" or "storage 3", or a part of the Ready such as "save". Without a mark, the part of the Ready
// that was done last is highlighted.
//
// A lesson can hide implementation details such as MustSync ("internals"), the label "storage",
// and each field of the Ready by its name in lower case. Hiding "hardstate" also hides the
// HardStates of the two rows.

import { html } from "../vendor/preact-htm.js";
import { Arrow, Cross, Disc, Part, Tile } from "../draw.js";
import { centerOf, clamp, classes, fit, grown, hue, range, vertical, widthOf } from "../draw.js";
import { Logs } from "../logs.js";
import { thing } from "../motion.js";
import { Bead } from "../requests.js";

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
 * @property {Entry[]} [loop] The whole log, if raft is drawn as a box.
 * @property {{before: number, counted: number, first: number, after: number}} [counter] A counter's
 *   value and last entry at the start, the first entry of the Ready, and the value after that Ready.
 * @property {Object<string, boolean>} [votes] Whether each candidate has got the node's vote.
 * @property {string} [broken] An entry such as "storage 3", or the name of a part.
 *
 * @typedef {[index: number, term: number, text: string]} Entry
 * @typedef {{name: string, fields?: [name: string, value: string][]}} ReadyPart
 */

const partHeight = 124;

// turns gives the order of the animations; see motion.js. New entries move into the log first, and
// only then into the Ready that hands them out.
const turns = { log: 0, ready: 1 };

/** @param {import("../pane.js").DrawingProps<Ruler>} props */
export function Drawing({ state, states, step, width, height, mark, say }) {
  const marks = mark?.split(", ") ?? [state.ready?.[state.done - 1]?.name];
  const isMarked = name => marks.includes(name);
  const view = layout(state, states, width, height, isMarked);
  const shared = { state, view, isMarked, say };
  const node = state.node ?? states[step - 1]?.node; // A node that is down has no name.
  const ReadyRow = view.wide ? Ready : PhoneReady;

  return html`
    <${state.loop ? Loop : RowNames} ...${shared} node=${node} />
    ${view.showsLog && html`<${Log} ...${shared} />`}
    ${view.showsHardStates && html`<${HardStates} ...${shared} />`}
    ${state.votes && html`<${Candidates} ...${shared} />`}
    ${
      (state.ready || view.hasNode) &&
      html`
        <g transform="translate(0 ${view.readyY})">
          <${state.counter ? Counter : ReadyRow} ...${shared} />
        </g>
      `
    }
  `;
}

function layout(state, states, width, height, isMarked) {
  const wide = width >= 600;
  const left = wide ? 116 : 76;

  // A phone has room for either the log or the HardStates.
  const showsLog = !state.votes && !state.loop && (wide || !isMarked("hardstate"));
  const showsHardStates = state.saved && (wide || !showsLog);
  const hardStateWidth = showsLog || !wide ? 156 : 0.33 * width;

  // The ruler covers the indexes of all frames, so that each index keeps its column.
  const storedIndexes = states.flatMap(({ storage }) => storage.map(([index]) => index));
  const first = Math.min(...storedIndexes);
  const last = Math.max(...storedIndexes, ...states.map(({ offset }) => offset ?? 0));
  const indexes = range(first, last - first + 1);
  const room = width - left - (showsHardStates ? hardStateWidth + 24 : 0);
  const columnWidth = room / indexes.length;
  const x = index => left + (index - first) * columnWidth;
  const margin = wide ? 6 : 3; // The space on either side of a box within its column.

  // The two rows share the height between the axis and the Ready.
  const axisY = wide ? 48 : 38;
  const readyY = height - (wide ? partHeight + 4 : 84);
  const rowHeight = (readyY - axisY - (wide ? 24 : 12)) / 2;
  const boxHeight = clamp(rowHeight / 2, 28, 72);
  const upperY = axisY + Math.max(8, (rowHeight - boxHeight) / 2 - 6);

  return {
    wide,
    hasNode: states.some(({ node }) => node), // Some demos show only a Storage.
    showsLog,
    showsHardStates,
    hardStateX: showsLog ? width - hardStateWidth - margin : left + margin,
    hardStateWidth,
    width,
    left,
    right: x(last + 1),
    indexes,
    x,
    centerX: index => x(index) + columnWidth / 2,
    columnWidth,
    margin,
    boxWidth: columnWidth - 2 * margin,
    boxHeight,
    axisY,
    upperY,
    storageY: upperY + rowHeight - 6,
    readyY,
  };
}

// Loop draws raft as a box that holds the log. Its inputs come from above. Below it, one arrow leads
// to the first part of the Ready, and another leads back from the last part.
function Loop({ state, view, say }) {
  const { wide, width, readyY } = view;
  const left = wide ? view.left + 6 : 0;
  const box = { x: left, y: 0.25 * readyY, width: width - left, height: 0.48 * readyY };
  const bottom = box.y + box.height;
  const center = centerOf(box);
  const labelY = (bottom + readyY) / 2;

  const [lastSaved] = state.storage.at(-1);
  const entries = state.loop.map(([index, term, text]) => {
    const look = index <= state.committed ? "committed" : "disk";
    return { index, term, text, state: index > lastSaved ? "memory" : look };
  });
  const rows = [{ name: state.node, snapshot: 1, commit: state.committed, entries }];

  return html`
    <text x=${center.x} y="16" class="mid strong large">${say("inputs")}</text>
    <${Arrow} points=${vertical(center.x, 24, box.y - 3)} />
    <rect class="thing" ...${box} rx="8" />
    <text x=${left + 12} y=${box.y + 26} class="headline">raft</text>
    <g transform="translate(${left} ${center.y - 42})">
      <${Logs} rows=${rows} width=${box.width - 8} height=${76} narrowest=${40} atLeast=${6} />
    </g>
    <${Arrow} points=${vertical(left + 46, bottom, readyY - 5)} />
    <text x=${left + 56} y=${labelY} class="headline">Ready</text>
    <${Arrow} points=${vertical(width - 46, readyY - 5, bottom + 3)} />
    <text x=${width - 56} y=${labelY} class="end headline">Advance</text>
    ${!wide && html`<text x=${center.x} y=${readyY - 9} class="mid soft">${say("caller")}</text>`}
  `;
}

function RowNames({ node, view, say }) {
  const { wide, hasNode, showsLog } = view;
  const offset = view.boxHeight / 2 - 4;
  const nodeY = view.axisY - (wide ? 30 : 10);
  let upperName = showsLog ? html`<tspan class="internals">unstable</tspan>` : "raft";
  if (!hasNode) upperName = say("snapshot");
  const lowerName = html`<tspan class="storage">Storage</tspan>`;

  return html`
    ${wide && showsLog && html`<${Part} y=${view.axisY - 10} name=${say("index")} />`}
    ${node && html`<text y=${nodeY} class="faint">${say("of", node)}</text>`}
    <${Part} y=${view.upperY + offset} name=${upperName} note=${hasNode && say("memory")} />
    <${Part} y=${view.storageY + offset} name=${lowerName} note=${say("saved")} />
  `;
}

function Log(props) {
  const { state, view } = props;
  return html`
    <${Axis} view=${view} />
    ${state.node && html`<${AppliedAndCommitted} ...${props} />`}
    ${state.offset && html`<${Offset} ...${props} />`}
    <${UnstableRow} ...${props} />
    <${StorageRow} ...${props} />
    ${state.snapshot && html`<${Snapshot} ...${props} />`}
    ${!view.hasNode && !state.ready && html`<${StorageCalls} ...${props} />`}
  `;
}

// Axis draws the indexes, and an empty box for each index in the row of Storage.
function Axis({ view }) {
  const { indexes, axisY: y } = view;
  const edges = [...indexes.map(view.x), view.right];
  const ticks = edges.map(x => `M${x} ${y}v-6`).join("");
  const slot = { y: view.storageY, width: view.boxWidth, height: view.boxHeight, rx: 5 };
  return html`
    ${indexes.map(i => html`<rect class="slot" x=${view.x(i) + view.margin} ...${slot} />`)}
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
    <text x=${x} y=${y} class=${classes("strong internals", alignEnd && "end")}>${text}</text>
  `;
}

// AppliedAndCommitted draws a line after the last applied entry, and another after the last
// committed one. Their labels extend in opposite directions so that they never overlap. Near the
// right edge, "committed" is shortened.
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
    <g ...${thing("applied")}>
      <path class="drawn" d="M${appliedX} ${y}V${top}" />
      <${Label} y=${y - 28} ...${appliedLabel} alignEnd />
    </g>
    <g ...${thing("committed")}>
      <path class="commit" d="M${committedX} ${y + 4}V${top}" />
      <${Label} y=${y - 28} ...${committedLabel} />
    </g>
  `;
}

// Offset draws the line at which the unstable entries begin.
function Offset({ state, view, isMarked }) {
  const x = view.x(state.offset);
  const y = view.upperY + view.boxHeight / 2 + 5;
  const text = `offset ${state.offset} ›`;
  return html`
    <g ...${thing("offset")}>
      <path class="thin" d="M${x} ${view.upperY - 6}V${view.storageY + view.boxHeight + 6}" />
      <${Label} x=${x - 8} y=${y} text=${text} marked=${isMarked("offset")} alignEnd />
    </g>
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

// EntryBox draws an entry's term and text. A caption below, such as "ents[2]", gives the entry's
// position in the Go slice that holds it.
function EntryBox({ row, y, entry, state, view, isMarked }) {
  const { wide, boxWidth: width, boxHeight: height } = view;
  const name = `${row} ${entry.index}`;
  const isLarge = view.columnWidth > 92;
  const isDummy = entry.look === "gone";
  const termPlace = wide ? { x: 8, class: "strong" } : { x: width / 2, class: "strong mid" };
  const textY = height / 2 + 5;
  const textLook = classes("end mono", isDummy && "internals");

  // In a small box, the word "dummy" moves to the caption.
  const isSmallDummy = isDummy && !isLarge;
  const caption = isSmallDummy ? "dummy" : entry.caption;

  // An entry comes down from the row above. When it is compacted, it goes into the snapshot.
  const above = {
    x: view.centerX(entry.index),
    y: row === "storage" ? view.upperY + height / 2 : 0,
  };
  const route = { from: [above], to: "snapshot", turn: turns.log };
  const motion = thing(`${name}/t${entry.term}`, isDummy ? {} : route);

  return html`
    <g
      transform="translate(${view.x(entry.index) + view.margin} ${y})"
      data-entry=${name}
      ...${motion}
    >
      <${Highlight} marked=${isMarked(name)} width=${width} height=${height} />
      <g class="${entry.look} ${hue(entry.term)}">
        <rect width=${width} height=${height} rx="5" />
        <text ...${termPlace} y=${textY}>t${entry.term}</text>
        ${
          wide &&
          !isSmallDummy &&
          html`<text x=${width - 8} y=${textY} class=${textLook}>${entry.text}</text>`
        }
      </g>
      ${state.broken === name && html`<${BrokenOutline} width=${width} height=${height} />`}
      ${
        (wide || isDummy) &&
        html`<text x=${width / 2} y=${height + 18} class="mid axis internals">${caption}</text>`
      }
    </g>
  `;
}

// Highlight draws a halo around a box. If the box is not marked, the halo is invisible but still
// there, so that highlighting a box does not change its outer size.
function Highlight({ marked, width, height }) {
  const box = { ...grown({ width, height }, 5), rx: 8 };
  return html`<rect class=${marked ? "marked" : "reach"} ...${box} />`;
}

function BrokenOutline({ width, height }) {
  return html`
    <rect class="broken" ...${grown({ width, height }, 3)} rx="7" />
    <${Cross} x=${width - 6} y=${height + 14} r=${5} />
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
    <g ...${thing("snapshot", { grows: "right" })}>
      <rect class=${isMarked("snapshot") ? "marked" : "record"} ...${box} rx="5" />
      <text x=${view.x(1) + 16} y=${y + height / 2 + 5}>${say("upTo", state.snapshot)}</text>
    </g>
  `;
}

// StorageCalls draws calls to the methods of Storage, each with its result and an arrow to the index
// concerned. The calls form a staircase, so that no arrow crosses another call.
function StorageCalls({ state: { storage, terms }, view, say }) {
  const firstIndex = storage[0][0] + 1;
  const lastIndex = storage.at(-1)[0];
  const calls = terms
    ? Object.entries(terms).map(([index, result]) => ({ name: `Term(${index})`, index, result }))
    : [
        { name: "FirstIndex()", index: firstIndex, result: firstIndex },
        { name: "LastIndex()", index: lastIndex, result: lastIndex },
      ];
  const tip = view.storageY + view.boxHeight + 24;
  const top = view.readyY + (view.wide ? 16 : 6);

  function drawCall({ name, index, result }, i) {
    const text = `${name} = ${result}`;
    const width = widthOf(text) + 16;
    const x = view.centerX(index);
    const center = Math.max(x + 20 - width / 2, width / 2);
    const y = top + i * (view.wide ? 36 : 26);
    const isError = String(result).startsWith("Err");
    return html`
      <g class="t0" ...${thing(name, { grows: "up", turn: turns.ready })}>
        <path class="message" d="M${x} ${y}V${tip}" />
        <path class="head" d="M${x} ${tip}l-4 9h8z" />
        <rect class="parcel" x=${center - width / 2} y=${y} width=${width} height="23" rx="4" />
        <text x=${center} y=${y + 16} class=${classes("mid", isError && "bad")}>${text}</text>
      </g>
    `;
  }

  return html`
    ${view.wide && html`<${Part} y=${top + 52} name=${say("asks")} />`}
    ${calls.toSorted((a, b) => a.index - b.index).map(drawCall)}
  `;
}

const hardStateFields = ["Term", "Vote", "Commit"];

// HardStates draws the HardState in memory above the saved one, with a column for each field.
function HardStates({ state, view, isMarked, say }) {
  const { hardStateWidth: width, boxHeight: height, upperY, storageY } = view;
  const pitch = width / hardStateFields.length;

  function drawValue(field, text, look, y) {
    const number = text.match(`${field}:(\\d+)`)?.[1];
    const value = field === "Vote" && number ? "S" + number : (number ?? "–");
    const motion = thing(`${look} ${field} ${value}`, {
      from: look === "disk" && `memory ${field} ${value}`,
    });
    const box = { x: 3, y, width: pitch - 6, height, rx: 5 };
    return html`<${Tile}
      look="${look} t0"
      text=${value}
      font="strong large"
      drop=${5}
      motion=${motion}
      ...${box}
    />`;
  }

  const drawField = (field, i) => html`
    <g transform="translate(${i * pitch})">
      <text x=${pitch / 2} y=${upperY - 11} class="mid soft">${field}</text>
      ${state.hardState && drawValue(field, state.hardState, "memory", upperY)}
      ${drawValue(field, state.saved, "disk", storageY)}
    </g>
  `;

  return html`
    <g class="hardstate" transform="translate(${view.hardStateX})">
      <text x=${width / 2} y=${view.wide ? storageY + height + 20 : upperY - 29} class="mid axis"
        >HardState</text
      >
      <g transform="translate(0 ${upperY})">
        <${Highlight}
          marked=${isMarked("hardstate")}
          width=${width}
          height=${storageY + height - upperY}
        />
        ${
          !state.node &&
          html`<${Tile}
            look="gone"
            text="✕ ${say("down")}"
            font="bad"
            rx="5"
            drop=${5}
            ...${{ width, height }}
          />`
        }
      </g>
      ${hardStateFields.map(drawField)}
    </g>
  `;
}

// Candidates draws each candidate, with an arrow if the node's vote has been sent to it.
function Candidates({ state, view, say }) {
  const r = view.wide ? 29 : 16;
  const x = view.width - r - 2;
  const start = view.hardStateX + view.hardStateWidth + 12;
  const startY = view.upperY + view.boxHeight / 2;
  const tip = x - r - 4;

  return Object.entries(state.votes).map(([name, hasVote], i) => {
    const y = [view.upperY, view.storageY][i] + view.boxHeight / 2;
    const line = `M${start} ${startY}h8V${y}H${tip - 8}`;
    const label = { x: (start + 8 + tip) / 2, y: y - 9 };
    const vote = html`
      <g ...${thing("vote for " + name, { grows: "right", turn: turns.ready })}>
        <path class=${state.broken ? "broken" : "message"} d=${line} />
        <path class="head reply" d="M${tip} ${y}l-9 -4v8z" />
        <text ...${label} class=${classes("mid strong", state.broken && "bad")}
          >${say("voted")}</text
        >
      </g>
    `;

    // This node's vote decides the election.
    const role = hasVote ? "leader" : "candidate";
    return html`
      <${Disc} look="${role} t0" text=${name} font="strong large" drop=${5} ...${{ x, y, r }}>
        ${
          hasVote
            ? vote
            : html`
                <path class="ahead" d=${line} />
                <text ...${label} class="mid faint">${say("unsent")}</text>
              `
        }
      <//>
    `;
  });
}

// If there is nothing to apply, the parts before and after the save are named for sending.
const sendingTitles = { now: "sendNow", after: "sendAfter" };

// titleOf returns the title of part i of the Ready. The title starts with the part's number, or
// with a check mark once the part is done.
function titleOf(i, state, say) {
  const { name } = state.ready[i];
  const prefix = i < state.done ? "✓" : i + 1;
  const key = (state.applied === state.committed && sendingTitles[name]) || name;
  return `${prefix} ${name === "advance" ? "Advance" : say(key)}`;
}

// Ready draws the parts of the Ready from left to right.
function Ready({ state, view, isMarked, say }) {
  const title = state.loop ? { name: say("caller") } : { name: "Ready", rule: -14 };
  const heading = html`<${Part} y=${20} width=${view.width} ...${title} />`;
  const left = view.left + 6;
  if (!state.ready) {
    return html`
      ${heading}
      <text x=${left} y="20" class="faint">${say("none")}</text>
    `;
  }

  // The last part, Advance, holds at most one entry. The others share the rest of the width.
  const lastWidth = 92;
  const pitch = (view.width - left - lastWidth) / (state.ready.length - 1);

  function drawPart(part, i) {
    const x = left + i * pitch;
    const isLast = i === state.ready.length - 1;
    const width = isLast ? lastWidth : pitch - 18; // Leave room for the chevron.
    return html`<${PartBox} ...${{ part, i, x, width, isLast, state, isMarked, say }} />`;
  }

  return html`
    ${heading}
    ${
      isMarked("mustsync") &&
      html`<rect class="marked" x="-5" y="25" width="112" height="21" rx="5" />`
    }
    <text y="40" class="faint internals">MustSync ${state.mustSync ? "true" : "false"}</text>
    ${state.ready.map(drawPart)}
  `;
}

function PartBox({ part, i, x, width, isLast, state, isMarked, say }) {
  const height = partHeight;
  const isBroken = state.broken === part.name;
  let look = "thin";
  if (isBroken) look = "broken";
  else if (isMarked(part.name)) look = "marked";
  else if (i < state.done) look = "record";

  function drawField([name, value], n) {
    const Value = componentFor(value);
    const [verb, when] = name.split(/(?=Now|AfterSave)/);
    return html`
      <g class=${name.toLowerCase()} transform="translate(10 ${40 + 45 * n})">
        <text class="soft">${verb}<tspan class="internals">${when}</tspan></text>
        <${Value} width=${width - 20} isDone=${i < state.done} ...${{ name, value, state }} />
      </g>
    `;
  }

  return html`
    <g transform="translate(${x})" data-part=${part.name}>
      <rect class=${look} width=${width} height=${height} rx="6" />
      ${!isLast && html`<path class="drawn" d="M${width + 7} ${height / 2 - 5}l5 5l-5 5" />`}
      ${isBroken && html`<${Cross} x=${width - 2} y=${0} r=${5} />`}
      <text x="10" y="20" class="strong">${titleOf(i, state, say)}</text>
      ${part.fields?.map(drawField)}
      ${!part.fields && !isLast && html`<text x="10" y="41" class="soft">${say("nothing")}</text>`}
    </g>
  `;
}

// componentFor returns the component that draws the value of a field of the Ready.
function componentFor(value) {
  if (value.startsWith("Msg")) return Messages;
  return value.includes("/t") ? Entries : PlainValue;
}

// PlainValue draws the value of a field of the Ready as text. If the value is too wide, its last
// word goes on a second line.
function PlainValue({ value: text, width }) {
  const value = text.replace("Vote:", "Vote:S");
  const end = widthOf(value, 6.5) > width ? value.lastIndexOf(" ") : value.length;
  return html`
    <text y="17">${value.slice(0, end)}</text>
    <text y="33">${value.slice(end)}</text>
  `;
}

// Entries draws a small box for each entry in a list such as "3/t2 4/t2", where 3/t2 is index 3 in
// term 2. Each box is animated as a copy that moves out of the log.
function Entries({ name, value, width, isDone, state }) {
  const positions = value.split(" ");
  const pitch = Math.min(52, (width + 4) / positions.length);
  let look = "committed";
  if (name === "Entries" || name === "stableTo") look = isDone ? "disk" : "memory";

  return positions.map((position, i) => {
    const [index, term] = position.split("/t").map(Number);
    const row = index >= state.unstable?.[0][0] ? "unstable" : "storage";
    const motion = thing(`${name} ${position}`, { from: `${row} ${position}`, turn: turns.ready });
    const box = { x: i * pitch, y: 6, width: pitch - 4, height: 22, rx: 4 };
    return html`<${Tile}
      look="${look} ${hue(term)}"
      text=${position}
      motion=${motion}
      ...${box}
    />`;
  });
}

// Messages draws a line for each type of message in a list.
function Messages(props) {
  return props.value
    .split(/ (?=Msg)/)
    .map(
      (value, i) =>
        html`<g transform="translate(0 ${46 * i})"><${Message} ...${props} value=${value} /></g>`,
    );
}

// Message draws a value such as "MsgApp → S2 S3" as a card, with an arrow once it has been sent.
function Message({ name, value, width, isDone }) {
  const [kind, receivers] = value.split(" → ");
  const [type, verdict] = kind.split(" ");
  const cardWidth = widthOf(type, 7.8) + 8;
  const tip = width - widthOf(receivers) - 6;
  const x = isDone ? Math.max(0, tip - cardWidth - 14) : 0;
  const y = type === "MsgVoteResp" && !verdict ? 40 : 17; // This arrow goes below its wide card.
  return html`
    <g class="t0">
      <path class=${isDone ? "message" : "ahead"} d="M0 ${y}H${tip}" />
      ${
        isDone &&
        html`<path
          class=${classes("head", type.endsWith("Resp") && "reply")}
          d="M${tip} ${y}l-9 -4v8z"
        />`
      }
      <text x=${width} y=${y + 4.5} class="end strong">${receivers}</text>
      <g ...${thing(`${name} ${value}`)}>
        <rect class="parcel" x=${x} y="6" width=${cardWidth} height="22" rx="3" />
        <text x=${x + cardWidth / 2} y="21.5" class="mid">${type}</text>
        <text x=${x + cardWidth / 2} y="45" class="mid strong">${verdict}</text>
      </g>
    </g>
  `;
}

// Counter shows whether a restart applies entries twice. The state machine is a counter, which each
// "+1" entry increments. One bar covers the entries that the counter already included when the node
// started, and another covers those that the Ready delivers. An entry that is in both bars is
// flagged.
function Counter({ state, view, isMarked, say }) {
  const { before, counted, first, after } = state.counter;
  const { wide, x, centerX } = view;
  const height = wide ? 44 : 26;
  const pitch = wide ? 68 : 42;
  const entries = [...state.storage, ...(state.unstable ?? [])];
  const increments = entries.filter(([, , text]) => text === "+1").map(([index]) => index);
  const repeated = increments.filter(index => index >= first && index <= counted);
  const isWrong = repeated.length > 0;

  function drawBar({ name, y, from, to, value, marked = false, bad = false }) {
    const middle = y + height / 2;
    const bar = { x: x(from), y, width: x(to + 1) - x(from), height, rx: 6 };
    const total = wide ? { x: view.hardStateX, y: middle + 7 } : { y: middle + 13 };

    function drawIncrement(index) {
      const origin = name === "delivered" && [{ x: centerX(index), y: view.storageY }];
      const motion = thing(`${name} ${counted} ${index}`, { from: origin, turn: index });
      const bead = { x: centerX(index), y: middle, r: wide ? 16 : 11, text: "+1", motion };
      return html`<${Bead} ...${bead} look=${repeated.includes(index) ? "missing" : "disk t0"} />`;
    }

    return html`
      <${Part} y=${middle + (wide ? 5 : -4)} name=${say(name)} />
      ${
        to >= from
          ? html`<rect class=${marked ? "marked" : "record"} ...${bar} />`
          : html`<text x=${x(first)} y=${middle + 5} class="faint">${say("nothing")}</text>`
      }
      ${increments.filter(index => index >= from && index <= to).map(drawIncrement)}
      <text ...${total} class=${classes(wide && "headline", bad && "bad")}
        >${say("counter", value)}</text
      >
    `;
  }

  const drawRepeat = index => html`
    <rect
      class="harmed"
      x=${x(index) + 3}
      y="-4"
      width=${view.columnWidth - 6}
      height=${pitch + height + 8}
      rx="6"
    />
    <text x=${centerX(index)} y=${(pitch + height) / 2 + 5} class="mid strong bad"
      >${say("twice")}</text
    >
  `;

  return html`
    <g data-backdrop=${counted}>${repeated.map(drawRepeat)}</g>
    ${drawBar({ name: "counted", y: 0, from: 1, to: counted, value: before })}
    ${drawBar({
      name: "delivered",
      y: pitch,
      from: first,
      to: state.committed,
      value: after,
      marked: isMarked("apply"),
      bad: isWrong,
    })}
  `;
}

// PhoneReady draws one line for each part of the Ready.
function PhoneReady({ state, view: { width }, isMarked, say }) {
  const lineHeight = 21;

  function drawPart({ name, fields = [] }, i) {
    const look = state.broken === name ? "broken" : isMarked(name) && "marked";
    const values = fields.map(([field, value]) =>
      field === "stableTo" ? `${field} ${value}` : value.replace("Vote:", "Vote:S"),
    );
    if (values.length === 0 && name !== "advance") values.push(say("nothing"));

    // The entries to apply are mostly digits, which are narrower than fit assumes.
    const room = width - (name === "apply" ? 96 : 118);
    return html`
      <g transform="translate(0 ${i * lineHeight})" data-part=${name}>
        ${
          look && html`<rect class=${look} x="-4" width=${width + 8} height=${lineHeight} rx="5" />`
        }
        <text y="15" class="strong">${titleOf(i, state, say)}</text>
        <text x="130" y="15" class=${fields[0]?.[0].toLowerCase()}
          >${fit(values.join(", "), room)}</text
        >
      </g>
    `;
  }

  return html`
    <path class="grid" d="M0 -4H${width}" />
    ${state.ready?.map(drawPart) ?? html`<text y="15" class="faint">Ready: ${say("none")}</text>`}
  `;
}
