// This view of channels.js shows each member as two layers, with raft above the transport. A
// message goes down into the sender's transport, across the network, and up to the receiver's raft.
// A transport's reports, for example that a peer is unreachable, also go up to its raft.
//
// The lesson's text can highlight ("mark") a channel by its name, a dropped message by "dropped",
// what member N knows about its peer by "member N", and what N's transport passes up by "calls N".

import { html } from "../../vendor/preact-htm.js";
import { Arrow, Cross } from "../../draw.js";
import { classes, horizontal, hue, pathThrough, point, vertical } from "../../draw.js";
import { thing } from "../../motion.js";
import { Call, Chip, Label, Member, Message, Pipe } from "./parts.js";

const streams = ["msgapp stream", "message stream"];

export function Layers(props) {
  const { state, messages } = props;
  const view = layout(props);
  return html`
    <${Side} ...${props} view=${view} side=${view.sender} own=${state.from} other=${state.to} />
    <${Side} ...${props} view=${view} side=${view.receiver} own=${state.to} other=${state.from} />
    <${Network} ...${props} view=${view} />
    ${messages.map(message => html`<${Journey} ...${props} ...${{ message, view }} />`)}
  `;
}

// layout puts the member with the lower ID on the left.
function layout({ state, width, height, wide }) {
  const sideWidth = width * (wide ? 0.35 : 0.39);
  const inset = wide ? 26 : 14;
  const rightX = width - sideWidth;
  const left = { x: 0, center: sideWidth / 2, outer: inset, inner: sideWidth };
  const right = { x: rightX, center: width - sideWidth / 2, outer: width - inset, inner: rightX };
  const [sender, receiver] = state.from.id < state.to.id ? [left, right] : [right, left];
  const channelY = {
    "msgapp stream": height * 0.66,
    "message stream": height * 0.79,
    pipeline: height * 0.92,
  };

  return {
    sender,
    receiver,
    sideWidth,
    channelY,
    gap: { left: sideWidth, right: rightX },
    raftTop: 32,
    raftBottom: height * 0.33,
    raftY: (52 + height * 0.33) / 2,
    callY: height * 0.45,
    transportTop: height * 0.55,
    peerY: height * 0.72,
  };
}

// Side draws the two layers of one member, and what its transport knows about the other member.
function Side(props) {
  const { side, own, other, view, height, wide, messages, isMarked, say } = props;
  const down = own.status === "down";
  const x = side.center;
  const outline = html`<${Member}
    id=${own.id}
    x=${side.x}
    width=${view.sideWidth}
    ...${{ height, down }}
  />`;
  if (down)
    return [
      outline,
      html`<${Label} x=${x} y=${height / 2} look="mid strong bad clear" text=${say("down")} />`,
    ];

  const layer = (top, bottom) => ({
    x: side.x + 6,
    y: top,
    width: view.sideWidth - 12,
    height: bottom - top,
  });
  const isKnown = own.status !== "unknown";
  const usesRemote = !isKnown && side === view.sender && messages[0]?.channel === "pipeline";
  const peerLooks = { active: "committed t0", inactive: "disk failing", unknown: "memory t0" };
  const remoteY = (view.peerY + view.channelY.pipeline) / 2;
  const remote = wide ? `remote: ${other.url.replace("http://", "")}` : `remote S${other.id}`;

  return html`
    ${outline}
    <rect class="behind" rx="6" ...${layer(view.raftTop, view.raftBottom)} />
    <rect class="behind" rx="6" ...${layer(view.transportTop, height - 6)} />
    <${Label} x=${x} y=${view.raftTop + 13} look="mid soft" text=${say("server")} />
    <${Label} x=${x} y=${view.transportTop + 13} look="mid soft" text="Transport" />
    <${Chip}
      route=${[point(x, view.peerY)]}
      text=${say(own.status, other.id)}
      look=${peerLooks[own.status]}
      marked=${isMarked("member " + own.id)}
    />
    ${usesRemote && html`<${Chip} route=${[point(x, remoteY)]} text=${remote} marked />`}
    <${Report} ...${props} />
  `;
}

// Report draws what a transport tells the layer above it, other than a message.
function Report({ state, side, own, view, step, wide, isMarked, say }) {
  const x = side.center;
  const call = own.calls.find(call => !call.startsWith("Process"));
  const points = vertical(x, view.transportTop, view.raftBottom);

  if (call) {
    const route = [points[0], point(x, view.raftY)];
    return html`
      <${Arrow} points=${points} reply />
      <${Call}
        call=${call.startsWith("ErrorC") ? say("removed") : call}
        marked=${isMarked("calls " + own.id)}
        ...${{ route, step, wide }}
      />
    `;
  }

  const isMissing = state.broken && side === view.sender;
  return (
    isMissing &&
    html`
      <path class="ahead" d=${pathThrough(points)} />
      <${Cross} x=${x} y=${view.callY} r=${8} />
      <${Label} x=${x} y=${view.raftY} look="mid strong bad" text=${say("uninformed")} />
    `
  );
}

// Network draws the channels, and above them the receiver's request for its streams.
function Network({ state, view, width, wide, isMarked, say }) {
  const { sender, receiver, channelY, transportTop } = view;
  const x = width / 2;
  const asks = ["active", "inactive"].includes(state.to.status);
  const isRefused = !streams.some(name => state.open.includes(name));
  const request = horizontal(transportTop, receiver.inner, sender.inner);
  const grows = sender.x < receiver.x ? "left" : "right";

  function drawChannel([name, y]) {
    const closed = !streams.includes(name) || !state.open.includes(name);
    const text = wide ? name : name.replace(" stream", "");
    const motion = !closed && thing(name, { grows: "right", turn: 1 });
    return html`
      <g ...${motion}>
        <${Pipe} ...${view.gap} y=${y} closed=${closed} marked=${isMarked(name)} />
      </g>
      <${Label}
        x=${x}
        y=${y - (wide ? 19 : 16)}
        look=${closed ? "mid faint" : "mid"}
        text=${text}
      />
    `;
  }

  return html`
    ${Object.entries(channelY).map(drawChannel)}
    ${
      asks &&
      html`
        <g ...${thing("request", { grows })}><${Arrow} points=${request} /></g>
        <${Label}
          x=${x}
          y=${transportTop - 14}
          look="mid mono"
          text=${wide ? `GET /raft/stream/…/${state.to.id}` : "GET"}
        />
        ${
          isRefused &&
          html`<${Label} x=${x} y=${transportTop - 34} look="mid bad" text="✕ ${say("refused")}" />`
        }
      `
    }
  `;
}

// Journey draws the path of a message from the sender's raft to the point where it arrives or is
// dropped. The message itself is drawn at the end of that path.
function Journey({ state, message, view, width, wide, isMarked, say }) {
  const { sender, receiver, raftY, raftBottom, callY } = view;
  const hasChannel = message.channel in view.channelY;
  const y = view.channelY[message.channel] ?? view.channelY.pipeline;
  const hasArrived = message.fate === "arrived";

  const points = vertical(sender.outer, raftBottom, y);
  if (hasArrived) points.push(point(receiver.outer, y), point(receiver.outer, raftBottom));
  else points.push(point(hasChannel ? width / 2 : sender.center, y));

  const route = [point(sender.center, raftY), ...points];
  if (hasArrived) route.push(point(receiver.center, raftY));
  const marked = isMarked(hasArrived ? "calls " + state.to.id : "dropped");

  function drawMethod(side, text) {
    const isLeft = side.x === 0;
    return html`<${Label}
      x=${side.outer + (isLeft ? 8 : -8)}
      y=${callY}
      look=${classes("mono", !isLeft && "end")}
      text=${text}
    />`;
  }

  return html`
    <${Arrow} points=${points} look=${hue(message.term)} />
    ${drawMethod(sender, "Send")} ${hasArrived && drawMethod(receiver, "Process")}
    ${!hasArrived && hasChannel && html`<${Cross} x=${receiver.inner} y=${y} r=${7} />`}
    ${
      !hasChannel &&
      html`<${Label}
        x=${sender.center}
        y=${y - 23}
        look="mid strong bad"
        text="✕ ${say("dropped")}"
      />`
    }
    <${Message} ...${{ message, route, marked, wide }} />
  `;
}
