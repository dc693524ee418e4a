// This drawing shows client programs at the top, the stores that they use at the bottom, and their
// messages in between. A request travels down, its change joins the store as a circle (a "bead"),
// and the response travels back up. The Raft log may be drawn in place of the clients.
//
// The state of each frame, or step of the animation, is a Board in ch01-intro/demo/board/board.go,
// or else a range read (board-interval.js). A call is what one client does or receives in a frame.
//
// The lesson's text selects what to highlight with a "mark". For a key named size, a mark might be
// "revision, size version, size 3". Each item is "revision", "index", "log", or a key followed by a
// revision, a field, "value" or "lease". Without a mark, the changes that the frame has written or
// delivered are highlighted.

import { html } from "../vendor/preact-htm.js";
import { Arrow, Cross, centerOf, clamp, classes, fit, hue, sum, widthOf } from "../draw.js";
import { thing } from "../motion.js";
import { Interval } from "./board-interval.js";
import { Bead, Tag, tagSize } from "./board-parts.js";
import { Store, idOf, survey } from "./board-store.js";

/**
 * @typedef {object} BoardState
 * @property {string} name The part of the demo that this board belongs to.
 * @property {object[]} [stores] A range read has none.
 */

/** @param {import("../pane.js").DrawingProps<BoardState>} props */
export function Drawing(props) {
  return html`<${props.state.stores ? Board : Interval} ...${props} />`;
}

function Board({ state, states, step, width, height, mark, say }) {
  // A demo has several parts, each with a board of its own. Nothing moves from one to the next.
  const ofThisPart = list => list.filter(board => board.name === state.name);
  const earlier = ofThisPart(states.slice(0, step));
  const view = {
    ...layout(ofThisPart(states), width, height),
    earlier,
    say,
    marks: mark ? mark.split(", ") : [],
    nameOf: name => `${state.name}: ${name}`,
    moving: (name, options) =>
      thing(view.nameOf(name), earlier.length > 0 ? options : { fleeting: options.fleeting }),
  };
  const calls = [...earlier, state].flatMap(board => board.calls ?? []);
  const latestCalls = view.clients.map((_, i) => calls.findLast(call => call.client === i) ?? {});

  return html`
    <${Messages} ...${{ state, step, latestCalls, view }} />
    ${state.stores.map((_, i) => html`<${Store} ...${{ state, i, view }} />`)}
    ${
      state.clients
        ? state.clients.map(
            (name, i) => html`<${Client} call=${latestCalls[i]} ...${{ name, i, calls, view }} />`,
          )
        : html`<${Log} entries=${state.log ?? []} view=${view} />`
    }
  `;
}

// layout returns a box for each client or log entry, and for each store. It is given the states of
// a whole series of frames, so that the boxes keep their places throughout that series.
function layout(boards, width, height) {
  const wide = width >= 600;
  const last = boards.at(-1);
  const surveys = last.stores.map((_, i) => survey(boards.map(board => board.stores[i])));
  const rows = Math.max(...surveys.map(({ keys }) => keys.length));

  const clientHeight = wide ? clamp(0.19 * height, 68, 88) : 48;
  const gap = wide ? Math.min((rows > 2 ? 0.2 : 0.28) * height, 150) : 65;
  const storeHeight = Math.min(height - clientHeight - gap - (wide ? 10 : 2), 150 + 70 * rows);
  const top = (height - clientHeight - gap - storeHeight) / 2;
  const storeTop = top + clientHeight + gap;

  function sideBySide(weights, spacing, y, height) {
    const unit = (width - 2 - spacing * (weights.length - 1)) / sum(weights);
    return weights.map((weight, i) => {
      const x = 1 + unit * sum(weights.slice(0, i)) + i * spacing;
      return { x, y, width: weight * unit, height };
    });
  }

  const clientWeights = (last.clients ?? last.log).map(() => 1);
  const storeWeights = surveys.map(({ revisions }) => Math.max(revisions.length, 1) + 2.5);
  return {
    wide,
    width,
    surveys,
    clients: sideBySide(clientWeights, wide && last.clients ? 64 : 5, top, clientHeight),
    stores: sideBySide(storeWeights, wide ? 20 : 5, storeTop, storeHeight),
    between: { x: 0, y: top + clientHeight + 2, width, height: gap - 4 },
  };
}

const middleOf = box => centerOf(box).x;
const within = (box, x) => clamp(x, box.x + 18, box.x + box.width - 18);

// ---------- The clients and the log ----------

// Client draws a program as a window. The window shows what the program has learned from its latest
// call. If there is nothing to show, it lists the latest requests.
function Client({ name, call, i, calls, view }) {
  const box = view.clients[i];
  const barHeight = view.wide ? 27 : 19;
  const barY = box.y + barHeight / 2;
  const y = box.y + (box.height + barHeight) / 2;
  const noteLook = classes("mid", view.wide && "large", call.wrong && "bad strong");
  const drawDot = n => html`<circle class="thin" cx=${box.x + 11 * n + 3} cy=${barY} r="3" />`;
  const requests = calls
    .filter(other => other.client === i && other.request)
    .map(other => other.request);

  // The name given to motion.js includes the window's contents, so new contents are animated as if
  // they were being typed.
  const typing = { grows: "right", turn: call.note ? 2 : 0, fleeting: true };
  const contents = call.note ?? call.holds?.map(idOf) ?? requests.length;

  return html`
    <rect class="thing" ...${box} rx="8" />
    <path class="grid" d="M${box.x} ${box.y + barHeight}h${box.width}" />
    ${view.wide && [1, 2, 3].map(drawDot)}
    <g ...${view.moving(`screen ${i} ${contents}`, typing)}>
      ${
        call.note && html`<text x=${middleOf(box)} y=${y + 5} class=${noteLook}>${call.note}</text>`
      }
      ${!call.note && !call.holds && html`<${Terminal} ...${{ requests, box, y, view }} />`}
    </g>
    <text x=${middleOf(box)} y=${barY + 5} class="mid strong large">${name}</text>
    ${call.holds && html`<${Holdings} ...${{ call, box, y, view }} />`}
    ${call.wrong && html`<rect class="broken" ...${box} rx="8" />`}
    ${call.offline && html`<${Cross} x=${box.x + box.width - 14} y=${barY} />`}
  `;
}

// Terminal draws as many of a client's latest requests as it has room for.
function Terminal({ requests, box, y, view }) {
  const lines = requests.length > 0 ? requests.slice(view.wide ? -2 : -1) : [""];
  return lines.map((request, n) => {
    const text = fit("› " + request.replace("\n", " "), box.width - 16);
    const baseline = y + 4.5 + 18 * (n - (lines.length - 1) / 2);
    return html`<text x=${box.x + 10} y=${baseline} class="mono soft">${text}</text>`;
  });
}

// Holdings draws the changes that a client has received. Each one moves in from its bead in the
// store, unless the client has missed it.
function Holdings({ call, box, y, view }) {
  const r = view.wide ? 13 : 10;
  const labels = call.holds.map(change => {
    if (!view.wide && call.holds.length > 2) return "";
    if (change.missed) return view.say("missed");
    return change.deleted ? view.say("deleted") : change.value;
  });
  const widths = labels.map(label => 3.9 * r + widthOf(label));
  const left = middleOf(box) - sum(widths) / 2;

  return call.holds.map((change, n) => {
    const x = left + sum(widths.slice(0, n)) + 1.5 * r;
    const journey = { from: view.nameOf(`${call.store} ${idOf(change)}`), turn: 2 + n };
    const motion = view.moving(`${call.client} holds ${idOf(change)}`, {
      ...(!change.missed && journey),
      fleeting: true,
    });
    return html`
      <${Bead} ...${{ change, x, y, r }} ...${motion}>
        <text x=${x + 1.6 * r} y=${y + 5} class=${classes(change.missed && "bad")}
          >${labels[n]}</text
        >
      <//>
    `;
  });
}

// Log draws the entries of the Raft log, and an empty slot for each one that is still to come.
function Log({ entries, view }) {
  const title = view.say("log", entries.length, entries.at(-1)?.term);
  const half = tagSize(title).width / 2;
  const newest = view.clients.at(entries.length - 1);
  const place = { x: clamp(middleOf(newest), half, view.width - half), y: view.clients[0].y + 10 };

  function drawEntry(slot, i) {
    const box = { ...slot, y: slot.y + 26, height: slot.height - 26, rx: 5 };
    const entry = entries[i];
    if (!entry) return html`<rect class="slot" ...${box} />`;

    const { x, y } = centerOf(box);
    const motion = view.moving(`entry ${i}`, { grows: "right", turn: -1 });
    return html`
      <g class="committed ${hue(entry.term)}" ...${motion}>
        <rect ...${box} />
        ${
          view.wide
            ? html`
                <text x=${x} y=${y - 3} class="mid strong">${i + 1} · t${entry.term}</text>
                <text x=${x} y=${y + 14} class="mid">${entry.text}</text>
              `
            : html`<text x=${x} y=${y + 5} class="mid">t${entry.term}</text>`
        }
      </g>
    `;
  }

  return html`
    ${
      entries.length > 0 &&
      html`<${Tag} text=${title} look="reach" marked=${view.marks.includes("log")} ...${place} />`
    }
    ${view.clients.map(drawEntry)}
  `;
}

// ---------- The messages ----------

// Messages draws the space between the clients and the stores.
function Messages({ state, step, latestCalls, view }) {
  const { between } = view;
  const messages = layoutMessages(state.calls ?? [], view);

  function drawIdleLink(call, i) {
    if (messages.some(message => message.call.client === i)) return null;
    const x = within(view.stores[call.store] ?? view.clients[i], middleOf(view.clients[i]));
    return html`
      <path class="ahead" d="M${x} ${between.y}v${between.height}" />
      ${call.offline && html`<${Cross} x=${x} y=${between.y + between.height / 2} r=${7} />`}
    `;
  }

  return html`
    ${state.clients && latestCalls.map(drawIdleLink)}
    ${messages.map(
      (message, i) => html`<${Message} name="${step}.${i}" ...${{ message, view }} />`,
    )}
  `;
}

// layoutMessages returns the positions of the calls' requests and responses. The two messages of a
// call are side by side, between its client and its store. On a phone, they are stacked instead if
// together they are wider than the client.
function layoutMessages(calls, view) {
  const spacing = view.wide ? 16 : 3;

  return calls.flatMap(call => {
    const messages = [];
    if (call.request) messages.push({ call, text: call.request });
    if (call.response || call.watchFrom) {
      messages.push({ call, text: wrap(call.response ?? view.say("events")), reply: true });
    }

    const client = view.clients[call.client];
    const store = view.stores[call.store];
    const left = Math.max(client.x, store.x);
    const right = Math.min(client.x + client.width, store.x + store.width);
    const widths = messages.map(({ text }) => tagSize(text).width + spacing);
    const start = clamp((left + right - sum(widths)) / 2, 0, view.width - sum(widths));

    const isStacked = !view.wide && messages.length > 1 && sum(widths) > client.width;

    return messages.map((message, i) => {
      if (isStacked) return stacked(message, client, view.between);

      const x = start + sum(widths.slice(0, i)) + widths[i] / 2;
      const upper = { x: within(client, x), y: view.between.y + 2 };
      const lower = { x: within(store, 2 * x - upper.x), y: store.y - 4 };
      return {
        ...message,
        x,
        y: (upper.y + lower.y) / 2,
        from: message.reply ? lower : upper,
        to: message.reply ? upper : lower,
      };
    });
  });
}

// stacked places a request above its response, with their arrows at the two sides of the client.
function stacked(message, client, between) {
  const { width, height } = tagSize(message.text);
  const arrowX = client.x + (message.reply ? client.width - 6 : 6);
  const upper = { x: arrowX, y: between.y };
  const lower = { x: arrowX, y: between.y + between.height };

  return message.reply
    ? { ...message, x: arrowX - width / 2 - 4, y: lower.y - height / 2, from: lower, to: upper }
    : { ...message, x: arrowX + width / 2 + 4, y: upper.y + height / 2, from: upper, to: lower };
}

// wrap breaks a long text into two lines.
const wrap = text => (text.length > 22 ? text.replace(/^(.{1,20}) /, "$1\n") : text);

// Message draws an arrow and the text that moves along it. A message to an offline client is lost.
function Message({ message, name, view }) {
  const { call, text, reply, x, y, from, to } = message;
  const turn = reply ? 2 : 0;
  const growing = view.moving(`arrow ${name}`, {
    grows: reply ? "up" : "down",
    turn,
    fleeting: true,
  });
  const riding = view.moving(`text ${name}`, { from: [from], turn, fleeting: true });
  const bad = reply && (call.refused || call.offline);

  return html`
    ${
      call.offline
        ? html`
            <g ...${growing}>
              <path class="drawn" d="M${x} ${from.y}V${(y + to.y) / 2 - 6}" />
              <${Cross} x=${x} y=${(y + to.y) / 2 - 6} r=${6} />
            </g>
          `
        : html`<${Arrow} points=${[from, to]} reply=${reply} ...${growing} />`
    }
    <${Tag} ...${{ text, x, y, bad }} ...${riding} />
  `;
}
