// This module draws the logs of several nodes, with a row for each node and a column for each
// index. An entry is normally a box with a label. When there is too little room, old entries are
// drawn as ticks, which are thin bars without a label.

import { html } from "./vendor/preact-htm.js";
import { Cross, Drum, clamp, classes, fit, hue, range } from "./draw.js";
import { thing } from "./motion.js";

/**
 * @typedef {object} LogRow
 * @property {string} name
 * @property {string} [id] Replaces the name in entryName, if a picture shows a node twice.
 * @property {LogEntry[]} entries Entries with consecutive indexes.
 * @property {string} [note] A word to show below the name.
 * @property {boolean} [down]
 * @property {number} [snapshot] The last compacted index.
 * @property {string} [snapshotText] The label of the snapshot.
 * @property {number} [commit] The commit index, which is drawn as a bar after that entry.
 * @property {number} [match] The leader's matchIndex for this node, which underlines the log.
 * @property {number} [matchTerm] The term of that leader.
 * @property {string} [remark] A few words to show after the log if there is room.
 * @property {boolean} [broken] Whether to draw a cross after the log.
 */

/**
 * @typedef {object} LogEntry
 * @property {number} index
 * @property {number} term
 * @property {"memory"|"disk"|"committed"} state
 * @property {string} [text]
 * @property {string} [plain] A text to show instead of both the term and the text.
 * @property {object} [motion] Options for motion.js. By default, a new entry grows in its place.
 */

// logsHeadingHeight is the height of the line of indexes above the first log.
export const logsHeadingHeight = 24;

// entryName returns the name that identifies a log entry in animations (see motion.js). The
// parameter "name" is the name of the node whose log holds the entry.
export const entryName = (name, entry) => `entry ${name} ${entry.index}/t${entry.term}`;

// tickWidth is the width of a column of ticks.
export const tickWidth = 12;

/**
 * Logs draws one log per row, below a line of indexes. The rows share the remaining height equally.
 *
 * @param {object} props
 * @param {LogRow[]} props.rows
 * @param {number} props.width
 * @param {number} props.height
 * @param {number} [props.left] The width reserved for the names.
 * @param {string} [props.corner] The heading above the names.
 * @param {number} [props.narrowest] The minimum width of a column of boxes.
 * @param {number} [props.widest] The maximum width of such a column.
 * @param {number} [props.tallest] The maximum height of a box.
 * @param {number} [props.ticksUpTo] The last index that is a tick even if there is room for a box.
 * @param {number} [props.atLeast] The minimum number of columns.
 * @param {{index: number, rows?: number[]}} [props.marked] The index to highlight, by default in
 *   every row.
 * @param {LogEntry[]} [props.termsOf] A log whose terms label the ticks.
 */
export function Logs(props) {
  const { rows, corner, marked, termsOf } = props;
  const grid = layoutLogs(props);

  return html`
    <g transform="translate(${grid.left})">
      ${marked?.index >= grid.first && html`<${MarkedColumn} ...${{ marked, rows, grid }} />`}
      ${rows.map((row, i) => html`<${LogEnd} row=${row} y=${grid.rowY(i)} grid=${grid} />`)}
      <text x="-14" y="16" class="end faint">${corner}</text>
      ${
        termsOf
          ? html`<${TickTerms} entries=${termsOf} grid=${grid} />`
          : html`<${FirstTickIndex} grid=${grid} />`
      }
      <${BoxIndexes} grid=${grid} markedIndex=${marked?.index} />
      ${rows.map((row, i) => html`<${Log} y=${grid.rowY(i)} ...${{ row, grid }} />`)}
    </g>
  `;
}

// layoutLogs returns the grid of the logs, in which x is 0 at the first column. The newest indexes
// get boxes. If there is not enough room, older ones shrink to ticks and the oldest are omitted.
export function layoutLogs(props) {
  const { rows, width, height, left = 76, narrowest = 66, widest = 88, atLeast = 1 } = props;
  const newest = Math.max(
    atLeast,
    ...rows.map(row => row.entries.at(-1)?.index ?? row.snapshot ?? 0),
  );
  const firstIndexes = rows.map(row => (row.snapshot ? 1 : (row.entries[0]?.index ?? newest)));
  const oldest = Math.min(atLeast > 1 ? 1 : newest, ...firstIndexes);
  const count = newest - oldest + 1;

  const room = width - left;
  let boxCount = count;
  if (count * narrowest > room) {
    const withAllTicks = (room - count * tickWidth) / (narrowest - tickWidth);
    boxCount = Math.max(1, Math.floor(Math.max(withAllTicks, (room * 0.7) / narrowest)));
  }
  boxCount = Math.min(boxCount, newest - (props.ticksUpTo ?? 0));
  const maxTicks = Math.floor((room - boxCount * narrowest) / tickWidth);
  const tickCount = Math.min(count - boxCount, maxTicks);
  const ticksWidth = tickCount * tickWidth;
  const columnWidth = Math.min(Math.max(widest, narrowest), (room - ticksWidth) / (boxCount || 1));

  const firstBox = newest - boxCount + 1;
  const first = firstBox - tickCount;
  const isTick = index => index < firstBox;
  const x = index => {
    const step = isTick(index) ? tickWidth : columnWidth;
    return Math.max(0, ticksWidth + (index - firstBox) * step);
  };

  const rowHeight = (height - logsHeadingHeight) / rows.length;
  const boxWidth = columnWidth - 10;
  return {
    left,
    room,
    oldest,
    first,
    firstBox,
    indexes: range(first, tickCount + boxCount),
    isTick,
    x,
    end: x(newest + 1),
    boxCenter: index => x(index) + boxWidth / 2,
    halfGap: index => (isTick(index) ? 2.5 : 5), // Half of the space between two entries.
    boxWidth,
    boxHeight: clamp(rowHeight - 10, 15, props.tallest ?? 36),
    rowHeight,
    rowY: i => logsHeadingHeight + (i + 0.5) * rowHeight,
  };
}

// MarkedColumn highlights the column of marked.index in the rows that marked.rows lists, or by
// default in all rows. Adjacent rows share a single rectangle.
function MarkedColumn({ marked, rows, grid }) {
  const { index } = marked;
  const markedRows = marked.rows ?? range(0, rows.length);
  const x = grid.x(index) - grid.halfGap(index);
  const width = grid.x(index + 1) - grid.x(index) + (grid.isTick(index) ? 0 : 4);

  const topRows = markedRows.filter(i => !markedRows.includes(i - 1));
  return topRows.map(top => {
    const bottom = markedRows.find(i => i >= top && !markedRows.includes(i + 1));
    const y = grid.rowY(top) - grid.boxHeight / 2 - 7;
    const height = (bottom - top) * grid.rowHeight + grid.boxHeight + 16;
    return html`<rect class="marked" rx="8" ...${{ y, height, x, width }} />`;
  });
}

// LogEnd draws what follows the last column of a row: a cross if row.broken is set, and the text
// row.remark if there is room for it.
function LogEnd({ row, y, grid }) {
  const cross =
    row.broken && html`<${Cross} x=${Math.min(grid.end + 8, grid.room)} y=${y} r=${6} />`;
  const spare = grid.room - grid.end;
  if (!row.remark || spare <= 100) return cross;

  const lastIndex = row.entries.at(-1)?.index ?? grid.oldest - 1;
  const pointer = `M${grid.x(lastIndex + 1) - 2} ${y}H${grid.end + 4}`;
  const indent = row.broken ? 24 : 8;
  const box = { x: grid.end + indent, y: y - 40, width: Math.min(spare - indent, 260), height: 80 };
  return html`
    ${cross || html`<path class="pointer" d=${pointer} />`}
    <foreignObject ...${box}>
      <p class=${classes("note", row.broken && "fault")}>${row.remark}</p>
    </foreignObject>
  `;
}

// TickTerms writes the term above the entries that are drawn as ticks. It labels the first tick of
// each term, unless the term has only one tick and so leaves no room for the label.
function TickTerms({ entries, grid }) {
  return entries.map(({ index, term }, i) => {
    const beginsTerm = index === grid.first || entries[i - 1]?.term !== term;
    const hasRoom = grid.isTick(index + 1) && entries[i + 1]?.term === term;
    if (index < grid.first || !beginsTerm || !hasRoom) return null;

    const ellipsis = index === grid.first && index > 1 && entries[i + 2]?.term === term ? "…" : "";
    return html`<text x=${grid.x(index)} y="16" class="axis">${ellipsis}t${term}</text>`;
  });
}

// FirstTickIndex writes the index above the first entry that is drawn as a tick, provided that the
// ticks together are wide enough for the label.
function FirstTickIndex({ grid }) {
  if (grid.firstBox - grid.first <= 3) return null;
  return html`<text y="16" class="axis">${grid.first > 1 && "… "}${grid.first}</text>`;
}

// BoxIndexes labels each column of boxes with its index.
function BoxIndexes({ grid, markedIndex }) {
  const indexes = grid.indexes.filter(index => !grid.isTick(index));
  return indexes.map(index => {
    const look = index === markedIndex ? "strong" : "faint";
    return html`<text x=${grid.boxCenter(index)} y="16" class="mid ${look}">${index}</text>`;
  });
}

// Log draws one row: the name, the entries, the commit bar, and the matchIndex underline.
function Log({ row, y, grid }) {
  const note = grid.rowHeight >= 36 && row.note;
  const nameLook = row.down ? "faint" : "strong";
  const noteLook = row.down ? "bad" : "soft";

  const after = index => grid.x(index + 1) - grid.halfGap(index);
  const compacted = Math.min(row.snapshot ?? 0, (row.entries[0]?.index ?? Infinity) - 1);

  function drawCommit() {
    const path = `M${after(row.commit)} ${1 - grid.boxHeight / 2}v${grid.boxHeight - 2}`;
    return html`<path class="commit" d=${path} ...${thing(`commit ${row.name}`)} />`;
  }

  function drawMatch() {
    const bar = { x: 1, y: grid.boxHeight / 2 + 4.5, width: after(row.match) - 6, height: 0.1 };
    const motion = thing(`match ${row.name}`, { grows: "right" });
    return html`<rect class="match ${hue(row.matchTerm)}" ...${bar} ...${motion} />`;
  }

  function drawColumn(index) {
    const entry = row.entries[index - row.entries[0]?.index];
    if (entry) {
      const motion = thing(
        entryName(row.id ?? row.name, entry),
        entry.motion ?? { grows: "right" },
      );
      return html`<g key=${index} ...${motion}><${Entry} ...${{ entry, grid }} /></g>`;
    }
    if (grid.isTick(index) || index <= compacted) return null;
    return html`<circle key=${-index} cx=${grid.boxCenter(index)} r="1" class="thin" />`;
  }

  return html`
    <g transform="translate(0 ${y})" data-log=${row.name}>
      <text x="-14" y=${note ? -2 : 5} class="end large ${nameLook}">${row.name}</text>
      ${note && html`<text x="-14" y="14" class="end ${noteLook}">${note}</text>`}
      <g>${grid.indexes.map(drawColumn)}</g>
      ${compacted >= grid.first && html`<${Snapshot} last=${compacted} ...${{ row, grid }} />`}
      ${row.commit >= grid.first && drawCommit()} ${row.match >= grid.first && drawMatch()}
    </g>
  `;
}

// Snapshot draws a single box in the place of the compacted entries, which end at the index "last".
function Snapshot({ row, last, grid }) {
  const width = grid.x(last + 1) - 2 * grid.halfGap(last);
  return html`
    <g class="snapshot" ...${thing(`snapshot ${row.name}`, { grows: "right" })}>
      <rect y=${-grid.boxHeight / 2} width=${width} height=${grid.boxHeight} rx="5" />
      ${width >= 30 && html`<${Drum} x=${15} y=${0} />`}
      <text x="29" y="5">${fit(row.snapshotText ?? "", width - 29)}</text>
    </g>
  `;
}

// Entry draws a log entry as a tick or as a box. A box shows the label entry.plain if there is one,
// and otherwise the entry's term and text.
function Entry({ entry, grid }) {
  const x = grid.x(entry.index);
  const look = `${entry.state} ${hue(entry.term)}`;
  if (grid.isTick(entry.index)) {
    return html`<g class=${look}><rect x=${x} y="-8" width="7" height="16" rx="1.5" /></g>`;
  }

  const { boxWidth: width, boxHeight: height } = grid;
  const box = html`<rect x=${x} y=${-height / 2} width=${width} height=${height} rx="5" />`;
  if (entry.plain) {
    return html`
      <g class=${look}>
        ${box}
        <text x=${x + width / 2} y="4.5" class="mid">${fit(entry.plain, width + 4)}</text>
        <title>t${entry.term} ${entry.text}</title>
      </g>
    `;
  }

  // The text goes to the right of the term if it fits there, and otherwise below it. In a box that
  // is too low for that, the text takes the place of the term, which the color still shows.
  const term = entry.term ? "t" + entry.term : "";
  const text = entry.text ?? "";
  const besideTerm = fit(text, width - 14 - 8 * term.length);
  const isStacked = besideTerm !== text && height >= 26;
  const isAlone = besideTerm !== text && !isStacked && fit(text, width - 2) === text;
  return html`
    <g class=${look}>
      ${box}
      ${!isAlone && html`<text x=${x + 6} y=${isStacked ? -2 : 5} class="strong">${term}</text>`}
      ${
        isStacked || isAlone
          ? html`<text x=${x + 5} y=${isAlone ? 5 : 10}>${fit(text, width - 2)}</text>`
          : html`<text x=${x + width - 6} y="5" class="end mono">${besideTerm}</text>`
      }
      ${text && html`<title>${text}</title>`}
    </g>
  `;
}
