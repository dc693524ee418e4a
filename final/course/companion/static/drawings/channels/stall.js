// This view shows the leader's heartbeats over time, while those for one follower are held back.
// state.details holds a list of samples, one per tick, for each member: the leader, the stalled
// follower and the healthy one, in that order. See ch04-rafthttp/demo/raft_picture.go.

import { html } from "../../vendor/preact-htm.js";
import { Arrow, Disc, classes, hue, pathThrough, point, range, vertical } from "../../draw.js";
import { thing } from "../../motion.js";
import { Label, TimeAxis } from "./parts.js";

const ticksPerSecond = 10;
const laneLooks = { leader: "leads", candidate: "asks", "pre-candidate": "asks" };

export function Stall(props) {
  const { state, say } = props;
  const view = layout(props);
  const [leader, stalled, healthy] = state.details;
  const [leaderY, stalledY, healthyY] = view.laneY;
  const now = leader.length - 1;
  const nowX = view.x(now);
  const receivedBy = samples => samples.at(-1).heartbeats - samples[0].heartbeats;
  const sent = leader.slice(0, -1).filter(sample => sample.role === "leader").length;
  const held = sent - receivedBy(stalled);
  const hasArrived = receivedBy(stalled) > 0;
  const isUp = healthy[0].role !== "down";
  const look = hue(leader[0].term);
  const isDeposed = leader.at(-1).role !== "leader";
  const reply = vertical(nowX, stalledY - view.radius, leaderY + view.radius + 3);

  // The leader sends each heartbeat to both followers, and the healthy one gets it immediately.
  function drawHeartbeat(tick) {
    const start = point(view.x(tick + 0.5), leaderY);
    const isHeld = tick >= receivedBy(stalled);
    const stop = point(start.x, view.heldY);
    const end = isHeld ? stop : point(nowX - view.radius - 3, stalledY - 8);
    return html`
      <g class=${look} ...${thing(`sent ${tick}`, { grows: "up" })}>
        ${isUp && html`<${Arrow} points=${[start, point(start.x, healthyY + 3)]} look=${look} />`}
      </g>
      <path class="flight ${look}" d=${pathThrough([start, stop, end])} />
      <g class="committed ${look}" ...${thing(`held ${tick}`, { from: [start, stop] })}>
        <circle cx=${end.x} cy=${end.y} r=${view.dotRadius} />
      </g>
    `;
  }

  return html`
    <rect
      class=${hasArrived ? "behind" : "marked"}
      x=${view.x(0)}
      y=${view.heldY - 10}
      width=${view.x(view.ticks) - view.x(0)}
      height="20"
      rx="4"
    />
    ${range(0, sent).map(drawHeartbeat)}
    <${Label}
      x=${view.x(0)}
      y=${view.heldY + (hasArrived ? 0 : 24)}
      look="strong clear"
      text=${
        hasArrived ? say("late", receivedBy(stalled)) : say(held > 0 ? "held" : "unsent", held)
      }
    />
    <${Label}
      x=${view.x(0)}
      y=${healthyY - (props.wide ? 16 : 24)}
      look="soft"
      text=${isUp && now > 0 && say("heard", receivedBy(healthy))}
    />
    ${state.details.map((samples, i) => html`<${Lane} ...${{ samples, i, view, say }} />`)}
    ${
      hasArrived &&
      html`
        <g ...${thing("reply", { grows: "up", turn: 1 })}>
          <${Arrow} points=${reply} look=${isDeposed ? "failing" : look} reply />
        </g>
        <${Label}
          x=${nowX + 8}
          y=${(leaderY + stalledY) / 2}
          look=${isDeposed ? "strong bad" : "strong"}
          text=${say("reply", stalled.at(-1).term)}
        />
      `
    }
    <${TimeAxis}
      x=${seconds => view.x(seconds * ticksPerSecond)}
      y=${view.axisY}
      end=${view.ticks / ticksPerSecond}
      interval=${1}
    />
  `;
}

// layout puts the leader between its followers, with the stalled one at the bottom.
function layout({ width, height, wide }) {
  const ticks = 3 * ticksPerSecond;
  const radius = wide ? 22 : 14;
  const left = radius + 4;
  return {
    ticks,
    radius,
    dotRadius: wide ? 5 : 2.5,
    x: tick => left + (tick / ticks) * (width - left - radius - 84),
    laneY: [height * 0.36, height - radius - 34, 32],
    heldY: height * (wide ? 0.6 : 0.5),
    axisY: height - 22,
  };
}

// Lane draws the timeline of member i: the roles that it has had, the moment when it first started
// an election, and the member itself at the current time.
function Lane({ samples, i, view, say }) {
  const y = view.laneY[i];
  const x = view.x(samples.length - 1);
  const { role, term } = samples.at(-1);
  const labelX = x + view.radius + 8;

  const timeoutTick = samples.findIndex(sample => laneLooks[sample.role] === "asks");

  function drawTick(sample, tick) {
    const look = classes("lane", hue(sample.term), laneLooks[sample.role]);
    return html`<path class=${look} d="M${view.x(tick)} ${y}H${view.x(tick + 1)}" />`;
  }

  return html`
    ${role !== "down" && samples.slice(0, -1).map(drawTick)}
    ${
      timeoutTick > 0 &&
      html`
        <path class="drawn" d="M${view.x(timeoutTick)} ${y}v-22" />
        <${Label} x=${view.x(timeoutTick)} y=${y - 34} look="mid" text=${say("election")} />
      `
    }
    <${Disc}
      look="${role.replace("pre-", "")} ${hue(term)}"
      r=${view.radius}
      text="S${i + 1}"
      font="strong large"
      motion=${thing(`member ${i}`)}
      ...${{ x, y }}
    >
      <g>
        <${Label} x=${labelX} y=${y - 8} look="strong" text=${say(role)} />
        <${Label} x=${labelX} y=${y + 9} look="soft" text=${term > 0 && say("term", term)} />
      </g>
    <//>
  `;
}
