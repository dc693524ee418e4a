// This drawing shows the members of a cluster twice: as the nodes that Raft knows, with a fence
// around the voters, and as cards for the records in RaftCluster. Above them is either the log of
// membership changes, or the votes that are available for a majority. The first member is the
// leader.
//
// A mark names what to highlight: "node NAME", "card NAME", "majority", or one of the parts that
// requests.js draws, such as "result".

import { html } from "../vendor/preact-htm.js";
import { Cross, Disc, hue, unique } from "../draw.js";
import { thing } from "../motion.js";
import { Box, Exchange, Label, Log, Progress } from "../requests.js";
import {
  arrowY,
  sidePoint,
  bottomOf,
  entriesOf,
  layoutLog,
  layoutStage,
  topOf,
  turns,
} from "../requests.js";

/**
 * A RequestState, plus the following, plus a LogState unless "running" is set. See
 * ch07-server/demo/members_picture.go.
 *
 * @typedef {object} Membership
 * @property {Object<string, {address: string, role: string, listed: string}>} members The role is
 *   the one in Raft, and "listed" is the one in RaftCluster. Both are "voter" or "learner".
 * @property {number} voters
 * @property {number} majority
 * @property {Object<string, boolean>} [running] Leaves out the members that have never started.
 */

/** @param {import("../requests.js").RequestProps<Membership & import("../requests.js").LogState>} props */
export function Drawing(props) {
  const { state, states, past } = props;
  const view = layout(props);
  const voters = view.names.filter(name => state.members[name]?.role === "voter");

  function drawMember(name) {
    const x = view.memberX(name);
    if (state.members[name]) return html`<${Member} ...${{ name, x, state, view }} />`;

    const wasMember = past.some(earlier => earlier.members[name]);
    const text = `${name}\n${view.say("removed")}`;
    return wasMember
      ? html`<${Box} ...${view.card} ...${{ x, text }} look="gone" />`
      : html`<circle class="ahead" cx=${x} cy=${view.nodeY} r=${view.r} />`;
  }

  return html`
    <${state.running ? Votes : Changes} ...${{ state, states, voters, view }} />
    <${Fence} ...${{ voters, view }} />
    <text x=${view.left} y=${view.nodeY + view.headingOffset} class="strong">raft</text>
    <text x=${view.left} y=${view.card.y + view.headingOffset} class="strong">RaftCluster</text>
    ${view.names.map(drawMember)}
  `;
}

function layout(props) {
  const stage = layoutStage(props, "result");
  const names = unique(props.states.flatMap(state => Object.keys(state.members)));
  const start = stage.left + (stage.wide ? 90 : 0);
  const pitch = (stage.right - start) / names.length;

  return {
    ...stage,
    ...{ names, start, pitch },
    memberX: name => start + (names.indexOf(name) + 0.5) * pitch,
    headingOffset: stage.wide ? 5 : -25,
    nodeY: stage.y(stage.wide ? 0.6 : 0.56),
    r: stage.wide ? Math.min(stage.height / 14, pitch / 3) : 14,
    card: {
      y: stage.y(0.9),
      width: Math.min(pitch - (stage.wide ? 12 : 6), 170),
      height: stage.wide ? 46 : 37,
    },
  };
}

// Changes draws the log, with the current request and its response. If the request is refused
// before it is proposed, it gets no entry, so its arrow stops short of the log.
function Changes({ state, states, view }) {
  function withOutcome(entry) {
    const { result } = states[entry.step];
    const outcome = result && result !== "OK" ? `\n(${view.say("refused")})` : "";
    return { ...entry, label: entry.label.split("\n")[0] + outcome };
  }

  const boxes = layoutLog(entriesOf(states).map(withOutcome), state.index, view.y(0.02) + 30, view);
  const before = states[view.step - 1];
  const current = before?.applied < state.index && boxes.find(box => box.index === state.index);
  const to = current ? topOf(current) : sidePoint(view.width / 2, arrowY);
  const applied = {
    index: state.applied,
    text: view.say("applied", state.applied),
    y: bottomOf(boxes[0]).y + 10,
  };

  return html`
    <${Exchange} ...${{ state, view, to }} />
    ${view.wide && before && !current && html`<path class="commit" d="M${to.x} ${to.y - 12}v24" />`}
    <${Log} ...${{ boxes, current, view }} />
    ${view.wide && html`<${Progress} name="applied" ...${applied} ...${{ boxes, view }} />`}
  `;
}

// Votes draws a box for each voter, starting with the voters that are running, and a bar after as
// many boxes as a majority needs.
function Votes({ state, voters, view }) {
  const y = view.y(0.03) + 36;
  const size = { y, width: view.pitch - 8, height: view.wide ? 30 : 20 };
  const ordered = voters.toSorted((a, b) => state.running[b] - state.running[a]);
  const majorityX = view.start + state.majority * view.pitch;
  const label = {
    x: majorityX,
    y: y - size.height / 2 - 18,
    text: view.say("majority", state.majority, state.voters),
  };
  const route = {
    to: sidePoint(view.start, view.nodeY - 24),
    from: sidePoint(view.right, view.nodeY - 24),
  };

  function drawVote(name, i) {
    const look = state.running[name] ? "disk t0" : "gone";
    const motion = thing(`vote ${name}`, { from: `node ${name}`, turn: turns.effect });
    return html`<${Box}
      x=${view.start + (i + 0.5) * view.pitch}
      text=${name}
      ...${size}
      ...${{ look, motion }}
    />`;
  }

  return html`
    <${Exchange} ...${{ state, view }} ...${route} />
    ${view.wide && html`<text x=${view.left} y=${y + 5} class="strong">${view.say("votes")}</text>`}
    ${ordered.map(drawVote)}
    <path
      class="commit"
      d="M${majorityX} ${y - size.height / 2 - 6}v${size.height + 14}"
      ...${thing("majority", { turn: turns.effect })}
    />
    <${Label} ...${label} look="strong" glow=${view.glow("majority")} />
  `;
}

function Fence({ voters, view }) {
  const { start, nodeY, r, wide } = view;
  const width = view.memberX(voters.at(-1)) + view.pitch / 2 - start;
  const top = nodeY - r - (wide ? 46 : 7);
  const bottom = nodeY + r + (wide ? 26 : 7);
  const label = wide ? { x: start + 12, y: top + 18 } : { x: start + 36, y: top - 4 };

  return html`
    <rect
      class="drawn"
      x=${start}
      y=${top}
      width=${width}
      height=${bottom - top}
      rx="16"
      ...${thing("fence", { turn: turns.effect })}
    />
    <text ...${label} class="soft">${view.say("voters", voters.length)}</text>
  `;
}

// Member draws a node, the leader's link to it, and below it a card with its record in RaftCluster.
// The card is red if its role (listed) differs from the member's role in Raft.
function Member({ name, x, state, view }) {
  const { nodeY: y, r, wide, say } = view;
  const { address, role, listed } = state.members[name];
  const isLeader = name === view.names[0];
  const isRunning = state.running?.[name];
  const shape = isLeader ? "leader" : isRunning === false ? "down" : "follower";
  // state.running, if it is set, leaves out the members that have never started.
  const note = state.running && isRunning === undefined ? "unstarted" : role === "learner" && role;

  const leaderX = view.memberX(view.names[0]);
  const rise = 30 + 9 * view.names.indexOf(name);
  const link = `M${leaderX} ${y - r - 4}Q${(leaderX + x) / 2} ${y - r - rise} ${x} ${y - r}`;

  const from = state.running ? [{ x: view.left, y: 14 }] : `entry ${state.index}`;
  const arrives = part => thing(part, { from, turn: turns.effect });
  const shortText = listed === "learner" ? `${name}\n${say(listed)}` : name;
  const card = {
    text: view.card.width > 70 ? `${address}\n${say(listed)}` : shortText,
    glow: listed === role ? view.glow(`card ${name}`) : "harmed",
    motion: arrives(`card ${address}`),
  };

  return html`
    ${wide && !isLeader && html`<path class=${isRunning ? "thin" : "ahead"} d=${link} />`}
    ${view.glow(`node ${name}`) && html`<circle class="marked" cx=${x} cy=${y} r=${r + 7} />`}
    <${Disc}
      look="${shape} ${hue(state.term)}"
      halo=${isLeader && 4}
      text=${name}
      font="strong large"
      drop=${5}
      motion=${arrives(`node ${name}`)}
      ...${{ x, y, r }}
    >
      ${shape === "down" && html`<${Cross} x=${x + 0.74 * r} y=${y - 0.74 * r} />`}
    <//>
    ${
      note &&
      html`<text x=${Math.min(x, view.width - 36)} y=${y + r + 22} class="mid soft"
        >${say(note)}</text
      >`
    }
    <${Box} ...${view.card} x=${x} ...${card} />
  `;
}
