// A cluster of the raft library: its ring, its logs with a table beside them, and its messages. The state is overview in
// ch03-etcdraft/demo/script/cluster_picture.go.
//
// A cue marks nodes (S3), an index (4), columns of the table (next), or the lists arrived and waiting. With an index or a
// column, the nodes say in which rows. Without a cue, the cells that have just changed are marked.

import { html } from "../vendor/preact-htm.js";
import { Cross, Logs, Ring, fit, hue } from "../draw.js";

const widths = { state: 80, match: 54, next: 52, inflights: 84, vote: 76, lead: 76, voters: 128, reads: 204 };
const roles = { leader: "Leader", follower: "Follower", candidate: "Candidate", "pre-candidate": "PreCandidate", learner: "Learner" };

export function Drawing({ state, frames, step, width, height, mark, say }) {
  const { rows, columns } = state, leader = rows[state.leader], wide = width >= 600, words = mark?.split(" ") ?? [];
  const named = rows.flatMap((row, i) => words.includes(row.name) ? i : []), index = +words.find(word => +word);
  const inRows = named.length ? named : rows.map((_, i) => i), marksNodes = !index && !words.some(word => columns.includes(word));
  const changed = (i, n) => (frames[step - 1]?.state.rows[i]?.cells[n] ?? rows[i].cells[n]) !== rows[i].cells[n];
  const isMarked = (i, n) => mark ? words.includes(columns[n]) && inRows.includes(i) : changed(i, n);

  const table = columns.reduce((sum, column) => sum + widths[column], 0), ring = wide ? Math.min(230, width * .23) : 0, top = wide ? 22 : 0;
  const bottom = wide ? height - 104 : 24 + rows.length * (rows.length > 3 ? 27 : 34); // of the logs
  const tall = Math.min(bottom - top, 24 + rows.length * 84), pitch = (tall - 24) / rows.length, middle = i => 24 + (i + .5) * pitch;
  const left = wide ? 104 : 36, across = width - ring - (wide ? table + 20 : 12);
  const count = Math.max(4, ...frames.flatMap(f => f.state.rows.map(row => row.snapshot + row.log.length))); // each index keeps its column
  const box = Math.min(88, (across - left) / count), cell = (row, column) => row.cells[columns.indexOf(column)];
  const explains = row => wide && pitch >= 66 && row.fault; // in words below its log, and not by a cross beside the table
  const logs = rows.map((row, i) => ({
    ...row, broken: row.broken && !explains(row), note: wide && roles[row.role], matchTerm: leader?.term, match: i !== state.leader && +cell(row, "match"),
    entries: row.log.map(([index, term, text]) => ({
      index, term, text, plain: (box < 38 || pitch < 42) && "t" + term, state: index >= row.unstable ? "memory" : index <= row.commit ? "committed" : "disk",
    })),
  }));

  return html`
    ${wide && html`<g transform="translate(0 ${top + Math.max(0, tall - 199) / 2})">
        <${Network} state=${state} marked=${marksNodes ? named : []} width=${ring} height=${Math.min(tall, 199)} /></g>
      <text x=${ring + left} y="12" class="strong">${say("logs")}</text>
      <text x=${width - table} y="12" class="strong">${columns[0] === "state" ? say("progress", leader?.name ?? "") : columns.includes("match") ? "" : say("own")}</text>
      ${columns.at(-1) === "match" && leader && html`<text x=${width - widths.match} y="19" class="faint">${say("at", leader.name)}</text>`}`}
    <g transform="translate(${ring} ${top})">
      <${Logs} rows=${logs} width=${across} height=${tall} left=${left} narrowest=${20} atLeast=${count} marked=${index && { index, rows: inRows }} />
      ${rows.map((row, i) => explains(row) && html`<${Cross} x=${left + 6} y=${middle(i) + 31} r=${5} />
        <text x=${left + 18} y=${middle(i) + 36} class="bad">${row.name} ${say(row.fault)}</text>`)}
      ${rows.map((row, i) => i !== state.leader && +cell(row, "next") > 0 && html`<path class="head ${hue(leader.term)}" data-next=${row.name}
        d="M${left + Math.min((cell(row, "next") - .5) * box - 5, count * box)} ${middle(i) + Math.min(18, pitch / 2 - 5) + 2}l4 6h-8z" />`)}
    </g>
    ${wide ? html`<g transform="translate(${width - table} ${top})"><${Table} y=${middle} ...${{ state, isMarked, say, wide }} /></g>
        <g transform="translate(0 ${bottom + 8})"><${Lists} ...${{ state, width, words, say }} /></g>`
      : html`<g transform="translate(0 ${bottom + 8})"><${Short} room=${height - bottom - 8} marked=${marksNodes ? named : []} ...${{ state, table, width, words, isMarked, say }} /></g>`}`;
}

// Short stands below the logs on a phone: the table with the roles, and one message, as far as there is room.
function Short({ state, table, width, room, marked, words, isMarked, say }) {
  const y = i => 29 + 18 * i, end = y(state.rows.length) - 9, line = (words.includes("waiting") || !state.arrived ? state.waiting?.at(-1) : state.arrived[0]) ?? "";
  const role = row => `${row.name} ${roles[row.role].replace("Candidate", "Cand.")} t${row.term}${row.cut ? " ✕" : ""}`;
  if (end > room) return state.rows.filter(row => row.role === "leader").map((row, i) => html`<text y=${16 + 18 * i} class=${row.broken ? "bad" : "soft"}>${role(row)}</text>`);
  return html`${state.rows.map((row, i) => html`${marked.includes(i) && html`<rect class="marked" x="-4" y=${y(i) - 9} width="116" height="18" rx="4" />`}
      <text y=${y(i) + 5} class=${row.broken || row.cut ? "bad" : "soft"}>${role(row)}</text>`)}
    <g transform="translate(120)"><${Table} scale=${Math.min(1, (width - 116) / table)} ...${{ state, y, isMarked, say }} /></g>
    ${end + 26 <= room && html`<text y=${end + 22} class="soft">${fit(line.replace(/ Term:\d+/, ""), width * 1.12)}</text>`}`;
}

// Network has an arrow for each pair of nodes with a message: the first that waits, or else one that has just arrived.
function Network({ state, marked, width, height }) {
  const place = name => state.rows.findIndex(row => row.name === name), arrows = new Map();
  const way = line => [place(line.split(" ")[0]), place(line.split(" ")[2])];
  for (const [lines, at] of [[state.waiting, .4], [state.arrived, 1]]) {
    for (const line of lines ?? []) {
      const [from, to] = way(line), key = `${from} ${to}`;
      if (!arrows.has(key)) arrows.set(key, { key, from, to, at, label: line, term: +line.match(/Term:(\d+)/)[1], reply: line.includes("Resp ") });
    }
  }
  const pairs = state.rows.flatMap((a, i) => state.rows.flatMap((b, j) => i < j && (a.cut || b.cut) ? [[i, j]] : []));
  const nodes = state.rows.map((row, i) => ({ ...row, marked: marked.includes(i) }));
  return html`<${Ring} messages=${[...arrows.values()]} cuts=${[...pairs, ...(state.lost ?? []).map(way)]} ...${{ nodes, width, height }} />`;
}

function Table({ state: { rows, columns, leader }, y, isMarked, say, wide, scale = 1 }) {
  const x = n => scale * columns.slice(0, n).reduce((sum, column) => sum + widths[column], 0);
  const heading = column => ({ state: "State", match: "Match", next: "Next", inflights: "Inflights" })[column] ?? say(column), colour = hue(rows[leader]?.term);
  return columns.map((column, n) => html`<g transform="translate(${x(n)})" data-column=${column}>
    <text y=${wide ? 16 : 14} class="faint">${heading(column)}</text>
    ${wide && column === "match" && html`<path class="match ${colour}" d="M1 23h36" />`}
    ${wide && column === "next" && html`<path class="head ${colour}" d="M14 21l4 6h-8z" />`}
    ${rows.map((row, i) => {
      const text = row.cells[n], half = wide ? 19 : 9;
      const [value, note] = column === "state" ? text.split(" ") : [text && column === "reads" ? say("waits", text.replace(/\S+/g, '"$&"')) : text, row.answered && say("answered", ...row.answered)].filter(Boolean);
      return html`<g transform="translate(0 ${y(i)})">
        ${isMarked(i, n) && html`<rect class="marked" x="-5" y=${-half} width=${x(n + 1) - x(n) - 2} height=${2 * half} rx="5" />`}
        ${column === "inflights" && wide ? text && text.split(" ").map((index, place) => html`<g transform="translate(${24 * place})">
            <rect class="record" y="-11" width="21" height="22" rx="4" /><text x="10.5" y="5" class="mid">${index}</text></g>`)
          : html`<text y=${note && wide ? -2 : 5} class=${row.broken && row.answered ? "bad" : ""}>${value}</text>${note && wide && html`<text y="14" class="soft">${note}</text>`}`}
      </g>`;
    })}</g>`);
}

// Lists has the messages of this step at the left, and those in the network at the right.
function Lists({ state: { arrived = [], lost = [], waiting = [] }, width, words, say }) {
  const lists = [["arrived", [...arrived, ...lost.map(line => "✕ " + line)]], ["waiting", waiting]];
  return html`<path class="grid" d="M0 0H${width}" />${lists.map(([name, lines], n) => html`<g transform="translate(${n * (width / 2 + 8)})" data-list=${name}>
    ${words.includes(name) && html`<rect class="marked" x="-5" y="27" width=${width / 2 - 4} height=${17 * Math.min(lines.length, 4) + 3} rx="5" />`}
    <text y="20" class=${lines.length ? "strong" : "faint"}>${say(n === 0 && lost.length && !arrived.length ? "lost" : name)}</text>
    ${lines.slice(0, 4).map((line, i) => html`<text y=${41 + 17 * i} class=${line.startsWith("✕") ? "bad" : "soft"}>
      ${i === 3 && lines.length > 4 ? say("more", lines.length - 3) : fit(line, width * .55)}</text>`)}
  </g>`)}`;
}
