// This view of channels.js shows the life of a stream over time. The stream's reader opens it with
// a GET request, and its writer sends "link heartbeats" to show that the connection is alive. Below
// these, a chart shows how long the reader has been waiting for data.
//
// state.details lists the time of each response and each write; see the type signal in
// ch04-rafthttp/demo/streams_picture.go. The lesson's text can highlight ("mark") the parts named
// "request" and "silence".

import { html } from "../../vendor/preact-htm.js";
import { Arrow, Cross, pathThrough, point, vertical } from "../../draw.js";
import { thing } from "../../motion.js";
import { Chip, Label, TimeAxis } from "./parts.js";

const timeoutSeconds = 5;

export function Dialing(props) {
  const { state, history, say } = props;
  const view = layout(props);
  const { x, writerY, readerY } = view;
  const cutAt = history.find(earlier => earlier.cut)?.seconds ?? Infinity;
  const requests = state.details.filter(signal => signal.status > 0);
  const opened = requests.filter(request => request.status === 200);

  // The writes before the stream opens are only the bodies of refusals.
  const writes = state.details.filter(
    ({ status, seconds }) => status === 0 && seconds > opened[0]?.seconds,
  );
  const shared = { ...props, view, cutAt, requests, opened };

  function drawStream({ seconds }, i) {
    const end = opened[i + 1] ? x(opened[i + 1].seconds) - 10 : x(state.seconds);
    return html`<rect
      class="behind"
      x=${x(seconds)}
      y=${writerY}
      width=${end - x(seconds)}
      height=${readerY - writerY}
    />`;
  }

  const drawLane = ({ id }, y) => html`
    <path class="drawn" d="M${x(0)} ${y}H${x(view.end)}" />
    <${Label} y=${y} look="strong" text="S${id}" />
  `;

  return html`
    <g data-backdrop=${view.end} />
    ${opened.map(drawStream)}
    ${
      !view.hasChart &&
      opened.length > 0 &&
      html`<${Label}
        x=${x((opened[0].seconds + view.end) / 2)}
        y=${view.middle}
        look="mid"
        text="stream"
      />`
    }
    ${drawLane(state.from, writerY)} ${drawLane(state.to, readerY)}
    ${requests.map((request, i) => html`<${Request} ...${shared} ...${{ request, i }} />`)}
    ${writes.map(write => html`<${Write} ...${shared} seconds=${write.seconds} />`)}
    ${
      writes.length > 0 &&
      html`<${Label} x=${x(11)} y=${writerY - 16} look="mid soft" text=${say("link")} />`
    }
    ${
      state.cut &&
      html`
        <path class="broken" d="M${x(cutAt)} ${view.middle}H${x(view.end)}" />
        <${Label}
          x=${x(view.end)}
          y=${view.middle + 16}
          look="end strong bad clear"
          text=${say("severed")}
        />
      `
    }
    ${view.hasChart && html`<${Silence} ...${shared} />`}
    <${TimeAxis} x=${x} y=${view.axisY} end=${view.end} interval=${view.hasChart ? 5 : 1} />
  `;
}

// layout makes the time axis 4 seconds long at first. Once more time than the stream's timeout has
// passed, the axis is 21 seconds long, and there is room for the chart of the reader's waiting
// time.
function layout({ state, width, height }) {
  const hasChart = state.seconds > timeoutSeconds;
  const end = hasChart ? 21 : 4;
  const left = 86;
  const writerY = 34;
  const axisY = height - 22;
  const readerY = hasChart ? height * 0.42 : axisY - 50;
  return {
    hasChart,
    end,
    writerY,
    readerY,
    axisY,
    middle: (writerY + readerY) / 2,
    x: seconds => left + (seconds / end) * (width - left - 14),
    chartY: seconds => axisY - (seconds / timeoutSeconds) * (axisY - readerY - 58),
  };
}

// Request draws a GET request and the status code of its response. Refused requests follow each
// other so closely that only the first one has room for its labels.
function Request({ request, i, requests, opened, view, isMarked }) {
  const { seconds, status } = request;
  const x = view.x(seconds);
  const labeled = [requests[0], ...opened];
  const look = request === opened[0] ? "t0" : "failing";
  const points = vertical(x, view.readerY, view.writerY + 2);

  // When the view zooms out, the early requests all slide at the same time.
  const turn = view.hasChart && seconds < timeoutSeconds ? 0 : seconds;
  const marked = isMarked("request") && request === labeled.at(-1);

  return html`
    <g
      class=${status !== 200 && "refusals"}
      ...${thing(`request ${i}`, {
        grows: "up",
        turn,
      })}
    >
      <${Arrow} ...${{ points, look }} />
      ${
        labeled.includes(request) &&
        html`
          <${Chip}
            route=${[point(x, view.writerY - 18)]}
            text=${String(status)}
            look="disk ${look}"
            marked=${marked}
          />
          <${Label} x=${x} y=${view.readerY + 14} look="mid mono" text="GET" />
        `
      }
    </g>
  `;
}

// Write draws a link heartbeat as an arrow from the stream's writer to its reader. The connection
// is cut at the time cutAt, so later arrows end halfway.
function Write({ seconds, cutAt, view }) {
  const x = view.x(seconds);
  const isLost = seconds > cutAt;
  const points = vertical(x, view.writerY, (isLost ? view.middle : view.readerY) - 2);
  return html`
    <g ...${thing(`write ${seconds}`, { grows: "down", turn: seconds })}>
      <${Arrow} points=${points} look=${isLost ? "failing" : "t0"} reply />
    </g>
  `;
}

// Silence draws a sawtooth chart of the time since the reader last received data.
function Silence({ state, opened, cutAt, view, isMarked, say }) {
  const { x, chartY, axisY } = view;
  const heard = state.details
    .map(signal => signal.seconds)
    .filter(seconds => seconds >= opened[0].seconds && seconds < cutAt);
  const limitY = chartY(timeoutSeconds);

  function drawTooth(start, i) {
    const end = heard[i + 1] ?? state.seconds;
    const peak = point(x(end), chartY(end - start));
    const d = pathThrough([point(x(start), axisY), peak, point(peak.x, axisY)]);
    const look = isMarked("silence") && i === heard.length - 1 ? "marked" : "record";
    return html`
      <g ...${thing(`silence until ${end}`, { grows: "right", turn: end })}>
        <path class=${look} d=${d} />
        ${peak.y <= limitY + 1 && html`<${Cross} ...${peak} r=${7} />`}
      </g>
    `;
  }

  return html`
    <path class="thin" stroke-dasharray="5 4" d="M${x(0)} ${limitY}H${x(view.end)}" />
    <${Label} y=${limitY} look="bad" text=${say("timeout")} />
    <${Label} y=${limitY - 21} look="strong" text=${say("silence", state.to.id)} />
    ${heard.map(drawTooth)}
  `;
}
