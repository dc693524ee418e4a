// This drawing shows the data directory of a member, with one row for each file. While a WAL
// segment is being created, its row shows every record. Otherwise all rows share an axis of log
// indexes, which shows the part of the history that each file holds.
//
// Below the files is either the result of reading them, or a series of calls to the disk. In the
// second case, the reader drags a slider, called the handle, to choose the call after which the
// power fails. An outcome is what a restart may then find: a log or an error.
//
// A mark names what to highlight. It is the path of a file or directory, or the text of a record.
// The mark "worst" replaces the series of calls with the worst outcome after the current one.
//
// The lesson hides some parts until it has explained them, by CSS classes such as "file-lock".

import { html } from "../vendor/preact-htm.js";
import { Cross, Handle, Part, Tile } from "../draw.js";
import { ascending, classes, grown, hue, range, sum, unique, widthOf } from "../draw.js";
import { thing } from "../motion.js";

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
const hueOf = text => hue(Number(text.split("/t")[1]));

// indexOf returns the index in a record such as "3/t1" or "snapshot(3)", or 0 if it has none.
const indexOf = text => Number(text.match(/\d+/) ?? 0);

// reachOf returns the highest log index that a file covers. A snapshot's name ends with that index
// in hexadecimal, so "1-a.snap" gives 10.
function reachOf(file) {
  const inName = file.path.match(/-(\w+)\.snap/);
  if (inName) return parseInt(inName[1], 16);
  return file.applied ?? Math.max(0, ...recordsOf(file).map(indexOf));
}

// rowsOf returns the files from top to bottom. The preallocated .tmp file comes right after the
// WAL's segments, so that it stays in its row when it becomes the next segment.
function rowsOf(state) {
  const isSpare = file => file.path.endsWith(".tmp");
  const segments = filesIn(state, "wal").sort(ascending(isSpare));
  return [...segments, ...filesIn(state, "snap"), ...filesIn(state, "/")];
}

// logOf parses what a restart has found, such as "snapshot 2 [3/t1 4/t1], db at 4". It returns null
// if the text has another form, as an error message does.
function logOf(text) {
  const match = text.match(/^(?:snapshot (\d+) )?\[(.*)\](?:, db at (\d+))?$/);
  if (!match) return null;

  const [, snapshot = 0, entries, database = Infinity] = match;
  return {
    snapshot: Number(snapshot),
    entries: entries.split(" ").filter(Boolean),
    database: Number(database),
  };
}

function lookOf(file, isUnsynced, syncedLook = "disk") {
  if (file.gone) return "gone";
  return isUnsynced ? "memory" : syncedLook;
}

/** @param {import("../pane.js").DrawingProps<Directory>} props */
export function Drawing({ state, states, step, width, height, mark, say, go }) {
  const view = layout(state, states, width, height);
  const shared = { state, view, mark, say };
  const powerCut =
    mark === "worst"
      ? html`<${WorstCase} ...${shared} />`
      : html`<g class="power-cut"><${PowerCut} step=${step} go=${go} ...${shared} /></g>`;

  return html`
    ${view.hasAxis && html`<${Axis} ...${shared} />`}
    <${Directories} ...${shared} />
    ${view.rows.map((file, row) => html`<${File} ...${{ file, row }} ...${shared} />`)}
    ${state.call ? powerCut : state.found && html`<${Result} ...${shared} />`}
  `;
}

function layout(state, states, width, height) {
  const wide = width >= 640 && height >= 330;
  const hasAxis = !state.call || filesIn(state, "snap").length > 0;

  // The frames with a power cut share one layout, and the other frames share another.
  const numbered = states.map((other, step) => ({ ...other, step }));
  const alike = numbered.filter(other => Boolean(other.call) === Boolean(state.call));
  const files = alike.flatMap(rowsOf);
  const calls = state.call ? alike : [];
  const outcomes = unique(calls.flatMap(call => call.found.map(outcome => outcome.text)));

  // From left to right, a row has its directory, its name, its lock and its content.
  const nameX = wide ? 84 : 0;
  const nameWidth = 7.8 * Math.max(...files.map(file => nameOf(file).length)) + (wide ? 18 : 6);
  const left = nameX + nameWidth + (wide ? 30 : 20);
  const columns = Math.max(...files.map(reachOf)) + 1; // The last column is for unused space.
  const columnWidth = (width - left) / columns;

  // The rows share the height that remains. A result gets extra room, because it may be a long error.
  const top = wide ? 44 : 36;
  const callsHeight = wide ? 104 : 64;
  const rows = rowsOf(state);
  const fileRows = state.call ? Math.max(...calls.map(call => rowsOf(call).length)) : rows.length;
  const resultHeight = alike.some(other => other.found) ? 80 : 0;
  const room = height - top - (state.call ? callsHeight : resultHeight);
  const rowHeight = Math.min(wide ? 96 : 44, room / (fileRows + outcomes.length));
  const rowY = row => top + row * rowHeight;
  const footerY = rowY(fileRows);

  const callsX = wide ? 108 : 0;
  const callWidth = (width - callsX - 10) / calls.length;

  return {
    wide,
    hasAxis,
    width,
    top,
    nameX,
    nameWidth,
    left,
    columns,
    // span returns the extent of the columns from one index to another, including both.
    span: (first, last) => ({
      x: left + (first - 1) * columnWidth,
      width: (last - first + 1) * columnWidth - (wide ? 5 : 2),
    }),
    entryLabel: text => (hasAxis && columnWidth < 50 ? String(indexOf(text)) : text),
    rows,
    rowY,
    boxHeight: Math.min(rowHeight * 0.76, 52),
    footerY,
    callWidth,
    stops: calls.map((call, i) => ({ ...call, x: callsX + (i + 1) * callWidth })),
    outcomes,
    outcomeY: i => footerY + callsHeight + i * rowHeight,
  };
}

// Box draws a box with the first of the labels that fits, and a halo if the box is highlighted.
function Box(props) {
  const { labels = [], width, isMarked } = props;
  const text = labels.find(label => widthOf(label) <= width - 2);
  const motion = thing(`halo ${labels[0]}`, { fleeting: true });

  return html`
    ${isMarked && html`<rect class="marked" ...${grown(props, 5)} rx="8" ...${motion} />`}
    <${Tile} text=${text} font="strong" rx="4" ...${props} />
  `;
}

// Bar draws a Box with the first label that fits either inside the box or to its right. If none
// fits, the last label goes to the left of the box.
function Bar({ labels, view, ...box }) {
  const { x, y = 0, width } = box;
  const height = view.boxHeight;
  const roomAfter = view.width - x - width - 8;
  const label =
    labels.find(text => widthOf(text) + 12 <= Math.max(width, roomAfter)) ?? labels.at(-1);
  if (widthOf(label) + 4 <= width)
    return html`<${Box} labels=${[label]} height=${height} ...${box} />`;

  const place =
    widthOf(label) <= roomAfter
      ? { x: x + width + 8, class: "soft clear" }
      : { x: x - 8, class: "soft clear end" };
  return html`
    <${Box} height=${height} ...${box}>
      <text y=${y + height / 2 + 4.5} ...${place}>${label}</text>
    <//>
  `;
}

// Axis labels each column with its log index. It also draws a legend for the padlock, which means a
// locked file, and for the diamond, which means a snapshot record.
function Axis({ view, say }) {
  const y = view.top - 8;
  const diamondX = view.width - widthOf(say("snapshot record"), 6.4) - 12;
  const lockX = diamondX - widthOf(say("locked")) - 36;

  function drawColumn(index) {
    const { x, width } = view.span(index, index);
    return html`
      <path class="grid" d="M${x + width / 2} ${view.top}V${view.footerY}" />
      <text x=${x + width / 2} y=${y} class="mid axis">${index}</text>
    `;
  }

  return html`
    <${Lock} x=${lockX} y=${6} />
    <text x=${lockX + 15} y="11" class="axis file-lock">${say("locked")}</text>
    <${Diamond} x=${diamondX} y=${7} look="committed" />
    <text x=${diamondX + 11} y="11" class="axis snap-record">${say("snapshot record")}</text>
    <text x=${view.left - 8} y=${y} class="end axis">${say("index")}</text>
    ${range(1, view.columns - 1).map(drawColumn)}
  `;
}

function Lock({ x, y, ...rest }) {
  return html`<path
    class="drawn file-lock"
    d="M${x} ${y - 1}h10v8h-10zm2 0v-3a3 3 0 0 1 6 0v3"
    ...${rest}
  />`;
}

function Diamond({ x, y, look, isMarked, motion }) {
  return html`
    ${isMarked && html`<circle class="marked" cx=${x} cy=${y} r="10" />`}
    <g class="${look} t0 snap-record" ...${motion}><path d="M${x} ${y - 7}l6 7l-6 7l-6 -7z" /></g>
  `;
}

// Directories draws each directory's name next to its first file. A phone shows the name above the
// files instead, or omits it if the axis takes up that space.
function Directories({ state, view, mark, say }) {
  const { wide, rows } = view;
  const log = state.files.find(file => file.path.startsWith("wal"));
  if (!log) return html`<text y=${view.top + 20} class="faint">${say("absent")}</text>`;
  if (!wide && view.hasAxis) return null;

  function drawDirectory(directory, row) {
    const place = wide ? { y: view.rowY(row), height: view.boxHeight } : { y: 4, height: 24 };
    return html`<${Name} file=${directory} x=${0} width=${74} mark=${mark} ...${place} />`;
  }

  const snap = state.files.find(file => file.path === "snap/");
  const snapRow = rows.findIndex(file => file.path.startsWith("snap"));
  const backupRow = rows.findIndex(file => file.path.startsWith("/"));
  const backupY = view.rowY(backupRow) + view.boxHeight / 2 + 4.5;
  return html`
    ${drawDirectory(log, 0)}
    <g class="snap-files">${snapRow >= 0 && drawDirectory(snap, snapRow)}</g>
    ${backupRow >= 0 && html`<text y=${backupY} class="soft">${say("outside")}</text>`}
    ${
      !view.hasAxis &&
      html`<text x=${view.width} y=${view.top - 14} class="end axis">${say("dashed")}</text>`
    }
  `;
}

// Name draws the name of a file or directory in a box. The style of the box shows whether the name
// is on disk. It is not if file.unnamed is set, which means that the directory entry is unsynced.
function Name({ file, mark, ...box }) {
  const look = lookOf(file, file.unnamed, "neutral") + " t0";
  const labels = [nameOf(file) || file.path];
  return html`<${Box}
    font="mono strong"
    isMarked=${mark === file.path}
    ...${{ look, labels }}
    ...${box}
  />`;
}

// File draws the row of one file: its name, a padlock if it is locked, and its contents.
function File(props) {
  const { file, row, view, mark } = props;
  const { nameX: x, nameWidth: width, boxHeight: height } = view;
  const lock = { x: (x + width + view.left) / 2 - 5, y: height / 2 };
  const isSegment = file.path.startsWith("wal");

  return html`
    <g
      class=${classes(!isSegment && "snap-files")}
      transform="translate(0 ${view.rowY(row)})"
      data-file=${file.path}
    >
      <${Name} ...${{ file, mark, x, width, height }} motion=${thing("name " + file.path)} />
      ${
        file.locked &&
        html`<${Lock} ...${lock} ...${thing("lock " + row, { from: "name " + file.path })} />`
      }
      ${file.path.endsWith(".broken") && html`<${Cross} x=${lock.x + 5} y=${lock.y} />`}
      <${isSegment ? Segment : Snapshot} ...${props} />
    </g>
  `;
}

// placeRecords returns the records of a segment, each with its x and width. If the rows share an
// axis of log indexes, records without an index are left out.
function placeRecords(file, view) {
  const records = recordsOf(file).map((text, position) => ({
    text,
    position,
    index: indexOf(text),
  }));
  if (view.hasAxis) {
    return records
      .filter(({ index }) => index > 0)
      .map(record => ({ ...record, ...view.span(record.index, record.index) }));
  }

  // If the row is too short for every label, the records other than entries shrink to ticks.
  const room = view.width - view.left;
  const padding = Math.max(7, (room - 420) / 10);
  const fullWidth = ({ text }) => widthOf(text) + padding;
  const isCrowded = sum(records.map(fullWidth)) > room;
  const widths = records.map(record =>
    isCrowded && !isEntry(record.text) ? 12 : fullWidth(record),
  );
  return records.map((record, i) => ({
    ...record,
    x: view.left + sum(widths.slice(0, i)),
    width: widths[i] - 3,
  }));
}

// Segment draws the records of a WAL file and its unused space. A new record is animated from the
// handle to its place, because the handle is at the call that writes the record.
function Segment({ file, row, state, view, mark, say }) {
  const height = view.boxHeight;
  const records = placeRecords(file, view);
  const end = Math.max(view.left, ...records.map(({ x, width }) => x + width + 4));
  const isDiamond = ({ text }) => view.hasAxis && !isEntry(text);

  function drawRecord(record) {
    const { text, position, index, x, width } = record;
    const isUnsynced = position >= (file.synced ?? 0);
    const name = index > 0 ? text : `record ${position} of ${row}`;
    const shared = {
      isMarked: text === mark,
      motion: thing(name, state.call && { from: "handle" }),
    };
    if (isDiamond(record)) {
      const look = lookOf(file, isUnsynced, "committed");
      const followsEntry = records.some(other => isEntry(other.text) && other.index === index);
      const y = followsEntry ? height + 2 : height / 2; // Keep clear of the entry's label.
      return html`<${Diamond} x=${x + width + 2} y=${y} look=${look} ...${shared} />`;
    }

    const look = classes(lookOf(file, isUnsynced, isEntry(text) ? "disk" : "neutral"), hueOf(text));
    const words = isEntry(text)
      ? { labels: [view.entryLabel(text)] }
      : { labels: [text], font: "axis" };
    return html`<${Box} ...${{ x, width, height, look }} ...${words} ...${shared} />`;
  }

  const zeros = { x: end, width: view.width - end, height, labels: [say("zeros")], font: "" };
  const lineEnd = file.gone ? records[0].x : end - 4;
  const hasZeros = file.zeros && !file.gone && zeros.width > 0;
  const note = file.gone ? say("gone") : records.length === 0 && say("empty");
  return html`
    ${view.hasAxis && html`<path class="thin" d="M${view.left} ${height / 2}H${lineEnd}" />`}
    ${
      hasZeros
        ? html`<${Box}
            look="gone"
            ...${zeros}
            motion=${thing("zeros " + row, { grows: "right" })}
          />`
        : note && html`<text x=${end + 2} y=${height / 2 + 4.5} class="axis clear">${note}</text>`
    }
    ${records.sort(ascending(isDiamond)).map(drawRecord)}
  `;
}

// kindOf returns the kind of a file outside the WAL, such as "snap" or "backup". Passing the kind
// to say() gives the file's description in the reader's language.
function kindOf({ path, gone }) {
  if (gone) return "gone";
  if (path.startsWith("/")) return "backup";
  return path.endsWith(".snap.db") ? "received" : path.split(/[./]/).at(-1);
}

// labelsOf returns descriptions of what a file holds, from the longest to the shortest.
function labelsOf(file, say) {
  const kind = kindOf(file);
  if (kind === "snap") return [say(kind, say("no keys")), say("no keys")];
  if (file.gone || !file.applied) return [say(kind)];

  const keys = say("keys", file.applied);
  return [say(kind, keys), keys, say("has keys")];
}

// Snapshot draws a snapshot, a database or a backup as a bar over the log indexes that it covers.
// The animation identifies the bar by the file's content and not by its path, so the bar slides to
// another row when the file is renamed.
function Snapshot({ file, view, say }) {
  const kind = kindOf(file);
  const reach = reachOf(file);
  const labels = labelsOf(file, say);
  const look =
    kind === "broken" ? "gone" : lookOf(file, file.unsynced, file.applied ? "disk" : "neutral");

  const name = `${file.applied ? "database" : "snapshot"} ${reach}`;
  const motion =
    kind === "backup" ? thing("backup", { from: name }) : thing(name, { grows: "right" });
  return html`<${Bar}
    look="${look} t0"
    font=""
    ...${{ labels, view, motion }}
    ...${view.span(1, reach)}
  />`;
}

// Result draws what reading the files returns: either an error, or a log under the files' columns.
function Result({ state, view, say }) {
  const [{ text, wrong }] = state.found;
  const log = logOf(text);
  const y = view.footerY + (view.wide ? 20 : 22);
  const nameY = view.wide ? y + view.boxHeight / 2 + 4.5 : y - 6;
  const errorX = view.wide ? view.left : 0;
  const error = {
    x: errorX + 22,
    y,
    width: view.width - errorX - 22,
    height: Math.max(view.boxHeight, view.wide ? 38 : 50),
  };

  return html`
    <${Part}
      y=${nameY}
      name=${state.asked ?? say("restart")}
      rule=${view.footerY}
      width=${view.width}
    />
    ${
      log
        ? html`<${RecoveredLog} ...${{ log, wrong, y, view, say }} />`
        : html`
            <${Cross} x=${errorX + 7} y=${y + error.height / 2} />
            <foreignObject ...${error}><p class="note fault">${text}</p></foreignObject>
          `
    }
  `;
}

// RecoveredLog draws the snapshot and the entries that were read, each of which moves down from its
// file. If wrong is set, it also flags the indexes that are in the files but were not recovered.
function RecoveredLog({ log, wrong, y, view, say }) {
  const { snapshot, database, entries } = log;
  const row = { y, height: view.boxHeight };
  const kind = database < snapshot ? "database" : "snapshot";
  const reach = Math.min(snapshot, database);
  const lastFound = Math.max(reach, ...entries.map(indexOf));
  const hole = view.span(lastFound + 1, Math.max(...view.rows.map(reachOf)));

  function drawPart(source, first, last, label) {
    const labels = [label, String(last)];
    const motion = thing("found " + source, { from: source, turn: 1 });
    return html`<${Box}
      look="disk ${hueOf(source)}"
      ...${{ labels, motion }}
      ...${view.span(first, last)}
      ...${row}
    />`;
  }

  return html`
    ${reach > 0 && drawPart(`${kind} ${reach}`, 1, reach, say(kind, reach))}
    ${entries.map(text => drawPart(text, indexOf(text), indexOf(text), view.entryLabel(text)))}
    ${
      wrong &&
      html`<${Box} look="missing" labels=${["✕ " + say("wrong"), "✕"]} ...${hole} ...${row} />`
    }
  `;
}

// PowerCut draws the calls to the disk from left to right, and under them a bar for each outcome.
// The handle can stop at each call in view.stops. A vertical line from the handle crosses the bars
// of the outcomes that are possible if the power fails after that call.
function PowerCut({ state, step, view, say, go }) {
  const { wide, stops, width, callWidth, footerY: y } = view;
  const centers = stops.map(stop => ({ ...stop, x: stop.x - callWidth / 2 }));
  const { x } = centers.find(stop => stop.step === step);
  const dashY = y + (wide ? 48 : 37);
  const bottom = view.outcomeY(view.outcomes.length - 1) + view.boxHeight + 4;
  const headingY = view.outcomeY(0) + (wide ? view.boxHeight / 2 + 4.5 : -6);

  function drawCall(stop, i) {
    const dash = { x: stop.x - callWidth / 2 + 2, y: dashY, width: callWidth - 4, height: 5 };
    const nameY = dashY + (callWidth < 80 && i % 2 ? 40 : 23); // Crowded names use two lines.
    const nameLook = stop.step === step ? "strong" : "axis";
    return html`
      <g class="${stop.step <= step ? "committed" : "gone"} t0"><rect ...${dash} rx="2" /></g>
      ${
        wide && html`<text x=${stop.x} y=${nameY} class="mid clear ${nameLook}">${stop.call}</text>`
      }
    `;
  }

  const handle = {
    x,
    y: y + (wide ? 24 : 17),
    bottom,
    label: say("cut", state.call),
    stops: centers,
  };
  return html`
    <${Handle} ...${handle} ...${{ width, step, go }} />
    ${wide && html`<${Part} y=${dashY + 8} name=${say("calls")} rule=${y} width=${width} />`}
    ${centers.map(drawCall)}
    <text y=${headingY} class="strong clear">${say("restart")}</text>
    ${view.outcomes.map(
      (text, i) => html`<${Possibility} y=${view.outcomeY(i)} ...${{ text, state, view, say }} />`,
    )}
  `;
}

// WorstCase draws the least that a restart may find if the power fails after the current call.
function WorstCase({ state: { found }, view, say }) {
  const { text, wrong } = found.find(outcome => outcome.wrong) ?? found[0];
  const { width, footerY: y } = view;
  const box = { x: 4, y: y + 44, width: width - 8, height: 40 };
  const log = describe(text, say);
  const label = wrong ? "✕ " + say("forgets", log) : log;
  return html`
    <${Part} y=${y + 32} name=${say("restart")} rule=${y + 8} width=${width} />
    <${Box} labels=${[label]} look=${wrong ? "missing" : "disk t0"} isMarked ...${box} />
  `;
}

// describe puts an outcome into words.
function describe(text, say) {
  const log = logOf(text);
  if (!log) return say(text) ?? text;
  if (log.entries.length === 0) return say("nothing");

  const [first, ...others] = log.entries.map(indexOf);
  const entries = others.length > 0 ? say("entries", first, others.at(-1)) : say("entry", first);
  return log.snapshot ? `${say("snapshot", log.snapshot)} + ${entries}` : entries;
}

// Possibility draws one outcome as a bar. The bar spans every call after which a power failure can
// lead to that outcome.
function Possibility({ text, y, state, view, say }) {
  const outcomeIn = ({ found }) => found.find(outcome => outcome.text === text);
  const stops = view.stops.filter(outcomeIn);
  const x = stops[0].x - view.callWidth + 2;
  const width = stops.at(-1).x - x - 2;

  const label = describe(text, say);
  const style = outcomeIn(state) ? { look: "disk t0" } : { look: "neutral", font: "soft" };
  const firstWrong = stops.find(stop => outcomeIn(stop).wrong);
  if (!firstWrong)
    return html`<${Bar} labels=${[label]} ...${{ x, y, width, view }} ...${style} />`;

  // This outcome loses data, which is harmless until Save returns. So only the end of its bar is
  // red.
  const harmX = firstWrong.x - view.callWidth + 2;
  const row = { y, height: view.boxHeight };
  const harm = { x: harmX, width: x + width - harmX, labels: ["✕"] };
  const labels = outcomeIn(state)?.wrong ? [say("forgets", label) + " →", label] : [label];
  return html`
    <${Box} x=${x} width=${harmX - x} labels=${labels} ...${row} ...${style} />
    <${Box} look="missing" ...${harm} ...${row} />
  `;
}
