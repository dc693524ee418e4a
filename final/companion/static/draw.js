// This module holds the components that the pictures share: a few small parts, the ring of nodes,
// the logs, and the lanes of the time strip.
//
// A component is a pure function from plain values to a piece of an <svg class="picture">. All
// sizes are in pixels, and the origin is the upper left corner. The y coordinate of a text is its
// baseline, so a text that is centered on y is drawn 4.5 or 5 pixels below it. Nodes are identified
// by their position in the list of nodes. Part 4 of look.css explains what the shapes mean.

import { html, useLayoutEffect, useMemo, useRef, useState } from "./vendor/preact-htm.js";
import { thing } from "./motion.js";

/** @typedef {"follower"|"pre-candidate"|"candidate"|"leader"|"learner"|"down"} Role */

// ---------- Helpers ----------

const hueCount = 5;

// hue returns the CSS class for the color of a term. The terms cycle through t1 to t5, and anything
// that has no term gets the neutral t0.
export function hue(term) {
  if (!term) return "t0";
  return "t" + (((term - 1) % hueCount) + 1);
}

// classes joins CSS class names, skipping the falsy ones: classes("mid", isBad && "bad").
export const classes = (...names) => names.filter(Boolean).join(" ");

export const sum = numbers => numbers.reduce((total, n) => total + n, 0);

// range returns count consecutive integers, starting at first.
export const range = (first, count) => Array.from({ length: count }, (_, i) => first + i);

// pressable returns the attributes that turn a shape into a button for both mouse and keyboard.
// It returns no attributes if there is no action.
export function pressable(label, action) {
  if (!action) return {};

  const onkeydown = event => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    event.stopPropagation();
    action(event);
  };
  return { role: "button", tabindex: 0, "aria-label": label, onclick: action, onkeydown };
}

// Chinese characters are about twice as wide as Latin letters.
const chinese = /[^\0-\u2e7f]/;

// widthOf estimates the width of a text, given the widths of a Latin letter and of a Chinese
// character in its font.
export function widthOf(text, latinWidth = 7, chineseWidth = 13.5) {
  return sum([...text].map(letter => (chinese.test(letter) ? chineseWidth : latinWidth)));
}

// fit shortens a text with an ellipsis so that it is roughly no wider than the given width.
export function fit(text, width) {
  const letters = [...text];
  const letterWidth = chinese.test(text) ? 13.5 : 7.6;
  const maxLetters = Math.floor(width / letterWidth);
  if (letters.length <= maxLetters) return text;
  if (maxLetters < 3) return "";
  return letters.slice(0, maxLetters - 1).join("") + "…";
}

// pointerIn returns the pointer's distance from the left edge of an element. It undoes any CSS
// zoom, so the result is in the element's own coordinates.
export function pointerIn(element, event) {
  const distance = event.clientX - element.getBoundingClientRect().x;
  return distance / (element.currentCSSZoom ?? 1);
}

// ---------- Small parts ----------

// Cross draws the red cross that flags a failure, centered on x, y.
export function Cross({ x, y, r = 4.5 }) {
  const size = 2 * r;
  const path = `M${x - r} ${y - r}l${size} ${size}m0 ${-size}l${-size} ${size}`;
  return html`<path class="broken" d=${path} />`;
}

// Icon draws the path d as the icon of a button.
export function Icon({ d, ...attributes }) {
  return html`
    <svg class="icon" viewBox="0 0 14 14" aria-hidden="true">
      <path d=${d} ...${attributes} />
    </svg>
  `;
}

// Sized is a <div> whose only child is a function of the div's width and height. Pictures use it to
// draw at their real size instead of being scaled, so that their text never shrinks.
export function Sized({ children: draw, ...attributes }) {
  const ref = useRef();
  const [size, setSize] = useState({ width: 0, height: 0 });

  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => {
      const { width, height } = entry.contentRect;
      setSize({ width, height });
    });
    observer.observe(ref.current);
    return () => observer.disconnect();
  }, []);

  const content = size.width > 0 && draw(Math.floor(size.width), Math.floor(size.height));
  return html`<div ref=${ref} ...${attributes}>${content}</div>`;
}

// Part labels a row of a picture at the left edge, with an optional note below the name. If rule is
// set, a horizontal line at that y coordinate separates the row from the one above.
export function Part({ y, name, note, rule, width }) {
  return html`
    ${rule && html`<path class="grid" d="M0 ${rule}H${width}" />`}
    <text y=${y} class="strong">${name}</text>
    ${note && html`<text y=${y + 18} class="faint">${note}</text>`}
  `;
}

/**
 * @typedef {object} Field
 * @property {string[]} bytes The bytes in hexadecimal, such as ["0a", "04"].
 * @property {string} name
 * @property {string} [look] The CSS class of the box, such as "marked".
 */

// Fields draws a row of boxes, one for each Field, with the names below. Each byte is pitch wide.
export function Fields({ x, y, fields, pitch = 24 }) {
  const padding = 3;
  const gap = 3;
  const widths = fields.map(field => field.bytes.length * pitch + 2 * padding);
  const byteX = i => padding + (i + 0.5) * pitch;

  return fields.map(({ bytes, name, look = "record" }, n) => {
    const left = x + sum(widths.slice(0, n)) + n * gap;
    return html`
      <g transform="translate(${left} ${y})">
        <rect class=${look} width=${widths[n]} height="30" rx="4" />
        ${bytes.map((byte, i) => html`<text x=${byteX(i)} y="20" class="mid mono">${byte}</text>`)}
        <text x=${widths[n] / 2} y="48" class="mid soft">${name}</text>
      </g>
    `;
  });
}

// Handle draws the slider of a picture: a pill at x, y with a line down to bottom. Each of its
// stops is an {x, step} pair, and dragging the pill calls go with the step of the nearest stop.
// The arrow keys are handled by the page.
export function Handle({ x, y, bottom, label, stops, width, step, go }) {
  const halfWidth = 22 + widthOf(label, 7.4, 14) / 2;
  const center = Math.max(halfWidth, Math.min(x, width - halfWidth)); // Stay inside the picture.
  const pill = { x: center - halfWidth, y: y - 14, width: 2 * halfWidth, height: 28, rx: 14 };

  function drag(event) {
    const grip = event.currentTarget;
    if (event.type === "pointerdown") {
      grip.setPointerCapture(event.pointerId);
      return;
    }
    if (!grip.hasPointerCapture(event.pointerId)) return;

    const pointer = pointerIn(grip.ownerSVGElement, event);
    const distance = stop => Math.abs(stop.x - pointer);
    const nearest = stops.reduce((best, stop) => (distance(stop) < distance(best) ? stop : best));
    go(nearest.step);
  }

  return html`
    <path class="drawn" d="M${x} ${y}V${bottom}" ...${thing("handle line")} />
    <g
      class="grip"
      ...${thing("handle")}
      role="slider"
      tabindex="0"
      aria-label=${label}
      aria-valuenow=${step}
      onpointerdown=${drag}
      onpointermove=${drag}
    >
      <rect class="handle" ...${pill} />
      <text x=${center} y=${y + 5} class="mid">‹ ${label} ›</text>
    </g>
  `;
}

// Steps draws a line with a tick for each frame, and a handle labeled with the current frame's
// state.step.
export function Steps({ frames, step, left, width, say, go }) {
  const y = 15;
  const margin = 56;
  const spacing = (width - left - 2 * margin) / (frames.length - 1);
  const stops = frames.map((_, i) => ({ step: i, x: left + margin + i * spacing }));
  const ticks = stops.map(stop => `M${stop.x} ${y - 4}v8`).join("");
  const handle = { x: stops[step].x, y, bottom: y, label: frames[step].state.step };

  return html`
    <${Part} y=${y + 5} name=${say("step")} />
    <path class="thin" d="M${stops[0].x} ${y}H${stops.at(-1).x}${ticks}" />
    <${Handle} ...${handle} ...${{ stops, width, step, go }} />
  `;
}

// ---------- The ring ----------

/**
 * @typedef {object} RingNode
 * @property {string} name
 * @property {number} term
 * @property {Role} role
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

// ---------- The logs ----------

/**
 * @typedef {object} LogRow
 * @property {string} name
 * @property {LogEntry[]} entries Entries with consecutive indexes.
 * @property {string} [note] A word to show below the name.
 * @property {boolean} [down]
 * @property {number} [snapshot] The last compacted index.
 * @property {number} [commit] The commit index, which is drawn as a bar after that entry.
 * @property {number} [match] The leader's matchIndex for this node, which underlines the log.
 * @property {number} [matchTerm] The term of that leader.
 * @property {string} [remark] A few words to show after the log if there is room.
 * @property {boolean} [broken] Whether to draw a cross after the log.
 */

/**
 * @typedef {object} LogEntry
 * @property {number} index
 * @property {number} term
 * @property {"memory"|"disk"|"committed"} state
 * @property {string} [text]
 * @property {string} [label] The accessible name.
 * @property {string} [plain] A text to show instead of both the term and the text.
 */

// logsHeadingHeight is the height of the line of indexes above the first log.
export const logsHeadingHeight = 24;

// tickWidth is the width of a column whose entries are too old to get a box.
const tickWidth = 12;

/**
 * Logs draws one log per row, below a line of indexes. The rows share the remaining height equally.
 *
 * @param {object} props
 * @param {LogRow[]} props.rows
 * @param {number} props.width
 * @param {number} props.height
 * @param {number} [props.left] The width reserved for the names.
 * @param {string} [props.corner] The heading above the names.
 * @param {number} [props.narrowest] The minimum width of a column of boxes.
 * @param {number} [props.atLeast] The minimum number of columns.
 * @param {{index: number, rows?: number[]}} [props.marked] The index to highlight, by default in
 *   every row.
 * @param {LogEntry[]} [props.termsOf] A log whose terms label the ticks.
 * @param {Function} [props.onEntry] Called with the entry that was pressed, and the event.
 */
export function Logs(props) {
  const { rows, corner, marked, termsOf, onEntry } = props;
  const grid = layoutLogs(props);

  return html`
    <g transform="translate(${grid.left})">
      ${marked?.index >= grid.first && html`<${MarkedColumn} ...${{ marked, rows, grid }} />`}
      ${rows.map((row, i) => html`<${LogEnd} row=${row} y=${grid.rowY(i)} grid=${grid} />`)}
      <text x="-14" y="16" class="end faint">${corner}</text>
      ${termsOf
        ? html`<${TickTerms} entries=${termsOf} grid=${grid} />`
        : html`<${FirstTickIndex} grid=${grid} />`}
      <${BoxIndexes} grid=${grid} markedIndex=${marked?.index} />
      ${rows.map((row, i) => html`<${Log} y=${grid.rowY(i)} ...${{ row, grid, onEntry }} />`)}
    </g>
  `;
}

// layoutLogs returns the grid of the logs, in which x is 0 at the first column. The newest indexes
// get boxes. If there is not enough room, older ones shrink to ticks and the oldest are omitted.
function layoutLogs({ rows, width, height, left = 76, narrowest = 66, atLeast = 1 }) {
  const newest = Math.max(
    atLeast,
    ...rows.map(row => row.entries.at(-1)?.index ?? row.snapshot ?? 0),
  );
  const firstIndexes = rows.map(row => (row.snapshot ? 1 : (row.entries[0]?.index ?? newest)));
  const oldest = Math.min(atLeast > 1 ? 1 : newest, ...firstIndexes);
  const count = newest - oldest + 1;

  const room = width - left;
  let boxCount = count;
  if (count * narrowest > room) {
    const roomForBoxes = Math.max(room * 0.7, room - count * tickWidth);
    boxCount = Math.max(1, Math.floor(roomForBoxes / narrowest));
  }
  const maxTicks = Math.floor((room - boxCount * narrowest) / tickWidth);
  const tickCount = Math.min(count - boxCount, maxTicks);
  const ticksWidth = tickCount * tickWidth;
  const columnWidth = Math.min(Math.max(88, narrowest), (room - ticksWidth) / boxCount);

  const firstBox = newest - boxCount + 1;
  const first = firstBox - tickCount;
  const isTick = index => index < firstBox;
  const x = index => {
    const step = isTick(index) ? tickWidth : columnWidth;
    return Math.max(0, ticksWidth + (index - firstBox) * step);
  };

  const rowHeight = (height - logsHeadingHeight) / rows.length;
  const boxWidth = columnWidth - 10;
  return {
    left,
    room,
    oldest,
    first,
    firstBox,
    indexes: range(first, tickCount + boxCount),
    isTick,
    x,
    end: x(newest + 1),
    boxCenter: index => x(index) + boxWidth / 2,
    halfGap: index => (isTick(index) ? 2.5 : 5), // Half of the space between two entries.
    boxWidth,
    boxHeight: Math.min(36, rowHeight - 10),
    rowHeight,
    rowY: i => logsHeadingHeight + (i + 0.5) * rowHeight,
  };
}

// MarkedColumn highlights one index, with a single band for each run of adjacent marked rows.
function MarkedColumn({ marked, rows, grid }) {
  const { index } = marked;
  const markedRows = marked.rows ?? range(0, rows.length);
  const x = grid.x(index) - grid.halfGap(index);
  const width = grid.x(index + 1) - grid.x(index) + (grid.isTick(index) ? 0 : 4);

  const topRows = markedRows.filter(i => !markedRows.includes(i - 1));
  return topRows.map(top => {
    const bottom = markedRows.find(i => i >= top && !markedRows.includes(i + 1));
    const y = grid.rowY(top) - grid.boxHeight / 2 - 7;
    const height = (bottom - top) * grid.rowHeight + grid.boxHeight + 16;
    return html`<rect class="marked" rx="8" ...${{ y, height, x, width }} />`;
  });
}

// LogEnd draws what follows a log: a cross if it is broken, and its remark if there is room.
function LogEnd({ row, y, grid }) {
  const cross =
    row.broken && html`<${Cross} x=${Math.min(grid.end + 8, grid.room)} y=${y} r=${6} />`;
  const spare = grid.room - grid.end;
  if (!row.remark || spare <= 130) return cross;

  const lastIndex = row.entries.at(-1)?.index ?? grid.oldest - 1;
  const pointer = `M${grid.x(lastIndex + 1) - 2} ${y}H${grid.end + 4}`;
  const indent = row.broken ? 24 : 8;
  const box = { x: grid.end + indent, y: y - 40, width: Math.min(spare - indent, 260), height: 80 };
  return html`
    ${cross || html`<path class="pointer" d=${pointer} />`}
    <foreignObject ...${box}>
      <p class=${classes("note", row.broken && "fault")}>${row.remark}</p>
    </foreignObject>
  `;
}

// TickTerms labels the first tick of each term that spans at least two ticks.
function TickTerms({ entries, grid }) {
  return entries.map(({ index, term }, i) => {
    const beginsTerm = index === grid.first || entries[i - 1]?.term !== term;
    const hasRoom = grid.isTick(index + 1) && entries[i + 1]?.term === term;
    if (index < grid.first || !beginsTerm || !hasRoom) return null;

    const ellipsis = index === grid.first && index > 1 ? "…" : "";
    return html`<text x=${grid.x(index)} y="16" class="axis">${ellipsis}t${term}</text>`;
  });
}

// FirstTickIndex labels the first tick with its index, if there are enough ticks to make room.
function FirstTickIndex({ grid }) {
  if (grid.firstBox - grid.first <= 3) return null;
  return html`<text y="16" class="axis">${grid.first > 1 && "… "}${grid.first}</text>`;
}

// BoxIndexes labels each column of boxes with its index.
function BoxIndexes({ grid, markedIndex }) {
  const indexes = grid.indexes.filter(index => !grid.isTick(index));
  return indexes.map(index => {
    const look = index === markedIndex ? "strong" : "faint";
    return html`<text x=${grid.boxCenter(index)} y="16" class="mid ${look}">${index}</text>`;
  });
}

// Log draws one row: the name, the entries, the commit bar, and the matchIndex underline.
function Log({ row, y, grid, onEntry }) {
  const note = grid.rowHeight >= 36 && row.note;
  const nameLook = row.down ? "faint" : "strong";
  const noteLook = row.down ? "bad" : "soft";

  const after = index => grid.x(index + 1) - grid.halfGap(index);
  const commitBar = `M${after(row.commit)} ${1 - grid.boxHeight / 2}v${grid.boxHeight - 2}`;
  const matchLine = `M1 ${grid.boxHeight / 2 + 5}H${after(row.match) - 5}`;

  function drawColumn(index) {
    const compacted = index <= row.snapshot && { index, state: "gone" };
    const entry = row.entries[index - row.entries[0]?.index] ?? compacted;
    if (entry) return html`<${Entry} key=${index} ...${{ entry, grid, onEntry }} />`;
    if (grid.isTick(index)) return null;
    return html`<circle key=${-index} cx=${grid.boxCenter(index)} r="1" class="thin" />`;
  }

  return html`
    <g transform="translate(0 ${y})" data-log=${row.name}>
      <text x="-14" y=${note ? -2 : 5} class="end large ${nameLook}">${row.name}</text>
      ${note && html`<text x="-14" y="14" class="end ${noteLook}">${note}</text>`}
      <g>${grid.indexes.map(drawColumn)}</g>
      ${row.commit >= grid.first && html`<path class="commit" d=${commitBar} />`}
      ${row.match >= grid.first &&
      html`<path class="match ${hue(row.matchTerm)}" d=${matchLine} />`}
    </g>
  `;
}

// Entry draws a log entry as a tick, as a box with a plain label, or as a box with term and text.
function Entry({ entry, grid, onEntry }) {
  const x = grid.x(entry.index);
  const look = `${entry.state} ${hue(entry.term)}`;
  if (grid.isTick(entry.index)) {
    return html`<g class=${look}><rect x=${x} y="-8" width="7" height="16" rx="1.5" /></g>`;
  }

  const { boxWidth: width, boxHeight: height } = grid;
  const box = html`<rect x=${x} y=${-height / 2} width=${width} height=${height} rx="5" />`;
  if (entry.plain) {
    return html`
      <g class=${look}>
        ${box}
        <text x=${x + width / 2} y="4.5" class="mid">${fit(entry.plain, width + 4)}</text>
        <title>t${entry.term} ${entry.text}</title>
      </g>
    `;
  }

  // The text goes to the right of the term if it fits there, and otherwise below it.
  const term = entry.term ? "t" + entry.term : "";
  const text = entry.text ?? "";
  const besideTerm = fit(text, width - 14 - 8 * term.length);
  const isStacked = besideTerm !== text && height >= 32;
  const onPress = entry.term && onEntry && (event => onEntry(entry, event));
  return html`
    <g class=${look} ...${pressable(entry.label, onPress)}>
      ${box}
      <text x=${x + 6} y=${isStacked ? -3 : 5} class="strong">${term}</text>
      ${isStacked
        ? html`<text x=${x + 6} y="12">${fit(text, width - 4)}</text>`
        : html`<text x=${x + width - 6} y="5" class="end mono">${besideTerm}</text>`}
      ${text && html`<title>${text}</title>`}
    </g>
  `;
}

// ---------- The lanes ----------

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
  return from + Math.min(1, Math.max(0, fraction)) * (to - from);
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
 * @typedef {{from: number, to: number, term: number, role: Role}} Span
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

// flightPaths merges the messages into one path per color, because a long run has thousands.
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

// LaneLabel draws a label above the lanes, shortened so that it stops before end.
function LaneLabel({ label, x, end, bottom }) {
  const left = x(label.at);
  const text = fit(label.text, end - left - 10);
  return html`
    ${label.pin
      ? html`<path class="pin" d="M${x(label.pin)} 20V${bottom}" />`
      : html`<path class="grid" d="M${left} 3v18" />`}
    <text x=${left + 9} y="15" class=${label.strong ? "strong" : "faint"}>${text}</text>
  `;
}
