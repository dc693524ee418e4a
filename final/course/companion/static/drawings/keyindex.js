// This drawing shows the in-memory key index above the records in the bbolt file. The revisions run
// from left to right, with one column per record. Each key has a lane, in which a bead is a
// revision and a capsule is a generation (the key's life from creation to deletion). A line leads
// from each bead down to its record.
//
// The drawing shows one frame, or still picture, of a recorded demo, in which the member also
// crashes and restarts. The last row shows the entries of the WAL in the frames around that crash,
// and otherwise the bbolt key of one record, byte by byte.
//
// A mark lists the revisions of the records to highlight, separated by commas. The mark "map"
// shows instead what a plain map would keep of all the demo's writes. If the list includes
// "records only", the key index is left out.

import { html, useState } from "../vendor/preact-htm.js";
import { Arrow, Cross, Disc, Handle, NumberLine, Part, Tile } from "../draw.js";
import { classes, grown, pressable, sum, unique, vertical } from "../draw.js";
import { thing } from "../motion.js";

/**
 * The state of a frame. See history in ch06-storage/demo/mvcc_picture.go.
 *
 * @typedef {object} History
 * @property {number} rev The store's current revision.
 * @property {number} applied The index of the last applied log entry.
 * @property {{rev: number, index: number}} saved The revision and consistent index last committed.
 * @property {number} [compacted] The revision of the compaction, in a frame that shows one.
 * @property {number} [read] The revision being read, in a frame that shows a read.
 * @property {?Object<string, string[][]>} keys The generations of each key, as lists of revisions.
 *   It is null while the member is down.
 * @property {StoredRecord[]} records
 *
 * @typedef {object} StoredRecord
 * @property {string} rev The revision as "main.sub", followed by † for a tombstone.
 * @property {number} main
 * @property {string} bytes The record's key in bbolt, in hexadecimal.
 * @property {string} key
 * @property {string} value
 * @property {number} created The create revision, which is 0 in a tombstone.
 * @property {number} version
 * @property {boolean} [found] Whether the read returned this record.
 * @property {boolean} [gone] Whether a compaction removed it.
 * @property {boolean} [needed] Whether a read or a watch still needs it.
 * @property {string} [why] Why the compaction kept or removed it.
 */

const framesWithLog = ["before crash", "crashed", "restarted", "replayed"];

const isTombstone = rev => rev.endsWith("†");

/** @param {import("../pane.js").DrawingProps<History>} props */
export function Drawing({ state, frames, step, width, height, mark, say, go }) {
  const [clicked, setClicked] = useState();
  const view = layout(state, frames, step, width, height, mark);
  const { records } = state;

  // The chosen record is the one whose key is spelled out in the last row.
  const chosen = records.find(record => record.rev === (mark || clicked));

  // Without a mark, highlight what the read found or what the last write added.
  function isMarked(record) {
    if (mark) return mark.split(", ").includes(record.rev);
    if (state.read) return record.found;
    return !state.compacted && record.main === state.rev;
  }

  const lost = view.showsLog ? view.allRecords.slice(records.length) : [];
  const columns = [...records, ...lost.map(record => ({ ...record, gone: true }))];

  const shared = { state, view, isMarked, say };
  if (mark === "map") return html`<${PlainMap} ...${shared} />`;

  return html`
    <${RowNames} ...${shared} />
    <${Axis} ...${shared} />
    ${view.showsIndex && html`<${state.keys ? KeyIndex : LostIndex} ...${shared} />`}
    ${columns.map(
      record => html`<${Record} record=${record} onChoose=${setClicked} ...${shared} />`,
    )}
    ${view.showsLog && html`<${Log} frames=${frames} ...${shared} />`}
    <g class="key-bytes">
      ${view.showsBytes && chosen && html`<${KeyBytes} record=${chosen} ...${shared} />`}
    </g>
    ${state.keys && html`<${RevisionHandle} ...${{ state, frames, step, view, say, go }} />`}
  `;
}

function layout(state, frames, step, width, height, mark) {
  const wide = width >= 600;
  const roomy = height >= 380;
  const showsLog = framesWithLog.includes(frames[step].name);
  const showsIndex = !mark?.includes("records only");
  const left = wide ? 124 : 0;

  // The columns come from the frame with the most records, so that no record ever moves.
  const allRecords = frames
    .map(frame => frame.state.records)
    .reduce((longest, records) => (records.length > longest.length ? records : longest));
  const columnWidth = (width - left) / allRecords.length;
  const columnX = rev => left + allRecords.findIndex(record => record.rev === rev) * columnWidth;

  // Vertical distances are given for a nominal height, and scaled to the actual one.
  const compactHeight = wide ? 320 : 310;
  const scale = Math.min(height / (roomy ? 400 : compactHeight), 1.5);
  const top = 34;
  const keysY = top + 62 * scale;
  const recordsY = top + (showsIndex ? 152 : 100) * scale;
  const axisY = showsIndex ? top : recordsY - 44;

  // On a phone, the records are smaller, and their details give way to the log or to notes.
  const showsDetails = wide || !(showsLog || state.compacted);
  const lineHeight = wide ? 19 : 16;
  const margin = wide ? 5 : 2;

  return {
    wide,
    showsLog,
    showsIndex,
    showsDetails,
    isReplay: frames[step].name === "replayed",
    showsBytes: wide && roomy && !showsLog,
    allRecords,
    width,
    left,
    mains: unique(allRecords.map(record => record.main)),
    columnWidth,
    columnX,
    centerX: rev => columnX(rev) + columnWidth / 2,
    // A transaction writes several records, so one main revision may span several columns.
    mainStart: main => columnX(allRecords.find(record => record.main === main).rev),
    mainEnd: main => columnX(allRecords.findLast(record => record.main === main).rev) + columnWidth,
    axisY,
    keysY,
    keysRuleY: keysY - 34 * scale,
    laneY: key => keysY + Object.keys(state.keys).indexOf(key) * 48 * scale,
    recordsY,
    recordHeight: (showsDetails ? 4 : 2) * lineHeight + 8,
    recordWidth: columnWidth - 2 * margin,
    recordX: rev => columnX(rev) + margin,
    recordFont: wide ? "mono" : "small",
    lineHeight,
    lastRowY: Math.min(338 * scale, height - 26),
  };
}

// PlainMap draws the last value of each key. Below that is a client that has seen only the first
// revision, with a question mark in place of each later record.
function PlainMap({ view, say }) {
  const { left, width, keysY, recordsY, recordWidth, allRecords } = view;
  const values = new Map(allRecords.map(record => [record.key, record.value]));

  function drawPair([key, value]) {
    const box = { x: left + 5, y: view.laneY(key) - keysY + 30, width: 240, height: 34 };
    const text = `data["${key}"] = "${value}"`;
    return html`<${Tile} look="memory t0" font="mono" rx="6" text=${text} ...${box} />`;
  }

  function drawEvent({ rev, main, key, value }) {
    const isSeen = main === view.mains[0];
    const box = { x: view.recordX(rev), y: recordsY, width: recordWidth, height: 50 };
    const pair = `${key}=${value}`;
    const look = isSeen ? { outline: "record", text: pair } : { outline: "marked", text: "?" };
    return html`<${Tile} font=${view.recordFont} rx="6" ...${look} ...${box} />`;
  }

  const client = { y: recordsY + (view.wide ? 30 : 72), rule: recordsY - 50, width };
  return html`
    <${Part} y=${view.wide ? 52 : 20} name="map" note=${view.wide && say("memory")} />
    ${[...values].map(drawPair)}

    <g transform="translate(0 ${recordsY - view.axisY - 10})">
      <text y=${view.axisY - 18} class="soft">revision</text>
      <${Axis} state=${{ rev: view.mains.at(-1) }} ...${{ view, say }} />
    </g>
    <${Part} name=${say("client")} ...${client} />
    ${allRecords.map(drawEvent)}
  `;
}

function RowNames({ view, say }) {
  const { width, axisY, keysY, keysRuleY, recordsY } = view;
  if (!view.wide) {
    return html`
      ${view.showsIndex && html`<${Part} y=${keysY - 26} name=${say("index")} />`}
      <${Part} y=${recordsY - 6} name=${say("file")} />
    `;
  }

  const index = { y: keysY - 4, name: say("index"), note: say("memory"), rule: keysRuleY };
  return html`
    <${Part} y=${axisY + 5} name=${say("revision")} />
    ${view.showsIndex && html`<${Part} ...${index} width=${width} />`}
    <${Part} y=${recordsY + 14} name=${say("records")} rule=${recordsY - 14} width=${width} />
    <text y=${recordsY + 32} class="faint">${say("bucket")}</text>
  `;
}

// Axis draws the main revisions. Its line is solid for those that can be read.
function Axis({ state, view, say }) {
  const { left, axisY: y } = view;
  const readableFrom = state.compacted ? view.mainStart(state.compacted) : left;
  const hasRoomForNote = view.wide && state.compacted > 3;

  const ticks = view.mains.map(main => ({
    x: (view.mainStart(main) + view.mainEnd(main)) / 2,
    text: main,
    isFaint: main > state.rev || main < state.compacted,
  }));

  return html`
    <${NumberLine}
      right=${view.width}
      from=${readableFrom}
      to=${view.mainEnd(state.rev)}
      ...${{ y, left, ticks }}
    />
    ${hasRoomForNote && html`<text x=${left} y=${y + 20} class="faint">${say("refused")}</text>`}
  `;
}

function KeyIndex(shared) {
  const { records, keys } = shared.state;
  return html`
    ${records.map(record => html`<${Pointer} record=${record} ...${shared} />`)}
    ${Object.keys(keys).map(name => html`<${Generations} name=${name} ...${shared} />`)}
  `;
}

function LostIndex({ view, say }) {
  const y = view.keysRuleY + 8;
  const box = {
    x: view.left + 5,
    y,
    width: view.width - view.left - 10,
    height: view.recordsY - 22 - y,
  };
  return html`
    <g data-backdrop="crash">
      <rect class="harmed" rx="6" ...${box} />
      <text x=${box.x + box.width / 2} y=${y + box.height / 2 + 5} class="mid strong bad"
        >✕ ${say("crash")}</text
      >
    </g>
  `;
}

// Log draws each entry of the WAL below the records that applying it creates. A vertical bar shows
// the consistent index that is saved in the file. The entries after the bar get an arrow once they
// have been applied again after the crash.
function Log({ frames, state, view, say }) {
  const y = view.lastRowY;
  const height = 24;
  const barX = view.mainEnd(state.saved.rev);
  const writes = frames.filter(frame => frame.name.startsWith("write"));

  function drawEntry({ state: { rev, applied } }) {
    const x = view.mainStart(rev) + 5;
    const width = view.mainEnd(rev) - 5 - x;
    const points = vertical(x + width - 12, y, view.recordsY + view.recordHeight + 24);
    const isReplayed = view.isReplay && applied > state.saved.index;
    return html`
      <${Tile}
        look="disk t0"
        text=${say("entry", applied)}
        rx="4"
        drop=${5}
        ...${{ x, y, width, height }}
      />
      ${
        isReplayed &&
        html`<${Arrow} points=${points} ...${thing(`replay ${rev}`, { grows: "up", turn: -1 })} />`
      }
    `;
  }

  return html`
    <${Part} y=${view.wide ? y + 17 : y - 6} name="WAL" />
    ${writes.map(drawEntry)}
    <path class="commit consistent-index" d="M${barX} ${view.recordsY}V${y + height}" />
    <text x=${barX - 8} y=${y - 6} class="end strong consistent-index"
      >consistent index ${state.saved.index}</text
    >
  `;
}

// Pointer draws the line from a bead in the index down to its record. It is an arrow if a read
// follows it.
function Pointer({ record, state, view, isMarked }) {
  if (record.gone) return null;

  const path = `M${view.centerX(record.rev)} ${view.laneY(record.key) + 20}V${view.recordsY - 1}`;
  if (!state.read || !record.found) {
    return html`<path class=${isMarked(record) ? "pointer" : "thin"} d=${path} />`;
  }

  const motion = thing(`read ${state.read} ${record.rev}`, {
    grows: "down",
    turn: 1,
    fleeting: true,
  });
  return html`<path class="drawn" d="${path}m-5 -7l5 7l5 -7" ...${motion} />`;
}

// Generations draws the lane of one key. A generation ends at its tombstone, or else continues to
// the current revision.
function Generations({ name, state, view, isMarked, say }) {
  const y = view.laneY(name);
  const overhang = 24;

  function drawBead(rev) {
    const marked = state.records.some(record => record.rev === rev && isMarked(record));
    return html`<${Bead}
      x=${view.centerX(rev)}
      recordY=${view.recordsY}
      ...${{ y, rev, marked }}
    />`;
  }

  return state.keys[name].map((revs, i) => {
    const last = revs.at(-1);
    const from = view.centerX(revs[0]) - overhang;
    const to = isTombstone(last) ? view.centerX(last) + overhang : view.mainEnd(state.rev) - 6;
    // The slider draws a line at the compacted revision, so the name must stay clear of that line.
    const isAtHandle = view.columnX(revs[0]) > 0 && revs[0].startsWith(state.compacted + ".0");
    const nameX = isAtHandle ? view.columnX(revs[0]) : from;
    const hasCaption = view.columnWidth > 125 && revs.length > 1;
    const captionX = (view.centerX(revs[0]) + view.centerX(revs[1])) / 2;
    return html`
      <g ...${thing(`generation ${revs[0]}`, { grows: "right" })}>
        <rect class="record" x=${from} y=${y - 20} width=${to - from} height="40" rx="20" />
        ${i === 0 && html`<${KeyName} name=${name} capsuleX=${nameX} y=${y} />`}
        ${
          hasCaption &&
          html`<text x=${captionX} y=${y + 5} class="mid faint">${say("generation")}</text>`
        }
        ${revs.map(drawBead)}
      </g>
    `;
  });
}

// KeyName writes a key to the left of its first capsule if there is room, and otherwise inside it.
function KeyName({ name, capsuleX, y }) {
  if (capsuleX > 60) {
    return html`<text x=${capsuleX - 8} y=${y + 5} class="mono strong end">${name}</text>`;
  }
  return html`<text x=${capsuleX + 52} y=${y + 5} class="mono strong">${name}</text>`;
}

// Bead draws a revision in the index. A new one rises from its record.
function Bead({ rev, x, y, recordY, marked }) {
  const look = isTombstone(rev) ? "tombstone t0" : "committed t0";
  return html`
    <g ...${thing(`bead ${rev}`, { from: [{ x, y: recordY }], turn: 1 })}>
      <circle class=${marked ? "marked" : "anchor"} cx=${x} cy=${y} r="22" />
      <${Disc} r="18" text=${rev} font="mono strong" ...${{ x, y, look }} />
    </g>
  `;
}

// Record draws a record in the file. It gets a cross if a compaction removed it although a read or
// a watch still needs it.
function Record({ record, state, view, isMarked, say, onChoose }) {
  const width = view.recordWidth;
  const height = view.recordHeight;
  const box = { width, height, rx: 6 };
  const halo = { ...grown(box, 4), rx: 9 };
  const isUnsaved = record.main > state.saved.rev;
  const isBroken = record.gone && record.needed;

  let look = "";
  let boxLook = "";
  if (record.gone) look = "gone";
  else if (isUnsaved) look = "memory";
  else boxLook = isMarked(record) ? "marked" : "record";

  let content = "del " + record.key;
  let details = [say("tombstone")];
  if (record.created) {
    content = `${record.key}=${record.value}`;
    details = [say("created", record.created), `version ${record.version}`];
  }
  const drawLine = (text, row, font) =>
    html`<text x=${view.wide ? 8 : 3} y=${row * view.lineHeight} class=${font}>${text}</text>`;

  const motion = thing(`record ${record.rev} ${record.gone}`, {
    grows: record.gone ? "down" : "right",
  });
  const transform = `translate(${view.recordX(record.rev)} ${view.recordsY})`;
  const button = pressable(undefined, () => onChoose(record.rev));

  // CSS classes such as "gone" style the first child of their group as a box. The group of texts
  // therefore begins with an empty <rect>.
  return html`
    <g transform=${transform} data-record=${record.rev} ...${button}>
      ${isUnsaved && isMarked(record) && html`<rect class="marked unsaved" ...${halo} />`}
      <g ...${motion}>
        <rect class=${isMarked(record) ? "marked" : "record"} ...${box} />
        <g class=${classes(isUnsaved && "unsaved")}>
          <rect class="blank" ...${grown(box, 1)} rx="6" />
          <g class="${look} t0"><rect class=${boxLook} ...${box} /></g>
        </g>
        <g class="${look} t0">
          <rect />
          ${drawLine(record.rev, 1, "mono strong")} ${drawLine(content, 2, view.recordFont)}
          ${view.showsDetails && details.map((text, i) => drawLine(text, 3 + i, "axis"))}
        </g>
      </g>
      ${isBroken && html`<${Cross} x=${width - 14} y=${14} r=${6} />`}
      <${RecordNote} ...${{ record, isUnsaved, isBroken, view, say }} />
    </g>
  `;
}

// RecordNote explains below a record what the compaction did with it, or that it is not saved yet.
function RecordNote({ record, isUnsaved, isBroken, view, say }) {
  const y = view.recordHeight + 20;
  const reasonLook = isBroken || (isUnsaved && record.gone) ? "bad" : "soft";
  if (!record.why) {
    return (
      isUnsaved &&
      html`<text y=${y} class="${reasonLook} unsaved"
        >${record.gone ? view.wide && say("crash") : say("unsaved")}</text
      >`
    );
  }

  const look = classes("strong", isBroken && "bad", record.gone && !isBroken && "faint");
  return html`
    <text y=${y} class=${look}>${say(record.gone ? "removed" : "stays")}</text>
    ${view.wide && html`<text y=${y + 18} class="${reasonLook} keep-reason">${record.why}</text>`}
  `;
}

// KeyBytes spells out a record's key in bbolt. Only a tombstone has the final "t".
function KeyBytes({ record, view, say }) {
  const [main, sub] = record.rev.replace("†", "").split(".");
  const bytes = record.bytes.split(" ");
  const fields = [
    { name: "main " + main, bytes: bytes.slice(0, 8) },
    { name: "_", bytes: bytes.slice(8, 9) },
    { name: "sub " + sub, bytes: bytes.slice(9, 17) },
    { name: "t", bytes: bytes.slice(17, 18) },
  ].filter(field => field.bytes.length > 0);

  const y = view.lastRowY;
  const pitch = 24;
  const widths = fields.map(field => field.bytes.length * pitch + 6);
  const drawByte = (byte, i) =>
    html`<text x=${3 + (i + 0.5) * pitch} y="20" class="mid mono">${byte}</text>`;

  const drawField = (field, n) => html`
    <g transform="translate(${view.left + 5 + sum(widths.slice(0, n)) + 3 * n} ${y})">
      <rect class="record" width=${widths[n]} height="30" rx="4" />
      ${field.bytes.map(drawByte)}
      <text x=${widths[n] / 2} y="48" class="mid soft">${field.name}</text>
    </g>
  `;

  return html`
    <${Part} y=${y + 20} name=${say("key", record.rev)} rule=${y - 14} width=${view.width} />
    ${fields.map(drawField)}
  `;
}

// RevisionHandle draws a slider that moves among the frames of the same kind as this one: writes,
// reads or compactions. A frame's name is its kind and its revision, such as "read 4".
function RevisionHandle({ state, frames, step, view, say, go }) {
  let kind = "write";
  if (state.compacted) kind = "compact";
  else if (state.read) kind = "read";

  const xOf = main => (kind === "compact" ? view.mainStart(main) : view.mainEnd(main) - 1);
  const stops = frames.flatMap(({ name }, i) => {
    if (!name.startsWith(kind)) return [];
    return { step: i, x: xOf(Number(name.split(" ")[1])) };
  });

  const main = state.compacted ?? state.read ?? state.rev;
  const place = { x: xOf(main), y: view.axisY, bottom: view.recordsY + view.recordHeight };
  const label = say(kind, main);
  return html`<${Handle} ...${place} width=${view.width} ...${{ label, stops, step, go }} />`;
}
