// This drawing shows the records of one WAL segment, to scale. It has two forms. For a damaged
// file, the records are in one row, and a handle moves the damage along it. During a Save, they
// sink through three lanes: the process's buffer, the page cache and the disk. Below the records
// are the bytes of one of them, the error that the damage causes, and what a restart finds.
//
// A mark is the offset of a record, optionally followed by one of its fields, as in "64 checksum".
// The mark "torn" highlights the conditions for a torn write.

import { html, useState } from "../vendor/preact-htm.js";
import { Cross, Handle, Part, classes, hue, pressable, range, sum, widthOf } from "../draw.js";

/**
 * The state of a frame. See logFrame in ch05-wal-snap/demo/log_picture.go.
 *
 * @typedef {object} LogFrame
 * @property {LogRecord[]} [records] The records as they were saved. A scene that sweeps the damage
 *   across the file has them only in its first frame.
 * @property {number} read The decoder accepts the bytes before this offset. During a Save, these
 *   are the bytes that have been synced.
 * @property {Restart} restart What a restart finds. During a Save, it follows a power failure.
 * @property {string} [damage] The kind of damage, such as "cut" or "flip".
 * @property {number} [at] The offset at which the damage begins.
 * @property {string} [bytes] The damaged record in hexadecimal.
 * @property {number} [zeros] The offset from which the file holds only zeros.
 * @property {boolean[]} [conditions] Whether each of the conditions T1 to T3 holds.
 * @property {number} [allocated] The memory that the decoder allocated, in MiB.
 * @property {number} [written] The number of bytes written so far. It is set only during a Save.
 * @property {Restart} [killed] What a restart finds if only the process is killed.
 *
 * @typedef {object} LogRecord
 * @property {string} text
 * @property {number} at The offset in the file.
 * @property {number} size
 * @property {string} bytes The record in hexadecimal.
 * @property {number[]} ends The offsets within the record at which type, checksum and data end.
 * @property {string} crc
 * @property {string} data
 *
 * @typedef {object} Restart
 * @property {string} verdict
 * @property {string} [reason] The decoder's error.
 * @property {string[]} [entries]
 * @property {string} [state] The HardState.
 * @property {boolean} [lost] Whether something that the member had promised is gone.
 */

const maxDrawnBytes = 64; // A longer record is shortened, and drawn with a break.
const zerosDrawn = 28; // The number of bytes to draw after the last record.
const headerRecords = 3; // Every log begins with these. A phone omits them during a Save.

// The lanes of a Save, from top to bottom.
const lanes = [
  { name: "buffer", note: "process" },
  { name: "written", note: "cache" },
  { name: "synced", note: "disk" },
];

// Entries are written as "3/t1", which means index 3 and term 1. A record takes the color of the
// last term in its text.
const holdsEntries = record => record.text.includes("/");
const hueOf = text => hue(Number(text.split("/t").slice(1).at(-1)));

const splitBytes = hex => hex.match(/../g);

/** @param {import("../pane.js").DrawingProps<LogFrame>} props */
export function Drawing({ state, frames, step, width, height, mark, say, go }) {
  const [clicked, setClicked] = useState();
  const view = layout(state, frames, width, height);
  const { records } = view;

  const [markedOffset, markedField] = mark ? mark.split(" ") : [];
  const marked = records.find(record => record.at === Number(markedOffset));
  const pressed = records.find(record => clicked?.step === step && record.at === clicked.at);

  // The chosen record is the one whose bytes are shown.
  let chosen = pressed ?? marked ?? records.at(-1);
  if (state.damage) chosen = records.findLast(record => record.at <= (state.at ?? 0));

  function drawRecord(record) {
    const onPress = !state.damage && (() => setClicked({ step, at: record.at }));
    const flags = { isChosen: record === chosen, isMarked: record === marked };
    return html`<${Record} ...${flags} ...${{ record, state, view, onPress }} />`;
  }

  const shared = { state, view, say };
  return html`
    ${view.roomy && html`<${ZoomLines} record=${chosen} view=${view} />`}
    <${view.isSaving ? SaveLanes : FileRow} ...${shared} />
    ${records.map(drawRecord)}
    ${view.roomy && html`<${Bytes} record=${chosen} markedField=${markedField} ...${shared} />`}
    ${state.damage && html`<${Diagnosis} isMarked=${mark === "torn"} ...${shared} />`}
    <${Restarts} ...${shared} />
    <${Damage} ...${{ frames, step, go }} ...${shared} />
  `;
}

// drawnBytes returns how many bytes are drawn before an offset in the file.
function drawnBytes(records, offset) {
  const counts = records.map(record => Math.min(offset - record.at, record.size, maxDrawnBytes));
  return sum(counts.filter(count => count > 0));
}

function layout(state, frames, width, height) {
  const wide = width >= 640;
  const roomy = wide && height >= 350;
  const isSaving = "written" in state;
  const phoneLeft = isSaving ? 60 : 0;
  const left = wide ? 116 : phoneLeft;

  // All frames share the scale at which the longest file fits.
  const visible = (all = []) => (isSaving && !wide ? all.slice(headerRecords) : all);
  const records = visible(state.records ?? frames[0].state.records);
  const lengths = frames.map(frame => drawnBytes(visible(frame.state.records), Infinity));
  const byteWidth = (width - left) / (Math.max(...lengths) + (isSaving ? 0 : zerosDrawn));

  const scale = Math.min(height / 390, 1.15);
  const compactLaneHeight = wide ? 40 : 34;
  const laneHeight = roomy ? 50 * scale : compactLaneHeight;
  let top = 42;
  let recordHeight = 42;
  if (isSaving) {
    top = wide ? 12 : 8;
    recordHeight = wide ? 34 : 24;
  }
  const laneY = lane => top + lane * laneHeight;
  const bottom = laneY(isSaving ? lanes.length - 1 : 0) + recordHeight;

  let restartY = 204;
  if (roomy) restartY = (isSaving ? 320 : 352) * scale;
  else if (isSaving) restartY = bottom + (wide ? 38 : 30);

  function laneOf(record) {
    if (!isSaving) return 0;
    if (record.at < state.read) return 2;
    return record.at < state.written ? 1 : 0;
  }

  return {
    wide,
    roomy,
    isSaving,
    width,
    left,
    top,
    bottom,
    records,
    byteWidth,
    x: offset => left + drawnBytes(records, offset) * byteWidth,
    laneY,
    recordY: record => laneY(laneOf(record)),
    recordHeight,
    bytesY: bottom + 56 * scale,
    zoomedByteWidth: record => Math.min(30, (width - left) / splitBytes(record.bytes).length),
    errorY: bottom + (roomy ? 172 * scale : 34),
    restartY,
  };
}

// ZoomLines connects both ends of a record to its enlarged bytes.
function ZoomLines({ record, view }) {
  const count = splitBytes(record.bytes).length;
  const y = view.recordY(record) + view.recordHeight;
  const line = (from, to) => `M${from} ${y}V${view.bottom + 22}L${to} ${view.bytesY - 4}`;
  const leftLine = line(view.x(record.at), view.left);
  const zoomedEnd = view.left + count * view.zoomedByteWidth(record);
  const rightLine = line(view.x(record.at + count) - 2, zoomedEnd);
  return html`<path class="thin" d=${leftLine + rightLine} />`;
}

function SaveLanes({ view, say }) {
  return lanes.map(({ name, note }, i) => {
    const y = view.laneY(i);
    return html`
      <path class="ahead" d="M${view.left} ${y + view.recordHeight / 2}H${view.width}" />
      <${Part} y=${y + (view.wide ? 13 : 17)} name=${say(name)} note=${view.wide && say(note)} />
    `;
  });
}

// FileRow draws the name of the file, and the zeros after its last record.
function FileRow({ view, say }) {
  const { wide, top } = view;
  const x = view.x(Infinity);
  const width = view.width - x;
  return html`
    ${wide && html`<${Part} y=${top + 16} name="0-0.wal" note=${say("scale")} />`}
    <g class="gone">
      <rect x=${x} y=${top} width=${width} height=${view.recordHeight} rx="4" />
      ${wide && html`<text x=${x + width / 2} y=${top + 26} class="mid">${say("zeros")}</text>`}
    </g>
  `;
}

// lookOf returns the CSS class that shows how durable a record is, or "" for a plain box.
function lookOf(record, isChosen, state, view) {
  if (record.at >= state.zeros) return "gone";
  if (record.at < state.read) return holdsEntries(record) ? "disk" : "";
  const isCut = isChosen && state.damage === "cut";
  return view.isSaving || isCut ? "memory" : "";
}

// Record draws a record with the longest label that fits, and its offset below it.
function Record({ record, isChosen, isMarked, state, view, onPress }) {
  const { at, text } = record;
  const x = view.x(at);
  const width = view.x(at + record.size) - x - 2;
  const height = view.recordHeight;
  const box = { width, height, rx: 4 };
  const halo = { x: -4, y: -5, width: width + 8, height: height + 10, rx: 7 };

  const look = lookOf(record, isChosen, state, view);
  const plainLook = at >= state.read ? "thin" : "record";
  const isUnreadable = at === state.read && state.restart.reason && at < state.zeros;

  const labels = [text, text.split("(")[0], text.replace(/\/t\d| /g, "")];
  const label = labels.find(candidate => widthOf(candidate) <= width + 3);
  const labelLook = holdsEntries(record) ? "strong" : "soft";

  const showsOffset = view.wide || (isChosen && !view.isSaving);
  const offsetPlace = { x: Math.min(x, view.width - 32), y: view.bottom + 16 };
  const offsetLook = isChosen ? "strong clear" : "axis clear";

  return html`
    <g
      transform="translate(${x} ${view.recordY(record)})"
      data-record=${at}
      ...${pressable(text, onPress)}
    >
      ${isMarked && html`<rect class="marked" ...${halo} />`}
      <g class="${look} ${hueOf(text)}">
        <rect class=${look ? "" : plainLook} ...${box} />
        <text x=${width / 2} y=${height / 2 + 5} class="mid ${labelLook}">${label}</text>
      </g>
      ${record.size > maxDrawnBytes && html`<${Break} x=${width / 2} height=${height} />`}
      ${isUnreadable && html`<rect class="broken" ...${box} />`}
    </g>
    ${showsOffset && html`<text ...${offsetPlace} class=${offsetLook}>${at}</text>`}
  `;
}

// Break draws two slashes on the top and bottom edges of a record that is not to scale.
function Break({ x, height }) {
  return [0, height].map(y => html`<path class="drawn" d="M${x - 5} ${y + 4}l4 -8m2 8l4 -8" />`);
}

// fieldsOf returns the fields of a record as it was saved, each with its range of bytes.
function fieldsOf(record) {
  const lengthEnd = 8;
  const [typeEnd, checksumEnd, dataEnd] = record.ends;
  return {
    length: { from: 0, to: lengthEnd, value: dataEnd - lengthEnd },
    type: { from: lengthEnd, to: typeEnd },
    checksum: { from: typeEnd, to: checksumEnd, value: record.crc },
    data: { from: checksumEnd, to: dataEnd },
    padding: { from: dataEnd, to: splitBytes(record.bytes).length },
  };
}

// Bytes draws a record byte by byte, and highlights the bytes that differ from what was saved.
function Bytes({ record, markedField, state, view, say }) {
  const saved = splitBytes(record.bytes);
  const current = splitBytes(state.bytes ?? record.bytes);
  const changed = range(0, saved.length).filter(i => saved[i] !== current[i]);
  const fields = fieldsOf(record);
  const pitch = view.zoomedByteWidth(record);
  const boxOf = (from, to) => ({
    x: from * pitch,
    width: (to - from) * pitch - 2,
    height: 32,
    rx: 4,
  });
  const centerOf = ({ from, to }) => ((from + to) / 2) * pitch;

  // A label omits the field's value if the damage has changed it, or if there is no room.
  function labelOf(name, { from, to, value }) {
    const isDamaged = changed.some(i => i >= from && i < to);
    if (isDamaged || (name === "checksum" && to - from < 4)) return say(name, " ").trim();
    if (name === "data" && record.data) return record.data;
    return say(name, value);
  }

  function drawField([name, field]) {
    if (field.to <= field.from) return null;
    const box = boxOf(field.from, field.to);
    const label = labelOf(name, field);
    const fits = widthOf(label) < box.width + 20;
    return html`
      <rect class=${name === markedField ? "marked" : "record"} ...${box} />
      <text x=${centerOf(field)} y="50" class="mid soft">${fits && label}</text>
    `;
  }

  function drawByte(byte, i) {
    const look = classes("mid mono", changed.includes(i) && "strong");
    return html`<text x=${(i + 0.5) * pitch - 1} y="21" class=${look}>${byte}</text>`;
  }

  const isChained = record.text !== "crc";
  return html`
    <${Part} y=${view.bytesY + 14} name=${say("record")} note=${say("offset", record.at)} />
    <g transform="translate(${view.left} ${view.bytesY})">
      ${Object.entries(fields).map(drawField)}
      ${isChained &&
      html`<text x=${centerOf(fields.checksum)} y="65" class="mid soft">${say("chain")}</text>`}
      ${changed.map(i => html`<rect class="marked" ...${boxOf(i, i + 1)} />`)}
      ${current.map(drawByte)}
      ${changed.length > 0 && html`<${OriginalBytes} ...${{ saved, changed, pitch, say }} />`}
    </g>
  `;
}

// OriginalBytes says what the changed bytes used to be. The text is aligned with the start of the
// change if that is near the left edge, and otherwise with its end.
function OriginalBytes({ saved, changed, pitch, say }) {
  const maxListed = 8;
  const from = changed[0];
  const to = changed.at(-1) + 1;
  const original = saved.slice(from, to);
  const ellipsis = original.length > maxListed ? " …" : "";
  const text = say("was", original.slice(0, maxListed).join(" ") + ellipsis);

  if (from < 12) return html`<text x=${from * pitch} y="81" class="strong">${text}</text>`;
  return html`<text x=${to * pitch} y="81" class="strong end">${text}</text>`;
}

// Diagnosis draws the decoder's error, and the conditions of isTornEntry if they were checked.
function Diagnosis({ isMarked, state, view, say }) {
  const { wide, errorY: y } = view;
  const { conditions, restart } = state;
  const maxLetters = (view.width - view.left) / 6.4;
  const error = restart.reason?.slice(0, maxLetters) ?? say("none");

  return html`
    ${wide && html`<${Part} y=${y + 4} name=${say("error")} rule=${y - 20} width=${view.width} />`}
    ${wide && conditions && html`<${Part} y=${y + 36} name=${say("torn")} note=${say("all")} />`}
    <g transform="translate(${view.left} ${y})">
      ${wide && html`<text y="4" class=${restart.reason ? "bad" : "faint"}>${error}</text>`}
      ${conditions?.map(
        (holds, i) => html`<${Condition} ...${{ i, holds, isMarked, view, say }} />`,
      )}
    </g>
  `;
}

// Condition draws a check mark or a cross. The three are side by side, or stacked on a phone.
function Condition({ i, holds, isMarked, view, say }) {
  const third = (view.width - view.left) / 3;
  const { x, y, width } = view.wide
    ? { x: i * third, y: 32, width: third - 12 }
    : { x: 4, y: i * 24, width: 240 };
  const text = say(`T${i + 1} ${holds}`);
  return html`
    <g transform="translate(${x} ${y})" data-holds=${holds}>
      ${isMarked && html`<rect class="marked" x="-4" y="-12" width=${width} height="23" rx="5" />`}
      ${holds ? html`<path class="drawn" d="M2 0l4 4 8 -10" />` : html`<${Cross} x=${8} y=${0} />`}
      <text x="22" y="4" class=${classes("strong", !holds && "bad")}>${text}</text>
    </g>
  `;
}

// Restarts draws what a restart finds. During a Save, it compares a killed process with a power
// failure.
function Restarts({ state, view, say }) {
  const { wide, width, restartY: y } = view;
  const heading = wide
    ? html`<${Part} y=${y + 4} name=${say("restart")} rule=${y - 26} width=${width} />`
    : html`<path class="grid" d="M0 ${y - 18}H${width}" />`;
  const shared = { x: wide ? view.left : 0, wide, say };

  if (view.isSaving) {
    const indent = wide ? 140 : 0;
    const secondY = y + (wide ? 36 : 52);
    return html`
      ${heading}
      <${RestartLine}
        y=${y}
        label=${say("killed")}
        restart=${state.killed}
        indent=${indent}
        ...${shared}
      />
      <${RestartLine}
        y=${secondY}
        label=${say("power")}
        restart=${state.restart}
        indent=${indent}
        ...${shared}
      />
    `;
  }

  const { restart, allocated } = state;
  const label = allocated ? say("allocated", allocated) : say(restart.verdict, state.read);
  return html`
    ${heading}
    <${RestartLine} indent=${widthOf(label) + 14} ...${{ y, label, restart }} ...${shared} />
  `;
}

// RestartLine draws a label, followed at indent by the entries and the HardState that were
// recovered. If indent is 0, they go on a second line.
function RestartLine({ x, y, label, indent, restart, wide, say }) {
  const { verdict, entries = [], state: hardState, lost } = restart;
  if (verdict === "refuses") {
    return html`
      <${Cross} x=${x + 8} y=${y} />
      <text x=${x + 22} y=${y + 4} class="strong bad">${label}</text>
    `;
  }

  const lineY = indent ? 0 : 22;
  const pitch = widthOf(entries[0] ?? say("nothing")) + 22;
  const entriesWidth = Math.max(1, entries.length) * pitch + 8;
  const end = indent + (hardState ? 320 : entriesWidth);
  const lostText = (wide || !hardState) && say("lost");

  const drawEntry = (text, i) => html`
    <g class="disk ${hueOf(text)}" transform="translate(${indent + i * pitch} ${lineY})">
      <rect y="-13" width=${pitch - 6} height="26" rx="4" />
      <text x=${pitch / 2 - 3} y="5" class="mid strong">${text}</text>
    </g>
  `;

  return html`
    <g transform="translate(${x} ${y})" data-verdict=${verdict}>
      <text y="4" class=${hardState ? "" : "strong"}>${label}</text>
      ${entries.map(drawEntry)}
      ${entries.length === 0 &&
      html`<text x=${indent} y=${lineY + 4} class="faint">${say("nothing")}</text>`}
      <text x=${indent + 124} y=${lineY + 4} class="soft">${hardState}</text>
      ${lost && html`<${Cross} x=${end + 6} y=${lineY} />`}
      ${lost && html`<text x=${end + 18} y="4" class="strong bad">${lostText}</text>`}
    </g>
  `;
}

// Damage points at the damage: with a handle if other frames have the same kind of damage at other
// offsets, and otherwise with a cross.
function Damage({ state, frames, step, view, say, go }) {
  if (!state.damage) return null;

  const stops = frames.flatMap((frame, i) => {
    if (!frame.name.startsWith(state.damage + " ")) return [];
    return { step: i, x: view.x(frame.state.at ?? 0) };
  });

  // A cut falls between two bytes, whereas a flipped bit is inside one.
  const offset = state.at ?? 0;
  const halfByte = view.byteWidth / 2;
  const x = view.x(offset) + (state.damage === "flip" ? halfByte : 0);
  if (stops.length <= 1) return html`<${Cross} x=${x + halfByte} y=${view.top - 12} r=${6} />`;

  const { bottom, width } = view;
  const label = say(state.damage, offset);
  return html`<${Handle} y=${16} ...${{ x, bottom, label, stops, width, step, go }} />`;
}
