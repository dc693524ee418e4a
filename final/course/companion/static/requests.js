// This module holds the parts that the drawings of chapter 7 share: a request with its response,
// and the log that the requests go through. Other drawings use its boxes too. Unlike in draw.js,
// the x and y of a box are its center.
//
// A drawing shows one frame at a time, which is the state of the server after one request (see the
// type film in ch07-server/demo/picture.go). The lesson can pass a mark, which names the parts to
// highlight. It can also show the frames of a server with a planted bug, that is, a bug that was
// added on purpose.

import { html } from "./vendor/preact-htm.js";
import { Arrow, Cross, around, classes, horizontal, hue, widthOf } from "./draw.js";
import { thing } from "./motion.js";

/**
 * @typedef {object} RequestState
 * @property {string} [request] One or two lines. The frame before the first request has none.
 * @property {string} [result] The response, if there is one.
 * @property {string} [wrong] The name of a property whose value a planted bug has changed.
 *
 * @typedef {object} LogState
 * @property {number} term
 * @property {number} index The index of the last entry.
 * @property {number} applied
 */

/**
 * @template State
 * @typedef {import("./pane.js").DrawingProps<RequestState & State>} RequestProps
 */

// turns numbers the phases of the animation between two frames; see motion.js. First the request
// arrives, in turn 0. Then it takes effect, that effect may cause another change, and finally the
// response leaves.
export const turns = { effect: 1, consequence: 2, response: 3 };

// arrowY is where the arrows of a request and its response run across the picture.
export const arrowY = 48;

const lineHeight = 16;

// layoutStage returns the sizes and helper functions that every drawing of a request needs. The
// components in this module take the result as their prop "view". If there is no mark and no part
// is wrong because of a planted bug, defaultMark is used.
export function layoutStage({ state, step, width, height, mark, say }, defaultMark = "") {
  const wide = width >= 600;
  const top = wide ? 58 : 46;
  const margin = wide ? 34 : 4;
  const marks = (mark || (state.wrong ? "" : defaultMark)).split(", ");

  return {
    ...{ width, height, wide, step, say },
    left: margin,
    right: width - margin,

    // x and y turn a fraction of the area below the request into a coordinate.
    x: share => margin + share * (width - 2 * margin),
    y: share => top + share * (height - top),

    // bypass returns the ends of an Exchange that enters and leaves the picture at y.
    bypass: y => ({ to: sidePoint(margin, y), from: sidePoint(width - margin, y) }),

    // glow returns the CSS class for the Glow around a part of the picture, if it should have one.
    glow: name => (state.wrong === name ? "harmed" : marks.includes(name) && "marked"),
  };
}

// boxAt returns a box that is centered on x, y and large enough for a text.
export function boxAt(x, y, text) {
  const lines = text.split("\n");
  const width = Math.max(...lines.map(line => widthOf(line, 7.4))) + 16;
  return { x, y, text, width, height: lines.length * lineHeight + 9 };
}

// rectOf returns the attributes of the <rect> for a box that is centered on x, y.
const rectOf = ({ x, y, width, height }) => around(x, y, width, height);

export const topOf = box => ({ x: box.x, y: box.y - box.height / 2 });
export const bottomOf = box => ({ x: box.x, y: box.y + box.height / 2 });

// Glow draws an area around a box. It is yellow if glow is "marked", and red if glow is "harmed",
// which means that a planted bug has changed what the box shows.
export function Glow({ glow, x, y, width, height, rx = 5 }) {
  if (!glow) return null;

  const area = around(x, y, width + 10, height + 10);
  return html`
    <rect class=${glow} ...${area} rx=${rx + 4} />
    ${glow === "harmed" && html`<${Cross} x=${area.x + area.width} y=${area.y} />`}
  `;
}

// Box draws a text in a box that is centered on x, y. The optional prop "motion" animates the box,
// and holds the result of thing() in motion.js.
export function Box(props) {
  const { x, y, text, look = "value", rx = 5, glow, motion } = props;
  const lines = text.split("\n");
  const lineY = i => y + 4.5 + (i - (lines.length - 1) / 2) * (lineHeight + 1);
  const isBad = glow === "harmed" && !look.includes("committed");
  const textLook = classes("mid", isBad && "bad strong");

  return html`
    <g ...${motion}>
      <rect class="blank" ...${rectOf(props)} rx=${rx} />
      <${Glow} ...${props} />
      <g class=${look}>
        <rect ...${rectOf(props)} rx=${rx} />
        ${lines.map((line, i) => html`<text x=${x} y=${lineY(i)} class=${textLook}>${line}</text>`)}
      </g>
    </g>
  `;
}

// Bead is a round Box.
export function Bead({ r, ...box }) {
  return html`<${Box} width=${2 * r} height=${2 * r} rx=${r} ...${box} />`;
}

// Label draws a text that is centered on x, y, and has a box only while it glows.
export function Label({ x, y, text, glow, look }) {
  const textLook = classes("mid", glow === "harmed" ? "bad" : look, !glow && "clear");
  return html`
    ${glow && html`<rect class=${glow} ...${rectOf(boxAt(x, y, text))} rx="5" />`}
    <text x=${x} y=${y + 4.5} class=${textLook}>${text}</text>
  `;
}

// Link draws a curve from a log entry to something above or below it that the entry has changed.
export function Link({ name, from, to, look }) {
  const middle = (from.y + to.y) / 2;
  const curve = `M${from.x} ${from.y}C${from.x} ${middle} ${to.x} ${middle} ${to.x} ${to.y}`;
  const motion = thing(`link ${name}`, {
    grows: to.y > from.y ? "down" : "up",
    fleeting: true,
    turn: turns.effect,
  });
  return html`<path class=${look} d=${curve} ...${motion} />`;
}

// Store draws the v3 store as a drum that is centered on x, y.
export function Store({ x, y, revision, view }) {
  return html`
    <${Glow} ...${{ x, y }} width=${88} height=${76} glow=${view.glow("revision")} />
    <g class="disk t0" transform="translate(${x} ${y})">
      <path d="M-44 -28a44 10 0 0 1 88 0v56a44 10 0 0 1 -88 0z" />
      <path class="drawn" d="M-44 -28a44 10 0 0 0 88 0" />
      <text y="4" class="mid strong">${view.say("store")}</text>
      <text y="22" class="mid">revision ${revision}</text>
    </g>
  `;
}

// ---------- The request and its response ----------

// Exchange draws the request in the upper left corner with an arrow to the point "to", and the
// response in the upper right corner with an arrow from the point "from". An arrow normally meets
// such a point from above. If the point has isSide set, the arrow runs along the edge of the
// picture instead, and meets the point from the side. A narrow picture omits the arrows.
export function Exchange({ state, view, to, from = to }) {
  const request = boxAt(0, 18, state.request?.replace("\n", " ") ?? "");

  return html`
    <g ...${thing(`exchange ${view.step}`, { fleeting: true })}>
      ${state.request && html`<${Request} box=${request} ...${{ to, view }} />`}
      ${
        state.result &&
        html`<${Response}
          result=${state.result}
          room=${view.width - request.width}
          ...${{ from, view }}
        />`
      }
    </g>
  `;
}

// sidePoint returns a target for the arrows of a request and its response. The arrows meet it from
// the left or the right, whereas they meet an ordinary point from above.
export const sidePoint = (x, y) => ({ x, y, isSide: true });

function Request({ box, to, view }) {
  const hasArrow = view.wide && to;
  const motion = thing(`request ${view.step}`, { grows: "right" });

  return html`
    <g ...${motion}
      ><${Box} ...${box} x=${box.width / 2 + 1} glow=${view.glow("request")} /> ${
        hasArrow &&
        html`
          <text x=${box.width + 12} y="23" class="faint">${view.say("request")}</text>
          <${Arrow} points=${routeTo(to, 10, -7)} />
        `
      }</g
    >
  `;
}

function Response({ result, room, from, view }) {
  const { width, step } = view;

  // An error begins with the names of the packages that it has passed through. Drop them to save
  // room.
  let box = boxAt(0, 18, result.replace(/^(\w+: )+/, ""));
  if (box.width > room) {
    const middle = box.text.indexOf(" ", box.text.length / 2 - 3);
    box = boxAt(0, 26, box.text.slice(0, middle) + "\n" + box.text.slice(middle + 1));
  }

  const points = routeTo(from, width - 10, 7).reverse();
  const motion = thing(`response ${step}`, { from: [from], turn: turns.response, concludes: true });

  return html`
    ${
      view.wide &&
      html`
        <g ...${thing(`way back ${step}`, { grows: "right", turn: turns.response })}>
          <${Arrow} points=${points} reply />
          <text x=${width - box.width - 12} y="23" class="end faint">${view.say("response")}</text>
        </g>
      `
    }
    <${Box} ...${box} x=${width - box.width / 2 - 1} glow=${view.glow("result")} motion=${motion} />
  `;
}

// routeTo returns the corners of an arrow that joins a point to the box of the request or the
// response. The arrow meets that box at x = edgeX. The offset keeps the arrows of a request and its
// response apart where they meet the same point.
function routeTo(point, edgeX, offset) {
  const start = { x: edgeX, y: 32 };
  if (point.isSide) return [start, { x: edgeX, y: point.y }, point];

  const x = point.x + offset;
  return [start, { x: edgeX, y: arrowY }, { x, y: arrowY }, { x, y: point.y - 4 }];
}

// ---------- The log ----------

// entriesOf takes the states of all frames, and returns a log entry for each frame whose request
// has made the log longer. The entry's field "step" is the number of that frame.
export function entriesOf(states) {
  return states
    .map(({ index, term, request }, step) => ({ index, term, label: request, step }))
    .filter(({ index, step }) => step > 0 && index > states[step - 1].index);
}

// layoutLog returns a box for each of the entries that fit into a row at y. The row always includes
// the entry at lastIndex, which is the end of the log in the current frame. Later entries do not
// exist yet, but get a box if there is room.
export function layoutLog(entries, lastIndex, y, view) {
  const room = view.right - view.left;
  const lines = entries.flatMap(entry => entry.label.split("\n"));
  const minPitch = Math.max(...lines.map(line => widthOf(line, 6.3))) + 19;
  const count = Math.min(entries.length, Math.floor(room / minPitch));
  const pitch = room / count;
  const first = Math.max(0, lastIndex - entries[0].index + 1 - count);

  return entries.slice(first, first + count).map((entry, i) => ({
    ...entry,
    exists: entry.index <= lastIndex,
    x: view.left + (i + 0.5) * pitch,
    y,
    width: pitch - 6,
    height: view.wide ? 46 : 38,
  }));
}

// Log draws the boxes from layoutLog. The mark "entry" highlights the current entry, and the mark
// "log" highlights all of them. If a box has a "part", a lesson can hide that CSS class, which
// leaves a blank, neutral box. It can also hide the labels of the terms ("entry-term").
export function Log({ boxes, current, view }) {
  function drawEntry(box, i) {
    const rect = rectOf(box);
    if (!box.exists) return html`<rect class="slot" ...${rect} rx="5" />`;

    const glow = view.glow("log") || (box === current && view.glow("entry"));
    const look = box.isMuted ? "value" : `committed ${hue(box.term)}`;
    const showsTerm = box.width > 40 && box.term !== boxes[i - 1]?.term;
    const from = box === current ? horizontal(arrowY, 50, box.x) : undefined;
    const motion = thing(`entry ${box.index}`, { from, grows: "right" });

    return html`
      <g ...${motion}>
        ${box.part && html`<${Box} ...${box} text="" />`}
        <g class=${box.part}><${Box} ...${box} text=${box.label} glow=${glow} look=${look} /></g>
        <text x=${rect.x + 1} y=${rect.y - 7} class="axis"
          >#${box.index}<tspan class="entry-term">${showsTerm && ` t${box.term}`}</tspan></text
        >
      </g>
    `;
  }

  const heading = { x: view.left - 10, y: boxes[0].y, "writing-mode": "tb" };
  return html`
    ${view.wide && html`<text ...${heading} class="mid strong">${view.say("log")}</text>`}
    ${boxes.map(drawEntry)}
  `;
}

// Progress draws a bar along the log, up to the entry at an index. The label is below the bar, or
// above it if the prop "side" is -1.
export function Progress({ name, text, index, boxes, y, side = 1, view }) {
  const last = boxes.findLast(box => box.index <= index);
  const end = last ? last.x + last.width / 2 : view.left;
  const halfWidth = boxAt(0, 0, text).width / 2;
  const label = { x: Math.max(end - halfWidth, view.left + halfWidth), y: y + 17 * side, text };
  const motion = thing(`${name} bar`, { grows: "right", turn: turns.effect });

  return html`
    <rect x=${view.left} y=${y - 2} width=${end - view.left} height="4" ...${motion} />
    <${Label} ...${label} look="strong" glow=${view.glow(name)} />
  `;
}
