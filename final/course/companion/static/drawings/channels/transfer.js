// This view shows a snapshot's database streaming into a file at the receiver, and the calls to
// raft that follow. state.details is the size that the sender has announced, in bytes.
//
// A mark names what to highlight: the connection "snapshot" or "message stream", or "calls N" for
// the call on member N.

import { html } from "../../vendor/preact-htm.js";
import { Arrow, horizontal, hue, point, range, vertical } from "../../draw.js";
import { thing } from "../../motion.js";
import { Chip, Label, Member, Message, Pipe } from "./parts.js";

// A database is drawn as this many slices of equal size.
const sliceCount = 10;

export function Transfer(props) {
  const { state, messages, width, height, wide, isMarked, say } = props;
  const view = layout(props);
  const { wire, sideWidth, senderX, receiverX, streamY, postY } = view;
  const [snapshot, heartbeat] = messages;
  const hasFailed = snapshot.fate === "lost";
  const x = width / 2;
  const outcome = hasFailed ? `✕ ${say("aborted")}` : say(snapshot.fate);

  return html`
    <g data-backdrop=${snapshot.id} />
    <${Member} id=${state.from.id} width=${sideWidth} height=${height} />
    <${Member} id=${state.to.id} x=${wire.right} width=${sideWidth} height=${height} />
    <g class="heartbeats">
      <${Pipe}
        ...${wire}
        y=${streamY}
        closed=${!state.open.includes("message stream")}
        marked=${isMarked("message stream")}
      />
      <${Label}
        x=${x}
        y=${streamY - 18}
        look="mid soft"
        text=${wide ? "message stream" : "stream"}
      />
      ${
        heartbeat &&
        html`
          <${Arrow}
            points=${horizontal(streamY, senderX, receiverX - 54)}
            look=${hue(heartbeat.term)}
          />
          <${Message}
            message=${heartbeat}
            route=${horizontal(streamY, senderX, receiverX)}
            wide=${wide}
          />
        `
      }
    </g>
    <${Pipe} ...${wire} y=${postY} height=${36} marked=${isMarked("snapshot")} />
    <${Arrow}
      points=${horizontal(postY, wire.left - 14, wire.right + 14)}
      look=${hasFailed ? "failing" : hue(snapshot.term)}
    />
    <${Label}
      x=${x}
      y=${postY - 31}
      look="mid mono"
      text=${wide ? "POST /raft/snapshot" : "POST"}
    />
    <${Label}
      x=${x}
      y=${postY + 32}
      look=${hasFailed ? "mid strong bad" : "mid soft"}
      text=${outcome}
    />
    ${
      state.seconds >= 1 &&
      html`<${Label} x=${x} y=${postY + 58} look="mid headline" text="${state.seconds} s" />`
    }
    <${Files} ...${props} ...${{ view, snapshot }} />
    <${Calls} ...${props} view=${view} own=${state.to} x=${receiverX} turn=${sliceCount} />
    <${Calls} ...${props} view=${view} own=${state.from} x=${senderX} turn=${sliceCount + 1} />
  `;
}

function layout({ width, height, wide }) {
  const sideWidth = width * 0.38;
  const top = wide ? 104 : 80;
  const bottom = height - (wide ? 76 : 50);
  const fileWidth = sideWidth * 0.62;
  const pitch = (bottom - top) / sliceCount;
  return {
    sideWidth,
    top,
    bottom,
    wire: { left: sideWidth, right: width - sideWidth },
    senderX: sideWidth / 2,
    receiverX: width - sideWidth / 2,
    streamY: wide ? 52 : 42,
    postY: (top + bottom) / 2,
    file: x => ({
      x: x - fileWidth / 2 - 4,
      y: top - 4,
      width: fileWidth + 8,
      height: bottom - top + 5,
    }),
    slice: (x, i) => ({
      x: x - fileWidth / 2,
      y: top + i * pitch,
      width: fileWidth,
      height: pitch - 3,
    }),
    callY: height - (wide ? 26 : 15),
  };
}

// Files draws the part of the database that is still to be sent, and the part that has arrived. If
// the transfer has ended short of the announced size, a label says how many bytes are missing. The
// receiver's file is red if a bug let such a transfer succeed (state.broken).
function Files({ state, snapshot, view, say }) {
  const { senderX, receiverX, wire, postY, top, bottom } = view;
  const size = state.details;
  const { received } = state.to;
  const moved = Math.round((received / size) * sliceCount);
  const isShort = snapshot.fate !== "waiting" && received > 0 && received < size;
  const color = hue(snapshot.term);
  const look = snapshot.fate === "lost" ? "gone" : `disk ${color}`;
  const titles = { waiting: "partial", arrived: "saved", lost: "unsaved" };
  const gapY = (view.slice(0, moved).y + bottom) / 2;

  function drawSlice(i) {
    const source = view.slice(senderX, i);
    if (i >= moved) return !isShort && html`<g class="disk ${color}"><rect ...${source} /></g>`;

    const from = [point(senderX, source.y), point(wire.left, postY), point(wire.right, postY)];
    return html`
      <rect class="behind" ...${source} />
      <g class=${look} ...${thing(`slice ${i} of ${snapshot.id}`, { from, turn: i })}>
        <rect ...${view.slice(receiverX, i)} />
      </g>
    `;
  }

  const drawFile = (x, title, bytes, look) => html`
    <${Label} x=${x} y=${top - 16} look="mid strong" text=${say(title)} />
    <rect class=${look} rx="4" ...${view.file(x)} />
    <${Label}
      x=${x}
      y=${bottom + 12}
      look="mid soft"
      text=${say("bytes", bytes.toLocaleString("en"))}
    />
  `;

  return html`
    ${drawFile(senderX, "database", size, "thin")}
    ${drawFile(receiverX, titles[snapshot.fate], received, state.broken ? "broken" : "thin")}
    ${range(0, sliceCount).map(drawSlice)}
    ${
      isShort &&
      html`<${Label}
        x=${state.broken ? receiverX : senderX}
        y=${gapY}
        look="mid bad clear"
        text=${say("missing", size - received)}
      />`
    }
  `;
}

// Calls draws the call by which a transport tells raft about the snapshot: Process on the receiver,
// or ReportSnapshot on the sender. The argument own is the state of that member.
function Calls({ state, own, x, turn, view, step, wide, isMarked }) {
  const look = state.broken ? "disk failing" : "value";
  const marked = isMarked("calls " + own.id);
  const call = own.calls.find(call => call.includes("Snap"));
  if (!call) return null;

  const text = wide ? call : call.match(/Process|SnapshotF\w+/)[0];
  const route = vertical(x, view.bottom, view.callY);
  return html`<${Chip}
    name="${call} in frame ${step}"
    ...${{ text, route, look, marked, turn }}
  />`;
}
