// This drawing shows the records of one WAL segment, to scale. During a Save, they sink through
// three lanes: the process's buffer, the page cache and the disk. Otherwise they are in one row,
// and the file may be damaged. Below the records are the bytes of one of them, the error that the
// damage causes, and what a restart finds. For an intact file, the drawing shows instead how each
// record changes the log that is being read. If a whole sector is missing, it shows the sectors.
//
// A mark names what to highlight. It is the offset of a record, optionally followed by one of its
// fields, as in "64 checksum". For an intact file, such a mark shows the record's fields without
// their bytes. The mark "torn" highlights the conditions for a torn write, and the mark "damage"
// leaves out all bytes but the damaged ones.
//
// The lesson hides some parts until it has explained them, by CSS classes such as "framing".

import { html, useState } from "../vendor/preact-htm.js";
import { Cross, Handle, Part, Tile } from "../draw.js";
import { around, classes, hue, pressable, range, sum, widthOf } from "../draw.js";
import { thing } from "../motion.js";

/**
 * The state of a frame. See logFrame in ch05-wal-snap/demo/log_picture.go.
 *
 * @typedef {object} LogFrame
 * @property {LogRecord[]} [records] The records as they were saved. A demo that sweeps the damage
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
 * @property {string[]} [log] The entries that have been read up to here, if the file is intact.
 *
 * @typedef {object} Restart
 * @property {string} verdict
 * @property {string} [reason] The decoder's error.
 * @property {string[]} [entries]
 * @property {string} [state] The HardState.
 * @property {boolean} [lost] Whether something that the member had promised is gone.
 */

const maxDrawnBytes = 64; // A longer record is shortened, and drawn with a break.
const maxListedBytes = 32; // Of a longer record, the bytes in the middle are not listed.
const zerosDrawn = 28; // The number of bytes to draw after the last record, except on a phone.
const sectorBytes = 512;
const headerRecords = 3; // Every log begins with these. A phone usually omits them.

// lanes lists the places that hold a record during WAL.Save, from top to bottom. The field "note"
// says where the data is, and "next" is the system call that moves the data to the lane below.
const lanes = [
  { name: "buffer", note: "process", next: "write" },
  { name: "written", note: "cache", next: "fdatasync" },
  { name: "synced", note: "disk" },
];

// holdsEntries reports whether a record holds a log entry. The text of such a record looks like
// "3/t1", which means index 3 and term 1.
const holdsEntries = record => record.text.includes("/");

// hueOf returns the color for the Raft term in a text such as "3/t1", which is an entry of term 1.
// If the text names several entries, the last one counts.
const hueOf = text => hue(Number(text.split("/t").slice(1).at(-1)));

const splitBytes = hex => hex.match(/../g);

// listedBytes returns the bytes of a record, with an ellipsis for the middle of a long one.
function listedBytes(hex) {
  const bytes = splitBytes(hex);
  if (bytes.length <= maxListedBytes) return bytes;
  return [...bytes.slice(0, 19), "…", ...bytes.slice(20 - maxListedBytes)];
}

/** @param {import("../pane.js").DrawingProps<LogFrame>} props */
export function Drawing({ state, frames, step, width, height, mark, say, go }) {
  const [clicked, setClicked] = useState();
  if (state.damage === "sector") return html`<${Sectors} ...${{ state, width, height, say }} />`;

  const [markedOffset, markedField] = mark ? mark.split(" ") : [];
  const view = layout(state, frames, width, height, markedField);
  const { records, isIntact } = view;

  const marked = records.find(record => record.at === Number(markedOffset));
  const pressed = records.find(record => clicked?.step === step && record.at === clicked.at);

  // The chosen record is the one whose bytes are shown.
  let chosen = pressed ?? marked ?? records.at(-1);
  if (state.damage) chosen = records.findLast(record => record.at <= (state.at ?? 0));

  // A phone has room for the bytes only in place of something else.
  const isAboutBytes = view.isSaving ? Boolean(markedField || pressed) : mark !== "torn";
  const showsBytes = isIntact ? Boolean(markedField) : view.wide || isAboutBytes;
  const showsRestarts = view.wide || !view.isSaving || !showsBytes;

  function drawRecord(record) {
    const onPress = view.isSaving && (() => setClicked({ step, at: record.at }));
    const flags = {
      isChosen: showsBytes && record === chosen,
      isMarked: record === marked && !markedField,
    };
    return html`<${Record} ...${flags} ...${{ record, state, view, onPress }} />`;
  }

  const shared = { state, view, say };
  return html`
    ${view.isSaving && html`<${SaveLanes} ...${shared} />`}
    ${
      showsBytes &&
      (view.wide || !view.isSaving) &&
      html`<${ZoomLines} record=${chosen} view=${view} />`
    }
    ${markedField === "checksum" && html`<${Chain} last=${chosen} view=${view} />`}
    ${records.map(drawRecord)} ${!view.isSaving && html`<${FileRow} ...${shared} />`}
    ${showsBytes && html`<${Bytes} record=${chosen} ...${{ mark, markedField }} ...${shared} />`}
    ${!showsBytes && isIntact && html`<${Replay} ...${shared} />`}
    ${state.damage && html`<${Diagnosis} isMarked=${mark === "torn"} ...${shared} />`}
    ${showsRestarts && html`<${Restarts} ...${shared} />`}
    <${Damage} ...${{ frames, step, go }} ...${shared} />
  `;
}

// drawnBytes returns how many bytes are drawn before an offset in the file. That can be less than
// the offset, because the middle of a long record is left out.
function drawnBytes(records, offset) {
  const counts = records.map(({ at, size }) => {
    const count = Math.min(offset - at, size);
    const omitted = Math.max(0, size - maxDrawnBytes); // These are in the middle of the record.
    return Math.max(Math.min(count, maxDrawnBytes / 2), count - omitted);
  });
  return sum(counts.filter(count => count > 0));
}

function layout(state, frames, width, height, markedField) {
  const wide = width >= 640 && height >= 350;
  const isSaving = "written" in state;
  const isIntact = !isSaving && !state.damage;
  const phoneLeft = isSaving ? 60 : 0;
  const left = wide ? 116 : phoneLeft;

  // All frames share the scale at which the longest file fits.
  const showsHeader = wide || state.damage === "flip" || (isIntact && markedField);
  const visible = (all = []) => (showsHeader ? all : all.slice(headerRecords));
  const records = visible(state.records ?? frames[0].state.records);
  const lengths = frames.map(frame => drawnBytes(visible(frame.state.records), Infinity));
  const byteWidth = (width - left) / (Math.max(...lengths) + (isSaving || !wide ? 2 : zerosDrawn));
  const x = offset => left + drawnBytes(records, offset) * byteWidth;

  // The positions are for a height of 400, or 250 on a phone, and stretch with the picture.
  const scale = wide ? Math.min(height / 400, 1.7) : Math.min(height / 250, 1.3);
  const scaled = (onLaptop, onPhone) => scale * (wide ? onLaptop : onPhone);
  const top = isSaving ? 12 : scaled(48, 40);
  const laneHeight = scaled(64, 46);
  const recordHeight = isSaving ? scaled(32, 22) : scaled(42, 28);
  const laneY = lane => top + lane * laneHeight;
  const bottom = laneY(isSaving ? lanes.length - 1 : 0) + recordHeight;
  const restartY = isSaving ? scaled(336, 160) : scaled(376, 234);

  function laneOf(record) {
    if (!isSaving) return 0;
    if (record.at < state.read) return 2;
    return record.at < state.written ? 1 : 0;
  }

  return {
    wide,
    isSaving,
    isIntact,
    width,
    left,
    top,
    bottom,
    records,
    byteWidth,
    x,
    middleOf: record => (x(record.at) + x(record.at + record.size)) / 2 - 1,
    laneY,
    recordY: record => laneY(laneOf(record)),
    recordHeight,
    laneHeight,
    bytesY: bottom + scaled(52, 24),
    errorY: bottom + scaled(184, 126),
    restartY,
  };
}

// ZoomLines connects both ends of a record to its enlarged bytes.
function ZoomLines({ record, view }) {
  const count = splitBytes(record.bytes).length;
  const y = view.recordY(record) + view.recordHeight;
  const line = (from, to) =>
    `M${from} ${y}V${view.bottom + (view.wide ? 22 : 2)}L${to} ${view.bytesY - 4}`;
  const leftLine = line(view.x(record.at), 0);
  const rightLine = line(view.x(record.at + count) - 2, view.width - 2);
  return html`<path class="thin framing" d=${leftLine + rightLine} />`;
}

// Chain draws how the checksum passes from each record to the next, up to the given one.
function Chain({ last, view }) {
  const chained = view.records.filter(record => record.at <= last.at);
  const y = view.recordY(last) - 2;

  return chained.slice(1).map((record, i) => {
    const from = view.middleOf(chained[i]) + 5;
    const to = view.middleOf(record) - 5;
    const arc = `M${from} ${y}Q${(from + to) / 2} ${y - 22} ${to} ${y}m-7 -1l7 1l-2 -7`;
    return html`<path
      class="drawn"
      d=${arc}
      ...${thing("link " + i, { grows: "right", turn: i + 1 })}
    />`;
  });
}

// SaveLanes draws a lane each for the process's buffer, the page cache and the disk, and the system
// calls that move a record from one lane to the next.
function SaveLanes({ view, say }) {
  const { wide, left, recordHeight } = view;
  const hasRoom = wide || view.x(Infinity) < view.width - 110;
  const notePlace = wide ? { x: 0, dy: 14 } : { x: view.width - 104, dy: 5 };

  return lanes.map(({ name, note, next }, i) => {
    const y = view.laneY(i);
    const band = { x: left - 4, y: y - 4, width: view.width - left + 4, height: recordHeight + 8 };
    const nextY = y + (recordHeight + view.laneHeight) / 2 + 4;
    const middle = y + recordHeight / 2;
    return html`
      <g class="lane-${name}">
        <rect class="thin" ...${band} rx="7" />
        <${Part} y=${middle + (wide ? -4 : 5)} name=${say(name)} />
        ${
          hasRoom &&
          html`<text y=${middle} ...${notePlace} class="faint lane-note">${say(note)}</text>`
        }
        ${
          next &&
          html`<text x=${0.55 * view.width} y=${nextY} class="mono soft ${next}">↓ ${next}</text>`
        }
        ${
          next &&
          wide &&
          html`<text x=${left + 4} y=${middle + 4} class="axis lane-note"
            >${say("risk " + name)}</text
          >`
        }
      </g>
    `;
  });
}

// Entry draws a log entry that is centered on x, y.
function Entry({ text, look, x, y, width, height = 26, motion }) {
  const tile = { ...around(x, y, width, height), text, motion };
  return html`<${Tile} look="${look} ${hueOf(text)}" font="strong" rx="4" drop=${5} ...${tile} />`;
}

// Replay shows how reading the file rebuilds the log. Under each record that holds an entry, it
// draws the log as it is once that record has been read.
function Replay({ view, say }) {
  const records = view.records.filter(holdsEntries);
  const rowCount = Math.max(...records.map(record => record.log.length));
  const top = view.bytesY + 22;
  const pitch = (view.restartY - 34 - top) / Math.max(3, rowCount);
  const rowY = row => top + (row + 0.5) * pitch;
  const size = {
    width: records[0].size * view.byteWidth - 6,
    height: Math.min(pitch - 6, view.recordHeight),
  };

  function drawColumn(record, turn) {
    const x = view.middleOf(record);
    const dropped = records[turn - 1]?.log.slice(record.log.length) ?? [];

    function drawEntry(text, row) {
      const isNew = text === record.text;
      const look = dropped.includes(text) ? "gone" : "disk";
      const from = isNew ? "record " + record.at : `read ${turn - 1} ${text}`;
      const motion = thing(`read ${turn} ${text}`, { from, turn });
      return html`<${Entry} y=${rowY(row)} ...${{ text, look, x, motion }} ...${size} />`;
    }

    const drawNote = (row, key) =>
      html`<text x=${x + size.width / 2 + 6} y=${rowY(row) + 5} class="soft">${say(key)}</text>`;
    return html`
      <path class="drawn" d="M${x} ${view.bottom + 24}V${top - 4}m-4 -6l4 6l4 -6" />
      ${[...record.log, ...dropped].map(drawEntry)}
      ${
        dropped.length > 0 && [
          drawNote(record.log.length - 1, "replaced"),
          drawNote(record.log.length, "dropped"),
        ]
      }
    `;
  }

  const drawRow = row => html`
    <path class="grid" d="M${view.left} ${rowY(row)}H${view.middleOf(records.at(-1))}" />
    <text x=${view.left} y=${rowY(row) + 4} class="axis clear">${say("index", row + 1)}</text>
  `;
  return html`
    ${
      view.wide
        ? html`<${Part} y=${rowY(0) - 4} name=${say("replay")} note=${say("so far")} />`
        : html`<text y=${view.bottom + 19} class="strong">${say("replay")} ${say("so far")}</text>`
    }
    ${view.wide && range(0, rowCount).map(drawRow)} ${records.map(drawColumn)}
  `;
}

// FileRow draws the name of the file, the zeros after its records, and where its first sector ends.
function FileRow({ view, say }) {
  const { wide, top } = view;
  const x = view.x(Infinity);
  const zeros = { x, y: top, width: view.width - x, height: view.recordHeight };
  const sectorX = view.x(sectorBytes);
  return html`
    ${
      sectorX < x &&
      html`
        <path class="drawn" d="M${sectorX} ${top - 20}V${view.bottom + 4}" />
        <text x=${sectorX - 12} y=${top - 9} class="end strong">${say("sector")}</text>
      `
    }
    ${wide && html`<${Part} y=${top + 16} name="0-0.wal" note=${say("file")} />`}
    ${!wide && view.isIntact && html`<${Part} y=${top - 10} name=${say("file")} />`}
    <${Tile}
      look="gone framing"
      text=${zeros.width > 50 && say("zeros")}
      rx="4"
      drop=${5}
      ...${zeros}
    />
  `;
}

// sectorRows names the rows of the component Sectors. The first is what Save writes, and the others
// are two ways to lose a sector of it.
const sectorRows = ["meant", "torn-row", "lost-row"];

// Sectors draws the first three sectors of the file to scale, once for each of sectorRows. A row's
// name is also its CSS class.
function Sectors({ state, width, height, say }) {
  const pitch = Math.min(150, height / sectorRows.length);
  const rowHeight = 0.42 * pitch;
  const boxOf = (at, size) => ({
    x: (at * width) / (3 * sectorBytes),
    y: 26,
    width: (size * width) / (3 * sectorBytes),
    height: rowHeight,
    rx: 3,
  });
  const last = state.records.findLast(holdsEntries);

  const drawRecord = record =>
    html`<${Tile}
      look=${holdsEntries(record) ? "disk " + hueOf(record.text) : "neutral"}
      ...${boxOf(record.at, record.size)}
    />`;

  function drawSector(i, row) {
    const box = boxOf(i * sectorBytes, sectorBytes);
    const isMissing = row > 0 && i * sectorBytes === state.at;
    const x = box.x + box.width / 2;
    return html`
      ${isMissing && html`<rect class="blank" ...${box} /><${Tile} look="gone" ...${box} />`}
      <rect class=${isMissing ? "broken" : "drawn"} ...${box} />
      <text x=${x} y=${31 + rowHeight / 2} class=${classes("mid strong", isMissing && "bad")}>
        ${isMissing ? "✕ " + say("zeros") : last.text}
      </text>
      <text x=${x} y=${41 + rowHeight} class="mid axis">${say("sector n", i + 1)}</text>
    `;
  }

  return sectorRows.map(
    (name, row) => html`
      <g class=${name} transform="translate(0 ${row * pitch})">
        <text y="18" class="strong large">${say(name)}</text>
        ${state.records.map(drawRecord)} ${range(0, 3).map(i => drawSector(i, row))}
      </g>
    `,
  );
}

// lookOf returns the CSS class that shows how durable a record is, or "" for a plain box. The file
// holds only zeros from the offset state.zeros on, and a restart can read it up to the offset
// state.read. isChosen is true for the record whose bytes are shown, which is the damaged one if
// there is damage.
function lookOf(record, isChosen, state, view) {
  if (record.at >= state.zeros) return "gone";
  if (record.at < state.read) return holdsEntries(record) ? "disk" : "";
  if (view.isSaving && state.restart.lost) return "missing";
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

  const name = text.replace(/data|shot.*/, ""); // This gives "meta" and "snap".
  const labels = [name, name.replace(/\/t\d| /g, ""), name.slice(0, 4)];
  const label = look === "gone" ? "0…0" : labels.find(candidate => widthOf(candidate) <= width + 3);
  const labelLook = holdsEntries(record) ? "strong" : "soft";

  const showsOffset = view.wide || (isChosen && state.damage);
  const offsetPlace = { x: Math.min(x, view.width - 32), y: view.bottom + 18 };
  const offsetLook = isChosen ? "strong clear" : "axis clear";
  const motion = thing("record " + at, { grows: "right" });

  return html`
    <g
      transform="translate(${x} ${view.recordY(record)})"
      class=${classes(!holdsEntries(record) && text !== "state" && "framing")}
      data-record=${at}
      ...${pressable(name, onPress)}
    >
      ${isMarked && html`<rect class="marked" ...${halo} ...${thing("halo " + at)} />`}
      <${Tile}
        look="${look} ${hueOf(text)}"
        outline=${look ? "" : plainLook}
        text=${label}
        font=${labelLook}
        drop=${5}
        motion=${motion}
        ...${box}
      >
        ${record.size > maxDrawnBytes && html`<${Break} x=${width / 2} height=${height} />`}
      <//>
      ${isUnreadable && html`<rect class="broken" ...${box} />`}
    </g>
    ${showsOffset && html`<text ...${offsetPlace} class="${offsetLook} framing">${at}</text>`}
  `;
}

// Break draws two slashes on the top and bottom edges of a record that is not to scale.
function Break({ x, height }) {
  return [0, height].map(y => html`<path class="drawn" d="M${x - 5} ${y + 4}l4 -8m2 8l4 -8" />`);
}

// fieldsOf returns the fields of a record as it was saved. The range of each field, {from, to},
// refers to the list that listedBytes returns. That list leaves out the middle of a long record,
// and the argument "omitted" is how many bytes shorter it is than the record.
function fieldsOf(record, omitted) {
  const lengthEnd = 8;
  const [typeEnd, checksumEnd, dataEnd] = record.ends;
  return {
    length: { from: 0, to: lengthEnd, value: dataEnd - lengthEnd },
    type: { from: lengthEnd, to: typeEnd },
    checksum: { from: typeEnd, to: checksumEnd, value: record.crc },
    data: { from: checksumEnd, to: dataEnd - omitted },
    padding: { from: dataEnd - omitted, to: listedBytes(record.bytes).length },
  };
}

// Bytes draws a record byte by byte, with the damaged ones in red. On a phone, the data starts a
// second line.
function Bytes({ record, mark, markedField, state, view, say }) {
  const saved = listedBytes(record.bytes);
  const current = listedBytes(state.bytes ?? record.bytes);
  const omitted = splitBytes(record.bytes).length - saved.length;
  const changed = range(0, saved.length).filter(i => saved[i] !== current[i]);
  const fields = fieldsOf(record, omitted);
  const isPlain = view.isIntact || mark === "damage";

  const lineLength = view.wide ? saved.length : fields.data.from;
  const pitch = view.width / Math.max(lineLength, saved.length - lineLength);
  const height = view.wide ? 32 : 22;
  function boxOf(from, to) {
    const line = from < lineLength ? 0 : 1;
    const end = line === 0 ? Math.min(to, lineLength) : to;
    return {
      x: (from - line * lineLength) * pitch,
      y: line * 42,
      width: (end - from) * pitch - 2,
      height,
      rx: 4,
    };
  }

  // A label omits the field's value if the damage has changed it or is all that matters, or if
  // there is no room.
  function labelOf(name, { from, to, value }) {
    const isDamaged = changed.some(i => i >= from && i < to);
    if (isDamaged || mark === "damage" || (name === "checksum" && (to - from) * pitch < 120))
      return say(name, " ").trim();
    if (name === "data" && record.data) return record.data;
    return say(name, value);
  }

  function drawField([name, field]) {
    if (field.to <= field.from) return null;
    const box = boxOf(field.from, field.to);
    const label = labelOf(name, field);
    const fits = widthOf(label) < box.width + 12;
    const isChained = view.wide && name === "checksum" && record.text !== "crc";
    const x = box.x + box.width / (mark === "damage" && name === "data" ? 4 : 2);
    const y = box.y + (isPlain ? height / 2 + 5 : height + 15);
    return html`
      <rect class=${name === markedField ? "marked" : "record"} ...${box} />
      <text x=${x} y=${y} class="mid soft">${fits && label}</text>
      ${
        isChained &&
        html`<text x=${x} y=${height + 31} class="mid axis chain">${say("chain")}</text>`
      }
    `;
  }

  function drawByte(byte, i) {
    if (isPlain && !changed.includes(i)) return null;
    const { x, y, width } = boxOf(i, i + 1);
    const look = classes("mid mono", changed.includes(i) && "strong bad");
    return html`<text x=${x + width / 2} y=${y + height / 2 + 5} class=${look}>${byte}</text>`;
  }

  // A long record is damaged only near its end, after the bytes that are omitted.
  const damageStart = (state.at ?? 0) - record.at - omitted;
  const damaged = changed.length > 0 && boxOf(damageStart, changed.at(-1) + 1);
  return html`
    <g class="framing" transform="translate(0 ${view.bytesY})">
      ${Object.entries(fields).map(drawField)}
      ${damaged && (!mark || isPlain) && html`<rect class="marked" ...${damaged} />`}
      ${
        damaged &&
        html`<rect class="broken" ...${damaged} ...${thing("damage", { grows: "right" })} />`
      }
      ${current.map(drawByte)}
      ${
        damaged &&
        (view.wide || isPlain) &&
        html`<${OriginalBytes} ...${{ saved, changed, damaged, say }} />`
      }
    </g>
  `;
}

// OriginalBytes says what the changed bytes used to be. The text is aligned with the start of the
// change if that is near the left edge, and otherwise with its end.
function OriginalBytes({ saved, changed, damaged: { x, width }, say }) {
  const maxListed = 8;
  const from = changed[0];
  const to = changed.at(-1) + 1;
  const original = saved.slice(from, to);
  const ellipsis = original.length > maxListed ? " …" : "";
  const text = say("was", original.slice(0, maxListed).join(" ") + ellipsis);

  if (from < 12) return html`<text x=${x} y="81" class="strong">${text}</text>`;
  return html`<text x=${x + width} y="81" class="strong end">${text}</text>`;
}

// Diagnosis draws the decoder's error, and the conditions of isTornEntry if they were checked.
function Diagnosis({ isMarked, state, view, say }) {
  const { wide, left, width, errorY: y } = view;
  const { conditions, restart } = state;

  // A long error is broken into lines between words.
  const maxLetters = Math.floor((width - left) / 6.4);
  const error = restart.reason ?? say("none");
  const lines = error.match(new RegExp(`.{1,${maxLetters}}( |$)`, "g"));
  const firstY = y + 12 - 8 * lines.length;
  const look = restart.reason ? "bad" : "faint";

  const drawLine = (line, i) =>
    html`<text x=${left} y=${firstY + 16 * i} class=${look}>${line}</text>`;
  const drawCondition = (holds, i) =>
    html`<${Condition} ...${{ i, holds, isMarked, view, say }} />`;

  return html`
    <g class="diagnosis">
      ${wide && html`<${Part} y=${y + 4} name=${say("error")} rule=${y - 22} width=${width} />`}
      ${lines.map(drawLine)}
    </g>
    <g class="conditions">
      ${wide && conditions && html`<${Part} y=${y + 36} name=${say("torn")} note=${say("all")} />`}
      ${(wide || isMarked) && conditions?.map(drawCondition)}
    </g>
  `;
}

// Condition draws one of the three conditions for a torn write, with a check mark if it holds and a
// cross if not. The three are side by side, or stacked on a phone.
function Condition({ i, holds, isMarked, view, say }) {
  const third = (view.width - view.left) / 3;
  const { x, y, width } = view.wide
    ? { x: view.left + i * third, y: view.errorY + 32, width: third - 12 }
    : { x: 4, y: view.bytesY + 8 + i * 26, width: 240 };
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
  const shared = { x: wide ? view.left : 0, view, say };

  if (view.isSaving) {
    const indent = wide ? 140 : 0;
    const prefix = wide ? "" : say("restart") + " · ";
    const secondY = y + (wide ? 36 : 48);
    return html`
      ${heading}
      <${RestartLine}
        y=${y}
        label=${prefix + say("killed")}
        restart=${state.killed}
        indent=${indent}
        ...${shared}
      />
      <${RestartLine}
        y=${secondY}
        label=${prefix + say("power")}
        restart=${state.restart}
        indent=${indent}
        ...${shared}
      />
    `;
  }

  const { restart, allocated } = state;
  const label = allocated ? say("allocated", allocated) : say(restart.verdict, state.read);
  return html`
    <g class="restart-result">
      ${heading}
      <${RestartLine} indent=${widthOf(label) + 14} ...${{ y, label, restart }} ...${shared} />
    </g>
  `;
}

// RestartLine draws a label, and then the entries and the HardState that were recovered. The
// entries start indent pixels to the right of x, or on a second line if indent is 0.
function RestartLine({ x, y, label, indent, restart, view, say }) {
  const { verdict, entries = [], state: hardState, lost } = restart;
  if (verdict === "refuses") {
    return html`
      <${Cross} x=${x + 8} y=${y} />
      <text x=${x + 22} y=${y + 4} class="strong bad">${label}</text>
    `;
  }

  const saved = view.records.filter(holdsEntries);
  const widths = entries.map(text => widthOf(text) + (view.wide ? 20 : 12));
  const lineY = indent ? 0 : 22;
  const end = indent + (sum(widths) || widthOf(say("nothing"))) + 6;

  function drawEntry(text, i) {
    const place = {
      x: indent + sum(widths.slice(0, i)) + widths[i] / 2,
      y: lineY,
      width: widths[i] - 5,
    };
    const source = saved.find(record => record.text === text) ?? saved.at(-1);
    const motion = thing(`found ${y} ${text}`, { from: "record " + source.at, turn: saved.length });
    return html`<${Entry} look="disk" ...${{ text, motion }} ...${place} />`;
  }

  // A loss names the entries that are in the file but were not recovered.
  const missing = saved.map(({ text }) => text).filter(text => !entries.includes(text));
  const fullLoss = [say("lost"), ...missing].join(" ");
  const loss = x + end + widthOf(fullLoss) < view.width ? fullLoss : missing.join(" ");
  return html`
    <g transform="translate(${x} ${y})" data-verdict=${verdict}>
      <text y="4" class=${hardState ? "" : "strong"}>${label}</text>
      ${entries.map(drawEntry)}
      ${
        entries.length === 0 &&
        html`<text x=${indent} y=${lineY + 4} class="faint">${say("nothing")}</text>`
      }
      ${
        lost
          ? html`<text x=${end} y=${lineY + 4} class="strong bad">✕ ${loss}</text>`
          : html`<text x=${indent + 124} y=${lineY + 4} class="soft">${hardState}</text>`
      }
    </g>
  `;
}

// Damage points at the place where the file is damaged. If the demo has recorded the same kind of
// damage at several offsets, it draws a slider that moves among those pictures (frames). Otherwise
// it draws a cross.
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
  const crossX = x + (offset === sectorBytes ? 14 : halfByte); // Keep clear of the sector's line.
  if (stops.length <= 1) return html`<${Cross} x=${crossX} y=${view.top - 12} r=${6} />`;

  const { bottom, width } = view;
  const label = say(state.damage, offset);
  return html`<${Handle} y=${16} ...${{ x, bottom, label, stops, width, step, go }} />`;
}
