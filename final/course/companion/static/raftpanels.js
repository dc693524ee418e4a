// This module draws the panels, which are charts that show a run of Raft over time. A link in the
// page's text can put one of them in the place of the logs; see the constant "views" in
// raftstage.js.

import { html, useLayoutEffect, useState } from "./vendor/preact-htm.js";
import { classes, hue, range, sum } from "./draw.js";
import { request } from "./fetch.js";
import { thing } from "./motion.js";
import { nameOf, prepare } from "./raftrun.js";
import { top } from "./server.js";

// ---------- Terms ----------

// periodsOf returns each stretch of consecutive steps in which a condition holds. It examines the
// steps from "first" up to, but not including, "last".
function periodsOf(run, first, last, holds) {
  const periods = [];
  for (let at = first; at < last; at++) {
    if (!holds(run.steps[at])) continue;
    if (periods.at(-1)?.to === at) periods.at(-1).to++;
    else periods.push({ from: at, to: at + 1 });
  }
  return periods;
}

const hasLeader = ({ nodes }) => nodes.some(node => node.role === "leader");

// layoutTerms returns the axes for the component Terms, which plots each node's term as a line.
// Nodes that are in the same term get parallel lines. Steps without a leader get more room, because
// they would otherwise vanish among the many steps that only carry heartbeats.
function layoutTerms(run, first, last, width, height) {
  const plot = { left: 28, right: width - 24, top: 20, bottom: height - 18 };
  const highest = Math.max(...run.steps[last].nodes.map(node => node.term));
  const termHeight = (plot.bottom - plot.top) / highest;
  const weights = run.steps.slice(first, last).map(moment => (hasLeader(moment) ? 1 : 8));
  const unit = (plot.right - plot.left) / sum(weights);
  const laneGap = Math.min(16, termHeight / (run.lanes.length + 0.5));
  const middle = (run.lanes.length - 1) / 2;
  return {
    ...plot,
    terms: range(1, highest).filter(term => termHeight >= 16 || term % 2 === 1),
    x: step => plot.left + unit * sum(weights.slice(0, Math.max(0, step - first))),
    y: (term, lane = middle) => plot.bottom - (term - 0.5) * termHeight + (middle - lane) * laneGap,
  };
}

// Terms plots the term of each node against the steps of the run. By default, it starts at the
// first step that has a leader. A leader's line is thick and a candidate's is dashed.
export function Terms(props) {
  const { run, step, width, height, say, title = say("terms") } = props;
  const { first = run.steps.findIndex(hasLeader), last = run.steps.length - 1 } = props;
  const { x, y, ...plot } = layoutTerms(run, first, last, width, height);
  const cuts = periodsOf(run, first, last, ({ cuts }) => cuts);
  const outages = periodsOf(run, first, last, moment => !hasLeader(moment));

  const band = { y: plot.top, height: plot.bottom - plot.top };
  const boxOf = ({ from, to }) => ({ ...band, x: x(from), width: x(to) - x(from) });

  const drawCut = cut => html`
    <rect class="blocked" ...${boxOf(cut)} />
    <text x=${x(cut.from)} y=${height - 3} class="soft">${say("networkCut")}</text>
  `;
  const drawOutage = outage => html`
    <rect class="harmed" ...${boxOf(outage)} />
    <text x=${x(outage.to)} y="13" class="mid strong bad">${say("noLeader")}</text>
  `;

  function drawLane({ name, spans }, lane) {
    const shown = spans.filter(span => span.to > first && span.from <= last);
    const lines = shown.map(({ from, to, role, term }, i) => {
      const manner = { leader: "leads", down: "off", follower: "" }[role] ?? "asks";
      const before = shown[i - 1]?.term ?? term;
      return html`
        <path class="thin" d="M${x(from)} ${y(before, lane)}V${y(term, lane)}" />
        <path class="lane ${manner} ${hue(term)}" d="M${x(from)} ${y(term, lane)}H${x(to)}" />
      `;
    });
    const labelY = y(shown.at(-1).term) + ((run.lanes.length - 1) / 2 - lane) * 16 + 4.5;
    return html`${lines}<text x=${width} y=${labelY} class="end axis">${name}</text>`;
  }

  function drawNow() {
    const future = boxOf({ from: step, to: last });
    return html`
      <rect class="future" ...${future} ...${thing("future")} />
      <path class="drawn" d="M${x(step)} ${plot.top}V${plot.bottom}" ...${thing("now")} />
    `;
  }

  return html`
    <text y="13" class="strong">${title}</text>
    ${cuts.map(drawCut)} ${outages.map(drawOutage)}
    ${plot.terms.map(term => html`<text y=${y(term) + 4.5} class="axis">t${term}</text>`)}
    <path class="thin" d="M${plot.left} ${plot.top}V${plot.bottom}H${plot.right}" />
    <text x=${plot.right} y=${height - 3} class="end axis">${say("steps")}</text>
    ${run.lanes.map(drawLane)} ${step >= first && drawNow()}
  `;
}

const firstCrash = run => Math.min(...run.lanes.flatMap(lane => lane.faults));

// Failover plots the terms, starting 40 steps before the first crash.
export function Failover(props) {
  return html`<${Terms} ...${props} first=${firstCrash(props.run) - 40} />`;
}

// PreVote draws two plots of terms for comparison. The upper one shows a run without PreVote, and
// stays empty if that run cannot be loaded. The lower one shows the current run, up to its first
// crash.
export function PreVote(props) {
  const { width, height, say } = props;
  const [without, setWithout] = useState();
  useLayoutEffect(() => {
    // The scripted run named "prevote" shows the problem that PreVote solves, so it has PreVote
    // off.
    request(top + "run.json", { demo: "prevote" })
      .then(response => response.json())
      .then(recording => setWithout(prepare(recording, say)), console.warn);
  }, []);

  const upper = { run: without, title: say("noPreVote"), width, height: height * 0.64, say };
  const lower = { title: say("withPreVote"), last: firstCrash(props.run) - 1 };
  return html`
    ${without && html`<${Terms} ...${upper} />`}
    <g transform="translate(0 ${upper.height + 4})">
      <${Terms} ...${props} ...${lower} height=${height - upper.height - 4} />
    </g>
  `;
}

// ---------- Leases ----------

// leasesOf returns the latest lease of node i in each term, up to the given step. For a follower,
// the lease is the period in which it has promised not to vote for a new leader.
function leasesOf(run, step, i) {
  const history = run.steps.slice(0, step + 1).map(({ nodes }) => nodes[i]);
  const valid = history.filter(({ term, lease }) => term > 0 && lease?.now < lease?.until);
  const byTerm = new Map(valid.map(({ term, role, lease }) => [term, { term, role, ...lease }]));
  return [...byTerm.values()];
}

// Leases draws a bar for the leader's lease, and for each follower's promise not to vote for a new
// leader. Each node counts ticks on its own clock, so the rows are shifted to line up at the
// present, and the axis counts from there.
export function Leases({ run, step, width, height, say }) {
  const { nodes, subject } = run.steps[step];
  const leases = nodes.map((_, i) => leasesOf(run, step, i));
  if (leases.flat().length === 0) return null;

  const left = 34;
  const offsets = leases.flatMap((own, i) => {
    const ticks = own.flatMap(({ from, until }) => [from, until]);
    return ticks.map(tick => tick - (nodes[i].lease?.now ?? 0));
  });
  const first = Math.min(0, ...offsets);
  const last = Math.max(0, ...offsets);
  const x = offset => left + ((offset - first) / (last - first)) * (width - left - 10);
  const rowHeight = Math.min(84, (height - 20) / nodes.length);
  const axisY = rowHeight * nodes.length + 2;

  function drawRow({ lease: { now = 0 } = {} }, i) {
    const isWrong = step === run.breaks && subject === i + 1;
    const label = x(0) > width / 2 ? { x: -7, "text-anchor": "end" } : { x: 7 };
    const reading = isWrong ? say("clockStopped", now) : say("clock", now);

    function drawLease({ term, role, from, until }) {
      const [look, word] = role === "leader" ? ["committed", "lease"] : ["disk", "promise"];
      const motion = thing(`lease ${i} ${term}`, { grows: "right" });
      return html`
        <g class="${now < until ? look : "gone"} ${hue(term)}" ...${motion}>
          <rect x=${x(from - now)} y="-13" width=${x(until) - x(from)} height="26" rx="4" />
          <text x=${x(from - now) + 9} y="4.5">${say(now < until ? word : "expired", until)}</text>
        </g>
      `;
    }

    return html`
      <g transform="translate(0 ${(i + 1) * rowHeight - 20})" data-lease=${nameOf(i + 1)}>
        <text y="5" class="strong large">${nameOf(i + 1)}</text>
        ${leases[i].map(drawLease)}
        <g transform="translate(${x(0)})" ...${thing(`clock ${i}`)}>
          <path class=${isWrong ? "broken" : "commit"} d="M0 -30V16" />
          <text ...${label} y="-19" class=${classes("strong clear", isWrong && "bad")}
            >${reading}</text
          >
        </g>
      </g>
    `;
  }

  const signed = tick => (tick > 0 ? `+${tick}` : tick);
  const drawTick = tick => html`
    <path class="grid" d="M${x(tick)} 8V${axisY}" />
    ${
      tick % 5 === 0 &&
      html`<text x=${x(tick)} y=${axisY + 14} class="mid axis">${signed(tick)}</text>`
    }
  `;
  return html`
    <text y=${axisY + 14} class="axis">tick</text>
    ${range(first, last - first + 1).map(drawTick)} ${nodes.map(drawRow)}
  `;
}
