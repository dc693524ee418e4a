// This drawing is a sequence diagram in which time runs from left to right. Each party has a
// horizontal lane, and each step adds a column with one call between two lanes. A call has up to
// three parts: a note about something that happens at the caller, a request ("ask"), and a reply.
// The text of each part is on a card. Calls that have not happened yet are faint outlines, and
// pressing a call goes to its step. Below the lanes, rows of boxes show what the parties currently
// hold.
//
// A lesson can highlight a box by giving its text as the mark. Without a mark, the newest call is
// highlighted.

import { html } from "../vendor/preact-htm.js";
import { Cross, Disc, Part, classes, grown, hue, pressable, range, sum, widthOf } from "../draw.js";
import { thing } from "../motion.js";

/**
 * The state of a frame. See Frame in ch03-etcdraft/demo/sequence/sequence.go.
 *
 * @typedef {object} CallFrame
 * @property {Party[]} [parties] Set only in the first frame of a diagram. A demo may have several.
 * @property {[number, number]} ends The lanes of the caller and the callee, or -1 for none.
 * @property {string} [ask] The label of the request.
 * @property {string} [via] What carries it, such as a channel.
 * @property {string} [reply] The label of the reply.
 * @property {string} [note] Something that happens at the caller.
 * @property {"ask"|"reply"|"party"} [lost] What does not arrive, or "party" if the caller fails.
 * @property {boolean} [wrong] Whether the call breaks a rule.
 * @property {number[]} [thick] The lanes to draw thick during this call.
 * @property {{name: string, boxes?: Box[]}[]} rows
 *
 * @typedef {object} Party
 * @property {string} name
 * @property {string} [note]
 * @property {string} [thick] The note to show instead while the lane is thick.
 *
 * @typedef {object} Box
 * @property {string} text
 * @property {number} [rev] A revision, which is drawn as a bead in the box.
 * @property {number} [term]
 * @property {"memory"|"disk"|"committed"|"gone"} [look]
 * @property {boolean} [wrong]
 */

const lineHeight = 16;
const cardPadding = { x: 6, y: 4 };
const cardGap = 5;
const arrowX = 8; // The distance of an arrow from the edge of its column.
const textWidth = text => widthOf(text, 7.5);

// turns gives the order of the animations. The diagram scrolls first, in turn 0. Then the parts of
// the new call move, and finally its effect appears, such as a new box in a row.
const turns = { note: 1, ask: 1, reply: 2, effect: 3 };

/** @param {import("../pane.js").DrawingProps<CallFrame>} props */
export function Drawing({ state, frames, step, width, height, mark, say, go }) {
  // Find the frames of the diagram that this step belongs to.
  const first = frames.findLastIndex((frame, i) => i <= step && frame.state.parties);
  const next = frames.findIndex((frame, i) => i > step && frame.state.parties);
  const diagram = frames.slice(first, next < 0 ? frames.length : next);
  const calls = diagram.map(frame => frame.state);
  const now = step - first;
  const view = layout(calls, now, width, height);

  function drawCall(i) {
    const button = pressable(undefined, i !== now && (() => go(first + i)));
    return html`
      <g data-call=${diagram[i].name} class=${classes(i > now && "coming")} ...${button}>
        <${Call} call=${calls[i]} name=${diagram[i].name} ...${{ i, now, mark, view }} />
      </g>
    `;
  }

  // New boxes in a row come out of the last card of the call that has caused them.
  function drawRow(row, i) {
    const wasShown = calls[now - 1]?.rows[i]?.name === row.name;
    const source = wasShown && `${diagram[now].name} ${view.cardsOf(now).at(-1).kind}`;
    return html`
      <g class=${classes(i > 0 && "lower-row")}>
        <${Row} y=${view.rowY(i)} ...${{ row, source, view, mark, say }} />
      </g>
    `;
  }

  // The invisible rectangle marks the start of the diagram, so that all calls scroll together.
  return html`
    ${calls[0].parties.map(
      (party, lane) => html`<${Lane} ...${{ party, lane, state, now, view }} />`,
    )}
    <g ...${thing("diagram " + first)}>
      <rect class="reach" x=${view.x(0)} width="1" height="1" />
      ${view.shown.filter(i => i <= now).map(i => html`<${ThickLanes} ...${{ calls, i, view }} />`)}
      ${view.shown.map(drawCall)}
    </g>
    <g class="rows">
      <path class="grid" d="M0 ${view.rowsTop}H${width}" />
      ${state.rows.map(drawRow)}
    </g>
  `;
}

function layout(calls, now, width, height) {
  const wide = width >= 600;
  const left = wide ? 132 : 86;
  const room = width - left;
  const rowHeight = wide ? Math.max(42, height / 9) : 28;
  const rowsTop = height - Math.max(...calls.map(call => call.rows.length)) * rowHeight;
  const lanesArea = wide
    ? { top: 18, bottom: rowsTop - 32, plainGap: height / 8 }
    : { top: 10, bottom: rowsTop - 12, plainGap: 19 };
  const lanes = layoutLanes(calls, lanesArea);

  // Narrow cards leave room for the previous call. On a phone, they may be too tall for their gap.
  const cards = calls.map(call => {
    const narrow = layoutCards(call, 104);
    const stackHeight = -2 * narrow[0].y;
    return wide || stackHeight < lanes.largeGap - 10 ? narrow : layoutCards(call, room - 44);
  });

  // Each column is as wide as its cards need. If there is room to spare, all are stretched.
  const widths = cards.map(column => {
    const padding = column.length > 1 ? 3 * arrowX : 2 * arrowX;
    return Math.max(...column.map(card => card.width)) + padding;
  });
  const widthOfColumns = (from, to) => sum(widths.slice(from, to + 1));
  const stretch = Math.max(1, room / sum(widths));

  // If the columns do not all fit, earlier calls are shown before those that have not happened yet.
  let oldest = now;
  while (oldest > 0 && widthOfColumns(oldest - 1, now) <= room) oldest--;
  let newest = now;
  while (newest + 1 < calls.length && widthOfColumns(oldest, newest + 1) <= room) newest++;

  return {
    wide,
    width,
    left,
    room,
    shown: range(oldest, newest - oldest + 1),
    x: i => left + (widthOfColumns(0, i - 1) - widthOfColumns(0, oldest - 1)) * stretch,
    cardsOf: i => cards[i],
    replyOffset: i => widths[i] * stretch - 2 * arrowX,
    ...lanes,
    rowsTop,
    rowY: i => rowsTop + (i + 0.5) * rowHeight + 2,
  };
}

// layoutLanes returns the y coordinates of the lanes, and a function labelY that gives the y
// coordinate of a call's cards. The hub is the lane with the most calls. All cards go in the gap
// directly above or below the hub, so those gaps get all the spare height. Gap i lies between lanes
// i and i+1.
function layoutLanes(calls, { top, bottom, plainGap }) {
  const laneCount = calls[0].parties.length;
  const callCounts = range(0, laneCount).map(
    lane => calls.filter(call => call.ends.includes(lane)).length,
  );
  const hub = callCounts.indexOf(Math.max(...callCounts));
  const gapOf = call => (hub === 0 || call.ends.some(lane => lane > hub) ? hub : hub - 1);
  const labeledGaps = new Set(calls.map(gapOf));

  const height = bottom - top;
  const smallGap = Math.min(plainGap, Math.max(38, height / laneCount));
  const smallGapCount = laneCount - 1 - labeledGaps.size;
  const largeGap = (height - smallGapCount * smallGap) / labeledGaps.size;

  const laneYs = [top];
  for (let gap = 0; gap < laneCount - 1; gap++) {
    laneYs.push(laneYs[gap] + (labeledGaps.has(gap) ? largeGap : smallGap));
  }
  return { laneYs, largeGap, labelY: call => laneYs[gapOf(call)] + largeGap / 2 };
}

// wrap breaks a label into lines no wider than maxWidth, where possible.
function wrap(label, maxWidth) {
  const lines = [];
  for (const word of label.split(" ")) {
    const fits = lines.length > 0 && textWidth(`${lines.at(-1)} ${word}`) <= maxWidth;
    lines.push(fits ? `${lines.pop()} ${word}` : word);
  }
  return lines;
}

// layoutCards returns a card for each part of a call. The cards form a stack centered on y = 0.
function layoutCards(call, maxWidth) {
  const cards = [];
  let top = 0;

  for (const kind of ["note", "ask", "reply"]) {
    if (!call[kind]) continue;
    const lines = wrap(call[kind], maxWidth);
    if (kind === "ask" && call.via) lines.push(call.via);

    const width = Math.max(...lines.map(textWidth)) + 2 * cardPadding.x;
    const height = lines.length * lineHeight + 2 * cardPadding.y;
    cards.push({ kind, lines, width, height, y: top });
    top += height + cardGap;
  }
  return cards.map(card => ({ ...card, y: card.y - (top - cardGap) / 2 }));
}

function Lane({ party, lane, state, now, view }) {
  const y = view.laneYs[lane];
  const nowX = view.x(now + 1);
  const note = state.thick?.includes(lane) ? party.thick : party.note;
  return html`
    <${Part} y=${y + 5} name=${party.name} note=${view.wide && note} />
    <path class="ahead" d="M${nowX} ${y}H${view.width}" />
    <path class="thin" d="M${view.left} ${y}H${nowX}" />
  `;
}

// ThickLanes draws a thick line in column i over each lane that calls[i].thick lists. A thick lane
// shows a state of its party, such as being busy or being the leader. The line normally begins at
// the call's arrow. If the lane was already thick in the previous column, the line begins just
// inside that column, so that no seam shows.
function ThickLanes({ calls, i, view }) {
  return calls[i].thick?.map(lane => {
    const continues = calls[i - 1]?.thick?.includes(lane);
    const from = view.x(i) + (continues ? -0.5 : arrowX);
    const line = `M${from} ${view.laneYs[lane]}H${view.x(i + 1)}`;
    const turn = continues ? turns.ask : turns.effect;
    const motion = thing(`thick ${i} ${lane}`, { grows: "right", turn });
    return html`<path class="lane leads t0" d=${line} ...${motion} />`;
  });
}

// Call draws the request on the left of its column and the reply on the right, each as an arrow
// with a card. If the request was lost, the reply is the error that the caller got instead, and has
// no arrow. A message that names a log entry, such as 3/t2 (index 3, term 2), has the color of that
// term.
function Call({ call, name, i, now, mark, view }) {
  const [callerY, calleeY] = call.ends.map(lane => view.laneYs[lane]);
  const askX = view.x(i) + arrowX;
  const replyX = askX + view.replyOffset(i);
  const isRoundTrip = call.ask && call.reply && call.lost !== "ask";
  const motionOf = (part, options) => i === now && thing(`${name} ${part}`, options);

  let look = "past";
  if (i > now) look = "coming";
  else if (call.wrong) look = "wrong";
  else if (i === now && !mark) look = "current";

  function drawMessage({ kind, lines, width, height, y }) {
    const isOnTheRight = isRoundTrip && kind === "reply";
    const x = isOnTheRight ? replyX : askX;
    const box = { x: isOnTheRight ? x - width : x, y: view.labelY(call) + y, width, height };
    const [from, to] = kind === "reply" ? [calleeY, callerY] : [callerY, calleeY ?? box.y];
    const isError = kind === "reply" && call.lost === "ask";

    const turn = turns[kind];
    const start = { x: box.x + width / 2, y: isError ? callerY : from };
    const lost = call.lost === (kind === "note" ? "party" : kind);
    const line =
      i > now
        ? html`<path class="ahead" d="M${x} ${from}V${to}" />`
        : html`<${kind === "note" ? NotePin : Arrow}
            reply=${kind === "reply"}
            ...${{ x, from, to, lost }}
          />`;

    return html`
      <g class=${hue(call[kind].match(/\d\/t(\d+)/)?.[1])}>
        <g ...${motionOf(kind, { from: [start], turn })}>
          <${Card} via=${call.via} ...${{ box, lines, look }} />
        </g>
        ${
          !isError &&
          html`<g ...${motionOf(kind + " arrow", { grows: to > from ? "down" : "up", turn })}
            >${line}</g
          >`
        }
      </g>
    `;
  }

  return html`
    ${isRoundTrip && i <= now && html`<path class="drawn" d="M${askX} ${calleeY}H${replyX}" />`}
    ${view.cardsOf(i).map(drawMessage)}
  `;
}

const cardLooks = {
  past: { outline: "parcel", text: "soft" },
  current: { outline: "marked", text: "" },
  wrong: { outline: "broken", text: "bad" },
  coming: { outline: "slot", text: "faint" },
};

function Card({ box, lines, via, look }) {
  const { outline, text } = cardLooks[look];

  function drawLine(line, i) {
    const place = { x: box.x + box.width / 2, y: box.y + cardPadding.y + 12.5 + i * lineHeight };
    return html`<text ...${place} class="mid ${line === via ? "axis" : text}">${line}</text>`;
  }

  return html`
    <rect class=${outline} ...${box} rx="3" />
    ${lines.map(drawLine)}
  `;
}

// NotePin draws a line from a note's card to the caller's lane. The line ends in a dot, or in a
// cross if the note reports a failure.
function NotePin({ x, from, to, lost }) {
  return html`
    <path class="thin" d="M${x} ${from}V${to}" />
    ${
      lost
        ? html`<${Cross} x=${x} y=${from} r=${8} />`
        : html`<circle class="record" cx=${x} cy=${from} r="5.5" />`
    }
  `;
}

// Arrow draws a vertical arrow between two lanes. A lost message stops short, at a cross.
function Arrow({ x, from, to, lost, reply }) {
  const direction = Math.sign(to - from);
  const tip = to - direction * (lost ? 10 : 3);
  const head = `M${x} ${tip}l-4 ${-9 * direction}h8z`;
  return html`
    <circle cx=${x} cy=${from} r="3" class="head" />
    <path class="message" d="M${x} ${from}V${tip - direction * 8}" />
    ${
      lost
        ? html`<${Cross} x=${x} y=${tip} r=${5.5} />`
        : html`<path class=${classes("head", reply && "reply")} d=${head} />`
    }
  `;
}

const boxSizes = {
  wide: { height: 32, gap: 10, padding: 20, beadWidth: 28 },
  phone: { height: 22, gap: 5, padding: 8, beadWidth: 22 },
};

// Row draws one of the rows below the lanes, with a box for each thing that a party currently
// holds. If the boxes do not all fit, it omits the first ones.
function Row({ row, y, source, view, mark, say }) {
  const size = view.wide ? boxSizes.wide : boxSizes.phone;
  const boxWidth = box =>
    textWidth(box.text) * 1.05 + size.padding + (box.rev ? size.beadWidth : 0);
  const totalWidth = boxes => sum(boxes.map(box => boxWidth(box) + size.gap));

  const all = row.boxes ?? [];
  let shown = all;
  while (shown.length > 1 && totalWidth(shown) > view.room + size.gap) shown = shown.slice(1);

  function drawBox(box, i) {
    const x = view.left + totalWidth(shown.slice(0, i));
    const copies = shown.slice(0, i).filter(other => other.text === box.text).length;
    const name = [row.name, box.text, box.rev, copies].join(" ");
    return html`
      <g ...${thing(name, { from: source, turn: turns.effect })}>
        <${RowBox} width=${boxWidth(box)} marked=${box.text === mark} ...${{ box, x, size }} />
      </g>
    `;
  }

  return html`
    <g transform="translate(0 ${y})">
      <text y="5" class=${view.wide ? "strong" : "soft"}>${row.name}</text>
      ${
        shown.length < all.length && html`<text x=${view.left - 3} y="5" class="end faint">…</text>`
      }
      ${all.length === 0 && html`<text x=${view.left} y="5" class="faint">${say("nothing")}</text>`}
      ${shown.map(drawBox)}
    </g>
  `;
}

// RowBox draws one box of a row below the lanes. If the box has a revision, it has round ends, and
// the revision is in a circle at its left end.
function RowBox({ box, x, width, size, marked }) {
  const { height } = size;
  const radius = height / 2;
  const rx = box.rev ? radius : 5;
  const halo = { ...grown({ y: -radius, width, height }, 4), rx: rx + 3 };
  const textX = (width + (box.rev ? size.beadWidth - 2 : 0)) / 2;

  let outline = "";
  if (box.wrong) outline = "broken";
  else if (!box.look) outline = marked ? "marked" : "record";

  return html`
    <g transform="translate(${x})" data-box=${box.text}>
      <rect class=${marked ? "marked" : "reach"} ...${halo} />
      <g class=${classes(!box.wrong && box.look, hue(box.term))}>
        <rect class=${outline} y=${-radius} width=${width} height=${height} rx=${rx} />
        <text x=${textX} y="4.5" class=${classes("mid mono", box.wrong && "bad")}>${box.text}</text>
      </g>
      ${
        box.rev &&
        html`<${Disc}
          look="${box.look ?? "committed"} t0"
          x=${radius}
          r=${radius - 2}
          text=${box.rev}
        />`
      }
    </g>
  `;
}
