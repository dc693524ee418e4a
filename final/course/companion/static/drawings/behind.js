// This drawing shows the log in the leader's memory above the progress of a follower. The follower
// points at the next entry that it needs, and then receives either entries or the whole database.
//
// The lesson's text can highlight the parts named "snapshot", "kept" and "database".

import { html } from "../vendor/preact-htm.js";
import { Arrow, Cross, Drum, range, vertical } from "../draw.js";
import { thing } from "../motion.js";
import { Box, Label, layoutStage } from "../requests.js";

/**
 * See ch07-server/demo/behind_picture.go.
 *
 * @typedef {object} Behind
 * @property {number} first The first index in the leader's memory.
 * @property {number} snapshot The index of the leader's latest snapshot.
 * @property {number} leader The leader's applied index.
 * @property {number} follower The follower's applied index.
 * @property {number} [installed] How many snapshots the follower has installed while catching up.
 *   The indexes are always those from before it caught up.
 */

/** @param {import("../pane.js").DrawingProps<Behind>} props */
export function Drawing(props) {
  const { state } = props;
  const view = layout(props);

  return html`
    <g data-backdrop=${state.first}>
      <${Leader} ...${{ state, view }} />
      <${Follower} ...${{ state, view }} />
      ${!view.hasCaughtUp && html`<${Need} ...${{ state, view }} />`}
    </g>
  `;
}

// layout gives the compacted entries at most a third of the width, however many there are.
function layout(props) {
  const { state, width, height } = props;
  const dropped = state.first - 1;
  const last = state.leader;
  const room = width - 12;
  const cut = room * Math.min(dropped / last, 1 / 3);
  const pitch = (room - cut) / (last - dropped);
  const endOf = i => 6 + (i <= dropped ? (i / dropped) * cut : cut + (i - dropped) * pitch);

  return {
    ...layoutStage(props),
    endOf,
    hasCaughtUp: "installed" in state,
    leaderY: 0.33 * height,
    followerY: 0.78 * height,
    half: 0.07 * height,

    // span returns a box that covers the entries from first to last.
    span: (first, last, y) => ({
      x: (endOf(first - 1) + endOf(last)) / 2,
      y,
      width: endOf(last) - endOf(first - 1) - 2,
      height: 0.14 * height,
    }),
  };
}

// Entries draws the entries from first to last in the row of a member, numbered if there is room.
function Entries({ member, first, last, y, motionOf, view }) {
  return range(first, last - first + 1).map(index => {
    const box = view.span(index, index, y);
    const text = box.width > 20 && last < 100 ? String(index) : "";
    const motion = thing(`${member} ${index}`, motionOf(index));
    return html`<${Box} ...${box} rx=${3} look="disk t0" ...${{ text, motion }} />`;
  });
}

function Leader({ state: { first, snapshot, leader }, view }) {
  const { leaderY: y, half, endOf, say } = view;
  const dropped = view.span(1, first - 1, y);
  const droppedText = first > 2 ? `1–${first - 1}\n${say("compacted")}` : "1";
  const kept = view.span(first, snapshot, y);
  const top = y - half;
  const x = endOf(snapshot);
  const motionOf = () => ({ grows: "right" });

  return html`
    <text x="6" y=${top - 42} class="strong">${say("leader")}</text>
    <${Box} ...${dropped} text=${droppedText} look="gone" />
    <${Entries} member="m1" last=${leader} ...${{ first, y, motionOf, view }} />
    <text x=${endOf(leader)} y=${top - 8} class="end axis">#${leader}</text>

    <path class="drawn" d="M${endOf(first - 1)} ${top - 3}v-5H${x}" />
    <${Label}
      x=${kept.x - 4}
      y=${top - 22}
      text=${say("kept", snapshot - first + 1)}
      glow=${view.glow("kept")}
    />

    <path class="commit" d="M${x} ${top - 16}V${y + half + 6}" />
    <${Drum} x=${x} y=${top - 22} />
    <${Label}
      x=${x + 16}
      y=${top - 47}
      text=${say("snapshot", snapshot)}
      glow=${view.glow("snapshot")}
    />
  `;
}

function Follower({ state: { first, follower, leader, installed }, view }) {
  const { followerY: y, leaderY, half, say } = view;
  const last = view.hasCaughtUp ? leader : follower;
  const all = view.span(1, last, y);
  const caption = html`<text x="6" y=${y + half + 24} class="strong">m3</text>`;

  if (installed) {
    const points = vertical(all.x, leaderY + half + 10, y - half - 8);
    const motion = thing("database", { from: [points[0]], turn: 1 });
    return html`
      ${caption}
      <${Arrow} points=${points} />
      <${Box} ...${all} text=${say("database")} glow=${view.glow("database")} motion=${motion} />
    `;
  }

  const motionOf = index => ({ from: `m1 ${index}`, turn: 1 });
  return html`
    ${caption}
    ${
      last < leader &&
      html`<${Box} ...${view.span(follower + 1, leader, y)} text="" look="memory t0" />`
    }
    ${
      follower < first
        ? html`<${Box} ...${all} text=${String(follower)} look="disk t0" />`
        : html`<${Entries} member="m3" first=${1} last=${last} ...${{ y, motionOf, view }} />`
    }
  `;
}

// Need points from the follower to the next entry that it needs.
function Need({ state, view }) {
  const next = state.follower + 1;
  const { x } = view.span(next, next);
  const from = { x, y: view.followerY - view.half };
  const to = { x, y: view.leaderY + view.half + 8 };
  const isGone = next < state.first;

  return html`
    <g ...${thing(`needs ${next}`, { grows: "up", turn: 1, fleeting: true })}>
      <${Arrow} points=${[from, to]} />
      ${isGone && html`<${Cross} x=${x} y=${to.y - 8} r=${7} />`}
      <text x=${x + 10} y=${(from.y + to.y) / 2 + 5} class=${isGone ? "strong bad" : "strong"}
        >${view.say("needs", next)}</text
      >
    </g>
  `;
}
