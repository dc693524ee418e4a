// This view of the drawing in progress.js shows the latest steps of a Raft cluster from left to
// right. The array "past" holds the cluster's state at each step so far. Each node has a horizontal
// lane in the color of its term, messages cross between the lanes, and each read is a bar that
// lasts as long as the read waits.
//
// A lesson highlights parts of the view by naming them in a mark. This view adds the marks "reads",
// "lease" and "heard" to those of progress.js.

import { html } from "../../vendor/preact-htm.js";
import { Arrow, Cross } from "../../draw.js";
import { clamp, classes, descending, hue, pathThrough, point, range, widthOf } from "../../draw.js";
import { thing } from "../../motion.js";
import { Chip, Label } from "../channels/parts.js";
import { headerOf, roleNames, sentSince } from "./parts.js";

const laneLooks = { leader: "committed", follower: "disk" };
const maxReads = 4;

export function Timeline(props) {
  const { state, past, step } = props;
  const flights = flightsOf(past, state.topic);
  const view = layout(props, flights);
  const shared = { ...props, view };
  const Status = state.topic === "reads" ? LogEnd : Leadership;

  return html`
    ${state.topic === "reads" ? html`<${Reads} ...${shared} />` : html`<${Ticks} ...${shared} />`}
    <${Flights} flights=${flights.filter(flight => flight.sent >= view.first)} ...${shared} />
    ${state.rows.map(
      (row, lane) => html`
        <${Lane} ...${{ row, lane }} ...${shared} />
        <${Status} ...${{ row, lane }} ...${shared} />
      `,
    )}
    <g data-backdrop=${step} />
  `;
}

// flightsOf returns the messages to draw, each with the step at which it was sent and the step at
// which it ended (arrived or was lost). If the topic is "reads", a message that has nothing to do
// with a read is included only if it has just been sent or has just ended. If a step sends several
// messages of one type from one node to another, only the last is kept.
function flightsOf(past, topic) {
  const flights = new Map();
  past.forEach((state, sent) => {
    for (const line of sentSince(past[sent - 1], state)) {
      const ended = past.findIndex((later, i) => i > sent && !later.waiting?.includes(line));
      const fate =
        ended < 0 ? "waiting" : ["arrived", "lost"].find(list => past[ended][list]?.includes(line));
      const isNew = ended === past.length - 1 || sent >= past.length - 2;
      const isOnTopic = topic !== "reads" || /round|ReadIndex/.test(line);
      if (!fate || !(isNew || isOnTopic)) continue;

      const header = headerOf(line, state.rows);
      const key = [sent, header.from, header.to, header.type].join();
      flights.set(key, { ...header, key, line, sent, ended, fate });
    }
  });
  return [...flights.values()];
}

function layout({ state, past, step, width, height }, flights) {
  const wide = width >= 600;

  // Go back far enough to show what caused the messages that have just arrived, but not beyond the
  // start of a new cluster, where the terms begin again.
  const causes = flights.filter(flight => flight.ended === step).map(flight => flight.sent - 1);
  const start = past.findLastIndex(
    (s, i) => i === 0 || s.rows.some((row, lane) => row.term < past[i - 1].rows[lane].term),
  );
  const first = Math.max(start, Math.min(step - (wide ? 6 : 2), ...causes));

  const left = 26;
  const right = width - (wide ? 136 : 92);
  const pitch = (right - left) / (step - first + 1.5);
  const readPitch = Math.max(17, height * 0.058);
  const top = state.topic === "reads" ? (maxReads + 1.4) * readPitch : 58;
  const lanePitch = (height - top - 36) / (state.rows.length - 1);
  return {
    wide,
    first,
    right,
    pitch,
    readPitch,
    lanePitch,
    statusX: right + 10,
    x: at => Math.max(left, left + (at - first + 0.5) * pitch),
    y: lane => top + lane * lanePitch,
  };
}

// spansOf returns the runs of consecutive steps during which valueOf(state) stays the same and is
// truthy. It omits those that have scrolled out of view.
function spansOf({ past, view }, valueOf) {
  const spans = [];
  past.forEach((state, at) => {
    const value = valueOf(state);
    if (at === 0 || value !== spans.at(-1).value) spans.push({ value, state, from: at });
    spans.at(-1).to = at + 1;
  });

  return spans
    .filter(span => span.value && span.to >= view.first)
    .map(span => ({ ...span, x: view.x(span.from), width: view.x(span.to) - view.x(span.from) }));
}

// Lane draws a node's roles and terms over time. A box surrounds the lane while the node has a
// lease, during which it ignores candidates. Lines run above and below the lane while the node is
// cut off from the others.
function Lane(props) {
  const { row, lane, view, marks } = props;
  const y = view.y(lane);
  const spans = valueOf => spansOf(props, state => valueOf(state.rows[lane]));
  const leaseLook = marks.has("lease") && row.lease ? "marked" : "record";

  function drawRole({ value, state, from, x, width }) {
    const { role, term } = state.rows[lane];
    const text = [value, `t${term}`].find(text => widthOf(text) + 6 < width);
    return html`
      <g
        class="${laneLooks[role] ?? "memory"} ${hue(term)}"
        ...${thing(`${row.name} since ${from}`, {
          grows: "right",
          turn: from === props.step ? 2 : 0,
        })}
      >
        <rect x=${x} y=${y - 10} width=${width} height="20" rx="3" />
        <${Label} x=${x + 4} y=${y} text=${text} />
      </g>
    `;
  }

  const drawLease = ({ from, x, width }) =>
    html`<rect
      class=${leaseLook}
      x=${x}
      y=${y - 16}
      width=${width}
      height="32"
      rx="5"
      ...${thing(`${row.name} lease ${from}`)}
    />`;
  const drawCut = ({ x, width }) =>
    html`<path class="wall low" d="M${x} ${y - 21}h${width}m0 42H${x}" />`;

  return html`
    <${Label} y=${y} look="strong" text=${row.name} />
    ${spans(row => row.lease > 0).map(drawLease)} ${spans(row => row.cut).map(drawCut)}
    ${spans(row => `${roleNames[row.role]} t${row.term}`).map(drawRole)}
  `;
}

// Ticks draws a short line for each call to a node's Tick method, above the step of that call.
function Ticks({ past, view }) {
  return past.map(({ ticks, before }, at) => {
    if (!ticks || at < view.first) return null;
    const teeth = range(0, ticks).map(i => `M${view.x(at) + 5 * (i - ticks / 2)} 21v8`);
    return html`
      <g ...${thing(`ticks ${at}`, { grows: "right" })}>
        <path class="drawn" d=${teeth.join("")} />
        <${Label}
          x=${view.x(at)}
          y=${10}
          look="mid axis"
          text=${view.pitch > 75 ? `${before.name} Tick×${ticks}` : before.name}
        />
      </g>
    `;
  });
}

// routeOf returns the ends of a message's arrow. Unless the message has arrived, the arrow stops
// short of the receiver's lane.
function routeOf({ from, to, sent, ended, fate }, view) {
  const edge = 16 * Math.sign(to - from);
  const start = point(view.x(sent), view.y(from) + edge);
  if (fate === "arrived") return [start, point(view.x(ended), view.y(to) - edge)];

  const x = fate === "lost" ? start.x + view.pitch * 0.6 : view.right - view.pitch * 0.3;
  return [start, point(x, start.y + 0.36 * (view.y(to) - edge - start.y))];
}

function Flights({ flights, step, view, marks, say }) {
  const isMarked = flight => marks.has(flight.fate) && Math.max(flight.sent, flight.ended) === step;

  function drawArrow(flight) {
    const { key, line, term, reply, fate, sent, ended } = flight;
    const points = routeOf(flight, view);
    const turn = sent === step ? 2 : Number(ended === step);
    return html`
      <g ...${thing(`${key} ${fate}`, { grows: "right", turn })}>
        <title>${line}</title>
        ${
          isMarked(flight) &&
          html`<path
            class="pointer noticed"
            stroke-width="8"
            opacity="0.5"
            d=${pathThrough(points)}
          />`
        }
        <${Arrow} look=${hue(term)} ...${{ points, reply }} />
        ${fate === "lost" && html`<${Cross} ...${points[1]} r=${6} />`}
      </g>
    `;
  }

  // Where labels would overlap, the marked message wins, and then the newest one.
  const labels = [];
  const newestFirst = flights.toSorted(descending(flight => flight.sent));
  for (const flight of newestFirst.sort(descending(isMarked))) {
    const text = labelOf(flight, say);
    const half = widthOf(text) / 2 + 3;
    const { x, y } = placeOfLabel(flight, half, view);
    const overlaps = other =>
      Math.abs(other.y - y) < 18 && Math.abs(other.x - x) < other.half + half;
    const look = classes("mid clear", isMarked(flight) ? "strong" : "soft");
    if (!labels.some(overlaps)) labels.push({ x, y, half, text, look, flight });
  }

  const drawLabel = ({ flight, ...label }) =>
    html`<g
      ...${thing(`label ${flight.key}`, { grows: "right", turn: flight.sent === step ? 2 : 0 })}
      ><${Label} ...${label}
    /></g>`;
  return [flights.map(drawArrow), labels.map(drawLabel)];
}

// placeOfLabel returns the center of a message's label. The label goes between the sender's lane
// and the next lane toward the receiver. If the message is still in the network and the screen is
// wide, the label goes to the right of the arrow's tip.
function placeOfLabel(flight, halfWidth, view) {
  const { from, to, reply, fate } = flight;
  const [start, end] = routeOf(flight, view);
  const y = view.y(from) + Math.sign(to - from) * view.lanePitch * (reply ? 0.4 : 0.6);
  if (fate === "waiting" && view.wide) return point(end.x + halfWidth + 4, y);

  const along = fate === "arrived" ? (y - start.y) / (end.y - start.y) : 0;
  const x = start.x + along * (end.x - start.x);
  return point(clamp(x, halfWidth, view.right - halfWidth), y);
}

function labelOf({ line, type, term, reply }, say) {
  const round = line.match(/round (\d+)/)?.[1];
  if (round) return (reply ? "✓ " : "") + say("round", round);
  if (line.includes("Rejected")) return `✕ ${say("no")}`;
  if (type === "MsgReadIndexResp") return `${say("index")} ${line.match(/Index:(\d+)/)[1]}`;
  return type.replace("Msg", "") + (term ? ` t${term}` : "");
}

// Reads draws each of the latest reads as a bar above the lanes, for as long as the read waits.
// Lines tie both ends of the bar to the lane of the node that serves the read.
function Reads(props) {
  const { past, step, view, marks, say } = props;
  const names = new Set(past.flatMap(state => state.rows.flatMap(row => row.reads ?? [])));
  const laneOf = (name, state) => state.rows.findIndex(row => row.reads?.includes(name));
  const reads = [...names].flatMap(name =>
    spansOf(props, state => laneOf(name, state) >= 0 && name),
  );

  return reads.slice(-maxReads).map(({ value: name, state, from, to, x, width }, i, shown) => {
    const lane = laneOf(name, state);
    const y = (maxReads - shown.length + i + 0.6) * view.readPitch;
    const node = past[to]?.rows[lane];
    const outcome = node ? say("answered", node.answered[name]) : say("waits");
    const ties = [from, to]
      .filter(at => at >= view.first && at <= step)
      .map(at => `M${view.x(at)} ${y}V${view.y(lane)}`);
    const nameX = widthOf(name) + 8 < width || from <= view.first ? x + 4 : x - widthOf(name) - 8;
    const outcomeX = Math.max(x + width, nameX + widthOf(name)) + 8;
    let look = marks.has("reads") && to >= step ? "marked" : "record";
    if (node?.broken) look = "harmed";

    return html`
      <g ...${thing(`read ${name}`, { grows: "right" })}>
        <rect class=${look} x=${x} y=${y - 8} width=${width} height="16" rx="3" />
        <path class="thin" d=${ties.join("")} />
        <${Label} x=${nameX} y=${y} look="strong" text=${name} />
      </g>
      <g ...${thing(`${name} ${outcome}`, { grows: "right", turn: to === step ? 2 : 0 })}>
        <${Label}
          x=${outcomeX}
          y=${y}
          look=${classes(node ? "strong" : "soft", node?.broken && "bad")}
          text=${outcome}
        />
      </g>
    `;
  });
}

// LogEnd draws a node's entries and its commit index at the end of its lane.
function LogEnd({ row, lane, view, marks }) {
  const y = view.y(lane);
  const pitch = view.wide ? 28 : 19;
  const drawEntry = ([index, term], i) =>
    html`<${Chip}
      route=${[point(view.statusX + 11 + i * pitch, y)]}
      text=${String(index)}
      look="${index <= row.commit ? "committed" : "disk"} ${hue(term)}"
      marked=${index === marks.index && marks.selects(row)}
    />`;

  return html`
    ${row.log.map(drawEntry)}
    <${Label} x=${view.statusX} y=${y + 23} look="soft" text="commit ${row.commit}" />
  `;
}

// Leadership says which leader a node knows of and how long its lease lasts. For a leader, it says
// how many nodes the leader has heard from since its last quorum check. That count is still shown
// in the step in which the leader steps down.
function Leadership({ state, row, lane, view, width, marks, say }) {
  const heard = row.heard ?? (state.before?.name === row.name && state.before.heard);
  const facts = [
    { name: "lead", text: row.lead ? `lead S${row.lead}` : "lead None" },
    row.lease && { name: "lease", text: say("lease", row.lease) },
    heard && { name: "heard", text: say("heard", heard, state.rows.length) },
    row.fault && { text: say(row.fault), look: "disk failing" },
  ];

  return facts
    .filter(Boolean)
    .slice(-2)
    .map(({ name, ...chip }, i, shown) => {
      const center = point(
        (view.right + width) / 2,
        view.y(lane) + 25 * (i - (shown.length - 1) / 2),
      );
      return html`<${Chip}
        route=${[center]}
        marked=${marks.has(name) && marks.selects(row)}
        ...${chip}
      />`;
    });
}
