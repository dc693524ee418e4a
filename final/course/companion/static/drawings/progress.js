// This drawing shows a cluster that runs on the raft library. On the left, the nodes form a ring,
// and messages travel on the links between them. On the right, each node has a row with its log.
// The line below each log depends on state.topic: it shows the leader's Progress for that node, the
// votes, or the voters. The other topics have their own views in the folder progress.
//
// A lesson says what to highlight with a mark. A mark is a list of words, each of which is a node
// ("S3"), an index ("4"), a detail below the logs ("next"), or the messages that have "arrived" or
// are "waiting" in the network. If a mark has both nodes and an index or a detail, only the rows of
// those nodes are highlighted. The word "timeline" selects the view in progress/timeline.js,
// whatever the topic, and the word "majorities" compares the candidates' lists of voters. A phone
// shows either the ring or the logs, whichever the mark is about.
//
// A lesson can hide the fields of a Progress, which have the CSS class "internals".

import { html } from "../vendor/preact-htm.js";
import { Disc, Tile, around, classes, descending, hue, range, widthOf } from "../draw.js";
import { Logs, entryName, layoutLogs, logsHeadingHeight } from "../logs.js";
import { thing } from "../motion.js";
import { Ring } from "../ring.js";
import { Dispatch } from "./progress/dispatch.js";
import { headerOf, roleNames } from "./progress/parts.js";
import { Timeline } from "./progress/timeline.js";

/**
 * The state of a frame. See overview in ch03-etcdraft/demo/script/cluster_picture.go. A message is
 * a line such as "S1 → S2 MsgApp Term:2 Log:2/t2 Entries:[3]".
 *
 * @typedef {object} Overview
 * @property {"progress"|"votes"|"voters"|"reads"|"leases"|"inputs"} topic
 * @property {NodeRow[]} rows
 * @property {number} leader The row of the newest leader, or -1 if there is none.
 * @property {string[]} [waiting] The messages in the network.
 * @property {string[]} [arrived] The messages delivered since the previous frame.
 * @property {string[]} [lost]
 * @property {string} [input] The message that caused this frame, which may be a local one.
 * @property {NodeRow} [before] The node that got the input, as it was before.
 * @property {number} [ticks] How many ticks that node got.
 *
 * @typedef {object} NodeRow
 * @property {string} name "S" followed by the node's ID.
 * @property {import("../draw.js").Role} role
 * @property {number} term
 * @property {number} snapshot The last compacted index.
 * @property {[index: number, term: number, text: string][]} log
 * @property {number} commit
 * @property {number} [unstable] The first unstable index, if there is one.
 * @property {number} [vote]
 * @property {number} [lead]
 * @property {string} voters Such as "(1 2 3)", or "(1 2 4)&&(1 2 3)" during a joint change.
 * @property {number[]} [acked] At a leader, the nodes that have acknowledged its whole log.
 * @property {boolean} [endsWithChange] Whether a leader's last entry is a membership change.
 * @property {Progress} [progress]
 * @property {string[]} [reads] The reads that are waiting.
 * @property {Object<string, number>} [answered] The index of each read answered in this step.
 * @property {number} [lease] For how many more ticks the node ignores candidates.
 * @property {number} [heard] How many nodes a leader has heard from since its last check.
 * @property {boolean} [cut] Whether the node is cut off from the others.
 * @property {boolean} [broken]
 * @property {string} [fault] A key for say that explains what is broken.
 *
 * @typedef {object} Progress
 * @property {string} state
 * @property {boolean} paused
 * @property {number} match
 * @property {number} next
 * @property {number[]} [inflights] The last index of each unacknowledged message.
 */

const details = ["state", "match", "next", "inflights", "lead", "voters"];
const topics = { progress: Progress, votes: Votes, voters: Voters };
const views = { reads: Timeline, leases: Timeline, inputs: Dispatch };

const detailY = 37; // The distance from the middle of a log to the middle of the line below it.
const minRowHeight = 68;

// A phone uses tight rows if it could not otherwise show every node. Only the leader and the
// highlighted nodes then have their voters below their logs.
const normalRows = { minRowHeight, detailY };
const tightRows = { minRowHeight: 56, detailY: 29, boxHeight: 24 };

const lastIndexOf = row => row.snapshot + row.log.length;

/** @param {import("../pane.js").DrawingProps<Overview>} props */
export function Drawing(props) {
  const { state, states, step, mark } = props;
  const marks = parseMark(mark, state);
  let View = views[state.topic] ?? RingAndLogs;
  if (marks.has("timeline")) View = Timeline;
  if (marks.has("majorities")) View = Majorities;
  return html`<${View} ...${props} marks=${marks} previous=${states[step - 1]} />`;
}

function RingAndLogs({ state, previous, states, width, height, marks, say }) {
  const view = layout(state, states, marks, width, height);
  const shared = { state, previous, view, marks, say };

  return html`
    ${view.ring.width > 0 && html`<${Network} ...${shared} />`}
    ${view.ring.width < width && html`<${NodeLogs} ...${shared} />`}
  `;
}

function parseMark(mark, { rows }) {
  const words = mark?.split(" ") ?? [];
  const has = word => words.includes(word);
  const index = words.map(Number).find(Boolean);
  const namesNodes = rows.some(row => has(row.name));

  return {
    has,
    index,
    selects: row => !namesNodes || has(row.name),
    isAboutLogs: Boolean(index) || details.some(has),
    isAboutMessages: has("waiting") || has("arrived"),
  };
}

function layout(state, states, marks, width, height) {
  const wide = width >= 600;
  const prefersRing = !marks.isAboutLogs && (marks.isAboutMessages || state.topic === "votes");
  let ringWidth = (state.topic === "votes" ? 0.48 : 0.41) * width;
  if (!wide) ringWidth = prefersRing ? width : 0;

  // The votes need room below the ring.
  const ringHeight = Math.min(height - (state.topic === "votes" ? 18 : 0), 1.3 * ringWidth);

  // If the logs do not all fit, those of unmarked followers are the first to go.
  const logsHeight = height - 14;
  const room = logsHeight - logsHeadingHeight;
  const isTight = !wide && state.topic === "voters" && state.rows.length * minRowHeight > room;
  const sizes = isTight ? tightRows : normalRows;
  const rowCount = Math.floor(room / sizes.minRowHeight);
  const importance = row =>
    (marks.has(row.name) ? 1 : 0) + (["follower", "down"].includes(row.role) ? 0 : 2);
  const kept = state.rows.toSorted(descending(importance)).slice(0, rowCount);

  // Make room for the longest log of any frame, so that each index keeps its column.
  const indexCount = Math.max(...states.flatMap(({ rows }) => rows.map(lastIndexOf)));

  return {
    wide,
    hasDetails: row => !isTight || row.role === "leader" || marks.selects(row),
    ring: { width: ringWidth, height: ringHeight, small: width < 800 || state.rows.length > 3 },
    ringY: wide ? Math.max(0, (height - ringHeight) / 2 - 9) : 0,
    rows: state.rows.filter(row => kept.includes(row)),
    detailY: sizes.detailY,
    logs: {
      width: width - ringWidth - 8,
      height: logsHeight,
      left: wide || state.topic === "votes" ? 96 : 78,
      narrowest: 20,
      widest: 140,
      tallest: sizes.boxHeight,
      atLeast: indexCount,
    },
  };
}

// ---------- The ring ----------

// parseMessage turns a line such as "S1 → S2 MsgApp Term:2" into a RingMessage (see ring.js). The
// caller adds the field "at", which says how far the message has traveled.
function parseMessage(line, rows, marked, say) {
  const header = headerOf(line, rows);
  const { load, look } = loadOf(line, header.type, marked, say);
  return { ...header, key: line, label: line, load, look: classes(look, marked && "noticed") };
}

// loadOf returns the text (load) and the CSS class (look) of the label on a message's arrow.
function loadOf(line, type, marked, say) {
  const valueAfter = label => line.split(label)[1]?.split(" ")[0];
  const isRejected = line.includes("Rejected");
  const verdict = isRejected ? "✕" : "✓";
  const entries = line.match(/Entries:(.*)/)?.[1];

  switch (type) {
    case "MsgApp":
      return { load: `${type} ${entries ?? "[ ]"}`, look: entries ? "memory" : "plain" };
    case "MsgAppResp":
      return { load: `${verdict} ${say("index")} ${valueAfter("Index:") ?? 0}`, look: "plain" };
    case "MsgVote":
      return { load: `${type} t${valueAfter("Term:")}`, look: "ballot" };
    case "MsgVoteResp":
      return { load: `${verdict} ${say(isRejected ? "no" : "vote")}`, look: "ballot" };
    case "MsgSnap":
      return { load: `${type} ${valueAfter("Index:")}`, look: "snapshot" };
    case "MsgHeartbeat":
    case "MsgHeartbeatResp":
      if (!marked) return { look: "heartbeat" };
  }
  return { load: type, look: "plain" };
}

// messagesOf chooses the messages to draw. Each direction of a link shows its oldest waiting
// message. It also shows a second message if that one is highlighted, or if the topic is
// "progress". A message that has just arrived or been lost is drawn only if it is highlighted, if
// it is a rejection, or if its link shows no other message.
function messagesOf({ state, previous, marks, say }) {
  const { rows, waiting = [], arrived = [], lost = [] } = state;
  const messages = [];
  const countOn = (from, to) => messages.filter(m => m.from === from && m.to === to).length;
  const wasWaiting = line => previous?.waiting?.includes(line);
  const positions = [0.78, 0.48]; // How far along the link the first and second messages are.

  for (const line of new Set(waiting)) {
    const marked = marks.has("waiting") && !wasWaiting(line);
    const message = parseMessage(line, rows, marked, say);
    const ahead = countOn(message.from, message.to);
    const limit = marked || state.topic === "progress" ? 2 : 1;
    if (ahead < limit) messages.push({ ...message, at: positions[ahead], marked });
  }

  for (const line of new Set([...arrived, ...lost])) {
    const marked = marks.has("arrived");
    const message = parseMessage(line, rows, marked, say);
    const isIdle = countOn(message.from, message.to) + countOn(message.to, message.from) === 0;
    const fate = lost.includes(line) ? { at: positions[0], lost: true } : { at: 1 };
    const stays = marked || isIdle || line.includes("Rejected");
    if (stays) messages.push({ ...message, ...fate, marked, ended: true });
  }

  // Where two labels would overlap, the ring draws only the first, so marked messages go first.
  return messages.sort((a, b) => b.marked - a.marked);
}

function Network(props) {
  const { state, view, marks, say } = props;
  const { rows, topic } = state;

  const links = rows.flatMap((_, from) => range(0, rows.length).map(to => [from, to]));
  const isWalledOff = i => rows[i].cut && rows[i].role !== "down";
  const cuts = links.filter(([from, to]) => from !== to && (isWalledOff(from) || isWalledOff(to)));
  const nodes = rows.map(row => ({
    ...row,
    marked: marks.has(row.name) && !marks.isAboutLogs && !marks.isAboutMessages,
    tag: topic === "votes" && row.vote && { text: say("voted", row.vote), state: "disk" },
  }));

  return html`
    <g transform="translate(0 ${view.ringY})">
      <${Ring} messages=${messagesOf(props)} ...${{ nodes, cuts }} ...${view.ring} />
    </g>
  `;
}

// ---------- The logs ----------

function durabilityOf(index, row) {
  if (index >= row.unstable) return "memory";
  return index <= row.commit ? "committed" : "disk";
}

function NodeLogs({ state, view, marks, say }) {
  const leader = state.rows[state.leader];
  const columnWidth = (view.logs.width - view.logs.left) / view.logs.atLeast;

  // A follower's new entry is a copy of the leader's.
  function entryOf(row, [index, term, text]) {
    const entry = { index, term, text, state: durabilityOf(index, row) };
    if (columnWidth < 44) entry.plain = "t" + term;
    if (leader && row.role !== "leader") entry.motion = { from: entryName(leader.name, entry) };
    return entry;
  }

  const logs = view.rows.map(row => ({
    ...row,
    down: row.role === "down",
    note: row.progress && row !== leader ? "" : (roleNames[row.role] ?? say("down")),
    snapshotText: row.snapshot * columnWidth > 102 ? say("snapshot") : "",
    match: row.progress?.match,
    matchTerm: leader?.term,
    entries: row.log.map(box => entryOf(row, box)),
  }));
  const grid = layoutLogs({ rows: logs, ...view.logs });
  const markedRows = range(0, logs.length).filter(i => marks.selects(logs[i]));
  const marked = { index: marks.index, rows: markedRows };

  function drawDetails(row, i) {
    const isMarked = detail => marks.has(detail) && marks.selects(row);
    // A phone does not show the ring, and so has to say why a voter does not reply.
    const isCutOff = !view.wide && state.topic === "voters" && row.cut && row.role !== "down";
    const word = row.fault ?? (isCutOff && "cutOff");
    const fault = word && `${row.name} ${say(word)}`;
    return html`
      <g transform="translate(${grid.left} ${grid.rowY(i) + view.detailY})">
        ${
          view.hasDetails(row) &&
          html`<${topics[state.topic]} ...${{ row, state, grid, isMarked, say }} />`
        }
        ${fault && html`<text x=${grid.room} y="4.5" class="end strong bad">${fault}</text>`}
      </g>
    `;
  }

  return html`
    <g transform="translate(${view.ring.width})">
      <${Logs} rows=${logs} corner=${say("index")} marked=${marked} ...${view.logs} />
      ${view.rows.map(drawDetails)}
    </g>
  `;
}

// ---------- The line below a log ----------

const labelWidth = text => widthOf(text, 6.8) + 10;

// Label draws a text in a box. The box is invisible unless a CSS class is given for its outline.
function Label({ x = 0, text, outline }) {
  const box = { x, y: -10, width: labelWidth(text), height: 20, rx: 5 };
  return html`<${Tile} outline=${outline || "reach"} text=${text} ...${box} />`;
}

// Caption labels the line of details below a log. The label is in the column of the nodes' names.
function Caption({ text }) {
  return html`<text x="-14" y="4.5" class="end axis">${text}</text>`;
}

// Progress draws Match and Next below the indexes that they refer to. It also outlines the part of
// the log that the leader has sent and the node has not yet acknowledged.
function Progress({ row, state, grid, isMarked, say }) {
  if (!row.progress) return null;
  const { match, next, paused, inflights } = row.progress;
  const isFollower = row !== state.rows[state.leader];

  // Near either end of the log, the labels are shifted so that they do not overlap.
  const matchText = `Match ${match}`;
  const nextText = `Next ${next}`;
  const matchEnd = Math.max(grid.x(match + 1) - 5, labelWidth(matchText) - 5);
  const nextX = Math.min(Math.max(grid.x(next), matchEnd), grid.room + 8 - labelWidth(nextText));
  const matchX = Math.min(matchEnd, nextX) - labelWidth(matchText);
  const pointer = `M${Math.min(grid.boxCenter(next), grid.room)} -19l5 8h-10z`;
  const stateText = row.progress.state.replace("State", "");
  const pause = stateText === "Replicate" ? "windowFull" : "paused";

  return html`
    ${
      isFollower &&
      html`
        <g class="internals" transform="translate(${-9 - labelWidth(stateText)} -19)">
          <${Label} text=${stateText} outline=${isMarked("state") && "marked"} />
        </g>
      `
    }
    ${paused && html`<${Caption} text=${say(pause, state.rows[state.leader].name)} />`}
    ${inflights && html`<${Inflights} marked=${isMarked("inflights")} ...${{ row, grid, say }} />`}
    <g class="internals">
      <${Label} x=${matchX} text=${matchText} outline=${isMarked("match") && "marked"} />
      ${
        isFollower &&
        html`
          <path class="head t0" d=${pointer} ...${thing(`${row.name} Next`)} />
          <${Label} x=${nextX} text=${nextText} outline=${isMarked("next") && "marked"} />
        `
      }
    </g>
  `;
}

function Inflights({ row, grid, marked, say }) {
  const { match, inflights } = row.progress;
  const x = grid.x(match + 1) - 3;
  const y = -detailY - grid.boxHeight / 2 - 3;
  const box = { x, y, width: grid.x(inflights.at(-1) + 1) - 7 - x, height: grid.boxHeight + 6 };

  // The label goes above the outline or, if the rows are too close together, after it.
  const hasRoomAbove = grid.rowHeight > minRowHeight + 20;
  const label = hasRoomAbove ? { x, y: y - 6 } : { x: x + box.width + 6, y: 5 - detailY };
  const fits = label.x + 50 < grid.room;

  function drawEntry(index) {
    if (index <= lastIndexOf(row)) return null;
    const center = grid.boxCenter(index);
    return html`
      <rect class=${marked ? "marked" : "record"} ...${around(center, -detailY, 24, 24)} rx="4" />
      <text x=${center} y=${5 - detailY} class="mid strong">${index}?</text>
    `;
  }

  return html`
    <g ...${thing(`${row.name} Inflights`, { grows: "right" })}>
      <rect class="drawn" ...${box} rx="7" />
      ${fits && html`<text ...${label} class="soft clear">${say("inFlight")}</text>`}
    </g>
    ${inflights.map(drawEntry)}
  `;
}

// Votes draws the votes for a candidate or a leader, or else says whom the node follows. A voter
// forgets its vote when it enters a later term, so votes are drawn only for a node that has the
// highest term in the cluster.
function Votes(props) {
  const { row, state, isMarked, say } = props;
  const isNewest = state.rows.every(other => other.term <= row.term);
  if (isNewest && ["candidate", "leader"].includes(row.role)) {
    return html`<${Ballots} marked=${isMarked("lead")} ...${props} />`;
  }

  if (row.fault) return null;
  const text = row.lead ? say("follows", row.lead) : say("leaderless");
  return html`<${Label} text=${text} outline=${isMarked("lead") && "marked"} />`;
}

// Ballots counts the votes for a node, except for those that have not reached it yet.
function Ballots(props) {
  const { row, state, say } = props;
  const isUnderWay = name =>
    state.waiting?.includes(`${name} → ${row.name} MsgVoteResp Term:${row.term}`);
  const backers = state.rows
    .filter(other => other.term === row.term && `S${other.vote}` === row.name)
    .map(other => other.name)
    .filter(name => !isUnderWay(name));
  return html`<${Seats} caption=${say("votes")} backers=${backers} ...${props} />`;
}

// setsOf returns the names in each of a node's sets of voters. A joint configuration has two sets.
const setsOf = row =>
  row.voters.split("&&").map(set => set.match(/\d+/g)?.map(id => `S${id}`) ?? []);
const countIn = (names, backers) => names.filter(name => backers?.includes(name)).length;
const isMajority = (names, backers) => 2 * countIn(names, backers) > names.length;

// Voters draws a circle for each voter in a node's configuration. If the node is a candidate, or
// one of two rival leaders (row.broken), the circles of those that have voted for it are filled.
// For any other leader, the circles of those that have acknowledged its last entry are filled.
function Voters(props) {
  const { row, state, isMarked, say } = props;
  const marked = isMarked("voters");
  if (row.role === "candidate" || row.broken)
    return html`<${Ballots} marked=${marked} ...${props} />`;

  // If the entry was committed by an earlier set of voters, or with the help of a node that has
  // since been cut off, counting it again would mislead.
  const acked = row.acked?.map(id => `S${id}`);
  const isStale = state.rows.some(other => other.cut && acked?.includes(other.name));
  const isRelevant =
    row.commit < lastIndexOf(row) ||
    (!isStale && !row.endsWithChange && setsOf(row).every(set => isMajority(set, acked)));
  const backers = isRelevant ? acked : undefined;
  const caption = backers ? say("acked", lastIndexOf(row)) : say("voters");
  return html`<${Seats} ...${{ caption, backers, marked }} ...${props} />`;
}

// Seats draws a rounded outline for each set of voters, with a circle (a seat) for each voter. The
// backers are the nodes that have voted for this node or acknowledged its last entry. Their seats
// are filled, and a label says whether they are a majority of the set.
function Seats({ row, caption, backers, marked, grid, say }) {
  const pitch = 26;
  const sets = setsOf(row);
  const setWidth = grid.room / sets.length;
  if (sets[0].length === 0) return null;

  function drawSet(names, n) {
    const width = names.length * pitch + 2;
    const word = say(isMajority(names, backers) ? "majority" : "minority");
    const verdict = `${countIn(names, backers)}/${names.length} ${setWidth - width > 105 ? word : ""}`;

    function drawSeat(name, i) {
      const isFilled = backers?.includes(name);
      const look = isFilled ? `committed ${hue(row.term)}` : "seat";
      const x = 1 + (i + 0.5) * pitch;
      const motion = thing(`${row.name} set ${n} ${name} ${look}`, {
        from: isFilled && `node ${name}`,
      });
      return html`<${Disc} r="11" text=${name} font="" ...${{ x, look, motion }} />`;
    }

    return html`
      <g transform="translate(${n * setWidth})">
        <rect
          class=${marked ? "marked" : "thin"}
          x="-3"
          y="-14"
          width=${width + 6}
          height="28"
          rx="14"
        />
        ${names.map(drawSeat)}
        ${
          backers &&
          !row.fault &&
          html`<text x=${width + 8} y="4.5" class=${classes("strong", row.broken && "bad")}
            >${verdict}</text
          >`
        }
      </g>
    `;
  }

  return html`<${Caption} text=${caption} />${sets.map(drawSet)}`;
}

// ---------- Two majorities ----------

// Majorities draws a row for each of the two rivals, S1 and S2, with the voters on that node's
// list. Those that have voted for it are filled. Each node has a column, so that a node that is
// part of both majorities would be filled in both rows.
function Majorities({ state: { rows }, width, height, marks, say }) {
  const rowHeight = height / 2;
  const pitch = width / rows.length;
  const r = rowHeight / 5.5;

  function drawList(rival, n) {
    const [names] = setsOf(rival);
    const backers = rows.filter(row => `S${row.vote}` === rival.name).map(row => row.name);
    const verdict = say(isMajority(names, backers) ? "majority" : "minority");

    function drawSeat({ name }, i) {
      if (!names.includes(name)) return null;
      const look = backers.includes(name) ? `committed ${hue(rival.term)}` : "seat";
      const x = (i + 0.5) * pitch;
      return html`
        ${marks.has(name) && html`<circle class="marked" cx=${x} r=${r + 7} />`}
        <${Disc} text=${name} font="strong large" ...${{ x, r, look }} />
      `;
    }

    return html`
      <g transform="translate(0 ${(n + 0.5) * rowHeight})">
        <text y=${-r - 18} class="soft large">${say("listOf", rival.name)}</text>
        <rect
          class=${rival.broken ? "broken" : "thin"}
          y=${-r - 10}
          width=${width}
          height=${2 * r + 20}
          rx=${r}
        />
        ${rows.map(drawSeat)}
        <text x=${width} y=${r + 29} class=${classes("end strong large", rival.broken && "bad")}>
          ${rival.vote && say("votedFor", backers.length, names.length, rival.name, verdict)}
        </text>
      </g>
    `;
  }
  return rows.slice(0, 2).map(drawList);
}
