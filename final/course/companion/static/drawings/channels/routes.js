// This view shows how a peer distributes messages among its four channels, and how their queues
// fill. It draws one frame, or still picture, of a recorded demo. If state.details is set, it lists
// the channels that are cut, and the reader can cut and restore channels.
//
// A mark names what to highlight: a channel, or "dropped" for a message that was dropped.

import { html } from "../../vendor/preact-htm.js";
import { Arrow, Cross } from "../../draw.js";
import { around, hue, pathThrough, point, pressable, range, vertical } from "../../draw.js";
import { thing } from "../../motion.js";
import { Call, Chip, Label, Member, Message, Pipe } from "./parts.js";

const channels = [
  {
    name: "msgapp stream",
    sender: "msgAppV2Writer",
    receiver: "msgAppV2Reader",
    slots: 16,
    isStream: true,
  },
  { name: "message stream", sender: "writer", receiver: "msgAppReader", slots: 16, isStream: true },
  { name: "pipeline", sender: "pipeline", receiver: "pipelineHandler", slots: 6 },
  { name: "snapshot", sender: "snapSender", receiver: "snapshotHandler", slots: 0 },
];

export function Routes(props) {
  const { state, messages, width, height } = props;
  const view = layout(props);
  const dropped = messages.find(message => message.channel === "dropped");
  const rows = channels.map((channel, i) => ({ ...props, view, channel, y: view.rowY(i) }));

  return html`
    <g data-backdrop=${state.details?.join()} />
    <${Member} id=${state.from.id} width=${view.wire.left} height=${height} />
    <${Member}
      id=${state.to.id}
      x=${view.wire.right}
      width=${width - view.wire.right}
      height=${height}
    />
    ${rows.map(Channel)} ${rows.map(Traffic)} ${state.details && rows.map(Switch)}
    ${dropped && html`<${Dropped} ...${props} view=${view} message=${dropped} />`}
    <${Chip} route=${[view.source]} text="raft" look="committed t0" />
    <${Report} ...${props} view=${view} />
  `;
}

function layout({ width, height, wide }) {
  const top = 30;
  const pitch = (height - top - (wide ? 62 : 50)) / channels.length;
  const wire = { left: width * (wide ? 0.44 : 0.36), right: width * (wide ? 0.78 : 0.74) };
  return {
    pitch,
    wire,
    wireX: (wire.left + wire.right) / 2,
    receiverX: (wire.right + width) / 2,
    source: point(wide ? 32 : 24, top + 2.1 * pitch),
    queue: { left: wide ? 124 : 64, right: wire.left - 12 },
    forkX: wide ? 104 : 50,
    rowY: i => top + (i + 0.6) * pitch,
    droppedY: height - 44,
  };
}

function Channel({ state, channel, y, view, width, wide, isMarked, say }) {
  const { name, isStream } = channel;
  const { source, forkX, wire, wireX, pitch } = view;
  const closed = isStream && !state.open.includes(name);
  const band = { x: forkX, y: y - 0.58 * pitch, width: width - forkX - 4, height: pitch - 3 };
  const line = [source, point(forkX, y), point(isStream ? wire.left : wire.right, y)];
  const motion = !closed && thing(name, { grows: "right" });
  const note = closed ? say("closed") : say(isStream ? "endless" : `post ${name}`);
  const showsNote = closed || pitch > 72; // In a low row, it would seem to belong to the next one.

  return html`
    ${isMarked(name) && html`<rect class="marked" rx="6" ...${band} />`}
    <path class=${closed ? "ahead" : "thin"} d=${pathThrough(line)} />
    ${isStream && html`<g ...${motion}><${Pipe} ...${wire} y=${y} closed=${closed} /></g>`}
    ${state.cut && html`<${Cross} x=${wire.right - 14} y=${y} r=${6} />`}
    <${Label}
      x=${wireX}
      y=${y - (wide ? 23 : 21)}
      look=${closed ? "mid faint" : "mid strong"}
      text=${name}
    />
    ${
      wide &&
      html`
        <g class="code-names">
          <${Label} x=${view.queue.right} y=${y - 22} look="end mono soft" text=${channel.sender} />
          <${Label} x=${view.receiverX} y=${y - 22} look="mid mono soft" text=${channel.receiver} />
        </g>
        <${Label} x=${wireX} y=${y + 21} look="mid axis" text=${showsNote && note} />
      `
    }
  `;
}

// Traffic draws the queue and the messages of one channel. Of the messages that are waiting, the
// first is on the wire and the others are in the queue.
function Traffic(props) {
  const { state, messages, channel, y, view, step, wide } = props;
  const own = messages.filter(message => message.channel === channel.name);
  const waiting = own.find(message => message.fate === "waiting");
  const isHarmful = message => state.broken && message.fate === "arrived";
  const start = [view.source, point(view.forkX, y)];
  const endX = {
    arrived: view.receiverX,
    waiting: view.wireX,
    lost: state.details ? view.wire.left : view.wireX,
  };

  function drawMessage(message, i) {
    const route = [...start, point(endX[message.fate], y + 23 * i)];
    const harmful = isHarmful(message);

    // If the reader can cut channels, each frame comes from a separate experiment. The name then
    // includes the frame's number, so that motion.js treats the message as a new one.
    const name = `message ${message.id} ${state.details ? step : ""}`;
    return html`<g data-fate=${message.fate}>
      <${Message} turn=${1} ...${{ name, message, route, harmful, wide }} />
    </g>`;
  }

  const trail = own.length > 0 && [
    ...start,
    point(Math.min(endX[own[0].fate], view.wire.right), y),
  ];
  return html`
    <g data-channel=${channel.name}>
      ${
        trail &&
        html`<${Arrow} points=${trail} look=${isHarmful(own[0]) ? "failing" : hue(own[0].term)} />`
      }
      <g class="queues">
        <${Queue} ...${props} length=${waiting ? waiting.count - 1 : 0} term=${waiting?.term} />
      </g>
      ${own.map(drawMessage)}
    </g>
  `;
}

// Queue draws a few slots that stand for the whole queue, and a label with its real length.
function Queue({ channel, length, term, y, view, wide, say }) {
  const { left, right } = view.queue;
  const pitch = (right - left) / channels[0].slots;

  function drawSlot(i) {
    const box = { x: right - (i + 1) * pitch, y: y - 10, width: pitch, height: 20 };
    if (i >= length) return html`<rect class="member" ...${box} />`;

    const motion = thing(`slot ${i}`, { from: [view.source, point(view.forkX, y)] });
    return html`<g class="disk ${hue(term)}" ...${motion}><rect ...${box} /></g>`;
  }

  const count = length.toLocaleString("en");
  return html`
    ${range(0, channel.slots).map(drawSlot)}
    ${
      length > 0 &&
      html`<${Label}
        x=${right}
        y=${y + 21}
        look="end strong"
        text=${wide ? say("queue", count) : count}
      />`
    }
  `;
}

// Dropped draws a message that is dropped because the queue of the msgapp stream, in the top row,
// is full.
function Dropped({ message, view, wide, isMarked, say }) {
  const x = view.queue.left - 8;
  const fall = vertical(x, view.rowY(0), view.droppedY - 12);
  const route = [view.source, fall[0], point(x + 10, view.droppedY)];
  return html`
    <${Arrow} points=${fall} look="failing" />
    <${Message} turn=${1} marked=${isMarked("dropped")} ...${{ message, route, wide }} />
    <${Label}
      x=${x + (wide ? 68 : 52)}
      y=${view.droppedY}
      look="strong bad clear"
      text="✕ ${say("dropped")}"
    />
  `;
}

// Report draws the sender's first report to raft, if there is one.
function Report({ state, view, height, step, wide }) {
  const [call] = state.from.calls;
  const { x, y } = view.source;
  const place = point(view.wire.left / 2 + 16, height - 18);
  return (
    call &&
    html`
      <${Arrow} points=${[place, point(x, place.y), point(x, y + 13)]} reply />
      <${Call} route=${[place]} ...${{ call, step, wide }} />
    `
  );
}

// Switch draws a button that cuts or restores a channel. Every combination of cuts has been
// recorded as a frame, so the button goes to the frame that differs from the current one only in
// this channel.
function Switch({ state, frames, channel, y, view, wide, say, go }) {
  const isCut = state.details.includes(channel.name);
  const action = say(isCut ? "restore" : "cut");
  const wanted = channels
    .map(({ name }) => name)
    .filter(name => (name === channel.name ? !isCut : state.details.includes(name)));
  const target = frames.findIndex(frame => frame.name === `cut [${wanted.join(", ")}]`);
  const x = view.wireX + (wide ? 0 : 10);

  return html`
    ${isCut && html`<${Cross} x=${view.wire.right - 12} y=${y} r=${6} />`}
    <g class="control" ...${pressable(`${action} ${channel.name}`, () => go(target))}>
      <rect class="reach" ...${around(x, y, 80, 44)} />
      <${Chip} route=${[point(x, y)]} text=${action} look="committed t0" />
    </g>
  `;
}
