// This module draws the nodes of a cluster in a ring, with the messages between them.

import { html } from "./vendor/preact-htm.js";
import { Cross, classes, hue, pressable, range, widthOf } from "./draw.js";

/**
 * @typedef {object} RingNode
 * @property {string} name
 * @property {number} term
 * @property {import("./draw.js").Role} role
 * @property {string} [label] The accessible name.
 * @property {number} [timer] The fraction of the election timeout that remains.
 * @property {boolean} [marked]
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
 */

const loadHalfHeight = 10;

// Ring draws the nodes in a circle, the messages between them, and the links that are cut, each of
// which is a [from, to] pair. The optional onNode and onMessage are called with the node or message
// that was pressed, and the event.
export function Ring({ nodes, messages = [], cuts = [], width, height, onNode, onMessage }) {
  const circles = layoutRing(nodes.length, width, height);

  // A link that is cut in both directions is drawn only once.
  const isCut = (from, to) => cuts.some(cut => cut[0] === from && cut[1] === to);
  const links = cuts.filter(([from, to]) => from < to || !isCut(to, from));

  const arrows = messages.map(message => {
    const hasOncoming = messages.some(m => m.from === message.to && m.to === message.from);
    return layoutArrow(message, circles[message.from], circles[message.to], hasOncoming);
  });

  function drawMessage(message, i) {
    const arrow = arrows[i];
    const showsLoad = arrow.load && !isCovered(arrow.load, circles, arrows.slice(0, i));
    const onPress = onMessage && message.at < 1 && (event => onMessage(message, event));
    return html`<${Message} key=${message.key} ...${{ message, arrow, showsLoad, onPress }} />`;
  }

  function drawNode(node, i) {
    const onPress = onNode && (event => onNode(node, event));
    return html`<${Node} node=${node} ...${circles[i]} onPress=${onPress} />`;
  }

  return html`
    <g>${links.map(([from, to]) => html`<${Cut} from=${circles[from]} to=${circles[to]} />`)}</g>
    <g>${messages.map(drawMessage)}</g>
    <g>${nodes.map(drawNode)}</g>
  `;
}

// layoutRing returns a circle {x, y, r} for each node. The first is at the top and the others
// follow clockwise, except that two nodes sit side by side. The ring is stretched to fill the box.
function layoutRing(count, width, height) {
  const r = count > 5 || height < 200 ? 23 : 29;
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
    length: Math.hypot(dx, dy) - 2 * gap,
    transform: `translate(${from.x} ${from.y}) rotate(${angle}) translate(${gap} ${offset})`,
  };
}

// layoutArrow returns the line that a message travels along, the position of its tip on that line,
// and the box of its load, if it has one. Messages keep to the right, like traffic, so that a reply
// can pass the next request.
function layoutArrow(message, from, to, hasOncoming) {
  const offset = 6;
  const line = lineBetween(from, to, offset);
  const tip = Math.max(9, line.length * message.at);
  if (!message.load) return { ...line, tip };

  // The load stays upright, so the room that it needs depends on the angle of the line. It follows
  // behind the tip, and moves outward if it would otherwise cover an oncoming arrow.
  const cos = Math.cos((line.angle * Math.PI) / 180);
  const sin = Math.sin((line.angle * Math.PI) / 180);
  const halfWidth = 6 + widthOf(message.load, 8, 14) / 2;
  const behind = 16 + halfWidth * Math.abs(cos) + 8 * Math.abs(sin);
  const sideways = halfWidth * Math.abs(sin) + loadHalfHeight * Math.abs(cos);
  const outward = hasOncoming ? Math.max(0, sideways - 9) : 0;

  const along = line.gap + tip - behind;
  const across = offset + outward;
  const x = from.x + along * cos - across * sin;
  const y = from.y + along * sin + across * cos;
  return { ...line, tip, load: { x, y, halfWidth, behind, outward } };
}

// isCovered reports whether a load overlaps a node or the load of an older message.
function isCovered(load, circles, olderArrows) {
  const overlaps = (center, halfWidth, halfHeight) =>
    Math.abs(load.x - center.x) < load.halfWidth + halfWidth &&
    Math.abs(load.y - center.y) < loadHalfHeight + halfHeight;

  if (circles.some(circle => overlaps(circle, circle.r - 4, circle.r - 4))) return true;
  const olderLoads = olderArrows.map(arrow => arrow.load).filter(Boolean);
  return olderLoads.some(older => overlaps(older, older.halfWidth, loadHalfHeight));
}

// These roles have no shape of their own.
const borrowedShapes = { "pre-candidate": "candidate", learner: "follower" };

// Node draws a circle with the node's name and term. An arc around it is the election timer.
function Node({ node, x, y, r, onPress }) {
  const shape = borrowedShapes[node.role] ?? node.role;
  const corner = 0.74 * r;
  return html`
    <g transform="translate(${x} ${y})" data-node=${node.name} ...${pressable(node.label, onPress)}>
      ${node.marked && html`<circle r=${r + 10} class="marked" />`}
      <g class="${shape} ${hue(node.term)}">
        <circle r=${r} />
        ${shape === "leader" && html`<circle r=${r + 4.5} class="halo" />`}
        <text y="-1" class="mid strong large">${node.name}</text>
        ${" "}
        <text y="15" class="mid">t${node.term}</text>
      </g>
      ${node.timer > 0 && html`<${Timer} r=${r + 5.5} remaining=${node.timer} />`}
      ${shape === "down" && html`<${Cross} x=${corner} y=${-corner} />`}
    </g>
  `;
}

// Timer draws a fraction of a circle, clockwise from the top.
function Timer({ r, remaining }) {
  const arc = { pathLength: 1, "stroke-dasharray": `${remaining} 1`, transform: "rotate(-90)" };
  return html`<circle r=${r} class="timer" ...${arc} />`;
}

// Cut draws a broken link as a line with a cross in the middle.
function Cut({ from, to }) {
  const { length, angle, transform } = lineBetween(from, to, 0);
  return html`
    <g transform=${transform}>
      <path class="ahead" d="M0 0H${length / 2 - 10}m20 0H${length}" />
      <g transform="translate(${length / 2}) rotate(${-angle})">
        <${Cross} x=${0} y=${0} />
      </g>
    </g>
  `;
}

// Message draws an arrow. Its length is set with CSS transforms, so that the browser animates the
// arrow when message.at changes.
function Message({ message, arrow, showsLoad, onPress }) {
  const button = pressable(`${message.label} ${message.load ?? ""}`, onPress);
  return html`
    <g
      transform=${arrow.transform}
      class=${hue(message.term)}
      data-message=${message.key}
      ...${button}
    >
      <title>${message.label + " "}</title>
      <path class="ahead" d="M0 0H${arrow.length}" />
      <path class="message travels" d="M0 0H1" style=${{ transform: `scaleX(${arrow.tip - 8})` }} />
      <g class="travels" style=${{ transform: `translateX(${arrow.tip}px)` }}>
        <circle cx="-5" r="13" class="reach" />
        <path d="M0 0l-9 -4v8z" class=${classes("head", message.reply && "reply")} />
        ${showsLoad && html`<${Load} text=${message.load} angle=${arrow.angle} ...${arrow.load} />`}
      </g>
    </g>
  `;
}

// Load draws the box that follows the tip of an arrow, rotated back so that it is upright.
function Load({ text, angle, halfWidth, behind, outward }) {
  const size = { width: 2 * halfWidth, height: 2 * loadHalfHeight };
  return html`
    <g class="memory" transform="translate(${-behind} ${outward}) rotate(${-angle})">
      <rect x=${-halfWidth} y=${-loadHalfHeight} ...${size} rx="4" />
      <text y="4.5" class="mid strong">${text}</text>
    </g>
  `;
}
