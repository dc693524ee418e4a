// This module draws one step of a run of Raft: the ring of nodes, the client, the count of the
// votes, the logs, and the state that each node has reached by applying its log.
//
// The picture accompanies a lesson or a walk (a guided reading of the code), or stands alone on the
// playground page. A cue is a sentence in the text that moves the picture to one step of a demo,
// which is a scripted run. The cue's mark says what to highlight: a node, such as "S1", or a log
// entry, such as "2/t1" (index 2, term 1). A panel is a diagram that a cue can show in place of the
// logs, and a tally is a count that it can show in place of the votes.

import { html } from "./vendor/preact-htm.js";
import { Sized, Tile, clamp, classes, fit, hue, range } from "./draw.js";
import { Logs, layoutLogs, logsHeadingHeight } from "./logs.js";
import { thing } from "./motion.js";
import { Failover, Leases, PreVote, Terms } from "./raftpanels.js";
import {
  copiesAt,
  electionsAt,
  logsAt,
  majorityOf,
  nameOf,
  requestsAt,
  ringAt,
  roundAt,
} from "./raftrun.js";
import { Machines, Members, Paxos, Sites, Sizes, incidentNames } from "./raftsketches.js";
import { Ring } from "./ring.js";

const clientSize = { width: 236, height: 62 };
const bandHeight = clientSize.height + 6; // The client and the votes share a band of this height.
const tagRoom = 16; // The tags of the lowest nodes hang below the ring.
const ringGap = 28; // This keeps the names of the logs from being read as labels of the ring.

// views lists the panels and tallies that a cue can select with the last word of its mark, as in
// "S1 lease". If isAlone is set, the panel replaces the whole picture. A tallyAt function counts
// the nodes that have a copy of an entry, or that have confirmed the leader for a read.
const views = {
  copies: { tallyAt: copiesAt },
  read: { tallyAt: roundAt },
  lease: { Panel: Leases },
  terms: { Panel: Terms },
  prevote: { Panel: PreVote },
  failover: { Panel: Failover },
  sizes: { Panel: Sizes },
  sites: { Panel: Sites },
  seats: { Panel: Sizes, isAlone: true },
  compare: { Panel: Sizes, isAlone: true },
  single: { Panel: Machines, isAlone: true },
  pair: { Panel: Machines, isAlone: true },
  split: { Panel: Machines, isAlone: true },
  majority: { Panel: Machines, isAlone: true },
  order: { Panel: Machines, isAlone: true },
  ...Object.fromEntries(incidentNames.map(name => [name, { Panel: Members, isAlone: true }])),
  catchup: { Panel: Paxos, isAlone: true },
  holes: { Panel: Paxos, isAlone: true },
  renumber: { Panel: Paxos, isAlone: true },
};

// viewOf returns the view that the current cue selects, or {} if there is none. The view stays
// selected while the reader steps through the cue's demo. The exception is a view that takes the
// whole picture (isAlone), which is shown only at the cue's step and the step before.
//
// Three props can hold a cue: "heading" is the one toward which the picture is moving, "cue" is the
// one whose step is being shown, and "chosen" is the one that was read last.
export function viewOf({ run, step, place, heading, cue, chosen }) {
  const { demo, step: cueStep, mark = "" } = (heading ?? cue ?? chosen)?.dataset ?? {};
  const name = mark.split(" ").at(-1);
  const view = views[name];
  if (!view || demo !== place.demo || place.do) return {};
  if (view.isAlone && !heading && !cue && step !== cueStep - 1) return {};

  // A tally is about the marked entry, and later paragraphs of the script are about other entries.
  if (view.tallyAt && run.steps[step].paragraph > run.steps[cueStep].paragraph) return {};

  const index = parseInt(mark);
  return { ...view, name, index, tally: view.tallyAt?.(run, step, index) };
}

// Stage draws the picture of the current step. It takes the props of Pane in pane.js.
export function Stage(props) {
  const { run, step, cue, say, on } = props;

  // Without a cue, highlight the node that the step's caption is about.
  const uncued = { mark: nameOf(run.steps[step].subject) };
  const { mark: words, notes } = cue?.dataset ?? uncued;
  const [mark] = words.split(" ");
  const view = viewOf(props);
  const elections = view.tally ? [view.tally] : electionsAt(run, step);

  function menuFor(kind) {
    if (run.fixed) return undefined;
    return (target, event) =>
      on.menu({ [kind]: target, box: event.currentTarget.getBoundingClientRect() });
  }

  function draw(width, height) {
    const { ring, client, votes, logs } = layout(width, height, { ...props, view });

    const ringProps = {
      ...ringAt(run, step, mark, Boolean(client), say),
      client: client?.port,
      small: run.lanes.length > 3 && Math.min(ring?.width, ring?.height) < 320,
      onNode: menuFor("node"),
      onMessage: menuFor("message"),
      playing: props.playing,
    };
    // Until the first entry exists, show the election timers instead of the empty logs.
    const showsTimers = !hasEntries(props) && ringProps.nodes.some(node => node.timer);

    const place = (box, Component, values) =>
      box &&
      html`
        <g transform="translate(${box.x} ${box.y})">
          <${Component} width=${box.width} height=${box.height} say=${say} ...${values} />
        </g>
      `;

    function drawPanel() {
      if (view.Panel) return place(logs, view.Panel, { run, step, cue, mark, name: view.name });
      if (showsTimers) return place(logs, Timers, { nodes: ringProps.nodes });

      const values = { run, ...logsAt(run, step, mark, notes, say) };
      const read = view.tally?.read;
      if (!read) return place(logs, LogsAndStates, values);

      const { applied = 0 } = run.steps[step].nodes[read.node - 1];
      values.rows[read.node - 1].remark ??= say("mustApply", view.index, applied);
      const belowFlag = logs && { ...logs, y: logs.y + 20, height: logs.height - 20 };
      return place(belowFlag, LogsAndStates, { ...values, readIndex: view.index });
    }

    const isBeside = ring && logs?.x > 0;
    return html`
      <svg
        class="picture"
        role="group"
        aria-labelledby="sentence"
        aria-label=${say("picture")}
        ...${{ width, height }}
      >
        ${place(client, Client, { requests: requestsAt(run, step, say) })}
        ${place(votes, Votes, { elections, count: run.lanes.length, majority: run.majority })}
        ${isBeside && html`<path class="grid" d="M${logs.x - 10} ${logs.y}v${logs.height}" />`}
        ${drawPanel()} ${place(ring, Ring, ringProps)}
      </svg>
    `;
  }

  return html`<${Sized} class="stage">${draw}<//>`;
}

// ---------- Layout ----------

/**
 * layout returns a box for each part that is shown. The client also has a port, which is the point
 * where its messages start, in the coordinates of the ring.
 *
 * @typedef {{x: number, y: number, width: number, height: number}} Box
 * @returns {{ring?: Box, client?: Box & {port?: {x: number, y: number}}, votes?: Box, logs?: Box}}
 */
function layout(width, height, props) {
  const nodeCount = props.run.lanes.length;
  const { Panel, isAlone } = props.view;
  if (isAlone || (Panel && width < 600)) return { logs: { x: 0, y: 0, width, height } };
  if (width < 600) return layoutPhone(width, height, props);
  if (Panel && !props.run.hasClient) return layoutPanel(width, height);
  if (!props.run.hasClient && !props.isPlayground) return layoutElection(width, height);

  // The code of a planted bug leaves too little height for the tall layout. The demo without the
  // bug does not use it either, so that the two are easy to compare.
  const isCompared = props.planted || props.hasBugVariant;
  const isTall = !isCompared && width < 800 && height >= 200 + minLogsHeight(nodeCount);
  const boxes = (isTall ? layoutTall : layoutWide)(width, height, nodeCount);
  const { client, votes } = boxes;
  const port = { x: client.x - 24, y: client.y + 18 };

  // The votes take the client's place if there is no room for both.
  const hasRoom = votes.width >= 190;
  const votesOnly = { ...boxes, client: null, votes: { ...client, width: width - client.x } };
  if (!hasRoom && isAboutVotes(props)) return votesOnly;
  return { ...boxes, client: { ...client, port }, votes: hasRoom && votes };
}

const minLogsHeight = nodeCount => logsHeadingHeight + 36 * nodeCount;

// layoutElection puts the ring on the left, and the votes above the logs on the right. It is for
// demos without a client, whose logs stay short, so the ring gets more than half of the width.
function layoutElection(width, height) {
  const x = width * 0.56;
  const top = height * 0.36;
  return {
    ring: { x: 0, y: 0, width: x - 20, height: height - tagRoom },
    votes: { x: x + 10, y: 8, width: width - x - 10, height: top - 12 },
    logs: { x, y: top, width: width - x, height: height - top },
  };
}

// layoutPanel gives a panel the full height, and puts the votes below the ring.
function layoutPanel(width, height) {
  const x = width * 0.42;
  const votes = { x: 0, y: height - 46, width: x - ringGap, height: 46 };
  return {
    ring: { x: 0, y: 0, width: x - ringGap, height: votes.y - tagRoom - 6 },
    votes,
    logs: { x, y: 0, width: width - x, height },
  };
}

// layoutWide puts the ring on the left, and the client and the votes above the logs on the right.
function layoutWide(width, height, nodeCount) {
  const ringWidth = Math.min(width * 0.37, 420);
  const ringHeight = Math.min(height - tagRoom, ringWidth * 1.35);
  const votesX = ringWidth + 46 + clientSize.width + 14;
  const top = bandHeight + (height > 340 ? 14 : 0);
  const logsHeight = Math.min(height - top, logsHeadingHeight + 84 * nodeCount);
  return {
    ring: { x: 0, y: 0, width: ringWidth - ringGap, height: ringHeight },
    client: { x: ringWidth + 46, y: 4, ...clientSize },
    votes: { x: votesX, y: 4, width: width - votesX, height: clientSize.height },
    logs: { x: ringWidth, y: top, width: width - ringWidth, height: logsHeight },
  };
}

// layoutTall puts the client and the votes next to the ring, and the logs below all three.
function layoutTall(width, height, nodeCount) {
  const top = Math.min(height - minLogsHeight(nodeCount), height * 0.62);
  const x = width - clientSize.width - 2;
  const votesY = bandHeight + 40;
  return {
    ring: { x: 0, y: 0, width: x - 70, height: top - tagRoom },
    client: { x, y: 8, ...clientSize },
    votes: { x, y: votesY, width: clientSize.width, height: top - votesY },
    logs: { x: 0, y: top, width, height: height - top },
  };
}

// layoutPhone stacks the parts, and shows either the client or the votes. The playground has room
// for both the ring and the logs, but the page of a lesson or a walk shows only one of them.
function layoutPhone(width, height, props) {
  const band = { x: 0, y: 0, ...clientSize };
  const below = y => ({ x: 0, y, width, height: height - y });
  const ringAbove = bottom => ({ ...below(bandHeight), height: bottom - bandHeight - tagRoom });

  const boxes = {};
  if (isAboutVotes(props)) boxes.votes = { ...band, width };
  else if (props.run.hasClient) boxes.client = { ...band, port: { x: 20, y: 8 } };

  if (props.isPlayground) {
    const top = Math.max(height * 0.6, 236); // In a lower ring, the nodes would touch.
    return { ...boxes, ring: ringAbove(top), logs: below(top) };
  }
  if (!isAboutLogs(props)) return { ...boxes, ring: ringAbove(height) };

  const hasRoom = height - bandHeight >= minLogsHeight(props.run.lanes.length);
  return hasRoom ? { ...boxes, logs: below(bandHeight) } : { logs: below(0) };
}

// isAboutVotes reports whether the votes matter more than the client at this step. That is the case
// if the cue asks for a tally, or if an election is under way and no request is sent or completed.
function isAboutVotes({ run, step, view, say }) {
  if (view.tally) return true;

  const hasNews = requestsAt(run, step, say).some(request => request.isNews);
  return electionsAt(run, step).length > 0 && !hasNews;
}

// isAboutLogs reports whether to show the logs. That is the case if a node has a snapshot, or if
// the current passage of the text highlights an entry and the logs are not empty.
function isAboutLogs({ run, step, cue, chosen }) {
  const { nodes } = run.steps[step];
  if (nodes.some(node => node.snapshot)) return true;

  const marksEntry = (chosen ?? cue)?.dataset.mark?.includes("/");
  return marksEntry && hasEntries({ run, step });
}

function hasEntries({ run, step }) {
  return run.steps[step].nodes.some(node => node.snapshot || run.logs[node.log].length > 0);
}

// ---------- The client ----------

// Client draws a terminal with the latest requests, each with its node and its response.
function Client({ requests, width, height, say }) {
  const titleWidth = 20;

  function drawRequest({ id, node, command, result, stale, isNew, isNews, outcome }, i) {
    const y = 17 + 18.5 * i;
    const look = classes("request", !isNews && outcome !== "waiting" && "past", stale && "stale");
    const arrival = isNews && !isNew && thing(`result ${id}`, { grows: "right", turn: 1 });
    return html`
      <g class=${look}>
        <text x=${titleWidth + 7} y=${y}>${nameOf(node)} › ${fit(command, 110)}</text>
        <g ...${arrival}>
          <text x=${width - 8} y=${y} class="end strong">${stale && "✕ "}${fit(result, 88)}</text>
        </g>
      </g>
    `;
  }

  return html`
    <g class="raft-client">
      <rect width=${width} height=${height} rx="6" />
      <path class="thin" d="M${titleWidth} 6V${height - 6}" />
      <text x=${titleWidth / 2 + 1} y=${height / 2} class="mid upright">${say("client")}</text>
      ${requests.length === 0 && html`<text x=${titleWidth + 7} y="17">› _</text>`}
      ${requests.map(drawRequest)}
    </g>
  `;
}

// ---------- The votes ----------

// Votes draws a row for each election, with one slot for each node of the cluster. The votes that
// the candidate has received fill the slots from the left, and the refusals from the right. A
// vertical line marks how many slots make a majority. A tally is drawn in the same way.
function Votes({ elections, count, majority = majorityOf(count), width, height, say }) {
  if (elections.length === 0) return null;

  const left = 50;
  const top = 18;
  const { heading } = elections[0];
  const ofSameKind = elections.filter(election => election.heading === heading);
  const shown = ofSameKind.slice(0, Math.floor((height - top) / 22));
  const rowHeight = Math.min(36, (height - top) / shown.length);
  const pitch = Math.min(84, (width - left) / count);
  const slotAt = i => ({ x: left + i * pitch, width: pitch - 6, height: rowHeight - 4, rx: 12 });

  function drawElection({ candidate, term, yes, no, read }, row) {
    const lookOf = slot => (read?.stale && slot < majority ? "harmed" : "thin");
    const baseline = rowHeight / 2 + 3;

    function drawBallot(voter, slot, look, symbol) {
      // Without the ring, a ballot grows in place. If it faded in, it would follow its own effects.
      const entrance = { from: `node ${nameOf(candidate)}`, grows: /** @type {const} */ ("right") };
      const motion = thing(`vote of ${voter} for ${candidate} in ${term}`, entrance);
      const text = nameOf(voter) + (slot.width > 38 ? symbol : "");
      return html`<${Tile} font="strong" drop=${5} ...${slot} ...${{ look, text, motion }} />`;
    }

    return html`
      <g transform="translate(0 ${top + row * rowHeight})" class="votes ${hue(term)}">
        <text y=${baseline} class="strong">${say("votesFor", nameOf(candidate))}</text>
        ${range(0, count).map(i => html`<rect class=${lookOf(i)} ...${slotAt(i)} />`)}
        ${yes.map((voter, i) => drawBallot(voter, slotAt(i), "ballot", " ✓"))}
        ${no.map((voter, i) => drawBallot(voter, slotAt(count - 1 - i), "gone", " ✕"))}
      </g>
    `;
  }

  return html`
    <text y="11" class="soft">${say(heading, majority, count)}</text>
    ${shown.map(drawElection)}
    <path class="drawn" d="M${slotAt(majority).x - 3} ${top - 2}v${shown.length * rowHeight}" />
  `;
}

// Timers draws a bar for each node, which shrinks until the node starts an election.
function Timers({ nodes, width, height, say }) {
  const rowHeight = Math.min(56, (height - logsHeadingHeight) / nodes.length);
  const left = 140;
  const full = { x: left, y: -6, width: width - left - 6, height: 12, rx: 6 };

  const drawRow = ({ name, role, timer = 0 }, i) => html`
    <g transform="translate(0 ${logsHeadingHeight + (i + 0.5) * rowHeight})">
      <text x="16" y="5" class="strong large">${name}</text>
      <text x="44" y="5" class="soft">${role === "down" ? say("down") : role}</text>
      <rect class="thin" ...${full} />
      <rect class="faint" ...${full} width=${timer * full.width} ...${thing(`timer ${name}`)} />
    </g>
  `;
  return html`<text x=${left} y="20" class="soft">${say("timeLeft")}</text>${nodes.map(drawRow)}`;
}

// ---------- The logs and the states ----------

// layoutColumns divides the width of the logs between the nodes' names, their entries, the remarks
// that a cue adds to their rows, and their key-value states.
function layoutColumns({ run, rows, marked, width }) {
  const hasPreVote = run.lanes.some(lane => lane.spans.some(span => span.role === "pre-candidate"));
  const left = hasPreVote ? 100 : 80;

  // A narrow picture omits the states if the marked entry would otherwise shrink to a thin bar, as
  // old entries do. It also omits them to make room for a remark, but only if all states are empty
  // or the marked entry comes after the first two.
  const hasRemarks = rows.some(row => row.remark);
  const marksOldEntry = rows.some(row => row.entries.at(-1)?.index > marked?.index + 1);
  const yieldsToRemarks = marked?.index > 2 || !rows.some(row => row.state);
  const givesWay = width < 480 && (marksOldEntry || (hasRemarks && yieldsToRemarks));
  const wanted = clamp(7 * run.longestState + 12, 52, 120);
  const stateWidth = run.hasClient && !run.opaque && !givesWay ? wanted : 0;
  const room = width - left - stateWidth - 10;

  // The width of a column suits the longest log of the run, so that entries stay in place. The
  // remarks use the room of the columns that are still empty.
  const remarksWidth = 170;
  const narrowest = run.longestState > "x=small".length ? 76 : 66;
  const widest = clamp((room - remarksWidth) / (run.longest || 1), narrowest, 100);
  const maxColumns = Math.max(2, Math.floor(room / widest));
  return {
    logs: { left, narrowest, widest, width: left + room, atLeast: hasRemarks ? 2 : maxColumns },
    stateWidth,
    wallEnd: hasRemarks ? left + widest * Math.min(run.longest, maxColumns) : width,
  };
}

// LogsAndStates draws the logs, with each node's key-value state at the end of its row.
function LogsAndStates(props) {
  const { rows, marked, readIndex, width, height, say } = props;
  const { logs, stateWidth, wallEnd } = layoutColumns(props);
  const rowHeight = (height - logsHeadingHeight) / rows.length;

  function drawRow(row, i) {
    const top = logsHeadingHeight + i * rowHeight;
    const box = { width: stateWidth, height: Math.min(28, rowHeight - 8) };
    return html`
      ${row.isBehindWall && html`<path class="wall low" d="M16 ${top + 2}H${wallEnd}" />`}
      <g transform="translate(${width - stateWidth - 1} ${top + rowHeight / 2})">
        ${stateWidth > 0 && html`<${State} row=${row} ...${box} />`}
      </g>
    `;
  }

  // The read index is drawn as a flag. Its pole crosses all the logs, just to the right of the
  // entry at that index.
  function drawReadIndex() {
    const x = logs.left + layoutLogs({ ...logs, rows, height }).x(readIndex + 1) - 5;
    return html`
      <g transform="translate(${x})" ...${thing("read index", { grows: "down" })}>
        <path class="way asked t0" d="M0 4V${height}" />
        <g class="committed t0">
          <rect x="-88" y="-17" width="89" height="20" rx="3" />
          <text x="-44" y="-2.5" class="mid strong">${say("readIndex")}</text>
        </g>
      </g>
    `;
  }

  return html`
    <g class="all-logs">
      <${Logs} ...${logs} ...${{ rows, marked, height }} corner=${say("index")} />
      ${
        stateWidth > 0 &&
        html`<text x=${width - stateWidth / 2} y="16" class="mid faint">${say("state")}</text>`
      }
      ${rows.map(drawRow)} ${readIndex && drawReadIndex()}
    </g>
  `;
}

// State draws what a node's state machine holds. When the value changes, the animation moves the
// new value here from the log entry that set it.
function State({ row, width, height }) {
  const box = { y: -height / 2, width, height, rx: height / 2 };
  const motion = thing(`state ${row.name} ${row.state}`, { from: row.stateSource, turn: 1 });
  if (row.down) return html`<g class="gone"><rect ...${box} /></g>`;
  const slot = html`<rect class="slot" ...${box} />`;
  if (!row.state) return slot;

  return html`
    ${slot}
    <g data-state=${row.name} ...${motion}>
      <rect class="record" ...${box} />
      <text x=${width / 2} y="4.5" class="mid strong">${fit(row.state, width)}</text>
    </g>
  `;
}
