// These two views of channels.js show a burst of many messages. Burst compares the HTTP requests
// that the pipeline and a stream need. Each frame (a step of the animation) sends one burst, and
// state.details holds the number of requests. Race shows a heartbeat passing a long queue.
//
// The lesson's text can highlight ("mark") a channel by its name. With the mark "shared", Race
// shows instead where the heartbeat would be if there were only one stream.

import { html } from "../../vendor/preact-htm.js";
import { Arrow, Tile, horizontal, hue, point, range, vertical } from "../../draw.js";
import { thing } from "../../motion.js";
import { Chip, Label, Member, Message, Pipe } from "./parts.js";

export function Burst(props) {
  return props.history.map(
    (burst, row) =>
      html`<${BurstRow} ...${props} burst=${burst} view=${layoutBurst(props, row)} />`,
  );
}

// layoutBurst returns the positions within the given row. Each frame so far has sent one burst of
// messages, and gets a row of equal height.
function layoutBurst({ history, width, height, wide }, row) {
  const rowHeight = height / history.length;
  const margin = rowHeight * (wide ? 0.04 : 0);
  const top = row * rowHeight + margin;
  const left = 84;
  const columns = wide ? 7 : 5;
  return {
    left,
    columns,
    pitch: (width - left - 4) / columns,
    titleY: top + 12,
    senderY: top + (wide ? 52 : 34),
    receiverY: top + rowHeight - 2 * margin - 28,
  };
}

// BurstRow draws an arrow for each message, and another for its HTTP response if it gets one. The
// second-to-last column stands for all the messages that do not fit. A stream does not wait for
// responses, so it sends several messages in each column.
function BurstRow({ burst, view, state, width, wide, isMarked, say }) {
  const { left, columns, pitch, titleY, senderY, receiverY } = view;
  const [{ channel, count, entry, term }] = burst.messages;
  const requests = burst.details;
  const middle = (senderY + receiverY) / 2;
  const perColumn = requests > 0 ? 1 : 4;

  function drawColumn(i) {
    const x = left + i * pitch;
    const start = point(x + 4, senderY);
    const end = point(x + pitch / 2, receiverY);
    if (i === columns - 2)
      return html`<${Label} x=${end.x} y=${middle} look="mid headline" text="…" />`;

    const isLast = i === columns - 1;
    const index = entry + (isLast ? count - 1 : i * perColumn);
    const route = [start, point(end.x, receiverY + 14)];
    return html`
      ${range(0, isLast ? 1 : perColumn).map(n => {
        const shift = `translate(${(n * pitch) / perColumn})`;
        return html`<${Arrow} points=${[start, end]} look=${hue(term)} transform=${shift} />`;
      })}
      ${
        requests > 0 &&
        html`
          <${Arrow} points=${[end, point(x + pitch - 4, senderY)]} reply />
          <${Label} x=${x + pitch * 0.25} y=${middle - 12} look="mid mono clear" text="POST" />
          <${Label} x=${x + pitch * 0.72} y=${middle + 12} look="mid mono soft clear" text="204" />
        `
      }
      <${Chip}
        name=${burst === state && `entry ${index}`}
        route=${route}
        text="${index}/t${term}"
        look="disk ${hue(term)}"
        turn=${i}
      />
    `;
  }

  const drawLane = ({ id }, y) => html`
    <path class="drawn" d="M${left - 14} ${y}H${width}" />
    <${Label} y=${y} text="S${id}" />
  `;

  return html`
    <${Label} y=${titleY} look="strong large" text=${channel} />
    <${Chip}
      route=${[point(width - 112, titleY)]}
      text=${say("requests", count, requests)}
      marked=${isMarked(channel)}
    />
    ${
      requests === 0 &&
      html`
        <rect
          class="behind"
          x=${left}
          y=${senderY}
          width=${width - left}
          height=${receiverY - senderY}
        />
        <${Arrow} points=${vertical(left - 8, receiverY, senderY)} />
        <${Label} x=${left - 14} y=${middle} look="end mono" text="GET" />
      `
    }
    ${drawLane(burst.from, senderY)} ${drawLane(burst.to, receiverY)}
    ${range(0, columns).map(drawColumn)}
    <${Label}
      x=${left}
      y=${senderY - 14}
      look="soft"
      text=${wide && say(requests > 0 ? "roundTrips" : "endless")}
    />
    <g data-backdrop=${channel} />
  `;
}

export function Race(props) {
  const { state, history, width, height, wide, isMarked, say } = props;
  const view = layoutRace(props);
  const { wire, sideWidth, appendY, heartbeatY } = view;
  const [large, small, heartbeat] = history[0].messages;
  const firstWaiting = state.messages.find(message => message.fate === "waiting")?.id ?? Infinity;
  const arrived = Math.min(firstWaiting - large.id, large.count);
  const smallX = small.id < firstWaiting ? view.receiverX : view.senderX;
  const isShared = isMarked("shared");
  const heartbeatRoute = horizontal(heartbeatY, view.senderX, view.receiverX);

  // A block gets a new name when it arrives, so that it travels through the pipe.
  function drawBlock(i) {
    const hasArrived = i < arrived;
    const box = hasArrived ? view.block(wire.right, i) : view.block(0, i - arrived);
    const from = hasArrived && horizontal(appendY, wire.left, wire.right);
    const motion = thing(`block ${i} ${hasArrived}`, { from, turn: hasArrived ? i : large.count });
    const text = wide && `${large.mib} MiB`;
    return html`<${Tile} look="disk ${hue(large.term)}" rx="3" ...${box} ...${{ text, motion }} />`;
  }

  const drawStream = ({ channel, term }, y) => html`
    <${Pipe} ...${wire} y=${y} height=${24} marked=${isMarked(channel)} />
    <${Arrow} points=${horizontal(y, wire.left, wire.right)} look=${hue(term)} />
    <${Label} x=${width / 2} y=${y - 24} look="mid" text=${isShared ? "stream" : channel} />
  `;

  return html`
    <${Member} id=${state.from.id} width=${sideWidth} height=${height} />
    <${Member} id=${state.to.id} x=${wire.right} width=${sideWidth} height=${height} />
    <${Label}
      x=${view.senderX}
      y=${38}
      look="mid soft"
      text=${say("backlog", (large.count - arrived) * large.mib)}
    />
    <${Label}
      x=${view.receiverX}
      y=${38}
      look="mid soft"
      text=${say("delivered", arrived * large.mib)}
    />
    <${Label}
      x=${width / 2}
      y=${height / 2}
      look="mid headline"
      text="${state.seconds.toFixed(1)} s"
    />
    ${drawStream(large, appendY)}
    ${range(0, large.count).map(
      i => html`<rect class="slot" rx="3" ...${view.block(wire.right, i)} />`,
    )}
    ${range(0, large.count).map(drawBlock)}
    <${Message}
      message=${isShared ? heartbeat : small}
      route=${[point(smallX, view.smallY)]}
      turn=${arrived && large.count}
      wide=${wide}
    />
    ${
      !isShared &&
      html`
        ${drawStream(heartbeat, heartbeatY)}
        <${Message} message=${heartbeat} route=${heartbeatRoute} wide=${wide} />
      `
    }
  `;
}

function layoutRace({ width, height }) {
  const sideWidth = width * 0.34;
  const top = 52;
  const columns = 5;
  const rows = 6;
  const cell = { width: (sideWidth - 16) / columns, height: (height * 0.7 - top) / rows };
  return {
    sideWidth,
    wire: { left: sideWidth, right: width - sideWidth },
    senderX: sideWidth / 2,
    receiverX: width - sideWidth / 2,
    appendY: top + cell.height / 2,
    smallY: height * 0.7 + 13,
    heartbeatY: height * 0.91,

    // block returns the place of block i in a member. The first block is at the top right.
    block: (left, i) => ({
      x: left + sideWidth - 6 - ((i % columns) + 1) * cell.width,
      y: top + Math.floor(i / columns) * cell.height,
      width: cell.width - 4,
      height: cell.height - 4,
    }),
  };
}
