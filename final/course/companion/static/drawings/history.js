// This drawing shows the changes of a store as beads on an axis of revisions. Below the axis, each
// watch request is a band over the revisions that it covers, and a cursor shows how far the
// watching program (the caller) has received them. Some pictures show the calls of the v2 client
// instead of bands. The state is a historyPicture in ch08-client/demo/history_picture.go.
//
// A mark names what to highlight. It is the text of a change, of a band's header or of a part of an
// HTTP request. Without a mark, the event that has just arrived is highlighted, or else the cursor
// that has just moved.

import { html } from "../vendor/preact-htm.js";
import { Arrow, Cross, Part, clamp, classes, horizontal, range } from "../draw.js";
import { thing } from "../motion.js";
import { Bead, Tag, tagSize } from "./board-parts.js";
import { Exchanges } from "./history-exchange.js";

/**
 * @typedef {object} HistoryPicture
 * @property {Object<number, string>} changes The text of each change, by revision.
 * @property {number} oldest The history before this revision is gone.
 * @property {Band[]} [bands] A frame without bands shows the calls of the v2 client.
 *
 * @typedef {object} Band
 * @property {"stream"|"watch"|"request"} kind
 * @property {string} option
 * @property {string} [header]
 * @property {number} from
 * @property {number} next The first revision that the caller still needs.
 * @property {boolean} broken
 * @property {Object<number, string>} fates What became of each change, by revision.
 */

/** @param {import("../pane.js").DrawingProps<HistoryPicture>} props */
export function Drawing({ state, states, step, width, height, mark, say }) {
  const last = states.findLast(other => !other.bands === !state.bands);
  const view = layout(last, width, height);
  const previous = states[step - 1];
  const shared = { state, previous, view, mark, say };

  const drawBand = (band, i) => html`
    <g class=${classes(i > 0 && "second-" + band.kind)}>
      <${Band} ...${{ band, i }} ...${shared} />
    </g>
  `;

  return html`
    <${History} ...${shared} />
    ${
      state.bands
        ? state.bands.map(drawBand)
        : html`<${Exchanges} ...${{ states, step }} ...${shared} />`
    }
  `;
}

// layout gives a column to each revision, starting with the one at which the first watch was
// created, and a row to each band. It uses the last state of a series of pictures, which has all
// the revisions and bands, so that the columns and rows stay in place throughout the series.
function layout(last, width, height) {
  const { changes, bands } = last;
  const wide = width >= 600;
  const written = Object.keys(changes).map(Number);
  const first = bands ? bands[0].from - 1 : written[0];
  const revisions = range(first, written.at(-1) - first + 1);

  const headingWidth = bands ? 130 : 0.5 * width;
  const left = wide ? headingWidth : 62;
  const pitch = (width - left) / (revisions.length + 0.3);
  const top = wide ? 88 : 52;
  const rowHeight = (height - top) / (bands?.length ?? 1);

  return {
    ...{ wide, width, height, revisions, left, pitch, top },
    r: wide ? 16 : 9,
    axisY: 0.64 * top,
    edge: revision => left + (revision - first) * pitch,
    x: revision => left + (revision - first + 0.5) * pitch,
    y: i => top + (i + 0.55) * rowHeight,
  };
}

// History draws the store's changes along an axis. The compacted revisions are hatched, and so are
// their columns in the rows of the watches below.
function History({ state, view, mark, say }) {
  const { axisY: y, r, left } = view;

  function drawChange(revision) {
    const x = view.x(revision);
    const text = state.changes[revision];
    if (!text) return html`<text x=${x} y=${y + 5} class="mid axis clear">${revision}</text>`;

    const change = { revision, gone: revision < state.oldest };
    const motion = thing(`change ${revision}`, { grows: "right", turn: 2 });
    const label = view.pitch < 56 ? text.split("=")[0] : text;
    return html`
      <path class=${state.bands ? "grid" : "ahead"} d="M${x} ${y}V${view.height}" />
      <${Bead} ...${{ change, x, y, r }} marked=${text === mark} ...${motion}>
        <text x=${x} y=${y - 1.4 * r - 5} class="mid">${label}</text>
      <//>
    `;
  }

  const end = view.edge(state.oldest);
  return html`
    <rect class="behind" x="1" y="1" width=${view.width - 2} height=${view.top - 2} rx="10" />
    ${
      state.oldest > 0 &&
      html`
        <g class="gone" ...${thing("compacted", { grows: "right" })}>
          <rect x=${left} y=${view.top} width=${end - left} height=${view.height - view.top - 1} />
          <text x=${end - 6} y=${view.top + 15} class="end">${say("compacted")}</text>
        </g>
      `
    }
    <text x="7" y=${y + 5} class="strong">${say("history")}</text>
    <path class="thin" d="M${left} ${y}H${view.width - 8}" />
    ${view.revisions.map(drawChange)}
  `;
}

// Band draws a watch request as a bar up to the last revision that the caller has seen, followed by
// an arrow while the request is waiting for more.
//
// Bands of the kind "watch" are independent watches, so each has its own cursor. Bands of the kinds
// "stream" (a v3 stream) and "request" (a v2 long poll) are successive attempts of a single watch,
// so only the last one has a cursor.
function Band(props) {
  const { band, i, state, view, mark, say } = props;
  const y = view.y(i);
  const half = 1.4 * view.r;
  const start = view.edge(band.from);
  const x = view.edge(band.next);
  const covered = { x: start, y: y - half, width: x - start + 1, height: 2 * half };
  const ahead = horizontal(y, x, view.width - 2);
  const isCurrent = band.kind === "watch" || i === state.bands.length - 1;
  const hasEnded = band.broken || band.fates[band.kind === "request" ? band.from : band.next];
  const isQuiet = band.next > band.from && !band.fates[band.from];

  const header = band.header && {
    text: band.header,
    x: Math.max(start - 4 - tagSize(band.header).width / 2, tagSize(band.header).width / 2),
    y: y - half - 12,
    marked: band.header === mark,
  };

  return html`
    <${Part} y=${y + 2} name=${say(band.kind, i + 1)} />
    <text y=${y + (view.wide ? 22 : 25)} class="soft clear option">${band.option}</text>
    ${header && html`<g class="header"><${Tag} look="reach" ...${header} /></g>`}
    <rect class="record" ...${covered} rx="4" ...${thing(`band ${i}`, { turn: 1 })} />
    ${isQuiet && html`<text x=${start + view.r} y=${y + 5}>${say("quiet")}</text>`}
    ${isCurrent && !hasEnded && html`<${Arrow} points=${ahead} reply />`}
    ${band.broken && html`<${Cross} x=${x + view.r} y=${y} r=${view.r / 2} />`}
    ${Object.entries(band.fates).map(
      ([revision, fate]) => html`<${Event} ...${{ revision, fate }} ...${props} />`,
    )}
    ${isCurrent && html`<${Cursor} ...${{ x, y, half }} ...${props} />`}
  `;
}

// Cursor draws a flag just before the first revision that the caller still needs.
function Cursor({ x, y, half, band, i, previous, view, mark, say }) {
  const text = say("needs", band.next);
  const { width } = tagSize(text);
  const flag = { x: clamp(x + width / 2, 0, view.width - width / 2 - 1), y: y - half - 13 };
  const marked = !mark && !band.fates[band.next - 1] && previous?.bands?.[i]?.next !== band.next;
  const motion = thing(band.kind === "watch" ? `cursor ${i}` : "cursor", { turn: 1 });

  return html`
    <g class="${band.kind}-cursor" ...${motion}>
      <path class="drawn" d="M${x} ${flag.y}V${y + half}" />
      <${Tag} ...${{ text, marked }} ...${flag} />
    </g>
  `;
}

// Event draws a change as a bead on the band of a watch. Its label is the fate of the event, such
// as "delivered" or "lost". If the server has sent the event, the bead moves down from the axis.
function Event({ revision, fate, i, previous, view, mark, say }) {
  const place = { x: view.x(revision), y: view.y(i), r: view.r };
  const missed = fate !== "delivered";
  const marked = !mark && !missed && !previous.bands[i].fates[revision];
  const wasSent = fate !== "missed" && fate !== "refused";
  const motion = wasSent && thing(`event ${i} ${revision}`, { from: `change ${revision}` });
  const look = classes("mid clear", missed ? "bad" : "soft");

  return html`
    <${Bead} change=${{ revision, missed }} marked=${marked} ...${place} ...${motion} />
    <text x=${place.x} y=${place.y + 1.4 * view.r + 15} class=${look}>${say(fate)}</text>
  `;
}
