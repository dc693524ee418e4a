// This view shows the inside of a pipeline: its queue, its workers, and the URL that they post to.
// state.details is {workers, capacity, hosts}. The prop "waiting" describes all the messages that
// are in a worker or in the queue.
//
// A mark names what to highlight: "pipeline" for the busy workers, "wire" for the HTTP response,
// "dropped" for a dropped message, or "calls 1" for the sender's report to raft.

import { html } from "../../vendor/preact-htm.js";
import { Arrow, around, hue, pathThrough, point, range } from "../../draw.js";
import { thing } from "../../motion.js";
import { Call, Chip, Label, Member, Message } from "./parts.js";

export function Workers(props) {
  const { state, messages, history, height, step, wide, isMarked, say } = props;
  const { workers, hosts } = state.details;
  const view = layout(props);
  const request = history.findLast(earlier => earlier.request)?.request ?? hosts[0];
  const picked = hosts.findIndex(host => request.includes(host));
  const waiting = messages.find(message => message.fate === "waiting");
  const dropped = messages.find(message => message.channel === "dropped");
  const [call] = state.from.calls;
  const shared = { ...props, view, waiting };

  return html`
    <${Member} id=${state.from.id} width=${view.senderWidth} height=${height} />
    <${Queue} ...${shared} />
    ${hosts.map(
      (host, i) =>
        html`<${Host} ...${shared} host=${host} box=${view.hosts[i]} isPicked=${i === picked} />`,
    )}
    ${range(0, workers).map(i => html`<${Worker} ...${shared} i=${i} />`)}
    <${Label}
      x=${view.picker.x + 24}
      y=${view.picker.y}
      look="mono soft"
      text=${wide && "urlPicker"}
    />
    <circle cx=${view.picker.x} cy=${view.picker.y} r="5" />
    ${
      dropped &&
      html`
        <${Message}
          message=${dropped}
          route=${[view.entrance, view.floor]}
          marked=${isMarked("dropped")}
          turn=${2}
          wide=${wide}
        />
        <${Label}
          x=${view.floor.x}
          y=${view.floor.y - 22}
          look="mid strong bad"
          text="✕ ${say("dropped")}"
        />
      `
    }
    ${
      call &&
      html`<${Call}
        route=${[view.picker, view.report]}
        marked=${isMarked("calls 1")}
        ...${{ call, step, wide }}
      />`
    }
  `;
}

function layout({ state, width, height, wide }) {
  const senderWidth = width * 0.57;
  const hostX = width * 0.75;
  const queueWidth = Math.min(width * 0.21, height * 0.42);
  const pitch = (height - 66) / state.details.workers;
  const middle = 32 + (height - 66) / 2;
  return {
    senderWidth,
    queue: { x: 12, y: middle - queueWidth / 2, size: queueWidth },
    entrance: point(12, middle),
    exit: point(12 + queueWidth, middle),
    worker: i => point(width * 0.4, 32 + (i + 0.5) * pitch),
    workerSize: { width: wide ? 118 : 76, height: Math.min(pitch - 8, 62) },
    picker: point(senderWidth, middle),
    floor: point(12 + queueWidth / 2, height - 50),
    report: point(senderWidth / 2, height - 18),
    hosts: [
      { x: hostX, y: 0, width: width - hostX, height: height * 0.4 },
      { x: hostX, y: height * 0.46, width: width - hostX, height: height * 0.54 },
    ],
  };
}

// Queue draws one square for each place in the queue. Each worker holds one of the waiting
// messages, so only the remaining messages fill squares.
function Queue({ state, waiting, view, wide, say }) {
  const { workers, capacity } = state.details;
  const { x, y, size } = view.queue;
  const length = Math.max(0, (waiting?.count ?? 0) - workers);
  const columns = Math.sqrt(capacity);
  const pitch = size / columns;

  function drawSlot(i) {
    const box = {
      x: x + Math.floor(i / columns) * pitch,
      y: y + (i % columns) * pitch,
      width: pitch - 3,
      height: pitch - 3,
    };
    if (i >= length) return html`<rect class="member" ...${box} />`;

    const motion = thing(`slot ${i}`, { from: [view.entrance], turn: 1 });
    return html`<g class="disk ${hue(waiting.term)}" ...${motion}><rect ...${box} /></g>`;
  }

  const count = `${length}/${capacity}`;
  return html`
    <${Label} x=${x + size / 2} y=${y - 14} look="mid" text=${wide ? say("queue", count) : count} />
    ${range(0, capacity).map(drawSlot)}
  `;
}

// Worker draws one of the pipeline's goroutines. If the goroutine has posted a message and is
// waiting for the HTTP response, that message is drawn inside it.
function Worker({ i, waiting, view, wide, isMarked, say }) {
  const { x, y } = view.worker(i);
  const { width, height } = view.workerSize;
  const message = i < waiting?.count && {
    ...waiting,
    id: waiting.id + i,
    entry: waiting.entry + i,
  };
  const line = [view.exit, point(x - width / 2, y), point(x + width / 2, y), view.picker];
  const place = point(x, wide ? y + 12 : y);

  return html`
    <path class=${message ? "drawn" : "thin"} d=${pathThrough(line)} />
    <rect
      class=${message && isMarked("pipeline") ? "marked" : "record"}
      rx="8"
      ...${around(x, y, width, height)}
    />
    <${Label} x=${x} y=${y - 14} look="mid soft" text=${wide && `goroutine ${i + 1}`} />
    ${
      message
        ? html`<${Message}
            message=${message}
            route=${[view.entrance, view.exit, place]}
            wide=${wide}
          />`
        : html`<${Label} ...${place} look="mid faint" text=${say("idle")} />`
    }
  `;
}

// Host draws the member at one URL, with the messages that have been posted to it, in order. They
// are shown as refused if the last one was lost. isPicked is true for the URL of the latest
// request.
function Host({ state, history, host, box, isPicked, waiting, view, wide, isMarked }) {
  const x = box.x + box.width / 2;
  const door = point(box.x, box.y + box.height / 2);
  const line = [view.picker, door];
  const halfway = point((view.picker.x + door.x) / 2, (view.picker.y + door.y) / 2);
  const received = history
    .filter(earlier => earlier.request?.includes(host))
    .map(earlier => earlier.messages.at(-1));
  const isRefused = received.at(-1)?.fate === "lost";

  function drawMessage(message, i) {
    const place = point(x, box.y + (wide ? 72 : 46) + i * (wide ? 36 : 28));
    const route = [view.entrance, view.exit, view.worker(waiting ? 1 : 0), ...line, place];
    return html`
      <${Label}
        x=${box.x + 10}
        y=${place.y}
        look=${isRefused ? "bad" : "soft"}
        text=${wide && (isRefused ? "✕" : `${i + 1}.`)}
      />
      <${Message} turn=${1} ...${{ message, route, wide }} />
    `;
  }

  return html`
    <${Member} id=${host.match(/\d/)[0]} ...${box} />
    <${Label} x=${x} y=${box.y + 38} look="mid mono soft" text=${wide && host} />
    ${
      isPicked
        ? html`<${Arrow} points=${line} look=${isRefused ? "failing" : "t0"} />`
        : html`<path class="ahead" d=${pathThrough(line)} />`
    }
    ${
      isPicked &&
      state.response &&
      html`<${Chip}
        route=${[halfway]}
        text=${wide ? `POST → ${state.response}` : state.response}
        marked=${isMarked("wire")}
      />`
    }
    ${received.map(drawMessage)}
  `;
}
