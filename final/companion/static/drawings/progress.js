// This drawing shows a cluster that runs on the raft library. From left to right, it has the ring
// of nodes, their logs, and a table with a row per node, which usually holds the leader's Progress.
// Below them are the messages that have just arrived and those that are still in the network. A
// phone has no ring, and shows the table below the logs.
//
// A mark is a list of words, each of which is a node ("S3"), an index ("4"), a column of the table
// ("next"), or one of the lists "arrived" and "waiting". Together with an index or a column, the
// nodes select the rows to highlight. Without a mark, the cells that just changed are highlighted.

import { html } from "../vendor/preact-htm.js";
import { Cross, fit, hue, range, sum } from "../draw.js";
import { Logs, logsHeadingHeight } from "../logs.js";
import { Ring } from "../ring.js";

/**
 * The state of a frame. See overview in ch03-etcdraft/demo/script/cluster_picture.go. A message is
 * a line of text whose first and third words are its sender and its receiver.
 *
 * @typedef {object} Overview
 * @property {string[]} columns
 * @property {NodeRow[]} rows
 * @property {number} leader The row of the newest leader, or -1 if there is none.
 * @property {string[]} [waiting] The messages in the network.
 * @property {string[]} [arrived] The messages delivered since the previous frame.
 * @property {string[]} [lost]
 *
 * @typedef {object} NodeRow
 * @property {string} name
 * @property {import("../draw.js").Role} role
 * @property {number} term
 * @property {number} snapshot The last compacted index.
 * @property {[index: number, term: number, text: string][]} log
 * @property {number} commit
 * @property {number} [unstable] The first unstable index, if there is one.
 * @property {string[]} cells One text per column.
 * @property {[string, number]} [answered] The last read answered in this step, and its index.
 * @property {boolean} [cut] Whether the node is cut off from the others.
 * @property {boolean} [broken]
 * @property {string} [fault] A key for say that explains what is broken, if no cell shows it.
 */

const columnWidths = {
  state: 80,
  match: 54,
  next: 52,
  inflights: 84,
  vote: 76,
  lead: 76,
  voters: 128,
  reads: 204,
};

// These are names from the code, so they are not translated.
const fieldNames = { state: "State", match: "Match", next: "Next", inflights: "Inflights" };
const roleNames = {
  leader: "Leader",
  follower: "Follower",
  candidate: "Candidate",
  "pre-candidate": "PreCandidate",
  learner: "Learner",
};

const widthOfColumns = columns => sum(columns.map(column => columnWidths[column]));

/** @param {import("../pane.js").DrawingProps<Overview>} props */
export function Drawing({ state, frames, step, width, height, mark, say }) {
  const view = layout(state, frames, width, height);
  const marks = parseMark(mark, state, frames[step - 1]?.state);
  const shared = { state, view, marks, say };

  if (!view.wide) {
    return html`
      <${NodeLogs} ...${shared} />
      <g transform="translate(0 ${view.footerY})"><${PhoneFooter} ...${shared} /></g>
    `;
  }
  return html`
    <${Network} ...${shared} />
    <${Headings} ...${shared} />
    <${NodeLogs} ...${shared} />
    <g transform="translate(${view.tableX} ${view.top})">
      <${Table} rowY=${view.rowY} ...${shared} />
    </g>
    <${MessageLists} ...${shared} />
  `;
}

function layout(state, frames, width, height) {
  const wide = width >= 600;
  const rowCount = state.rows.length;
  const tableWidth = widthOfColumns(state.columns);
  const ringWidth = wide ? Math.min(230, width * 0.23) : 0;

  const top = wide ? 22 : 0;
  const phoneRowHeight = rowCount > 3 ? 27 : 34;
  const bottom = wide ? height - 104 : logsHeadingHeight + rowCount * phoneRowHeight;
  const logsHeight = Math.min(bottom - top, logsHeadingHeight + rowCount * 84);
  const rowHeight = (logsHeight - logsHeadingHeight) / rowCount;

  // Make room for the longest log of any frame, so that each index keeps its column.
  const allRows = frames.flatMap(frame => frame.state.rows);
  const indexCount = Math.max(4, ...allRows.map(row => row.snapshot + row.log.length));
  const namesWidth = wide ? 104 : 36;
  const logsWidth = width - ringWidth - (wide ? tableWidth + 20 : 12);

  return {
    wide,
    width,
    top,
    ringWidth,
    namesWidth,
    logsWidth,
    logsHeight,
    indexCount,
    indexWidth: Math.min(88, (logsWidth - namesWidth) / indexCount),
    rowHeight,
    rowY: i => logsHeadingHeight + (i + 0.5) * rowHeight,
    tableX: width - tableWidth,
    tableWidth,
    footerY: bottom + 8,
    footerHeight: height - bottom - 8,
  };
}

// parseMark works out what to highlight. The previous state is undefined in the first frame.
function parseMark(mark, { rows, columns }, previous) {
  const words = mark?.split(" ") ?? [];
  const allRows = range(0, rows.length);
  const namedRows = allRows.filter(i => words.includes(rows[i].name));
  const selectedRows = namedRows.length > 0 ? namedRows : allRows;
  const index = words.map(Number).find(Boolean);
  const namesColumn = words.some(word => columns.includes(word));

  function hasCell(row, column) {
    if (mark) return words.includes(columns[column]) && selectedRows.includes(row);
    const before = previous?.rows[row]?.cells[column];
    return before !== undefined && before !== rows[row].cells[column];
  }

  return {
    nodes: index || namesColumn ? [] : namedRows,
    entries: index && { index, rows: selectedRows },
    hasCell,
    hasList: name => words.includes(name),
  };
}

// Network draws the ring, with at most one arrow from one node to another. The arrow is the first
// message that is waiting, or else one that has just arrived.
function Network({ state, view, marks }) {
  const { rows, waiting = [], arrived = [], lost = [] } = state;

  function endsOf(line) {
    const [sender, , receiver] = line.split(" ");
    return [sender, receiver].map(name => rows.findIndex(row => row.name === name));
  }

  const messages = [];
  function addMessage(line, at) {
    const [from, to] = endsOf(line);
    const key = `${from} ${to}`;
    if (messages.some(message => message.key === key)) return;
    const term = Number(line.match(/Term:(\d+)/)[1]);
    messages.push({ key, from, to, at, term, label: line, reply: line.includes("Resp ") });
  }
  for (const line of waiting) addMessage(line, 0.4);
  for (const line of arrived) addMessage(line, 1);

  const cuts = [];
  for (let i = 0; i < rows.length; i++) {
    for (let j = i + 1; j < rows.length; j++) {
      if (rows[i].cut || rows[j].cut) cuts.push([i, j]);
    }
  }
  cuts.push(...lost.map(endsOf));

  const nodes = rows.map((row, i) => ({ ...row, marked: marks.nodes.includes(i) }));
  const height = Math.min(view.logsHeight, 199); // Below 200, Ring draws small nodes.
  return html`
    <g transform="translate(0 ${view.top + (view.logsHeight - height) / 2})">
      <${Ring} width=${view.ringWidth} ...${{ nodes, messages, cuts, height }} />
    </g>
  `;
}

// Headings titles the logs and the table, and says whose view the table shows.
function Headings({ state, view, say }) {
  const { columns } = state;
  const leader = state.rows[state.leader];
  let title = say("own");
  if (columns[0] === "state") title = say("progress", leader?.name ?? "");
  else if (columns.includes("match")) title = "";

  const matchNote = columns.at(-1) === "match" && leader && say("at", leader.name);
  const matchX = view.width - columnWidths.match;
  return html`
    <text x=${view.ringWidth + view.namesWidth} y="12" class="strong">${say("logs")}</text>
    <text x=${view.tableX} y="12" class="strong">${title}</text>
    ${matchNote && html`<text x=${matchX} y="19" class="faint">${matchNote}</text>`}
  `;
}

function durabilityOf(index, row) {
  if (index >= row.unstable) return "memory";
  return index <= row.commit ? "committed" : "disk";
}

// NodeLogs draws the logs. Below each follower's log are the leader's Match and Next for it.
function NodeLogs({ state, view, marks, say }) {
  const { rows, columns } = state;
  const leader = rows[state.leader];
  const progressOf = (i, column) =>
    i !== state.leader && Number(rows[i].cells[columns.indexOf(column)]);

  // If there is room, a fault is explained below the log, which replaces the cross after it.
  const explainsFault = row => view.wide && view.rowHeight >= 66 && row.fault;
  const showsOnlyTerms = view.indexWidth < 38 || view.rowHeight < 42;

  const logs = rows.map((row, i) => ({
    ...row,
    broken: row.broken && !explainsFault(row),
    note: view.wide && roleNames[row.role],
    match: progressOf(i, "match"),
    matchTerm: leader?.term,
    entries: row.log.map(([index, term, text]) => ({
      index,
      term,
      text,
      plain: showsOnlyTerms && "t" + term,
      state: durabilityOf(index, row),
    })),
  }));
  const geometry = {
    width: view.logsWidth,
    height: view.logsHeight,
    left: view.namesWidth,
    narrowest: 20,
    atLeast: view.indexCount,
  };

  function drawFault(row, i) {
    if (!explainsFault(row)) return null;
    const x = view.namesWidth + 6;
    const y = view.rowY(i) + 31;
    return html`
      <${Cross} x=${x} y=${y} r=${5} />
      <text x=${x + 12} y=${y + 5} class="bad">${row.name} ${say(row.fault)}</text>
    `;
  }

  function drawNext(row, i) {
    const next = progressOf(i, "next");
    if (!next) return null;
    const center = (next - 0.5) * view.indexWidth - 5;
    const x = view.namesWidth + Math.min(center, view.indexCount * view.indexWidth);
    const y = view.rowY(i) + Math.min(18, view.rowHeight / 2 - 5) + 2;
    const triangle = `M${x} ${y}l4 6h-8z`;
    return html`<path class="head ${hue(leader.term)}" data-next=${row.name} d=${triangle} />`;
  }

  return html`
    <g transform="translate(${view.ringWidth} ${view.top})">
      <${Logs} rows=${logs} marked=${marks.entries} ...${geometry} />
      ${rows.map(drawFault)} ${rows.map(drawNext)}
    </g>
  `;
}

// Table draws the columns. The headings Match and Next repeat the symbols used in the logs.
function Table({ state, view: { wide }, marks, rowY, scale = 1, say }) {
  const { rows, columns } = state;
  const color = hue(rows[state.leader]?.term);
  const halfHeight = wide ? 19 : 9;

  return columns.map((column, n) => {
    const x = scale * widthOfColumns(columns.slice(0, n));
    const width = scale * columnWidths[column] - 2;
    const highlight = { x: -5, y: -halfHeight, width, height: 2 * halfHeight, rx: 5 };
    const drawCell = (row, i) => html`
      <g transform="translate(0 ${rowY(i)})">
        ${marks.hasCell(i, n) && html`<rect class="marked" ...${highlight} />`}
        <${Cell} text=${row.cells[n]} ...${{ row, column, wide, say }} />
      </g>
    `;

    return html`
      <g transform="translate(${x})" data-column=${column}>
        <text y=${wide ? 16 : 14} class="faint">${fieldNames[column] ?? say(column)}</text>
        ${wide && column === "match" && html`<path class="match ${color}" d="M1 23h36" />`}
        ${wide && column === "next" && html`<path class="head ${color}" d="M14 21l4 6h-8z" />`}
        ${rows.map(drawCell)}
      </g>
    `;
  });
}

// Cell draws the value of a cell and, except on a phone, a note below it.
function Cell({ text, row, column, wide, say }) {
  if (column === "inflights" && wide) return html`<${Inflights} text=${text} />`;

  const [value, note] = linesOf(text, row, column, say);
  const showsNote = wide && note;
  const look = row.broken && row.answered ? "bad" : "";
  return html`
    <text y=${showsNote ? -2 : 5} class=${look}>${value}</text>
    ${showsNote && html`<text y="14" class="soft">${note}</text>`}
  `;
}

function linesOf(text, row, column, say) {
  if (column === "state") return text.split(" ");

  const lines = [];
  if (text) lines.push(column === "reads" ? say("waits", text.replace(/\S+/g, '"$&"')) : text);
  if (row.answered) lines.push(say("answered", ...row.answered));
  return lines;
}

// Inflights draws a small box for each index in the text.
function Inflights({ text }) {
  if (!text) return null;
  return text.split(" ").map(
    (index, i) => html`
      <g transform="translate(${24 * i})">
        <rect class="record" y="-11" width="21" height="22" rx="4" />
        <text x="10.5" y="5" class="mid">${index}</text>
      </g>
    `,
  );
}

// MessageLists draws this step's messages on the left, and those in the network on the right.
function MessageLists({ state, view, marks, say }) {
  const { arrived = [], lost = [], waiting = [] } = state;
  const finished = [...arrived, ...lost.map(line => "✕ " + line)];
  const title = say(lost.length > 0 && arrived.length === 0 ? "lost" : "arrived");
  const shared = { view, marks, say };

  return html`
    <g transform="translate(0 ${view.footerY})">
      <path class="grid" d="M0 0H${view.width}" />
      <${MessageList} name="arrived" x=${0} title=${title} lines=${finished} ...${shared} />
      <${MessageList}
        name="waiting"
        x=${view.width / 2 + 8}
        title=${say("waiting")}
        lines=${waiting}
        ...${shared}
      />
    </g>
  `;
}

function MessageList({ name, x, title, lines, view, marks, say }) {
  const maxLines = 4;
  const lineHeight = 17;
  const shown = lines.slice(0, maxLines);
  const height = shown.length * lineHeight + 3;
  const highlight = { x: -5, y: 27, width: view.width / 2 - 4, height, rx: 5 };

  function drawLine(line, i) {
    const standsForRest = i === maxLines - 1 && lines.length > maxLines;
    const text = standsForRest ? say("more", lines.length - i) : fit(line, view.width * 0.55);
    const look = line.startsWith("✕") ? "bad" : "soft";
    return html`<text y=${41 + i * lineHeight} class=${look}>${text}</text>`;
  }

  return html`
    <g transform="translate(${x})" data-list=${name}>
      ${marks.hasList(name) && html`<rect class="marked" ...${highlight} />`}
      <text y="20" class=${lines.length > 0 ? "strong" : "faint"}>${title}</text>
      ${shown.map(drawLine)}
    </g>
  `;
}

function describe(row) {
  const role = roleNames[row.role].replace("Candidate", "Cand.");
  return `${row.name} ${role} t${row.term}${row.cut ? " ✕" : ""}`;
}

// PhoneFooter goes below the logs on a phone. It draws the roles, the table and one message, as far
// as there is room. If even the table does not fit, it only names the leaders.
function PhoneFooter({ state, view, marks, say }) {
  const lineHeight = 18;
  const rolesWidth = 116;
  const rowY = i => 29 + i * lineHeight;
  const tableBottom = rowY(state.rows.length) - lineHeight / 2;

  if (tableBottom > view.footerHeight) {
    const leaders = state.rows.filter(row => row.role === "leader");
    return leaders.map((row, i) => {
      const look = row.broken ? "bad" : "soft";
      return html`<text y=${16 + i * lineHeight} class=${look}>${describe(row)}</text>`;
    });
  }

  function drawRole(row, i) {
    const highlight = { x: -4, y: rowY(i) - lineHeight / 2, width: rolesWidth, height: lineHeight };
    return html`
      ${marks.nodes.includes(i) && html`<rect class="marked" ...${highlight} rx="4" />`}
      <text y=${rowY(i) + 5} class=${row.broken || row.cut ? "bad" : "soft"}>${describe(row)}</text>
    `;
  }

  const scale = Math.min(1, (view.width - rolesWidth) / view.tableWidth);
  const showsWaiting = marks.hasList("waiting") || !state.arrived;
  const line = (showsWaiting ? state.waiting?.at(-1) : state.arrived[0]) ?? "";
  const message = fit(line.replace(/ Term:\d+/, ""), view.width * 1.12);
  const messageFits = tableBottom + 26 <= view.footerHeight;

  return html`
    ${state.rows.map(drawRole)}
    <g transform="translate(${rolesWidth + 4})">
      <${Table} ...${{ state, view, marks, rowY, scale, say }} />
    </g>
    ${messageFits && html`<text y=${tableBottom + 22} class="soft">${message}</text>`}
  `;
}
