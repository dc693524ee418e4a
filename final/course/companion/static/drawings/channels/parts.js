// This module holds the parts that the views of the transport share. Each view draws a series of
// still pictures, called frames, and motion.js animates the change from one frame to the next.

import { html } from "../../vendor/preact-htm.js";
import { Tile, around, hue, range, widthOf } from "../../draw.js";
import { thing } from "../../motion.js";

// Label draws a text that is vertically centered on y.
export function Label({ x = 0, y, look, text }) {
  return text && html`<text x=${x} y=${y + 4.5} class=${look}>${text}</text>`;
}

// Member draws the outline of a member, with its name at the top.
export function Member({ id, x = 0, y = 0, width, height, down }) {
  return html`
    <g class=${down && "gone"}><rect class="member" rx="10" ...${{ x, y, width, height }} /></g>
    <${Label} x=${x + width / 2} y=${y + 16} look="mid strong large" text="S${id}" />
  `;
}

// Pipe draws a connection, or a dotted line in its place if it is closed.
export function Pipe({ left, right, y, height = 12, closed, marked }) {
  if (closed) return html`<path class="ahead" d="M${left} ${y}H${right}" />`;

  const box = { x: left, y: y - height / 2, width: right - left, height };
  return html`<rect class=${marked ? "marked" : "record"} ...${box} />`;
}

// Chip draws a text in a box. Its route is a list of points, and the box is centered on the last
// one. If the chip has a name, by which motion.js can identify it, it travels along the route when
// it first appears. Chips with a higher turn move later.
export function Chip({ name, route, text, look = "value", marked, turn }) {
  const { x, y } = route.at(-1);
  const width = widthOf(text, 7.4) + 14;
  const box = around(x, y, width, 22);
  const motion = name && thing(name, { from: route.slice(0, -1), turn });
  const style = marked ? { outline: "marked" } : { look };
  return html`<${Tile} rx="4" ...${style} ...${box} ...${{ text, motion }} />`;
}

// Message draws a message as a chip. If the argument describes a batch of similar messages, the
// chip shows the first of them. The chip is red if the message is lost, or if it does harm because
// a bug has been planted in the transport on purpose.
export function Message({ message, wide, harmful, ...chip }) {
  const { id, type, entry, term, fate } = message;
  const kind = wide ? type : type.replace("Msg", "");
  const text = entry ? `${kind} ${entry}` : kind;
  const look = harmful || fate === "lost" ? "committed t0 failing" : `disk ${hue(term)}`;
  return html`<${Chip} name="message ${id}" ...${{ text, look }} ...${chip} />`;
}

// Call draws a function call that the transport makes after a message has traveled, such as a
// report to raft. On a phone, it omits the arguments.
export function Call({ call, step, wide, ...chip }) {
  const text = wide ? call : call.split("(")[0];
  return html`<${Chip} name="${call} in frame ${step}" text=${text} turn=${3} ...${chip} />`;
}

// TimeAxis labels the multiples of interval up to end, all in seconds.
export function TimeAxis({ x, y, end, interval }) {
  const times = range(0, Math.floor(end / interval) + 1).map(i => i * interval);
  return html`
    <path class="thin" d="M${x(0)} ${y}H${x(end)}" />
    ${times.map(
      time => html`
        <path class="thin" d="M${x(time)} ${y}v4" />
        <${Label} x=${x(time)} y=${y + 13} look="mid axis" text="${time} s" />
      `,
    )}
  `;
}
