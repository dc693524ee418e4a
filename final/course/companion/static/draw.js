// This module holds the helpers and small parts that the pictures share. The larger shared
// components are in ring.js, logs.js, lanes.js and requests.js.
//
// A component is a pure function from plain values to a piece of an <svg class="picture">. All
// sizes are in pixels, and the origin is the upper left corner. The y coordinate of a text is its
// baseline, so a text that is centered on y is drawn 4.5 or 5 pixels below it. Nodes are identified
// by their position in the list of nodes. A "look" is a list of CSS classes, such as "disk t1".
// Part 4 of look.css explains what the classes and the shapes mean.

import { html, useLayoutEffect, useRef, useState } from "./vendor/preact-htm.js";
import { scaleOf, thing } from "./motion.js";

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

export const unique = values => [...new Set(values)];

// clamp limits a value to the range from low to high. If high is less than low, it returns low.
export const clamp = (value, low, high) => Math.max(low, Math.min(value, high));

// ascending and descending return a comparison function that sorts items by a key. The key may be
// a boolean, in which case false is less than true.
export const ascending = keyOf => (a, b) => Number(keyOf(a)) - Number(keyOf(b));
export const descending = keyOf => (a, b) => Number(keyOf(b)) - Number(keyOf(a));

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

// chinese matches any character from U+2E80 on, where the Chinese blocks of Unicode begin. These
// characters are about twice as wide as Latin letters.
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

// undecided is the event with which a finger came down on a slider, for as long as that finger may
// still turn out to be scrolling the page.
let undecided;

const minDrag = 16; // In pixels. A finger that moves less has not shown its direction.

/**
 * sliding returns the pointer handlers of a horizontal slider in an <svg>. They call slide with the
 * pointer's x coordinate in that <svg>. A mouse counts as soon as it is pressed, but a finger only
 * once it has tapped or moved sideways, because a browser reports the first moves of a vertical
 * swipe before it cancels the pointer.
 *
 * @param {(x: number, eventType: string) => void} slide
 */
export function sliding(slide) {
  function follow(event) {
    const { type, currentTarget, pointerId, pointerType, x, y } = event;
    if (type === "pointerdown") {
      currentTarget.setPointerCapture(pointerId);
      undecided = pointerType !== "mouse" && event;
    }
    if (!currentTarget.hasPointerCapture(pointerId)) return;

    if (undecided && type !== "pointerup") {
      if (Math.abs(x - undecided.x) < Math.max(Math.abs(y - undecided.y), minDrag)) return;
    }
    undecided = null;

    const svg = currentTarget.closest("svg");
    slide((x - svg.getBoundingClientRect().x) / scaleOf(svg), type);
  }
  return { onpointerdown: follow, onpointermove: follow, onpointerup: follow };
}

// ---------- Geometry ----------
//
// Here a box holds the attributes of a <rect>: x and y for its upper left corner, width and height.

export const point = (x, y) => ({ x, y });

// vertical returns the two ends of a vertical line.
export const vertical = (x, fromY, toY) => [point(x, fromY), point(x, toY)];

// horizontal returns the two ends of a horizontal line.
export const horizontal = (y, fromX, toX) => [point(fromX, y), point(toX, y)];

// around returns the box with the given center and size.
export function around(x, y, width, height) {
  return { x: x - width / 2, y: y - height / 2, width, height };
}

export const centerOf = ({ x = 0, y = 0, width, height }) => point(x + width / 2, y + height / 2);

// grown returns a box that is larger than the given one by a margin on each side.
export function grown({ x = 0, y = 0, width, height }, margin) {
  return { x: x - margin, y: y - margin, width: width + 2 * margin, height: height + 2 * margin };
}

// ---------- Small parts ----------

/**
 * Tile draws a box with a line of text in its middle.
 *
 * @param {object} props
 * @param {number} [props.x] The left edge.
 * @param {number} [props.y] The top edge.
 * @param {number} props.width
 * @param {number} props.height
 * @param {number} [props.rx] The radius of the corners.
 * @param {string} [props.text]
 * @param {string} [props.look] The CSS class of the whole tile, such as "disk t1".
 * @param {string} [props.outline] The CSS class of the box alone, such as "marked".
 * @param {string} [props.font] The CSS class of the text alone, such as "strong".
 * @param {number} [props.drop] How far the baseline of the text is below the middle.
 * @param {object} [props.motion] A result of thing in motion.js.
 * @param {unknown} [props.children] Further shapes, which move along with the tile.
 */
export function Tile(props) {
  const { x, y, width, height, rx, text, look, outline, font, drop = 4.5 } = props;
  const center = centerOf(props);

  return html`
    <g class=${look} ...${props.motion}>
      <rect class=${outline} ...${{ x, y, width, height, rx }} />
      ${
        text &&
        html`<text x=${center.x} y=${center.y + drop} class=${classes("mid", font)}>${text}</text>`
      }
      ${props.children}
    </g>
  `;
}

// Disc draws a circle around x, y with a line of text in its middle. If halo is set, a second
// circle surrounds the first at that distance. The props look and font are the CSS classes of the
// whole disc and of its text, and drop is how far the baseline is below the center.
export function Disc(props) {
  const { x = 0, y = 0, r, halo, text, look, font = "strong", drop = 4.5 } = props;

  return html`
    <g class=${look} ...${props.motion}>
      <circle cx=${x} cy=${y} r=${r} />
      ${halo && html`<circle class="halo" cx=${x} cy=${y} r=${r + halo} />`}
      <text x=${x} y=${y + drop} class=${classes("mid", font)}>${text}</text>
      ${props.children}
    </g>
  `;
}

// NumberLine draws an axis at y from left to right, which is solid only between the x coordinates
// from and to. Each of the ticks is {x, text, isFaint}, and is written above the line.
export function NumberLine({ y, left, right, from, to, ticks }) {
  const drawTick = ({ x, text, isFaint }) =>
    html`<text x=${x} y=${y - 20} class="mid ${isFaint ? "faint" : "strong"}">${text}</text>`;

  return html`
    <path class="ahead" d="M${left} ${y}H${right}" />
    <path class="drawn" d="M${from} ${y}H${to}" />
    ${ticks.map(drawTick)}
  `;
}

// Cross draws the red cross that flags a failure, centered on x, y.
export function Cross({ x, y, r = 4.5 }) {
  const size = 2 * r;
  const path = `M${x - r} ${y - r}l${size} ${size}m0 ${-size}l${-size} ${size}`;
  return html`<path class="broken" d=${path} />`;
}

// Drum draws the symbol of a snapshot, centered on x, y.
export function Drum({ x, y }) {
  const path = `M${x - 7} ${y - 5}a7 3 0 0 1 14 0v10a7 3 0 0 1 -14 0zm14 0a7 3 0 0 1 -14 0`;
  return html`<path class="drum t0" d=${path} />`;
}

export const pathThrough = points => "M" + points.map(({ x, y }) => `${x} ${y}`).join("L");

// Arrow draws a message as a line through the points, with a head at the last one. The head of a
// reply is hollow. The look is the CSS class that gives it its color.
export function Arrow({ points, look = "t0", reply, ...attributes }) {
  const [before, tip] = points.slice(-2);
  const degrees = (Math.atan2(tip.y - before.y, tip.x - before.x) * 180) / Math.PI;
  const atTip = `translate(${tip.x} ${tip.y}) rotate(${degrees})`;

  return html`
    <g class=${look} ...${attributes}>
      <path class="message" d=${pathThrough(points)} />
      <path class=${classes("head", reply && "reply")} d="M0 0l-9 -4v8z" transform=${atTip} />
    </g>
  `;
}

// Icon draws the path d as the icon of a button.
export function Icon({ d, ...attributes }) {
  return html`
    <svg class="icon" viewBox="0 0 14 14" aria-hidden="true">
      <path d=${d} ...${attributes} />
    </svg>
  `;
}

/**
 * hideLabels hides everything in a picture but its controls from screen readers, which get the
 * picture's sentence instead. They would read the labels in the order of drawing, so that a label
 * could seem to belong to the wrong thing.
 *
 * @param {Element} stage
 */
function hideLabels(stage) {
  const controls = "a, [role=button], [role=slider]";
  for (const shape of stage.querySelectorAll(":scope > svg *")) {
    shape.ariaHidden = shape.closest(controls) || shape.querySelector(controls) ? null : "true";
  }
}

// minScale is the most that a picture may shrink in order to get the height that it needs.
const minScale = 0.7;

// Sized is a <div> whose only child is a function of the div's width and height. Pictures use it to
// draw at their real size instead of being scaled, so that their text keeps its size.
//
// look.css makes two exceptions for a stage. It may set --zoom to scale the picture. And if the
// stage is lower than --needs, the picture is drawn at that height, and then scaled down to fit.
export function Sized({ children: draw, ...attributes }) {
  const ref = useRef();
  const [size, setSize] = useState({ width: 0, height: 0 });

  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => {
      const { width, height } = entry.contentRect;
      const setting = name => parseFloat(getComputedStyle(entry.target).getPropertyValue(name));
      const fitting = height / setting("--needs") || Infinity;
      const scale = clamp(fitting, minScale, setting("--zoom") || 1);
      ref.current.style.setProperty("--scale", scale);
      setSize({ width: width / scale, height: height / scale });
    });
    observer.observe(ref.current);
    return () => observer.disconnect();
  }, []);

  // A drawing can also redraw itself, without this component.
  useLayoutEffect(() => {
    const stage = ref.current;
    if (!stage.matches(".stage")) return;
    const changes = { subtree: true, childList: true, attributeFilter: ["role"] };
    new MutationObserver(() => hideLabels(stage)).observe(stage, changes);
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

// Handle draws the slider that moves an animated picture from step to step. It is a pill at x, y
// with a line down to the y coordinate bottom. The prop stops lists its positions as {x, step}
// pairs. Dragging the pill calls go(step) for the nearest one. The page handles the arrow keys.
export function Handle({ x, y, bottom, label, stops, width, step, go }) {
  const halfWidth = 22 + widthOf(label, 7.4, 14) / 2;
  const center = clamp(x, halfWidth, width - halfWidth); // Stay inside the picture.
  const pill = { x: center - halfWidth, y: y - 14, width: 2 * halfWidth, height: 28, rx: 14 };

  function drag(pointer, eventType) {
    if (eventType !== "pointermove") return;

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
      ...${sliding(drag)}
    >
      <rect class="handle" ...${pill} />
      <text x=${center} y=${y + 5} class="mid">
        <tspan class="control">${"‹ "}</tspan>${label}<tspan class="control">${" ›"}</tspan>
      </text>
    </g>
  `;
}

// Steps draws a slider with a tick for each state of an animated picture. The prop step is the
// index of the current state. The handle is at that tick, and shows the text states[step].step.
export function Steps({ states, step, left, width, say, go }) {
  const y = 15;
  const margin = 56;
  const spacing = (width - left - 2 * margin) / (states.length - 1);
  const stops = states.map((_, i) => ({ step: i, x: left + margin + i * spacing }));
  const ticks = stops.map(stop => `M${stop.x} ${y - 4}v8`).join("");
  const handle = { x: stops[step].x, y, bottom: y, label: states[step].step };

  return html`
    <${Part} y=${y + 5} name=${say("step")} />
    <path class="thin control" d="M${stops[0].x} ${y}H${stops.at(-1).x}${ticks}" />
    <${Handle} ...${handle} ...${{ stops, width, step, go }} />
  `;
}
