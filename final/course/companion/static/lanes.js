// This module draws a timeline of a cluster, in which each node has a horizontal line, called its
// lane. The component Lanes draws the times between "from" and "to" across "width" pixels.

import { html, useMemo } from "./vendor/preact-htm.js";
import { Cross, clamp, classes, fit, hue } from "./draw.js";

const lanesMargin = { left: 30, top: 32, right: 8, bottom: 8 };
const laneLooks = { leader: "leads", candidate: "asks", "pre-candidate": "asks", down: "off" };

// laneY returns the y coordinate of lane i out of count.
const laneY = (i, count) => lanesMargin.top + i * (count > 5 ? 12 : 14);

// lanesHeight returns the height that Lanes needs for count lanes.
export const lanesHeight = count => laneY(count - 1, count) + lanesMargin.bottom;

const axisLength = width => width - lanesMargin.left - lanesMargin.right;

// placeOf returns the x coordinate at which Lanes draws a time.
export function placeOf(time, { from, to, width }) {
  const fraction = (Math.max(time, from) - from) / (to - from || 1);
  const x = lanesMargin.left + fraction * axisLength(width);
  return Number(x.toFixed(1));
}

// timeAt returns the time that Lanes draws at x. It is the inverse of placeOf.
export function timeAt(x, { from, to, width }) {
  const fraction = (x - lanesMargin.left) / axisLength(width);
  return from + clamp(fraction, 0, 1) * (to - from);
}

/**
 * Lanes draws each node as a horizontal line through time, styled by its role and term. Times may
 * be in any unit.
 *
 * @param {object} props
 * @param {{name: string, spans: Span[], faults?: number[]}[]} props.lanes The faults are times.
 * @param {Flight[]} [props.flights] The messages, each drawn as a line from one lane to another.
 * @param {{at: number, text: string, strong?: boolean, pin?: number}[]} [props.labels] The labels
 *   in chronological order. A pin is a time to mark with a line across all lanes.
 * @param {number} props.from The time at the left edge.
 * @param {number} props.to The time at the right edge.
 * @param {number} props.now The time at which the handle is drawn.
 * @param {number} props.width
 *
 * @typedef {{from: number, to: number, term: number, role: import("./draw.js").Role}} Span
 * @typedef {{from: number, to: number, sent: number, arrived: number, term: number}} Flight
 */
export function Lanes({ lanes, flights = [], labels = [], from, to, now, width }) {
  const x = time => placeOf(time, { from, to, width });
  const y = i => laneY(i, lanes.length);
  const bottom = lanesHeight(lanes.length);
  const paths = useMemo(() => flightPaths(flights, x, y), [flights, from, to, width]);

  const futureTop = lanesMargin.top - 8;
  const future = { x: x(now), y: futureTop, width: width - x(now), height: bottom - futureTop };

  function drawLabel(label, i) {
    const end = labels[i + 1] ? x(labels[i + 1].at) : width;
    return html`<${LaneLabel} ...${{ label, x, end, bottom }} />`;
  }

  return html`
    ${Object.entries(paths).map(([color, d]) => html`<path class="flight ${color}" d=${d} />`)}
    ${lanes.map((lane, i) => html`<${Lane} lane=${lane} x=${x} y=${y(i)} />`)}
    <rect class="future" ...${future} />
    ${labels.map(drawLabel)}
    <path class="drawn" d="M${x(now)} 22V${bottom - 2}" />
    <circle class="handle" cx=${x(now)} cy="23" r="5.5" />
  `;
}

// flightPaths returns SVG paths that draw each message (a flight) as a line from its sender's lane
// to its receiver's. It merges the lines into one path per color, because there can be thousands.
function flightPaths(flights, x, y) {
  const paths = {};
  for (const flight of flights) {
    const color = hue(flight.term);
    paths[color] ??= "";
    paths[color] += `M${x(flight.sent)} ${y(flight.from)}L${x(flight.arrived)} ${y(flight.to)}`;
  }
  return paths;
}

function Lane({ lane, x, y }) {
  function drawSpan(span) {
    const look = classes("lane", hue(span.term), laneLooks[span.role]);
    return html`<path class=${look} d="M${x(span.from)} ${y}H${x(span.to)}" />`;
  }

  return html`
    <g>
      <text y=${y + 4} class="axis">${lane.name}</text>
      ${lane.spans.map(drawSpan)}
      ${lane.faults?.map(time => html`<${Cross} x=${x(time)} y=${y} r=${3.5} />`)}
    </g>
  `;
}

// LaneLabel draws a label above the lanes, shortened so that it stops before the x coordinate
// "end". The optional field label.pin is a time to mark with a line across all lanes.
function LaneLabel({ label, x, end, bottom }) {
  const left = x(label.at);
  const text = fit(label.text, end - left - 10);
  return html`
    ${
      label.pin
        ? html`<path class="pin" d="M${x(label.pin)} 20V${bottom}" />`
        : html`<path class="grid" d="M${left} 3v18" />`
    }
    <text x=${left + 9} y="15" class=${label.strong ? "strong" : "faint"}>${text}</text>
  `;
}
