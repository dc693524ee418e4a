// This drawing shows how events get from the store to a client. The revisions run from left to
// right. From top to bottom, the rows are the store's history, the three groups that a watcher can
// be in, the events waiting on the stream, and what the client has received. The groups are
// "synced" (up to date), "unsynced" (catching up) and "victim" (waiting for room on the stream).
// Each watcher is a circle in the row of its group, at the next revision that it needs.
//
// The reader steps through a series of pictures, which are called frames. The demo first runs on
// one store, and then starts over on a Raft follower's store, where state.follower is true.
//
// The text next to the drawing can ask for a watcher ("W1") or a revision ("8") to be highlighted,
// which is called the mark. Without a mark, the drawing highlights new events, and watchers that
// are new or have changed groups.
//
// The CSS classes are shared with the Raft drawings, and are named after their use there. The class
// "follower" is an outlined circle, "memory" a dashed box, "committed" a filled box, "commit" a
// heavy line, and "t0" the neutral color. The labels are defined by watchWords in
// ch06-storage/demo/watch_picture.go.

import { html } from "../vendor/preact-htm.js";
import { Cross, Disc, Handle, NumberLine, Part, classes, range } from "../draw.js";
import { thing } from "../motion.js";

/**
 * The state of a frame. See watchFrame in ch06-storage/demo/watch_picture.go.
 *
 * @typedef {object} WatchFrame
 * @property {boolean} [follower] Whether this is the demo's second part, which uses a new store.
 * @property {number} rev
 * @property {number} compacted
 * @property {number} bytes The size of the events on the stream.
 * @property {number} limit The most bytes that the stream accepts.
 * @property {WatchEvent[]} [history]
 * @property {WatcherState[]} [watchers]
 *
 * @typedef {object} WatchEvent
 * @property {string} [key] An event without a key is the error that reports a compaction.
 * @property {number} rev The event's revision or, for the error, the revision of the compaction.
 * @property {number} [mib] The size of a large event, in MiB.
 * @property {boolean} [outside] Whether the key is outside the watched range.
 *
 * @typedef {object} WatcherState
 * @property {string} name
 * @property {"synced"|"unsynced"|"victim"|"gone"} state Whether it is up to date, is catching up,
 *   is waiting for room on the stream, or has been canceled.
 * @property {number} next The next revision that it needs.
 * @property {WatchEvent[]} [waiting] Its events on the stream.
 * @property {WatchEvent[]} [received]
 * @property {number[]} [lost] The revisions that it skipped without an event or an error.
 * @property {number[]} [twice] The revisions that were sent again.
 */

const groups = ["synced", "unsynced", "victim"];
const firstRev = 2; // An empty store is at revision 1.

/** @param {import("../pane.js").DrawingProps<WatchFrame>} props */
export function Drawing({ state, states, step, width, height, mark, say, go }) {
  const { watchers = [] } = state;
  const view = layout(state, states, width, height);

  // Changes are relative to the previous frame, provided that it shows the same store.
  const previous = states[step - 1];
  const before = previous?.follower === state.follower ? previous : undefined;
  const earlier = watcher => before?.watchers?.find(old => old.name === watcher.name);

  // New events are not highlighted while something is red, so that the failure stands out.
  const isBroken = watchers.some(watcher => watcher.lost || watcher.twice);
  function isMarked(event, earlierEvents = []) {
    if (mark) return event.key && mark === String(event.rev);
    return !isBroken && !earlierEvents.some(old => old.rev === event.rev && old.key === event.key);
  }

  const shared = { state, watchers, earlier, isMarked, view, say };
  return html`
    <${Axis} ...${shared} />
    <${HistoryRow} before=${before} ...${shared} />
    ${groups.map(group => html`<${GroupRow} group=${group} view=${view} say=${say} />`)}
    <${RevisionHandle} ...${{ state, states, step, view, say, go }} />
    <${Watchers} mark=${mark} ...${shared} />
    <${StreamRow} ...${shared} />
    <${RowName}
      y=${view.y.client}
      name=${say("client")}
      note=${say("received")}
      view=${view}
      ruled
    />
    ${watchers.map((watcher, i) => html`<${ClientRow} watcher=${watcher} i=${i} ...${shared} />`)}
  `;
}

function layout(state, states, width, height) {
  const wide = width >= 600; // There is room for long labels.
  const roomy = wide && height >= 330; // There is also room for notes, numbers and the gauge.
  const left = wide ? 130 : 74;

  // A synced watcher waits one revision beyond the newest.
  const lastRev = Math.max(...states.map(other => other.rev)) + 1;
  const revs = range(firstRev, lastRev - firstRev + 1);
  const columnWidth = (width - left) / (revs.length + 1); // The spare column holds a label.
  const x = rev => left + (rev - firstRev) * columnWidth;

  // The rows are placed on a grid that is 7.2 units high.
  const axisY = roomy ? 34 : 14;
  const top = axisY + 16;
  const unit = Math.min((height - top) / 7.2, 84);
  const gridY = units => top + (units + 0.5) * unit;
  const y = {
    history: gridY(0),
    synced: gridY(1.15),
    unsynced: gridY(2.1),
    victim: gridY(3.05),
    stream: gridY(4.2),
    client: gridY(5.35),
  };

  return {
    wide,
    roomy,
    width,
    left,
    revs,
    columnWidth,
    x,
    centerX: rev => x(rev) + columnWidth / 2,
    nowX: x(state.rev + 1) - (wide ? 2.5 : 0),
    axisY,
    y,
    clientY: i => y.client + i * (wide ? 0.9 : 1) * unit,
    halfRow: 0.58 * unit,
    eventHeight: Math.min(unit - 6, 46),
    watcherRadius: Math.min(19, columnWidth / 2, unit / 2 - 1),
  };
}

function RowName({ y, name, note, ruled, view }) {
  const place = {
    y: y + (view.roomy ? -3 : 5),
    rule: ruled && y - view.halfRow,
    width: view.width,
  };
  return html`<${Part} name=${name} note=${view.roomy && note} ...${place} />`;
}

// Axis draws the revisions. Its line is solid for those that are still in the history.
function Axis({ state, view }) {
  const { left, axisY: y } = view;
  const from = view.x(Math.max(firstRev, state.compacted));
  const isFaint = rev => rev > state.rev || rev < state.compacted;
  const tickAt = rev => ({ x: view.centerX(rev), text: rev, isFaint: isFaint(rev) });
  const ticks = view.roomy ? view.revs.map(tickAt) : [];

  return html`
    ${view.wide && html`<${Part} y=${y + 5} name="Revision" />`}
    <${NumberLine} right=${view.width} to=${view.nowX} ...${{ y, left, from, ticks }} />
  `;
}

function HistoryRow({ state, before, isMarked, view, say }) {
  const y = view.y.history;
  const source = say(state.follower ? "follower" : "store");
  const compaction = state.compacted > 0 && say(view.wide ? "compacted" : "events gone");

  function drawEvent(event) {
    let look = "record";
    if (event.rev < state.compacted) look = "gone";
    else if (isMarked(event, before?.history)) look = "marked";

    const note = event.outside ? say("outside") : event.mib && `${event.mib} MiB`;
    const motion = thing(`history ${event.rev}`, { grows: "right" });
    return html`<${EventBox} ...${{ event, y, look, note, motion, view, say }} />`;
  }

  return html`
    <${RowName} y=${y} name=${say("history")} note=${source} view=${view} />
    ${state.history?.map(drawEvent)}
    ${
      compaction &&
      html`<text x=${view.left} y=${view.axisY + 16} class="axis">${compaction}</text>`
    }
  `;
}

function GroupRow({ group, view, say }) {
  const y = view.y[group];
  return html`
    <g class="watcher-group">
      <${RowName} name=${group} note=${say(group)} ruled=${group === groups[0]} ...${{ y, view }} />
      <path class="ahead" d="M${view.left + 8} ${y}H${view.width}" />
    </g>
  `;
}

// RevisionHandle draws a handle that the reader can drag to any revision of the current store.
// Dragging it shows the first frame in which the store has that revision.
function RevisionHandle({ state, states, step, view, say, go }) {
  const stops = states.flatMap((other, i) => {
    const isNewRev = other.rev !== states[i - 1]?.rev;
    if (other.follower !== state.follower || !isNewRev) return [];
    return { step: i, x: view.x(other.rev + 1) };
  });

  const place = { x: view.nowX, y: view.axisY, bottom: view.y.victim + view.halfRow };
  const label = say("now", state.rev);
  return html`<${Handle} ...${place} width=${view.width} ...${{ label, stops, step, go }} />`;
}

// Watchers draws a circle for each watcher, in the row of its group and at the next revision that
// it needs. Circles that would be in the same place are drawn side by side.
function Watchers({ state, watchers, earlier, mark, view, say }) {
  const active = watchers.filter(watcher => watcher.state !== "gone");
  const r = view.watcherRadius;
  const spacing = 2 * r + (view.wide ? 10 : 0);
  const homeOf = watcher => ({ x: view.centerX(watcher.next), y: view.y[watcher.state] });

  return active.map(watcher => {
    const { name, next } = watcher;
    const neighbors = active.filter(other => other.state === watcher.state && other.next === next);
    const home = homeOf(watcher);
    const place = { x: home.x + neighbors.indexOf(watcher) * spacing, y: home.y };
    const note = view.wide && neighbors.length === 1 && say("needs", next);
    const noteX = view.columnWidth * (next === state.rev - 1 ? 1.6 : 0.6); // Avoid the handle.

    const old = earlier(watcher);
    const changedGroup = old?.state !== watcher.state;
    const marked = mark ? mark === name : changedGroup;
    const motion = thing(`${name} ${state.follower}`, { turn: 1 });

    return html`
      <g>
        ${old && changedGroup && html`<${MoveArrow} from=${homeOf(old)} to=${place} r=${r} />`}
        <g transform="translate(${place.x} ${place.y})" ...${motion}>
          <circle class=${marked ? "marked" : "anchor"} r=${r + 5} />
          <${Disc} look="follower t0" r=${r - 1} text=${name} font="mono strong" />
          ${
            note &&
            html`
              <text x=${noteX} y="-5" class="soft">watcher</text>
              <text x=${noteX} y="15" class="soft watcher-group">${note}</text>
            `
          }
        </g>
      </g>
    `;
  });
}

// MoveArrow points from where a watcher was in the previous frame to the edge of its circle.
function MoveArrow({ from, to, r }) {
  const dx = to.x - from.x;
  const dy = to.y - from.y;
  const length = Math.hypot(dx, dy) - r - 5;
  const angle = (Math.atan2(dy, dx) * 180) / Math.PI;
  return html`
    <g class="t0" transform="translate(${from.x} ${from.y}) rotate(${angle})">
      <circle class="record" r="4" />
      <path class="message" d="M4 0H${length - 4}" />
      <path class="head" d="M${length} 0l-8 -3.5v7z" />
    </g>
  `;
}

// StreamRow draws the events that wait on the stream for the client. For a watcher in the group
// "victim", it also says why the stream has refused its next event. All watchers share this row, so
// StreamRow assumes that no two of them have the same revision waiting.
function StreamRow({ state, watchers, earlier, isMarked, view, say }) {
  const y = view.y.stream;
  const freeKiB = Math.floor(Math.max(0, state.limit - state.bytes) / 1024);
  const heading = { y: view.roomy ? y - 4 : y, name: "Stream", note: say("free", freeKiB) };

  function drawWaiting(watcher) {
    return watcher.waiting?.map(event => {
      const marked = isMarked(event, earlier(watcher)?.waiting);
      const fault = event.key && watcher.twice?.includes(event.rev) && "twice";
      const note = event.key && watcher.name;
      const name = `${watcher.name} ${event.rev}`;
      const from = event.key && `history ${event.rev}`;
      const motion = thing(`waiting ${name}`, { from, to: `received ${name}`, turn: 1 });
      return html`<${EventBox}
        look="memory"
        ...${{ event, y, watcher, marked, fault, note, motion, view, say }}
      />`;
    });
  }

  function drawRefusal(watcher) {
    // The label appears as soon as another 1 MiB would not fit.
    const isFull = watcher.state === "victim" || (watcher.waiting && freeKiB < 1024);
    if (!isFull) return null;
    const event = state.history?.find(({ rev }) => rev === watcher.next);
    const isTooLarge = view.wide && event?.mib && event.rev >= state.compacted;
    const text = isTooLarge ? say("too large", event.mib) : say("refused");
    return html`<text x=${view.x(watcher.next) + 4} y=${y + 5} class="soft">${text}</text>`;
  }

  return html`
    <${RowName} ...${heading} ruled=${!view.roomy} view=${view} />
    ${view.roomy && html`<path class="grid" d="M0 ${y - view.halfRow}H${view.width}" />`}
    ${
      view.roomy &&
      html`<${Gauge} y=${y + 20} width=${view.left - 26} fraction=${state.bytes / state.limit} />`
    }
    ${
      !state.bytes && html`<text x=${view.left + 2} y=${y + 5} class="faint">${say("empty")}</text>`
    }
    ${watchers.map(watcher => [drawWaiting(watcher), drawRefusal(watcher)])}
  `;
}

// Gauge shows how full the stream is.
function Gauge({ y, width, fraction }) {
  return html`
    <path class="thin" d="M1 ${y}h${width}" />
    ${fraction > 0 && html`<path class="commit" d="M1 ${y}h${width * Math.min(1, fraction)}" />`}
  `;
}

// ClientRow draws the events that the client has received from one watcher, and the lost events,
// which the watcher has skipped without reporting an error.
function ClientRow({ watcher, i, state, earlier, isMarked, view, say }) {
  const { name, received = [], lost = [] } = watcher;
  const y = view.clientY(i);
  const shared = { y, watcher, view, say };

  function drawReceived(event) {
    const copies = received.filter(other => other.rev === event.rev);
    if (event !== copies[0]) return null;
    const marked = isMarked(event, earlier(watcher)?.received);
    const fault = copies.length > 1 && "twice";
    const motion = thing(`received ${name} ${event.rev}`);
    return html`<${EventBox}
      look=${event.key ? "committed" : "missing"}
      ...${{ event, marked, fault, motion }}
      ...${shared}
    />`;
  }

  function drawLost(rev) {
    const event = state.history.find(candidate => candidate.rev === rev);
    return html`<${EventBox} event=${event} fault="lost" ...${shared} />`;
  }

  // On a phone, the first watcher's name would collide with the name of the row.
  const showsName = view.wide || i > 0;
  return html`
    ${showsName && html`<text x=${view.left - 8} y=${y + 5} class="end mono strong">${name}</text>`}
    ${received.map(drawReceived)} ${lost.map(drawLost)}
  `;
}

function labelOf(event, watcher, wide, say) {
  if (!event.key) return say(wide ? "error" : "short error", watcher?.name, event.rev);
  return wide ? `${event.key}@${event.rev}` : event.key + event.rev;
}

// EventBox draws a put in the column of its revision. An event without a key is a compaction error,
// which spans the columns of all the compacted revisions from firstRev, where every watcher in the
// demo starts. The prop "look" is the CSS class of the box, and "marked" adds a halo. The prop
// "fault" is "lost" if the event was skipped, and "twice" if it was sent again.
function EventBox({ event, y, watcher, look, marked, fault, note, motion, view, say }) {
  const { wide, eventHeight: height } = view;
  const x = view.x(event.key ? event.rev : firstRev) + 1.5;
  const columns = event.key ? 1 : event.rev - firstRev;
  const width = columns * view.columnWidth - (wide ? 8 : 3);
  const halo = { x: -3.5, y: -4, width: width + 7, height: height + 8, rx: 8 };

  // Three classes apply only to the rectangle. Any other applies to the whole group, with its text.
  const rectClass = fault ? "broken" : ["record", "marked"].includes(look) && look;

  // A fault is named on a second line if there is room. Otherwise a symbol replaces the label.
  const secondLine = fault ? wide && height >= 34 && say(fault) : view.roomy && note;
  const symbol = !secondLine && fault;
  const label = symbol === "twice" ? "2×" : labelOf(event, watcher, wide, say);
  const labelLook = classes("mid", event.key && "mono", fault && "bad");
  const center = { x: width / 2, y: height / 2 };
  const labelY = center.y + (secondLine ? -3 : 4.5);
  const secondLook = fault ? "mid bad" : "mid axis";

  return html`
    <g transform="translate(${x} ${y - height / 2})">
      ${marked && !fault && html`<rect class="marked" ...${halo} />`}
      <g class=${classes(!rectClass && look, "t0")} ...${motion}>
        <rect class=${classes(rectClass)} width=${width} height=${height} rx="5" />
        ${
          symbol === "lost"
            ? html`<${Cross} ...${center} />`
            : html`<text x=${center.x} y=${labelY} class=${labelLook}>${label}</text>`
        }
        ${
          secondLine &&
          html`<text x=${center.x} y=${center.y + 13} class=${secondLook}>${secondLine}</text>`
        }
      </g>
    </g>
  `;
}
