// This drawing shows the data directory of a member. From top to bottom, it has the calls to the
// disk with a handle that chooses when the power fails, the WAL with one row of records per
// segment, the files in snap/, and finally either a backup or what a restart finds.
//
// A mark is the path of a file or directory, or the text of a record.

import { html } from "../vendor/preact-htm.js";
import { Cross, Handle, Part, classes, hue, sum, widthOf } from "../draw.js";

/**
 * The state of a frame. See directory in ch05-wal-snap/demo/directory_picture.go.
 *
 * @typedef {object} Directory
 * @property {string} [call] The call to the disk after which the power fails.
 * @property {DiskFile[]} files
 * @property {Outcome[]} [found] The possible results of reading the directory.
 * @property {string} [asked] The function that returned them, if it was not a restart.
 *
 * @typedef {object} DiskFile
 * @property {string} path A directory ends with a slash, and a backup begins with one.
 * @property {boolean} [unnamed] Whether its directory entry has not been synced.
 * @property {boolean} [unsynced] Whether its content has not been synced.
 * @property {boolean} [locked]
 * @property {boolean} [gone]
 * @property {string} [records] The records of a segment, separated by spaces.
 * @property {number} [synced] How many of those records are on disk.
 * @property {boolean} [zeros] Whether preallocated space follows them.
 * @property {number} [applied] The index up to which a database has applied the log.
 *
 * @typedef {object} Outcome
 * @property {string} text Either "snapshot 2 [3/t1 4/t1], db at 4", "no log", or an error.
 * @property {boolean} [wrong] Whether the member lost something without reporting an error.
 */

const nameOf = file => file.path.split("/")[1];
const filesIn = (state, dir) =>
  state.files.filter(file => file.path.startsWith(dir) && nameOf(file));
const recordsOf = file => file.records?.split(" ") ?? [];

// An entry is written as "3/t1", which means index 3 and term 1.
const isEntry = text => text.includes("/t");
const indexOf = text => text.split("/")[0];
const hueOf = text => hue(Number(text.split("/t")[1]));

// hasNumber matches a record such as "snapshot(2)", as opposed to those that begin every segment.
const hasNumber = text => /\([1-9]/.test(text);

// labelers lists ways to label a record, from the longest to the shortest. The layout uses the
// first one with which every segment fits.
const labelers = [
  text => text,
  text => (isEntry(text) || hasNumber(text) ? text.replace("snapshot", "snap") : ""),
  text => {
    if (isEntry(text)) return indexOf(text);
    return hasNumber(text) ? text.replace("snapshot", "s") : "";
  },
  text => (isEntry(text) ? indexOf(text) : ""),
];

// recordWidth returns the width of a record with the given label, including the gap after it.
function recordWidth(label, wide) {
  if (!label) return wide ? 12 : 7;
  return widthOf(label) + (wide ? 16 : 10);
}

function lookOf(file, isUnsynced) {
  if (file.gone) return "gone";
  return isUnsynced ? "memory" : "disk";
}

// notesOf describes what kind of file this is, and whether it holds the v3 keys.
function notesOf({ path, gone, applied }, say) {
  if (gone) return [say("gone")];

  let kind = path.split(/[./]/).at(-1);
  if (path.startsWith("/")) kind = "backup";
  else if (path.endsWith(".snap.db")) kind = "received";

  if (kind === "snap") return [say(kind), say("no keys")];
  return applied ? [say(kind), say("keys", applied)] : [say(kind)];
}

/** @param {import("../pane.js").DrawingProps<Directory>} props */
export function Drawing({ state, frames, step, width, height, mark, say, go }) {
  const view = layout(state, frames, width, height, say);
  const [backup] = filesIn(state, "/");
  const shared = { state, view, mark, say };

  return html`
    ${state.call && html`<${Calls} step=${step} ...${shared} />`}
    <${WalDirectory} ...${shared} />
    <${SnapDirectory} ...${shared} />
    ${backup && html`<${Backup} file=${backup} ...${shared} />`}
    ${state.found && html`<${Outcomes} ...${shared} />`}
    ${state.call && html`<${PowerCut} step=${step} go=${go} ...${shared} />`}
  `;
}

function layout(state, frames, width, height, say) {
  const wide = width >= 640;
  const roomy = wide && height >= 340;
  const left = wide ? 116 : 0;
  const rowHeight = roomy ? 46 : 27;
  const boxHeight = roomy ? 32 : 21;
  const gap = roomy ? 34 : 12; // The space between two sections.

  // The calls share the width equally, and the handle stops at the end of each.
  const calls = frames.flatMap(({ state }, step) => (state.call ? { step, name: state.call } : []));
  const callWidth = (width - left) / calls.length;
  const stops = calls.map((call, i) => ({ ...call, x: left + (i + 1) * callWidth - 1 }));
  let top = roomy ? 16 : 2;
  if (calls.length > 0) top = roomy ? 112 : 46;

  const segments = filesIn(state, "wal");
  const recordsX = left + (wide ? 156 : 88);
  const allFit = label =>
    segments.every(file => {
      const widths = recordsOf(file).map(text => recordWidth(label(text), wide));
      return sum(widths) <= width - recordsX - 12;
    });

  // Leave room for the segments of every call, so that nothing moves while the handle is dragged.
  const segmentCounts = calls.map(call => filesIn(frames[call.step].state, "wal").length);
  const segmentRows = Math.max(segments.length, ...segmentCounts);
  const segmentsY = top + (wide ? 0 : 24);
  const snapY = segmentsY + (segmentRows - 1) * rowHeight + boxHeight + gap;

  // A file's notes go inside its box. On a phone they go next to the box instead, provided that
  // there is enough height to give each file a row of its own.
  const snaps = filesIn(state, "snap");
  const fileCount = snaps.length + filesIn(state, "/").length;
  const listBottom = snapY + fileCount * rowHeight + (state.found ? 70 : 0);
  const isList = !wide && !state.call && listBottom <= height;
  const filesX = wide ? left : 56;
  const fileHeight = wide ? 64 : boxHeight;
  const fileWidth = file => {
    const nameWidth = nameOf(file).length * 8;
    if (!wide) return nameWidth + 10;
    return Math.max(nameWidth + 18, ...notesOf(file, say).map(note => widthOf(note) + 12));
  };
  const wrapAt = isList ? 0 : width;
  const snapPlaces = flow(snaps.map(fileWidth), filesX, wrapAt, wide ? fileHeight + 7 : rowHeight);

  return {
    wide,
    roomy,
    width,
    left,
    top,
    gap,
    boxHeight,
    stops,
    callWidth,
    segmentY: i => segmentsY + i * rowHeight,
    recordsX,
    labelOf: labelers.find(allFit) ?? labelers.at(-1),
    snapY,
    snapPlaces: snapPlaces.map(place => ({ ...place, y: snapY + place.y })),
    isList,
    filesX,
    fileWidth,
    fileHeight,
    footerY: snapY + (snapPlaces.at(-1)?.y ?? 0) + fileHeight + gap,
  };
}

// flow places boxes of the given widths side by side, and starts a new row before a box that would
// extend past right.
function flow(widths, left, right, rowHeight) {
  const places = [];
  let x = left;
  let y = 0;
  for (const width of widths) {
    if (x > left && x + width > right) {
      x = left;
      y += rowHeight;
    }
    places.push({ x, y, width });
    x += width + 7;
  }
  return places;
}

// Calls draws a dash for each call to the disk, filled in if the call has been made.
function Calls({ step, view, say }) {
  const { roomy, callWidth } = view;

  function drawCall(stop, i) {
    const dash = { x: stop.x - callWidth + 4, y: roomy ? 42 : 33, width: callWidth - 7, height: 5 };
    const nameX = stop.x - callWidth / 2;
    const nameY = callWidth < 80 && i % 2 ? 82 : 65; // Crowded names alternate between two lines.
    const nameLook = stop.step === step ? "strong" : "axis";
    return html`
      <g class="${stop.step <= step ? "committed" : "gone"} t0"><rect ...${dash} rx="2" /></g>
      ${roomy && html`<text x=${nameX} y=${nameY} class="mid ${nameLook}">${stop.name}</text>`}
    `;
  }

  return html`
    ${roomy && html`<${Part} y=${50} name=${say("calls")} />`} ${view.stops.map(drawCall)}
    ${view.wide && html`<path class="grid" d="M0 ${view.top - view.gap / 2}H${view.width}" />`}
  `;
}

function PowerCut({ state, step, view, say, go }) {
  const { stops, width } = view;
  const { x } = stops.find(stop => stop.step === step);
  const place = { x, y: 15, bottom: view.roomy ? 52 : 41 };
  const label = say("cut", state.call);
  return html`<${Handle} ...${place} ...${{ label, stops, width, step, go }} />`;
}

function WalDirectory({ state, view, mark, say }) {
  const directory = state.files.find(file => file.path.startsWith("wal"));
  if (!directory) {
    const y = view.top + view.boxHeight / 2 + 5;
    return html`<text x=${view.left} y=${y} class="faint">${say("absent")}</text>`;
  }

  const box = { x: 0, y: view.top, width: view.wide ? 84 : 76, height: view.boxHeight };
  const segments = filesIn(state, "wal");
  return html`
    <${NameBox} box=${box} text=${directory.path} file=${directory} mark=${mark} />
    ${segments.map(
      (file, i) => html`<${Segment} y=${view.segmentY(i)} ...${{ file, view, mark, say }} />`,
    )}
  `;
}

// Segment draws one file of the WAL: its name, its lock, its records and its unused space.
function Segment({ file, y, view, mark, say }) {
  const { wide, left, boxHeight: height } = view;
  const nameBox = { x: left, y: 0, width: wide ? 76 : 66, height };
  const status = file.locked ? say("locked") : file.gone && say("gone");
  const statusX = left + (file.gone ? 86 : 100);

  const texts = recordsOf(file);
  const widths = texts.map(text => recordWidth(view.labelOf(text), wide));
  const recordX = i => view.recordsX + sum(widths.slice(0, i));

  function drawRecord(text, i) {
    const box = { x: recordX(i), width: widths[i] - 3, height };
    const isSynced = i < file.synced;
    return html`<${Record}
      label=${view.labelOf(text)}
      ...${{ text, box, file, isSynced, mark }}
    />`;
  }

  return html`
    <g transform="translate(0 ${y})" data-file=${file.path}>
      <${NameBox} box=${nameBox} text=${nameOf(file)} file=${file} mark=${mark} />
      ${file.locked && html`<${Lock} x=${left + (wide ? 85 : 72)} y=${height / 2} />`}
      ${wide && html`<text x=${statusX} y=${height / 2 + 5} class="soft">${status}</text>`}
      ${texts.map(drawRecord)}
      <${SegmentEnd} x=${recordX(texts.length)} ...${{ file, view, say }} />
    </g>
  `;
}

// Record draws one record of a segment. Synced records other than entries are drawn plainly.
function Record({ text, label, box, file, isSynced, mark }) {
  const marked = text === mark;
  const isPlain = !file.gone && isSynced && !isEntry(text);
  const plainLook = marked ? "marked" : "record";
  const textLook = isEntry(text) ? "strong" : "soft";
  const center = box.x + box.width / 2;

  return html`
    ${marked && html`<${Highlight} ...${box} />`}
    <g class=${classes(!isPlain && lookOf(file, !isSynced), hueOf(text))}>
      <rect class=${isPlain ? plainLook : ""} ...${box} rx="4" />
      <text x=${center} y=${box.height / 2 + 4.5} class="mid ${textLook}">${label}</text>
      <title>${text}</title>
    </g>
  `;
}

// SegmentEnd draws the zeros after the last record, or says that the file is empty.
function SegmentEnd({ x, file, view, say }) {
  const height = view.boxHeight;
  if (!file.zeros) {
    if (recordsOf(file).length > 0) return null;
    return html`<text x=${x} y=${height / 2 + 5} class="faint">${say("empty")}</text>`;
  }

  const width = view.width - x;
  if (width <= 4) return null;
  return html`
    <g class="gone">
      <rect x=${x} width=${width} height=${height} rx="4" />
      ${width > 50 &&
      html`<text x=${x + width / 2} y=${height / 2 + 4.5} class="mid">${say("zeros")}</text>`}
    </g>
  `;
}

function SnapDirectory({ state, view, mark, say }) {
  const { wide, snapY: y } = view;
  const directory = state.files.find(file => file.path === "snap/");
  const box = { x: 0, y, width: wide ? 84 : 50, height: view.boxHeight };
  const files = filesIn(state, "snap");
  const emptyPlace = { x: wide ? view.left : 60, y: y + view.boxHeight / 2 + 5 };

  return html`
    ${wide && html`<path class="grid" d="M0 ${y - view.gap / 2}H${view.width}" />`}
    <${NameBox} box=${box} text="snap/" file=${directory} />
    ${files.map(
      (file, i) => html`<${File} ...${view.snapPlaces[i]} ...${{ file, view, mark, say }} />`,
    )}
    ${files.length === 0 && html`<text ...${emptyPlace} class="faint">${say("empty")}</text>`}
  `;
}

function Backup({ file, view, mark, say }) {
  const { wide, filesX: x, footerY: y } = view;
  const width = view.fileWidth(file);
  const heading = { y: y + (wide ? 20 : 15), name: say("outside"), rule: y - view.gap / 2 };
  return html`
    <${Part} ...${heading} width=${view.width} />
    <${File} ...${{ x, y, width, file, view, mark, say }} />
    ${wide && html`<text x=${x + width + 14} y=${y + 20} class="soft">${say("saved")}</text>`}
  `;
}

// File draws a snapshot, a database or a backup, with notes on what it holds.
function File({ file, x, y, width, view, mark, say }) {
  const box = { x, y, width, height: view.fileHeight };
  const notes = notesOf(file, say);
  return html`
    <g data-file=${file.path}>
      <${NameBox}
        text=${nameOf(file)}
        notes=${view.wide ? notes : []}
        isUnsynced=${file.unsynced}
        ...${{ box, file, mark }}
      />
      ${view.isList &&
      html`<text x=${x + width + 7} y=${y + 15} class="axis">${notes.join("; ")}</text>`}
    </g>
  `;
}

// NameBox draws the name of a file or directory in a box whose style shows whether it is on disk.
function NameBox({ box, text, notes = [], file, isUnsynced, mark }) {
  const x = box.x + box.width / 2;
  const nameY = box.y + (notes.length > 0 ? 20 : box.height / 2 + 4.5);
  const noteY = i => nameY + 18 + 17 * i;
  return html`
    ${mark === file.path && html`<${Highlight} ...${box} />`}
    <g class="${lookOf(file, file.unnamed || isUnsynced)} t0">
      <rect ...${box} rx="5" />
      <text x=${x} y=${nameY} class="mid mono strong">${text}</text>
      ${notes.map((note, i) => html`<text x=${x} y=${noteY(i)} class="mid soft">${note}</text>`)}
    </g>
  `;
}

function Highlight({ x, y = 0, width, height }) {
  const box = { x: x - 4, y: y - 4, width: width + 8, height: height + 8 };
  return html`<rect class="marked" ...${box} rx="7" />`;
}

function Lock({ x, y }) {
  return html`<path class="drawn" d="M${x} ${y - 1}h10v8h-10zm2 0v-3a3 3 0 0 1 6 0v3" />`;
}

// Outcomes draws one line for each thing that reading the directory may find.
function Outcomes({ state, view, say }) {
  const { wide, footerY: y } = view;
  const name = state.asked ?? say("restart");
  const lineY = i => (wide ? y + 36 * i : y + 17 + 25 * i);
  const indent = state.found.length > 1 ? 26 : 0; // Leave room for the word "or".

  return html`
    <${Part} y=${y + (wide ? 19 : 11)} name=${name} rule=${y - view.gap / 2} width=${view.width} />
    ${state.found.map(
      (outcome, i) => html`
        <g transform="translate(${view.left} ${lineY(i)})">
          <${OutcomeLine} isAlternative=${i > 0} ...${{ outcome, indent, view, say }} />
        </g>
      `,
    )}
  `;
}

// logPattern matches an outcome such as "snapshot 2 [3/t1 4/t1], db at 4".
const logPattern = /^(?<snapshot>snapshot \d+)? ?\[(?<entries>.*)\](?:, (?<database>.*))?$/;

function OutcomeLine({ outcome, isAlternative, indent, view, say }) {
  const height = view.wide ? 28 : 21;
  const log = outcome.text.match(logPattern)?.groups;
  if (!log && outcome.text !== "no log") {
    return html`<${ErrorLine} text=${outcome.text} height=${height} view=${view} />`;
  }

  // Each part that was found gets a box. If there are none, a few words say so.
  const parts = log ? [log.snapshot, ...log.entries.split(" "), log.database].filter(Boolean) : [];
  const words = parts.length === 0 && say(log ? "nothing" : "no log");
  const widths = (words ? [words] : parts).map(text => widthOf(text) + 16);
  const places = flow(widths, indent, Infinity);
  const end = places.at(-1).x + places.at(-1).width + 16;
  const y = height / 2 + 4.5;

  function drawPart(text, i) {
    const { x, width } = places[i];
    return html`
      <g class="disk ${hueOf(text)}">
        <rect x=${x} width=${width} height=${height} rx="4" />
        <text x=${x + width / 2} y=${y} class="mid strong">${text}</text>
      </g>
    `;
  }

  return html`
    ${isAlternative && html`<text y=${y} class="faint">${say("or")}</text>`}
    ${words ? html`<text x=${indent} y=${y}>${words}</text>` : parts.map(drawPart)}
    ${outcome.wrong && html`<${Cross} x=${end} y=${height / 2} r=${6} />`}
    ${outcome.wrong &&
    view.wide &&
    html`<text x=${end + 14} y=${y} class="strong bad">${say("wrong")}</text>`}
  `;
}

function ErrorLine({ text, height, view }) {
  const x = 22;
  const extent = view.wide ? { y: -6, height: 40 } : { y: -3, height: 54 };
  return html`
    <${Cross} x=${7} y=${height / 2} />
    <foreignObject x=${x} width=${view.width - view.left - x} ...${extent}>
      <p class="note fault">${text}</p>
    </foreignObject>
  `;
}
