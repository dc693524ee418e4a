// This drawing shows three members, each with its own history of one key. A network partition,
// drawn as a wall, cuts the last member off from the others. On the right, a client of that member
// collects the results of its calls. The data comes from the type partition in
// ch08-client/demo/cutoff_picture.go.

import { html } from "../vendor/preact-htm.js";
import { Arrow, Cross, Disc, around, classes, horizontal, hue, unique, vertical } from "../draw.js";
import { thing } from "../motion.js";
import { Bead, Tag } from "./board-parts.js";

/**
 * @typedef {object} Partition
 * @property {boolean} isCut
 * @property {{name: string, term: number, leader: string, changes: object[]}[]} members
 * @property {string} call The call whose result the frame shows, if any.
 * @property {string} result
 */

// A call has one of these results if the member has sent nothing to the client.
const silences = ["nothing", "no response"];

/** @param {import("../pane.js").DrawingProps<Partition>} props */
export function Drawing({ state, states, past, width, height, say }) {
  const view = layout(width, height);
  const allCalls = unique(states.map(other => other.call)).filter(Boolean);
  const calls = view.wide ? allCalls : [state.call || allCalls[0]];

  function drawCall(call, i) {
    const latest = past.findLast(other => other.call === call);
    const place = view.call(i, calls.length);
    return html`
      <g class=${call.toLowerCase().replace(" ", "-")}>
        <${Call}
          result=${latest?.result}
          marked=${latest === state}
          ...${{ call, place, view, say }}
        />
      </g>
    `;
  }

  return html`
    <${Links} ...${{ state, view }} />
    ${state.members.map(
      (member, i) => html`<${Member} ...${view.members[i]} ...${{ member, state, view, say }} />`,
    )}
    <rect class="thing" ...${view.client} rx="8" />
    <text x=${view.call(0, 1).x} y=${view.client.y + 20} class="mid strong large"
      >${say("client")}</text
    >
    ${calls.map(drawCall)}
  `;
}

// layout puts the client to the right of the member that it talks to. On a phone, the client is
// below that member, and shows only one call. Each member's position has a field "side", which says
// whether its history is drawn above it (-1) or below it (1).
function layout(width, height) {
  const wide = width >= 600;
  const client = wide
    ? { x: width - 221, y: 8, width: 220, height: height - 16 }
    : { x: width - 205, y: height - 78, width: 204, height: 76 };
  const left = wide ? 90 : 68;
  const lonely = { x: (wide ? 0.48 : 0.76) * width, y: (wide ? 0.5 : 0.36) * height, side: -1 };

  return {
    wide,
    height,
    client,
    r: wide ? 32 : 21,
    wallX: (wide ? 0.32 : 0.405) * width,
    members: [
      { x: left, y: 0.3 * height, side: -1 },
      { x: left, y: 0.7 * height, side: 1 },
      lonely,
    ],
    call: (i, count) => ({
      x: client.x + client.width / 2,
      y: client.y + 36 + ((i + 0.5) * (client.height - 30)) / count,
    }),
  };
}

// Links draws the connections between the members. During the partition, a wall cuts both
// connections of the last member.
function Links({ state, view }) {
  const [first, second, lonely] = view.members;
  const x = view.wallX;
  const crossingY = from => from.y + ((lonely.y - from.y) * (x - from.x)) / (lonely.x - from.x);
  const toLonely = `M${first.x} ${first.y}L${lonely.x} ${lonely.y}L${second.x} ${second.y}`;

  return html`
    <path class="drawn" d="M${first.x} ${first.y}V${second.y}" />
    <path class=${state.isCut ? "ahead" : "drawn"} d=${toLonely} />
    ${
      state.isCut &&
      html`
        <g ...${thing("wall", { grows: "down", fleeting: true })}>
          <path class="broken" d="M${x} 8V${view.height - 8}" />
          ${[first, second].map(from => html`<${Cross} x=${x} y=${crossingY(from)} r=${7} />`)}
        </g>
      `
    }
  `;
}

// Member draws a member as a disc, next to its history of the key. A new change to the key is
// animated as moving from the leader into that history.
function Member({ member, x, y, side, state, view, say }) {
  const { name, term, leader, changes } = member;
  const isLeader = leader === name;
  const r = view.wide ? 14 : 9;
  const pitch = view.wide ? 88 : 67;
  const historyY = y + side * (view.r + 2.8 * r);
  const noteY = view.wide ? y + view.r + 22 : historyY - 18;

  function drawChange(change, i) {
    const beadX = x + (i - 1) * pitch + 1.4 * r;
    const marked = i > 0 && !state.call;
    const motion = thing(`${name} ${change.revision}`, { from: leader });
    return html`
      <${Bead} x=${beadX} y=${historyY} ...${{ change, r, marked }} ...${motion}>
        <text x=${beadX + 1.5 * r} y=${historyY + 5}
          >${view.wide && `${change.key}=`}${change.value}</text
        >
      <//>
    `;
  }

  return html`
    <${Disc}
      look="${isLeader ? "leader" : "follower"} ${hue(term)}"
      r=${view.r}
      halo=${isLeader && 4.5}
      text=${name}
      font="strong large"
      drop=${-1}
      motion=${thing(name)}
      ...${{ x, y }}
    >
      <text x=${x} y=${y + 15} class="mid">t${term}</text>
    <//>
    <rect class="capsule" ...${around(x, historyY, 2 * pitch, 2.8 * r)} rx=${1.4 * r} />
    ${changes.map(drawChange)}
    ${!leader && html`<text x=${x} y=${noteY} class="mid bad">${say("leaderless")}</text>`}
  `;
}

// Call draws one of the client's calls, its latest result, and a line from the member to that
// result. The line becomes an arrow when the result has just arrived.
function Call({ call, result, marked, place, view, say }) {
  const member = view.members.at(-1);
  const bendX = view.client.x - 26;
  const points = view.wide
    ? [
        ...horizontal(member.y, member.x + view.r + 6, bendX),
        ...horizontal(place.y, bendX, view.client.x - 3),
      ]
    : vertical(member.x, member.y + view.r + 4, view.client.y - 3);
  const hasArrived = result && !silences.includes(result);
  const text = result ? (say(result) ?? result) : "…";
  const motion = hasArrived && thing(result, { from: "m3", turn: 1 });

  return html`
    ${
      hasArrived && marked
        ? html`<${Arrow} reply points=${points} />`
        : html`<path class="drawn" d="M${points.map(({ x, y }) => `${x} ${y}`).join("L")}" />`
    }
    <text x=${place.x} y=${place.y - 18} class=${classes("mid", !marked && "soft")}
      >${say(call) ?? call}</text
    >
    <${Tag} look="reach" ...${{ text, marked }} ...${place} ...${motion} />
  `;
}
