// This drawing shows log entries at the top, and below them what they do to one or two v2 stores. A
// v2 store is a tree of directories and files. Each change to it produces an event, and a file can
// be set to expire. The drawing has three views: a series of writes, a lock on a time axis, and the
// order in which files expire at the same moment.
//
// The reader steps through a series of pictures, which are called frames. The prop "states" holds
// the state of each frame. The prop "mark" names what to highlight: a path, an event such as "event
// 2", or "response".

import { html } from "../vendor/preact-htm.js";
import { Arrow, Part, classes, pathThrough, range, unique, vertical } from "../draw.js";
import { thing } from "../motion.js";
import { Tag } from "./board-parts.js";
import { Clock, secondsShown } from "./v2.js";

const isWrite = state => !state.stores[0].name;
const filesOf = store => store.nodes.filter(node => !node.dir);

/** @param {import("../pane.js").DrawingProps<import("./v2.js").V2Frame>} props */
export function Drawing(props) {
  const { state, width, say } = props;
  const view = layout(width);

  /** @type {Function} */
  let View = Expiries;
  if (isWrite(state)) View = Writes;
  else if (state.stores[0].clock) View = Lock;

  return html`
    <g data-backdrop=${state.stores.map(store => store.name).join()}>
      ${view.wide && html`<${Part} y=${view.logY + 5} name=${say("log")} />`}
      <${View} view=${view} ...${props} />
    </g>
  `;
}

function layout(width) {
  const wide = width >= 700;
  const left = wide ? 100 : 24;
  const room = width - left - 8;
  const logY = wide ? 36 : 22;
  return {
    wide,
    left,
    room,
    logY,
    logBottom: logY + 20,
    columnX: (i, count) => left + ((i + 0.5) * room) / count,
    secondX: second => left + (second * room) / secondsShown,
  };
}

// Entry draws a log entry on two lines: the verb of its request, and the first word after it that
// contains a digit, which is a path or a time.
function Entry({ request, view, ...tag }) {
  const [verb, ...words] = request.split(" ");
  const text = `${verb}\n${words.find(word => /\d/.test(word))}`;
  return html`<${Tag} text=${text} y=${view.logY} ...${tag} />`;
}

// Writes draws a column for each write: its log entry, its event, and the value that it leaves in a
// file. Each file is a rounded bar across the columns during which the file exists.
function Writes({ states, step, width, height, mark, view, say }) {
  const writes = states.filter(isWrite);
  const stores = writes.slice(0, step + 1).map(write => write.stores[0]);
  const paths = filesOf(writes.at(-1).stores[0]).map(file => file.path);

  const xOf = i => view.columnX(i, writes.length);
  const columnWidth = view.room / writes.length;
  const eventY = 0.34 * height;
  const laneY = path => (0.62 + 0.22 * paths.indexOf(path)) * height;

  const isRefused = i => stores[i].index === stores[i - 1]?.index;

  function drawValue(path, i) {
    const file = stores[i].nodes.find(node => node.path === path);
    if (isRefused(i) || file.modified !== stores[i].index) return null;

    const motion = thing(`value ${i}`, { from: [{ x: xOf(i), y: eventY }], turn: 2 });
    return html`<${Tag} text=${file.value} x=${xOf(i)} y=${laneY(path)} ...${motion} />`;
  }

  function drawLife(file, i) {
    const isAlive = store => filesOf(store).some(other => other.created === file.created);
    const box = { x: xOf(i) - 22, y: laneY(file.path) - 18, height: 36, rx: 18 };
    const length = (stores.findLastIndex(isAlive) - i + 0.5) * columnWidth + 20;
    const look = file.path === mark ? "marked" : "record";
    return html`
      <g
        class=${classes(!isAlive(stores.at(-1)) && "gone")}
        ...${thing(`file ${file.created}`, { grows: "right", turn: 1 })}
      >
        <rect class=${look} width=${length} ...${box} />
        ${stores.map((store, column) => isAlive(store) && drawValue(file.path, column))}
      </g>
      <text x=${box.x} y=${box.y + 52} class="soft">${say("created", file.created)}</text>
    `;
  }

  function drawRefusal(i) {
    const reason = view.wide ? writes[i].response.split(" (")[0] : "✕";
    const marked = mark === "response" && i === step;
    return html`<${Tag} text=${reason} x=${xOf(i)} y=${eventY} bad marked=${marked} />`;
  }

  function drawChange(store, i) {
    const { index } = store;
    const x = xOf(i);
    const file = filesOf(store).find(({ modified }) => modified === index);
    const event = `event ${index}`;
    const label = view.wide ? say("event", index) : String(index);
    return html`
      <path class="thin" d="M${x} ${eventY}V${laneY(file.path) - 18}" />
      ${file.created === index && drawLife(file, i)}
      <${Tag} text=${label} x=${x} y=${eventY} marked=${mark === event} />
    `;
  }

  function drawColumn({ request }, i) {
    const x = xOf(i);
    if (i > step) return html`<${Entry} look="slot" ...${{ request, x, view }} />`;

    const points = vertical(x, view.logBottom, eventY - 14);
    return html`
      <${Entry} look="record" ...${{ request, x, view }} />
      <${Arrow} points=${points} ...${thing(`apply ${i}`, { grows: "down" })} />
      ${isRefused(i) ? drawRefusal(i) : drawChange(stores[i], i)}
    `;
  }

  function drawLane(path) {
    const y = laneY(path);
    return html`
      <path class="ahead" d="M${view.left} ${y}H${width}" />
      <${Part} y=${view.wide ? y + 5 : y - 4} name=${path.replace(/0{8,}/, "0…0")} />
    `;
  }

  return html`
    ${view.wide && html`<${Part} y=${eventY + 5} name=${say("events")} />`} ${paths.map(drawLane)}
    ${writes.map(drawColumn)}
  `;
}

// entriesOf returns the log entries that the members apply in the given frames. When a member
// applies an entry, the frame's request is the member's name followed by the entry, as in "S1 SYNC
// 4s". Other frames, such as reads, are skipped.
function entriesOf(states) {
  return states.flatMap(state => {
    const [member, ...words] = state.request.split(" ");
    const { name, index } = state.stores.at(-1);
    if (member !== name || words[0] === "get") return [];
    return { member, request: words.join(" "), time: state.syncTime, index };
  });
}

// Lock shows how a lock, which is a file with an expiry, ends on each member. It draws the log
// above a time axis, with a lane for each member. A SYNC entry carries the leader's time, and
// removes the files that have expired by then. An arrow leads from each such entry to its time.
function Lock({ state, states, past, height, mark, view, say }) {
  const requests = unique(entriesOf(states).map(entry => entry.request));
  const entries = entriesOf(past);
  const [current] = entriesOf([state]);
  const [firstLock] = filesOf(state.stores[0]);
  const axisY = 0.3 * height;
  const laneHeight = (height - axisY) / 2;

  function drawEntry(request, i) {
    const x = view.columnX(i, requests.length);
    const applied = entries.find(entry => entry.request === request);
    const points = applied?.time && [
      { x, y: view.logBottom },
      { x: view.secondX(applied.time), y: axisY - 2 },
    ];
    return html`
      <${Entry}
        look=${applied ? "record" : "slot"}
        marked=${request === current?.request}
        ...${{ request, x, view }}
        ...${thing(request)}
      />
      ${points && html`<${Arrow} points=${points} />`}
    `;
  }

  function drawSecond(second) {
    const x = view.secondX(second);
    return html`
      <path class="grid" d="M${x} ${axisY + 20}V${height}" />
      <text x=${x} y=${axisY + 14} class="mid axis">${second}s</text>
    `;
  }

  function drawLane(store, i) {
    const clockRoom = view.wide && store.clock ? 66 : 0;
    const y = Math.min(axisY + (i + 0.5) * laneHeight, height - clockRoom);
    const log = entries.filter(entry => entry.member === store.name);
    const x = view.secondX(1);
    const points = vertical(x, y - laneHeight + 24, y - 24);
    const snapshot = html`<${Arrow} points=${points} /><text
        x=${x + 10}
        y=${y - laneHeight / 2 + 5}
        class="clear"
        >JSON</text
      >`;
    return html`${log.length === 0 && snapshot}<${Lane}
        ...${{ store, log, firstLock, y, mark, view, say }}
      />`;
  }

  return [
    range(0, secondsShown - 1).map(drawSecond),
    requests.map(drawEntry),
    state.stores.map(drawLane),
  ];
}

// Lane draws one member's time axis. In the demo, client A takes a lock (firstLock), and client B
// then tries to take it too. A bar shows the member's copy of A's lock, and ends at its expiry. The
// lane also shows the member's own clock, and the leader's time from the last SYNC entry that the
// member has applied. A tag past the axis shows whether B was refused or got the lock.
function Lane({ store, log, firstLock, y, mark, view, say }) {
  const { name, clock } = store;
  const [file] = filesOf(store);
  const isHeld = file?.created === firstLock.created;
  const lock = isHeld ? file : firstLock;
  const sync = log.findLast(entry => entry.time);
  const isRefused = log.at(-1) !== sync && log.at(-2)?.index === store.index;
  const height = view.wide ? 44 : 28;
  const bar = {
    x: view.left,
    y: y - height / 2,
    width: view.secondX(lock.expires) - view.left,
    height,
  };
  const rival = { x: view.secondX(secondsShown - 0.75), y }; // This is past the end of the axis.

  // A member that has applied no entries got the lock from the snapshot of S1.
  const from = log[0]?.request ?? "lock S1";
  return html`
    <${Part} y=${y + 5} name=${name} note=${view.wide && say("index", store.index)} />
    <g class=${classes(!isHeld && "gone")} ...${thing(`lock ${name}`, { from })}>
      <rect class=${lock.path === mark ? "marked" : "record"} rx="6" ...${bar} />
      <text x=${bar.x + 10} y=${y + 5}>lock=${lock.value} · ${say("expires", lock.expires)}</text>
    </g>
    ${sync && html`<${SyncTime} x=${view.secondX(sync.time)} ...${{ name, sync, bar, view }} />`}
    ${
      clock &&
      html`<${Clock} x=${view.secondX(clock)} y=${view.wide ? y + 36 : y} ...${{ store, say }} />`
    }
    ${
      isRefused &&
      html`<${Tag}
        text=${`B\n${say("refused")}`}
        ...${rival}
        ...${thing(`refusal ${name}`, { from: log.at(-1).request })}
      />`
    }
    ${
      file &&
      !isHeld &&
      html`<${Tag}
        text="lock=${file.value}"
        look="harmed"
        bad
        ...${rival}
        ...${thing("second lock", { from: log.at(-1).request })}
      />`
    }
  `;
}

function SyncTime({ name, sync, x, bar, view }) {
  return html`
    <g ...${thing(`${name} ${sync.request}`, { from: sync.request })}>
      <path class="commit" d="M${x} ${bar.y - 4}v${bar.height + 6}" />
      ${
        view.wide &&
        html`<text x=${x} y=${bar.y - 10} class="mid strong clear">${sync.request}</text>`
      }
    </g>
  `;
}

// Expiries draws the order in which one log entry has made files expire on two members. Each member
// has a row of events. A line joins the events for the same file in the two rows, so the lines
// would cross if the members disagreed about the order.
function Expiries({ state, height, view, say }) {
  const source = { x: view.columnX(0, 1), y: view.logBottom };
  const rowY = row => (0.48 + 0.36 * row) * height;
  const rows = state.stores.map((store, row) => {
    const events = store.slots.filter(slot => slot.action === "expire");
    events.sort((a, b) => a.index - b.index);
    return events.map((event, i) => ({
      ...event,
      x: view.columnX(i, events.length),
      y: rowY(row),
    }));
  });

  function drawLink(event) {
    const twin = rows[1].find(({ path }) => path === event.path);
    const points = [source, { x: event.x, y: event.y - 22 }, twin];
    return html`<path class="thin" d=${pathThrough(points)} />`;
  }

  function drawEvent({ index, path, x, y }) {
    const motion = thing(`${path} ${y}`, { from: [source], turn: index });
    return html`<${Tag} text=${`${path}\n${index}`} x=${x} y=${y} ...${motion} />`;
  }

  return html`
    ${rows[0].map(drawLink)} ${rows.flat().map(drawEvent)}
    <${Entry} request=${state.request} x=${source.x} view=${view} marked />
    ${state.stores.map(
      ({ name }, row) =>
        html`<${Part} y=${rowY(row)} name=${name} note=${view.wide && say("events")} />`,
    )}
  `;
}
