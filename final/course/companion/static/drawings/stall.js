// This drawing is a time line of a stall, during which the leader, m1, waits for a slow disk. The
// upper rows show the leader's disk, apply loop and Raft loop. Below them is a follower's election
// timer, which rises until a heartbeat from the leader resets it.
//
// A lesson can highlight the loop that "waits" and the "timer".

import { html } from "../vendor/preact-htm.js";
import { Cross, Part, range } from "../draw.js";
import { thing } from "../motion.js";
import { Box, boxAt, layoutStage, turns } from "../requests.js";

/**
 * See ch07-server/demo/slowdisk_picture.go.
 *
 * @typedef {object} Stall
 * @property {number} heartbeat The interval in milliseconds.
 * @property {number} electionTicks The shortest election timeout, in heartbeat intervals.
 * @property {"saving"|"applying"} [stalled] The step at which the put waits.
 * @property {number} [millis] How long it waits. Without this, it waits for an election.
 * @property {boolean} leads Whether m1 is still the leader afterward.
 * @property {string} [result] The warning in the log of m1.
 */

/** @param {import("../pane.js").DrawingProps<Stall>} props */
export function Drawing(props) {
  const { state, step, width, say } = props;
  const view = layout(props);
  const { rows, start } = view;

  // The time line appears from left to right, as time passes.
  return html`
    ${["disk", "apply", "raft"].map(
      name => html`<text y=${rows[name] + 5} class="strong">${say(name)}</text>`,
    )}
    <text y=${rows.raft + 26} class="faint">${say("beats", state.heartbeat)}</text>
    <${Part} y=${(rows.timeout + rows.zero) / 2} name=${say("follower")} note=${say("timer")} />
    <g data-backdrop=${step} ...${thing(`time line ${step}`, { grows: "right" })}>
      <path class="thin" d="M${start} ${rows.disk}H${width}M${start} ${rows.apply}H${width}" />
      <${Heartbeats} ...${{ state, view }} />
      <${Timer} ...${{ state, view }} />
      ${state.stalled && html`<${Wait} ...${{ state, view }} />`}
    </g>
    ${state.result && html`<${Warning} text=${state.result} view=${view} />`}
  `;
}

// layout measures time in heartbeat intervals, and leaves room before and after the stall.
function layout(props) {
  const { state, width, height } = props;
  const stage = layoutStage(props, "waits");
  const length = state.leads ? (state.millis ?? 0) / state.heartbeat : state.electionTicks;
  const total = state.leads ? 15 : length + 30;
  const begin = state.leads ? Math.floor((total - length) / 2) : 10;
  const end = begin + length;
  const start = stage.wide ? 125 : 118;
  const rows = {
    disk: (stage.wide ? 0.17 : 0.23) * height,
    apply: (stage.wide ? 0.29 : 0.33) * height,
    raft: (stage.wide ? 0.41 : 0.43) * height,
    timeout: 0.63 * height,
    zero: height - 24,
  };

  const isSilent = state.stalled === "saving";
  const isSent = tick => !isSilent || tick <= begin || (tick >= end && state.leads);

  return {
    ...stage,
    ...{ start, total, begin, end, rows, isSilent },
    beats: range(0, total + 1).filter(isSent),
    tickX: tick => start + (tick / total) * (width - start - 6),
    waitY: isSilent ? rows.raft : rows.apply,
  };
}

function Heartbeats({ state, view }) {
  const { rows, tickX, say } = view;
  const tipY = rows.raft + 0.13 * view.height;
  const lastX = tickX(state.leads ? view.total : view.end);
  const arrows = view.beats.map(tick => `M${tickX(tick)} ${rows.raft}V${tipY}l-2 -6h4l-2 6`);

  return html`
    <path class="lane t0" d="M${view.start} ${rows.raft}H${view.width}" />
    <path class="lane leads t0" d="M${view.start} ${rows.raft}H${lastX}" />
    <path class="head t0" d=${arrows.join("")} />
    ${
      view.isSilent &&
      html`<text x=${tickX((view.begin + view.end) / 2)} y=${tipY - 8} class="mid bad clear"
        >${say("silence")}</text
      >`
    }
  `;
}

// Wait draws a bar for the slow disk operation, and below it a bar in the row of the loop that is
// blocked by that operation, which is either the Raft loop or the apply loop.
function Wait({ state, view }) {
  const { rows, tickX, waitY, say } = view;
  const left = tickX(view.begin);
  // If the leader is replaced, its stall continues past the election.
  const right = tickX(state.leads ? view.end : view.total);
  const bar = { x: (left + right) / 2, width: right - left, height: view.wide ? 28 : 18 };
  const work = say(state.stalled, state.millis ?? `> ${state.electionTicks * state.heartbeat}`);

  return html`
    <path class="ahead" d="M${left} ${rows.disk}V${waitY}M${right} ${rows.disk}V${waitY}" />
    <${Box} ...${bar} y=${rows.disk} text=${view.wide ? work : ""} look="disk t0" />
    ${!view.wide && html`<text x=${bar.x} y=${rows.disk - 13} class="mid">${work}</text>`}
    <${Box} ...${bar} y=${waitY} text=${say("waits")} glow=${view.glow("waits")} />
  `;
}

// Timer plots the time since the follower's last heartbeat, and draws the election timeout as a
// line above the plot. If the timer stays far below the timeout, the vertical scale is enlarged,
// and the axis has a break.
function Timer({ state, view }) {
  const { rows, beats, tickX, say } = view;
  const ticksAtTop = state.leads ? 9 : state.electionTicks;
  const timerY = ticks => rows.zero - (ticks / ticksAtTop) * (rows.zero - rows.timeout);
  const tooth = (from, to) =>
    `M${tickX(from)} ${rows.zero}L${tickX(to)} ${timerY(to - from)}V${rows.zero}z`;
  const teeth = beats.slice(1).map((tick, i) => tooth(beats[i], tick));
  const endX = tickX(view.end);
  const times = state.stalled ? [view.begin, view.end] : [];
  const leader = boxAt(0, rows.zero - 22, say("elected"));
  leader.x = Math.min((endX + view.width) / 2, view.width - leader.width / 2);

  return html`
    <path class="thin" d="M${view.start} ${rows.timeout}V${rows.zero}" />
    ${
      state.leads &&
      html`<path class="drawn" d="M${view.start - 4} ${timerY(6)}l10 -4m-10 9l10 -4" />`
    }
    <path class="record" d=${teeth.join("")} />
    ${
      view.isSilent &&
      html`<path class=${view.glow("timer") || "record"} d=${tooth(view.begin, view.end)} />`
    }
    <path class="lane asks t0" d="M${view.start} ${rows.timeout}H${view.width}" />
    <text x=${view.start + 8} y=${rows.timeout + 16} class="soft clear"
      >${say("timeout", state.electionTicks * state.heartbeat)}</text
    >
    ${times.map(
      tick =>
        html`<text x=${tickX(tick)} y=${rows.zero + 18} class="mid axis"
          >${say("millis", (tick - view.begin) * state.heartbeat)}</text
        >`,
    )}
    ${
      !state.leads &&
      html`
        <${Cross} x=${endX} y=${rows.timeout} r=${7} />
        <${Box} ...${leader} look="committed t0" />
      `
    }
  `;
}

// Warning draws the warning that m1 has logged. The box moves in from the row of the loop that had
// to wait.
function Warning({ text, view }) {
  const box = boxAt(0, 14, view.say("logs", text));
  box.x = view.width - box.width / 2 - 1;
  const motion = thing(text, {
    from: [{ x: view.tickX(view.end), y: view.waitY }],
    turn: turns.effect,
  });
  return html`<${Box} ...${box} motion=${motion} />`;
}
