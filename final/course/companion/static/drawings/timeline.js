// This drawing shows what requests wait for, on an axis of milliseconds. Each request has a lane,
// with a bar for its wait that ends in its response. The lanes below show either the syncs of all
// members, or the rounds of ReadIndex between a follower and the leader, m1.
//
// A lesson highlights the responses of requests by naming their lanes, as in "read A, read B".

import { html } from "../vendor/preact-htm.js";
import { Arrow, point, vertical } from "../draw.js";
import { thing } from "../motion.js";
import { Box, boxAt, layoutStage } from "../requests.js";

/**
 * See ch07-server/demo/waits_picture.go.
 *
 * @typedef {object} Timeline
 * @property {{lane: string, text: string, from: number, to: number}[]} bars Ordered by their start.
 * @property {boolean} isStale Whether the last request has returned an old value.
 */

const members = ["m1", "m2", "m3"];

/** @param {import("../pane.js").DrawingProps<Timeline>} props */
export function Drawing(props) {
  const { state, step, height, say } = props;
  const { lanes, ticks, requests, rounds, syncs, x, y, boxOf, glow } = layout(props);

  const drawLane = lane => html`<text y=${y(lane) + 5} class="strong">${say(lane) ?? lane}</text>`;
  const drawTick = millis => html`
    <path class="ahead" d="M${x(millis)} 0V${height - 20}" />
    <text x=${x(millis)} y=${height - 4} class="mid axis">${millis} ms</text>
  `;

  function drawRequest(bar) {
    const isStale = state.isStale && bar === requests.at(-1);
    const wait = boxOf(bar);
    const width = Math.min(wait.width, 32);

    // A response comes after the syncs. Among reads, it stays within its bar instead, so that
    // consecutive requests do not seem to overlap.
    const side = syncs.length > 0 ? 1 : -1;
    const response = { ...wait, x: x(bar.to) + (side * width) / 2, width };
    return html`
      <${Box} ...${wait} text="" />
      <${Box} ...${response} glow=${isStale ? "harmed" : glow(bar.lane)} />
    `;
  }

  // A follower's sync begins when the entry arrives from the leader, and ends with the reply.
  function drawSync(bar) {
    const box = boxOf(bar);
    return html`
      <${Box} ...${box} width=${box.width - 16} look="disk t0" />
      ${
        bar.lane !== "m1" &&
        html`
          <${Arrow} points=${vertical(x(bar.from), y("m1"), box.y)} />
          <${Arrow} points=${vertical(x(bar.to), box.y, y("m1"))} reply />
        `
      }
    `;
  }

  // The request and the response take equally long, so the leader notes the index halfway
  // through the round. A vertical line shows which requests come before and after that moment.
  function drawRound(bar, i) {
    const box = boxOf(bar);
    const below = box.y + box.height / 2;
    const atLeader = point(box.x, y("m1"));
    return html`
      <path class="thin" d="M${box.x} 0V${atLeader.y}" />
      <${Box} ...${box} text=${say("nth", i + 1)} look="disk t0" />
      <${Arrow} points=${[point(x(bar.from), below), atLeader]} />
      <${Arrow} points=${[atLeader, point(x(bar.to), below)]} reply />
      <text x=${box.x} y=${atLeader.y + 16} class="mid axis">${say("notes")}</text>
    `;
  }

  // The time line appears from left to right, as time passes.
  return html`
    ${lanes.map(drawLane)} ${ticks.map(drawTick)}
    <g ...${thing(`time line ${step}`, { grows: "right" })}>
      ${syncs.map(drawSync)} ${rounds.map(drawRound)} ${requests.map(drawRequest)}
    </g>
  `;
}

// layout leaves out the syncs if there are rounds. The axis has the same length with and without a
// planted bug, so that the two runs can be compared.
function layout(props) {
  const { bars } = props.state;
  const { width, height, glow } = layoutStage(props);
  const rounds = bars.filter(bar => bar.lane === "round");
  const requests = bars.filter(bar => bar.lane !== "round" && !members.includes(bar.lane));
  const hasRounds = rounds.length > 0;
  const syncs = hasRounds ? [] : bars.filter(bar => members.includes(bar.lane));

  const lanes = requests.map(bar => bar.lane).concat(hasRounds ? ["round", "m1"] : members);
  const end = hasRounds ? rounds.at(-1).to : 20;
  const pitch = (height - 30) / lanes.length;
  const x = millis => 104 + (millis / end) * (width - 142);
  const y = lane => (lanes.indexOf(lane) + 0.5) * pitch;

  const boxOf = ({ lane, text, from, to }) => ({
    ...boxAt(x((from + to) / 2), y(lane), text),
    width: x(to) - x(from),
  });
  return { lanes, ticks: [0, end / 2, end], requests, rounds, syncs, x, y, boxOf, glow };
}
