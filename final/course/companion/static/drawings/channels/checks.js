// This view of channels.js shows an HTTP handler's checks as a row of gates, which a request passes
// until one refuses it. Each frame of the animation shows one request. Below the gates are the
// handler's disk or streams, or else the requests of all the frames.
//
// state.details lists the handler's steps (its checks, and then its work), and says which step the
// request has reached; see the type inspection in ch04-rafthttp/demo/handlers_picture.go. The
// lesson's text can highlight ("mark") a step by its name.

import { html } from "../../vendor/preact-htm.js";
import { Arrow, Cross, Tile } from "../../draw.js";
import { around, clamp, fit, horizontal, point, pressable, range, widthOf } from "../../draw.js";
import { thing } from "../../motion.js";
import { Chip, Label, Message, Pipe } from "./parts.js";

const isWork = step => ["save", "raft", "writer"].includes(step);
const isRefused = state => parseInt(state.response) >= 400;

export function Checks(props) {
  const { state } = props;
  const { steps, reached } = state.details;
  const shared = { ...props, view: layout(props) };

  /** @type {Function} */
  let Below = Requests;
  if (steps.includes("save")) Below = Disk;
  else if (steps[reached] === "writer") Below = Streams;
  else if (state.broken) Below = Panic;

  return html`
    <g data-backdrop=${props.step} />
    <${Below} ...${shared} />
    ${steps.map(
      (name, i) => html`<${isWork(name) ? Work : Gate} ...${shared} ...${{ name, i }} />`,
    )}
    <${Exchange} ...${shared} />
  `;
}

function layout({ state, width, height, wide }) {
  const left = wide ? 44 : 20;
  const pitch = (width - left - 6) / state.details.steps.length;
  const gateTop = wide ? 78 : 62;
  const gateBottom = gateTop + height * 0.2;
  return {
    pitch,
    gateTop,
    gateBottom,
    x: i => left + (i + 0.5) * pitch,
    sender: point(wide ? 20 : 12, (gateTop + gateBottom) / 2),
    radius: wide ? 18 : 11,
    responseY: gateBottom + (wide ? 28 : 20),
    belowTop: gateBottom + (wide ? 60 : 40),
  };
}

// Gate draws a check with the value that it examines. The gate is open if the request has passed. A
// lesson may remove a check on purpose to show what goes wrong. In that case state.broken is set,
// and the current frame has the same name as the removed check.
function Gate({ state, frames, step, name, i, view, wide, isMarked, say }) {
  const { reached, values } = state.details;
  const { gateTop, gateBottom, pitch } = view;
  const x = view.x(i);
  const isRemoved = state.broken && frames[step].name === name;
  const isAtFault = i === reached || isRemoved;
  const doorHeight = (gateBottom - gateTop) / 2 - (i < reached ? 15 : 0);

  let look = "value";
  if (isRemoved) look = "memory failing";
  else if (i < reached) look = "committed t0";
  else if (i === reached) look = "committed failing";

  const band = {
    x: x - pitch / 2,
    y: gateTop - 44,
    width: pitch,
    height: gateBottom - gateTop + 50,
  };

  return html`
    ${isMarked(name) && html`<rect class="marked" rx="6" ...${band} />`}
    ${[gateTop, gateBottom - doorHeight].map(
      y =>
        html`<g class=${look}><rect x=${x - 4} y=${y} width="8" height=${doorHeight} rx="2" /></g>`,
    )}
    ${
      (wide || isAtFault) &&
      html`
        <${Label}
          x=${x}
          y=${gateTop - 31}
          look=${i <= reached ? "mid strong" : "mid faint"}
          text=${say(name)}
        />
        <${Label}
          x=${x}
          y=${gateTop - 13}
          look=${isAtFault ? "mid mono bad" : "mid mono soft"}
          text=${i <= reached && values[name]}
        />
      `
    }
  `;
}

// Work draws a box for something that the handler does after the checks have passed, such as saving
// a snapshot.
function Work({ state, name, i, view, isMarked, say }) {
  const { gateTop, gateBottom, pitch } = view;
  const box = around(view.x(i), view.sender.y, pitch - 6, gateBottom - gateTop);
  const hasFailed = state.broken && i === state.details.reached;
  return html`
    <g class=${hasFailed ? "disk failing" : ""}>
      <rect class=${isMarked(name) ? "marked" : "record"} rx="8" ...${box} />
    </g>
    <${Label}
      x=${view.x(i)}
      y=${gateTop - 13}
      look="mid strong"
      text=${name === "save" ? say(name) : name}
    />
  `;
}

// Exchange draws the request as an envelope where it has stopped, and the response going back.
function Exchange({ state, history, view, step, width, wide, say }) {
  const { steps, reached, values } = state.details;
  const { sender, radius, responseY } = view;
  const stepX = view.x(reached);
  let x = stepX - 19;
  if (isWork(steps[reached])) x = isRefused(state) ? stepX - view.pitch / 2 - 12 : stepX;
  const look = isRefused(state) ? "failing" : "t0";
  const back = [
    point(stepX, view.gateBottom),
    point(stepX, responseY),
    point(sender.x, responseY),
    point(sender.x, sender.y + radius + 3),
  ];
  const response = fit(
    state.response?.replace(/{"message":"(.*)"}/, "$1") ?? say("pending"),
    width - 60,
  );
  const responseX = sender.x + 20 + widthOf(response, 7.4) / 2;
  const responseStartX = clamp(stepX, responseX, width - responseX);

  // A request that was still running in an earlier frame continues from where it was.
  const running = history
    .slice(0, -1)
    .find(earlier => earlier.request === state.request && !earlier.response);
  const start = running ? point(view.x(running.details.reached), sender.y) : sender;

  return html`
    <${Label}
      y=${10}
      look="strong"
      text="${wide ? say("handles", state.to.id) : ""}${state.details.title}"
    />
    <g ...${thing(`trail ${step}`, { grows: running ? false : "right" })}>
      <path class="drawn" d="M${sender.x + radius} ${sender.y}H${x}" />
    </g>
    <g class="follower t0"><circle cx=${sender.x} cy=${sender.y} r=${radius} /></g>
    <${Label} ...${sender} look="mid strong" text="S${values.sender}" />
    <g class="disk ${look}" ...${thing(`request ${step}`, { from: [start] })}>
      <rect ...${around(x, sender.y, 26, 18)} rx="2" />
      <path class="message" d="M${x - 12} ${sender.y - 8}l12 9l12 -9" />
    </g>
    ${
      state.response
        ? html` <${Arrow} points=${back} look=${look} reply />
            <${Chip}
              name="response ${step}"
              route=${horizontal(responseY, responseStartX, responseX)}
              text=${response}
              look="disk ${look}"
              turn=${2}
            />`
        : html`<${Label} y=${responseY} look="soft" text=${response} />`
    }
  `;
}

// Requests draws a line for the request of each frame. The line ends at the last of the handler's
// steps that the request reaches. Pressing a line goes to that request's frame.
function Requests({ state, frames, view, width, height, wide, go }) {
  const all = frames.filter(frame => frame.state.view === "checks");
  const pitch = (height - view.belowTop) / all.length;
  const hasLabels = wide && pitch >= 16;

  return all.map((frame, i) => {
    const { response, details } = frame.state;
    const request = details.title;
    const y = view.belowTop + (i + 0.5) * pitch;
    const x = view.x(details.reached);
    const isCurrent = frame.state === state;
    const textLook = isCurrent ? "strong" : "faint";
    const left = hasLabels ? Math.min(x, widthOf(request, 7.6) + 8) : 0;
    return html`
      <g ...${pressable(hasLabels ? undefined : request, () => go(frames.indexOf(frame)))}>
        <rect class="reach" y=${y - pitch / 2} width=${width} height=${pitch} />
        <path class=${isCurrent ? "drawn" : "thin"} d="M${left} ${y}H${x}" />
        ${
          isRefused(frame.state)
            ? html`<${Cross} x=${x} y=${y} r=${4} />`
            : html`<circle cx=${x} cy=${y} r="4" />`
        }
        ${
          hasLabels &&
          html`
            <${Label} y=${y} look=${textLook} text=${request} />
            <${Label} x=${x + 10} y=${y} look=${textLook} text=${parseInt(response)} />
          `
        }
      </g>
    `;
  });
}

// Panic draws the end of the receiver's log, and the commit index beyond it that raft rejects.
function Panic({ state, view, width, height, say }) {
  const [panic] = state.to.calls.at(-1).split(". ");
  const [commit, last] = panic.match(/\d+/g).map(Number);
  const pitch = (width - 8) / commit;
  const y = (view.belowTop + height) / 2;

  function drawEntry(i) {
    const box = { x: i * pitch, y: y - 14, width: pitch - 5, height: 28, rx: 4 };
    const content =
      i < last ? { look: "disk t0", text: i + 1 } : { look: "memory failing", text: "?" };
    return html`<${Tile} ...${box} ...${content} />`;
  }

  return html`
    <${Label} y=${y - 28} look="strong" text=${say("log", state.to.id)} />
    <${Label} x=${width} y=${y - 28} look="end strong bad" text=${say("commit")} />
    ${range(0, commit).map(drawEntry)}
    <path class="broken" d="M${commit * pitch} ${y - 18}v36" />
    <${Label} x=${width} y=${y + 30} look="end bad" text=${fit(panic, width)} />
  `;
}

// Streams draws the response to each accepted request as a pipe, which leads from the handler back
// to the member that made the request. Only the current frame's pipe is open.
function Streams({ state, history, messages, view, height, wide, say }) {
  const accepted = history.filter(earlier => !isRefused(earlier));
  const left = view.sender.x;
  const right = view.x(state.details.reached);
  const pitch = (height - view.belowTop) / accepted.length;

  return accepted.map((stream, i) => {
    const y = view.belowTop + (i + 0.6) * pitch;
    const isOpen = stream === state;
    const route = [point(right, view.sender.y), point(right, y), point(left + 90, y)];
    return html`
      <g class=${isOpen ? "" : "gone"} ...${thing(`stream ${i}`, { grows: "left", turn: 2 })}>
        <${Pipe} height=${28} ...${{ left, right, y }} />
      </g>
      <${Label}
        x=${left}
        y=${y - 23}
        look=${isOpen ? "strong" : "soft"}
        text=${say(isOpen ? "endless" : "ended")}
      />
      ${
        isOpen &&
        html`<${Arrow}
          points=${[point(right, view.responseY), route[1], point(left + 4, y)]}
          reply
        />`
      }
      ${
        isOpen &&
        messages.map(
          message => html`<${Message} turn=${3} marked ...${{ message, route, wide }} />`,
        )
      }
    `;
  });
}

// Disk draws each database that the handler has stored, and whether raft has learned of it.
function Disk({ state, history, view, width, height, wide, say }) {
  const saveStep = state.details.steps.indexOf("save");
  const stored = history.filter(earlier => earlier.details.reached >= saveStep);
  const latest = new Map(stored.map(earlier => [earlier.request, earlier]));
  const top = view.belowTop;
  const disk = { y: top, width: width * 0.58, height: height - top };
  const raft = { ...disk, x: width * 0.66, width: width * 0.34 };
  const raftX = raft.x + raft.width / 2;
  const pitch = (disk.height - 28) / 2;

  function drawFile(snapshot, i) {
    const index = Number(snapshot.request.match(/\d+/)[0]);
    const y = top + 24 + (i + 0.5) * pitch;
    const box = { x: 10, y: y - pitch / 2 + 3, width: disk.width - 20, height: pitch - 6 };
    const isSaved = !snapshot.details.syncing;
    const isKnown = isSaved && !isRefused(snapshot);
    const delivery = horizontal(y, box.x + box.width, raft.x);
    const text = [
      say("snapshot", index),
      wide && say("bytes", snapshot.to.received),
      say(isSaved ? "saved" : "syncing"),
    ];

    return html`
      <${Tile}
        look=${isSaved ? "disk t0" : "memory t0"}
        text=${text.filter(Boolean).join(" · ")}
        rx="4"
        motion=${thing(`file ${index}`, { grows: "right", turn: 1 })}
        ...${box}
      />
      ${
        isKnown
          ? html` <${Arrow} points=${delivery} />
              <${Chip}
                name="known ${index}"
                route=${[delivery[0], point(raftX, y)]}
                text="MsgSnap ${index}"
                look="disk t0"
                turn=${1}
              />`
          : html`<${Label}
              x=${raftX}
              y=${y}
              look=${snapshot.broken ? "mid strong bad" : "mid soft"}
              text=${say("uninformed")}
            />`
      }
      ${snapshot.broken && html`<${Cross} x=${(disk.width + raft.x) / 2} y=${y} r=${8} />`}
    `;
  }

  return html`
    <rect class="member" rx="8" ...${disk} />
    <rect class="member" rx="8" ...${raft} />
    <${Label}
      x=${disk.width / 2}
      y=${top + 13}
      look="mid strong"
      text=${say("disk", state.to.id)}
    />
    <${Label} x=${raftX} y=${top + 13} look="mid strong" text="raft" />
    ${[...latest.values()].map(drawFile)}
  `;
}
