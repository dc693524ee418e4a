// This drawing is a sequence diagram in which time runs from left to right. Each party has a
// horizontal lane, and each frame adds a column with one call between two lanes. Below the lanes,
// rows of boxes show what the parties currently hold. Pressing an earlier call goes to its frame.
//
// A mark is the text of a box. Without a mark, the newest call is highlighted.

import { html } from "../vendor/preact-htm.js";
import { Cross, Part, classes, hue, pressable, range, sum, widthOf } from "../draw.js";

/**
 * The state of a frame. See Frame in ch03-etcdraft/demo/sequence/sequence.go.
 *
 * @typedef {object} CallFrame
 * @property {Party[]} [parties] Set only in the first frame of a diagram. A scene may have several.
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

const lineHeight = 17;
const arrowX = 10; // The position of the request within its column.
const textWidth = text => widthOf(text, 7.5);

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
    const isPast = i < now;
    const button = pressable(undefined, isPast && (() => go(first + i)));
    const column = { lines: view.linesOf(i), width: view.x(i + 1) - view.x(i) };
    return html`
      <g transform="translate(${view.x(i)})" data-call=${diagram[i].name} ...${button}>
        <${Call} call=${calls[i]} isPast=${isPast} view=${view} ...${column} />
      </g>
    `;
  }

  const lastHidden = view.wide && calls[view.shown[0] - 1];
  return html`
    <${CurrentColumn} ...${{ state, now, mark, view }} />
    ${calls[0].parties.map(
      (party, lane) => html`<${Lane} ...${{ party, lane, calls, now, view }} />`,
    )}
    ${lastHidden && html`<${Ellipsis} x=${view.left - 6} y=${view.labelY(lastHidden) + 5} />`}
    ${view.shown.map(drawCall)}
    <path class="grid" d="M0 ${view.rowsTop}H${width}" />
    ${state.rows.map((row, i) => html`<${Row} y=${view.rowY(i)} ...${{ row, view, mark, say }} />`)}
  `;
}

function layout(calls, now, width, height) {
  const wide = width >= 600;
  const left = wide ? 132 : 86;
  const room = width - left;
  const rowHeight = wide ? 48 : 28;
  const rowsTop = height - calls[now].rows.length * rowHeight;
  const lanesArea = wide
    ? { top: 22, bottom: rowsTop - 38, plainGap: 56 }
    : { top: 10, bottom: rowsTop - 14, plainGap: 19 };

  // Each column is as wide as its labels need.
  const lines = calls.map(call => wrapLabels(call, wide ? 104 : room - 44));
  const widths = calls.map((call, i) => {
    const padding = call.ask && call.reply ? 38 : 26;
    return Math.max(...lines[i].map(line => textWidth(line.text))) + padding;
  });

  // If the columns do not all fit, the oldest scroll off to the left. If there is room to spare,
  // they are stretched a little. A phone shows only the newest call, at full width.
  let oldest = now;
  let stretch = room / widths[now];
  if (wide) {
    while (oldest > 0 && sum(widths.slice(oldest - 1, now + 1)) <= room) oldest--;
    stretch = Math.max(1, Math.min(1.4, room / sum(widths)));
  }

  return {
    wide,
    width,
    left,
    room,
    shown: range(oldest, now - oldest + 1),
    x: i => left + sum(widths.slice(oldest, i)) * stretch,
    linesOf: i => lines[i],
    ...layoutLanes(calls, lanesArea),
    rowsTop,
    rowY: i => rowsTop + (i + 0.5) * rowHeight + 2,
  };
}

// layoutLanes returns the y coordinates of the lanes, and a function for that of a call's labels.
// The labels go directly above or below the hub, which is the lane with the most calls, so the gaps
// next to the hub get all the spare height. Gap i lies between lanes i and i+1.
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
  return { laneYs, labelY: call => laneYs[gapOf(call)] + largeGap / 2 };
}

// wrapLabels breaks the labels of a call into lines no wider than maxWidth, where possible. If the
// request was lost, the reply is the error that the caller got instead.
function wrapLabels(call, maxWidth) {
  const reply = call.reply && call.lost === "ask" ? "→ " + call.reply : call.reply;
  const labels = { note: call.note, ask: call.ask, via: call.via, reply };

  const lines = [];
  for (const [kind, label] of Object.entries(labels)) {
    for (const word of label?.split(" ") ?? []) {
      const last = lines.at(-1);
      if (last?.kind === kind && textWidth(`${last.text} ${word}`) <= maxWidth) {
        last.text += " " + word;
      } else {
        lines.push({ kind, text: word });
      }
    }
  }
  return lines;
}

function Ellipsis({ x, y }) {
  return html`<text x=${x} y=${y} class="end faint">…</text>`;
}

// CurrentColumn highlights the newest call, in red if it breaks a rule.
function CurrentColumn({ state, now, mark, view }) {
  if (mark && !state.wrong) return null;

  const x = view.x(now);
  const y = view.laneYs[0] - 10;
  const box = { x, y, width: view.x(now + 1) - x, height: view.laneYs.at(-1) + 10 - y, rx: 8 };
  return html`<rect class=${state.wrong ? "broken" : "marked"} ...${box} />`;
}

function Lane({ party, lane, calls, now, view }) {
  const y = view.laneYs[lane];
  const nowX = view.x(now + 1);
  const isThick = i => calls[i]?.thick?.includes(lane);
  const note = isThick(now) ? party.thick : party.note;

  // A thick stretch begins at the call's arrow, or overlaps the previous stretch to hide the seam.
  function drawThick(i) {
    const from = view.x(i) + (isThick(i - 1) ? -0.5 : arrowX);
    return html`<path class="lane leads t0" d="M${from} ${y}H${view.x(i + 1)}" />`;
  }

  return html`
    <${Part} y=${y + 5} name=${party.name} note=${view.wide && note} />
    <path class="ahead" d="M${nowX} ${y}H${view.width}" />
    <path class="thin" d="M${view.left} ${y}H${nowX}" />
    ${view.shown.filter(isThick).map(drawThick)}
  `;
}

// Call draws the request on the left of its column and the reply on the right, with their labels
// in between. A call with only one arrow has it on the left.
function Call({ call, lines, width, isPast, view }) {
  const [from, to] = call.ends.map(lane => view.laneYs[lane]);
  const hasReply = call.reply && call.lost !== "ask";
  const hasBoth = call.ask && hasReply;
  const replyX = hasBoth ? width - 12 : arrowX;
  const labelY = view.labelY(call);
  const firstLineY = labelY + 5 - ((lines.length - 1) * lineHeight) / 2;

  function lookOf(kind) {
    if (call.wrong) return "bad";
    if (kind === "via") return "faint";
    return isPast ? "soft" : "strong";
  }

  function drawLine({ kind, text }, i) {
    const y = firstLineY + i * lineHeight;
    if (hasBoth && kind === "reply") {
      return html`<text x=${replyX - 8} y=${y + 3} class="end ${lookOf(kind)}">${text}</text>`;
    }
    const lift = hasBoth ? 3 : 0;
    return html`<text x=${arrowX + 8} y=${y - lift} class=${lookOf(kind)}>${text}</text>`;
  }

  return html`
    ${call.note && html`<${NotePin} y=${from} labelY=${labelY} failed=${call.lost} />`}
    ${call.ask && html`<${Arrow} x=${arrowX} from=${from} to=${to} lost=${call.lost === "ask"} />`}
    ${hasReply &&
    html`<${Arrow} x=${replyX} from=${to} to=${from} lost=${call.lost === "reply"} reply />`}
    ${lines.map(drawLine)}
  `;
}

// NotePin ties a note to its lane with a dot, or with a cross if it reports a failure.
function NotePin({ y, labelY, failed }) {
  return html`
    <path class="ahead" d="M${arrowX} ${y}V${labelY}" />
    ${failed
      ? html`<${Cross} x=${arrowX} y=${y} r=${6} />`
      : html`<circle class="record" cx=${arrowX} cy=${y} r="5.5" />`}
  `;
}

// Arrow draws a vertical arrow between two lanes. A lost message stops short, at a cross.
function Arrow({ x, from, to, lost, reply }) {
  const direction = Math.sign(to - from);
  const tip = to - direction * (lost ? 18 : 4);
  const head = `M${x} ${tip}l-4 ${-9 * direction}h8z`;
  return html`
    <g class="t0">
      <circle cx=${x} cy=${from} r="3" class="head" />
      <path class="message" d="M${x} ${from}V${tip - direction * 8}" />
      ${lost
        ? html`<${Cross} x=${x} y=${tip} />`
        : html`<path class=${classes("head", reply && "reply")} d=${head} />`}
    </g>
  `;
}

const boxSizes = {
  wide: { height: 32, gap: 10, padding: 20, beadWidth: 28 },
  phone: { height: 22, gap: 5, padding: 8, beadWidth: 22 },
};

// Row draws a row of boxes. If they do not all fit, it omits the first ones.
function Row({ row, y, view, mark, say }) {
  const size = view.wide ? boxSizes.wide : boxSizes.phone;
  const boxWidth = box =>
    textWidth(box.text) * 1.05 + size.padding + (box.rev ? size.beadWidth : 0);
  const totalWidth = boxes => sum(boxes.map(box => boxWidth(box) + size.gap));

  const all = row.boxes ?? [];
  let shown = all;
  while (shown.length > 1 && totalWidth(shown) > view.room + size.gap) shown = shown.slice(1);

  function drawBox(box, i) {
    const x = view.left + totalWidth(shown.slice(0, i));
    return html`<${RowBox}
      width=${boxWidth(box)}
      marked=${box.text === mark}
      ...${{ box, x, size }}
    />`;
  }

  return html`
    <g transform="translate(0 ${y})">
      <text y="5" class=${view.wide ? "strong" : "soft"}>${row.name}</text>
      ${shown.length < all.length && html`<${Ellipsis} x=${view.left - 3} y=${5} />`}
      ${all.length === 0 && html`<text x=${view.left} y="5" class="faint">${say("nothing")}</text>`}
      ${shown.map(drawBox)}
    </g>
  `;
}

// RowBox draws a box. One that has a revision is a capsule, with the revision in a bead.
function RowBox({ box, x, width, size, marked }) {
  const { height } = size;
  const radius = height / 2;
  const rx = box.rev ? radius : 5;
  const halo = { x: -4, y: -radius - 4, width: width + 8, height: height + 8, rx: rx + 3 };
  const textX = (width + (box.rev ? size.beadWidth - 2 : 0)) / 2;

  let outline = "";
  if (box.wrong) outline = "broken";
  else if (!box.look) outline = marked ? "marked" : "record";

  return html`
    <g transform="translate(${x})" data-box=${box.text}>
      ${marked && html`<rect class="marked" ...${halo} />`}
      <g class=${classes(!box.wrong && box.look, hue(box.term))}>
        <rect class=${outline} y=${-radius} width=${width} height=${height} rx=${rx} />
        <text x=${textX} y="4.5" class=${classes("mid mono", box.wrong && "bad")}>${box.text}</text>
      </g>
      ${box.rev &&
      html`
        <g class="${box.look ?? "committed"} t0">
          <circle cx=${radius} r=${radius - 2} />
          <text x=${radius} y="4.5" class="mid strong">${box.rev}</text>
        </g>
      `}
    </g>
  `;
}
