// This module draws the nodes of a cluster in a ring, with the messages between them. A message is
// an arrow, and its load is the short label that says what it carries. A wall is a line that shows
// a partition of the network.
//
// Each call draws one frame, a still picture of one moment. The module motion.js animates the
// change between two frames, by moving the shapes that are named with its function thing().

import { html } from "./vendor/preact-htm.js";
import { Cross, Disc, Drum } from "./draw.js";
import { around, ascending, classes, hue, pathThrough, pressable, range, widthOf } from "./draw.js";
import { thing } from "./motion.js";
import { distanceToWall, layoutWalls, separates, sidesOf } from "./walls.js";

/**
 * @typedef {object} RingNode
 * @property {string} name
 * @property {number} term
 * @property {import("./draw.js").Role} role
 * @property {string} [label] The accessible name.
 * @property {number} [timer] The fraction of the election timeout that remains.
 * @property {boolean} [marked]
 * @property {{text: string, state: "memory"|"disk"}} [tag] A label next to the node, for its vote.
 */

/**
 * @typedef {object} RingMessage
 * @property {string|number} key Identifies the message from one step to the next.
 * @property {number} from
 * @property {number} to
 * @property {number} term
 * @property {string} label The tooltip and accessible name.
 * @property {number} at How far the message has traveled, from 0 to 1.
 * @property {boolean} [reply]
 * @property {string} [load] A short text that is drawn in a box on the arrow.
 * @property {string} [look] The kind of load: "memory" for entries, which is the default, "ballot",
 *   "snapshot", "plain", or "plain wrong". A "heartbeat" is a symbol, and needs no load. Adding
 *   "noticed" highlights the load.
 * @property {boolean} [lost] Whether the message is never going to arrive.
 * @property {boolean} [ended] Whether it has just arrived or been lost, after an earlier frame
 *   showed it in flight.
 * @property {boolean} [glides] Whether it goes all the way, even if its receiver is down.
 * @property {boolean} [waits] Whether it is delayed, and stays where it is.
 * @property {number} [turn] When the message leaves its sender; see motion.js.
 */

const loadHalfHeight = 10;

/**
 * Ring draws the nodes in a circle, and the messages between them. For motion.js, it gives each
 * node a name such as "node S1".
 *
 * @param {object} props
 * @param {RingNode[]} props.nodes
 * @param {RingMessage[]} [props.messages]
 * @param {number[][]} [props.cuts] The links that are cut, each as a [from, to] pair. A partition
 *   is drawn as a wall, and any other cut as a cross on its link.
 * @param {number} props.width
 * @param {number} props.height
 * @param {boolean} [props.small] Whether to draw small nodes even if large ones would fit.
 * @param {{x: number, y: number}} [props.client] Where the messages of a client start and end.
 *   They refer to the client by the position that follows the last node.
 * @param {Function} [props.onNode] Called with the node that was pressed, and the event.
 * @param {Function} [props.onMessage] The same for a message.
 * @param {boolean} [props.playing] Makes Tab skip the messages.
 */
export function Ring(props) {
  const { nodes, messages = [], cuts = [], width, height, client, onNode, onMessage } = props;
  const circles = layoutRing(nodes.length, width, height, props.small);
  const walls = layoutWalls(circles, cuts);
  const ends = [...circles, { ...client, r: -6 }]; // Arrows come closer to a client than to a node.

  // A link that is cut in both directions is drawn only once.
  const isCut = (from, to) => cuts.some(cut => cut[0] === from && cut[1] === to);
  const wallOf = (from, to) => isCut(from, to) && walls.find(wall => separates(wall, from, to));
  const links = cuts.filter(([from, to]) => !wallOf(from, to) && (from < to || !isCut(to, from)));

  // A load is omitted if it would cover a node, a tag, or the load of an earlier message.
  const tags = nodes.map((node, i) => node.tag && placeTag(circles[i], height));
  const arrows = [];
  for (const message of messages) {
    const { from, to } = message;
    const hasOncoming = messages.some(other => other.from === to && other.to === from);
    const swerves = hasOncoming && to < nodes.length; // There is no room to swerve at the client.
    const arrow = layoutArrow(message, ends[from], ends[to], wallOf(from, to), swerves);
    const labels = [...tags, ...arrows.map(earlier => earlier.load)].filter(Boolean);
    if (arrow.load && isCovered(arrow.load, circles, labels)) arrow.load = null;
    arrows.push(arrow);
  }

  function drawCut([from, to]) {
    return html`<${Cut} from=${circles[from]} to=${circles[to]} isOneWay=${!isCut(to, from)} />`;
  }

  function drawMessage(i) {
    const message = messages[i];
    const isUnderWay = message.at < 1 && !message.ended;
    const onPress = onMessage && isUnderWay && (event => onMessage(message, event));
    const button = pressable(`${message.label} ${message.load ?? ""}`, onPress);
    if (onPress && props.playing) button.tabindex = -1;
    return html`<${Message} key=${message.key} arrow=${arrows[i]} ...${{ message, button }} />`;
  }

  function drawNode(node, i) {
    const onPress = onNode && (event => onNode(node, event));
    return html`
      <${Node} node=${node} ...${circles[i]} onPress=${onPress} />
      ${node.tag && html`<${Tag} node=${node} ...${tags[i]} />`}
    `;
  }

  // Arrows without a load are drawn first, so that they pass under the loads.
  const hasLoad = i => Boolean(arrows[i].load);
  const order = range(0, messages.length).sort(ascending(hasLoad));

  return html`
    ${walls.length > 0 && html`<${Sides} circles=${circles} cuts=${cuts} />`}
    <g>${links.map(drawCut)}</g>
    <g>${messages.map((message, i) => html`<${Track} message=${message} ...${arrows[i]} />`)}</g>
    <g>${walls.map(wall => html`<${Wall} ...${wall} />`)}</g>
    <g>${order.map(drawMessage)}</g>
    <g>${nodes.map(drawNode)}</g>
  `;
}

// layoutRing returns a circle {x, y, r} for each node. The first is at the top and the others
// follow clockwise, except that two nodes sit side by side. The ring is stretched to fill the box.
function layoutRing(count, width, height, small) {
  const r = small || count > 5 || height < 200 ? 23 : 29;
  const margin = r + 11;
  const firstTurn = count === 2 ? -0.25 : 0;
  const angles = range(0, count).map(i => 2 * Math.PI * (i / count + firstTurn));

  function stretch(values, size) {
    const lowest = Math.min(...values);
    const span = Math.max(...values) - lowest;
    if (span < 0.01) return values.map(() => size / 2);
    return values.map(value => margin + ((value - lowest) / span) * (size - 2 * margin));
  }

  const sines = angles.map(angle => Math.sin(angle));
  const cosines = angles.map(angle => -Math.cos(angle));
  const xs = stretch(sines, width);
  const ys = stretch(cosines, height);
  return xs.map((x, i) => ({ x, y: ys[i], r }));
}

// lineBetween returns the line from the edge of one node to the edge of another, shifted to its
// right by offset. After its transform is applied, the line runs along the x axis from 0 to length.
function lineBetween(from, to, offset) {
  const dx = to.x - from.x;
  const dy = to.y - from.y;
  const angle = (Math.atan2(dy, dx) * 180) / Math.PI;
  const gap = from.r + 9; // The distance from a node's center to the end of the line.
  return {
    angle,
    gap,
    length: Math.hypot(dx, dy) - gap - (to.r + 9),
    transform: `translate(${from.x} ${from.y}) rotate(${angle}) translate(${gap} ${offset})`,
  };
}

// layoutArrow returns the line that a message travels along, with three more fields: "tip" is how
// far along the line the arrowhead is, "stop" is how far it will get, and "load" is the box of the
// load, if there is one. Messages keep to the right, like traffic, so that a reply can pass the
// next request. If swerves is set, another message is coming the other way, and the load moves
// aside for it.
function layoutArrow(message, from, to, wall, swerves) {
  const offset = 6;
  const line = lineBetween(from, to, offset);

  // The load stays upright, so the room that it needs depends on the angle of the line. It follows
  // behind the tip, and moves outward if it would otherwise cover an oncoming arrow.
  const cos = Math.cos((line.angle * Math.PI) / 180);
  const sin = Math.sin((line.angle * Math.PI) / 180);
  const padding = message.look === "snapshot" ? 16 : 7;
  const halfWidth = padding + widthOf(message.load ?? "", 7.2) / 2;
  const halfLength = Math.min(halfWidth / Math.abs(cos), loadHalfHeight / Math.abs(sin));
  const behind = 17 + halfLength;
  const sideways = halfWidth * Math.abs(sin) + loadHalfHeight * Math.abs(cos);
  const isSteep = Math.abs(sin) > 0.9;
  const outward = swerves ? Math.min(isSteep ? 22 : 12, sideways - 5) : 0;

  // The tip is far enough along for the load to be clear of the sender, but never beyond a wall.
  const free = wall ? Math.max(9, distanceToWall(wall, from, to) - line.gap - 8) : line.length;
  const earliest = message.load ? behind + halfWidth : 9;
  const tip = Math.min(free, Math.max(earliest, free * message.at));
  const stop = message.waits || (message.lost && !wall && !message.glides) ? tip : free;
  const arrow = { ...line, tip: message.ended ? stop : tip, stop, load: null };
  if (!message.load && message.look !== "heartbeat") return arrow;

  const along = line.gap + arrow.tip - behind;
  const across = offset + outward;
  const x = from.x + along * cos - across * sin;
  const y = from.y + along * sin + across * cos;
  return { ...arrow, load: { x, y, halfWidth, behind, outward } };
}

// isCovered reports whether a load overlaps a node, or comes too close to one of the labels, which
// are the nodes' votes and the loads that have already been placed.
function isCovered(load, circles, labels) {
  const overlaps = (center, halfWidth, halfHeight) =>
    Math.abs(load.x - center.x) < load.halfWidth + halfWidth &&
    Math.abs(load.y - center.y) < loadHalfHeight + halfHeight;

  if (circles.some(circle => overlaps(circle, circle.r - 8, circle.r - 6))) return true;
  return labels.some(label => overlaps(label, label.halfWidth + 6, loadHalfHeight + 4));
}

// borrowedShapes maps each role that has no shape of its own to the role whose shape it uses.
const borrowedShapes = { "pre-candidate": "candidate", learner: "follower" };

// Node draws a circle with the node's name and term. An arc around it is the election timer.
function Node({ node, x, y, r, onPress }) {
  const shape = borrowedShapes[node.role] ?? node.role;
  const corner = 0.74 * r;
  const name = `node ${node.name}`;

  // The animation normally changes a node only after the messages that cause the change have
  // arrived. Becoming a candidate is the cause of messages rather than their result, so a new
  // candidate appears as soon as its requests for votes leave.
  const campaign = shape === "candidate" && thing(`${name} in term ${node.term}`, { from: name });

  return html`
    <g transform="translate(${x} ${y})" data-node=${node.name} ...${pressable(node.label, onPress)}>
      ${node.marked && html`<circle r=${r + 10} class="marked" />`}
      <${Anchor} name=${name} />
      <${Disc}
        look="${shape} ${hue(node.term)}"
        r=${r}
        halo=${shape === "leader" && 4.5}
        text=${node.name}
        font="strong large"
        drop=${-1}
        motion=${campaign}
      >
        ${" "}
        <text y="15" class="mid node-term">t${node.term}</text>
      <//>
      ${node.timer > 0 && html`<${Timer} r=${r + 5.5} remaining=${node.timer} />`}
      ${shape === "down" && html`<${Cross} x=${corner} y=${-corner} />`}
    </g>
  `;
}

// Anchor is an invisible point that an animated shape can travel from or to.
function Anchor({ name, x }) {
  return html`<circle class="anchor" cx=${x} r="1" ...${thing(name)} />`;
}

// placeTag returns the box of the label that shows a node's vote. The box is outside the ring,
// where few messages pass.
function placeTag({ x, y, r }, height) {
  const halfWidth = 33;
  const outwardY = y < height / 2 - 1 ? -1 : 1;
  const isAtTop = y < r + 12;
  if (isAtTop) return { x: x - r - 11 - halfWidth, y: y - 14, halfWidth };
  return { x, y: y + outwardY * (r + 17), halfWidth };
}

function Tag({ node, x, y, halfWidth }) {
  return html`
    <g class="${node.tag.state} ${hue(node.term)}" data-tag=${node.name}>
      <rect ...${around(x, y, 2 * halfWidth, 18)} rx="9" />
      <text x=${x} y=${y + 4.5} class="mid">${node.tag.text}</text>
    </g>
  `;
}

// Sides shades the area that each side of a partition spans. A side is a group of nodes that can
// still reach each other.
function Sides({ circles, cuts }) {
  return sidesOf(circles.length, cuts).map(side => {
    const corners = circles.filter((_, i) => side.includes(i));
    return html`<path class="reachable" d="${pathThrough(corners)}z" />`;
  });
}

// Wall draws a partition as a row of bricks.
function Wall({ side, points }) {
  const path = pathThrough(points);
  const [start, , end] = points;
  const grows = Math.abs(end.x - start.x) > Math.abs(end.y - start.y) ? "right" : "down";
  return html`<path class="wall" d=${path} ...${thing(`wall ${side}`, { grows, turn: -1 })} />`;
}

// Timer draws a fraction of a circle, clockwise from the top.
function Timer({ r, remaining }) {
  const arc = { pathLength: 1, "stroke-dasharray": `${remaining} 1`, transform: "rotate(-90)" };
  return html`<circle r=${r} class="timer" ...${arc} />`;
}

// Cut draws a broken link as a line with a cross in the middle. If only one direction is broken, an
// arrow in that direction runs into the cross.
function Cut({ from, to, isOneWay }) {
  const { length, angle, transform } = lineBetween(from, to, 0);
  return html`
    <g transform=${transform}>
      <path class="ahead" d="M0 0H${length / 2 - 10}m20 0H${length}" />
      ${isOneWay && html`<path class="thin" d="M0 0H${length / 2 - 10}m-8 -5l8 5l-8 5" />`}
      <g transform="translate(${length / 2}) rotate(${-angle})">
        <${Cross} x=${0} y=${0} />
      </g>
    </g>
  `;
}

// Track draws the line that a message travels along. It puts an Anchor at each end of the journey,
// so that motion.js can move the message from one to the other.
function Track({ message, transform, length, stop }) {
  return html`
    <g transform=${transform} class=${hue(message.term)}>
      <path class="message track" d="M0 0H${length}" />
      <${Anchor} name="start of ${message.key}" x=${Math.min(20, stop)} />
      <${Anchor} name="end of ${message.key}" x=${stop} />
    </g>
  `;
}

// Message draws a short arrow with its load. A new message is animated as coming from its sender.
// If the next frame no longer has the message, the animation moves it to the end of its journey.
function Message({ message, arrow, button }) {
  const { key, turn } = message;
  const { tip, load, angle } = arrow;
  const to = message.at < 1 ? `end of ${key}` : undefined;
  const motion = !message.ended && thing(`message ${key}`, { from: `start of ${key}`, to, turn });
  const tail = Math.min(tip, 30);

  const head =
    message.ended && message.lost
      ? html`<g transform="rotate(${-angle})"><${Cross} x=${0} y=${0} /></g>`
      : html`<path d="M0 0l-9 -4.5v9z" class=${classes("head", message.reply && "reply")} />`;

  return html`
    <g transform=${arrow.transform} class=${hue(message.term)} data-message=${key} ...${button}>
      <title>${message.label + " "}</title>
      <g transform="translate(${tip})" ...${motion}>
        <circle r="14" class="reach" />
        <path class="message" d="M${-tail} 0H-8" />
        ${head}
        ${
          load &&
          html`
            <g transform="translate(${-load.behind} ${load.outward}) rotate(${-angle})">
              <${Load} text=${message.load} look=${message.look} halfWidth=${load.halfWidth} />
            </g>
          `
        }
      </g>
    </g>
  `;
}

// Heart draws the symbol of a heartbeat, centered on the origin.
export function Heart() {
  return html`<path class="head heart" d="M0 5.5l-5-5a3.3 3.3 0 0 1 5-4a3.3 3.3 0 0 1 5 4z" />`;
}

// Load draws what a message carries, centered on the origin.
function Load({ text, look = "memory", halfWidth }) {
  if (look === "heartbeat") return html`<${Heart} />`;

  const box = around(0, 0, 2 * halfWidth, 2 * loadHalfHeight);
  const isSnapshot = look === "snapshot";
  return html`
    <g class="load ${look}">
      <rect ...${box} rx=${look === "ballot" ? 10 : 4} />
      ${isSnapshot && html`<${Drum} x=${11 - halfWidth} y=${0} />`}
      <text x=${isSnapshot ? 9 : 0} y="4.5" class="mid strong">${text}</text>
    </g>
  `;
}
