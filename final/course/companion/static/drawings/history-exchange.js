// This module draws the calls of the v2 client for history.js, which shows the store's changes on
// an axis at the top. Each call gets a row with its Go code and, under the code, the parts of its
// HTTP request. An arrow leads from the request to the column of a change. For a write, that is the
// change that it made. For a read or a failed request, it is the latest change.

import { html } from "../vendor/preact-htm.js";
import { Arrow, Cross, classes, sum } from "../draw.js";
import { thing } from "../motion.js";
import { Bead, Tag, tagSize } from "./board-parts.js";

const letterWidth = 7.8;
const latestOf = state => Number(Object.keys(state.changes).at(-1));

// Exchanges draws a row for each call to the v2 client. Every row shows the Go code of its call,
// and the calls made so far also show their HTTP requests. A phone shows only the current call.
export function Exchanges({ states, step, view, mark }) {
  const calls = states.filter(state => state.exchange);

  return calls.map((state, i) => {
    if (!view.wide && i !== step) return null;

    const row = layout(state, i, calls.length, view);
    const wrote = i === 0 || latestOf(state) > latestOf(calls[i - 1]);
    const look = classes("mono clear", i > step && "faint", i === step && "strong");
    const drawCode = ({ text, ...place }) => html`<text ...${place} class=${look}>${text}</text>`;

    return html`
      <g data-backdrop=${view.wide ? undefined : step}>
        ${view.wide && i > 0 && html`<path class="grid" d="M0 ${row.top}H${view.width}" />`}
        ${row.code.map(drawCode)}
        ${
          i <= step &&
          html`<${Request} ...${{ state, i, row, wrote, view }} mark=${i === step && mark} />`
        }
      </g>
    `;
  });
}

// layout places the Go code of call i, the parts of its HTTP request, and the request's arrow. On a
// phone, the code takes several lines, and the arrow runs above them.
function layout(state, i, count, view) {
  const { code, parts } = state.exchange;
  const rowHeight = (view.height - view.top) / count;
  const top = view.top + i * rowHeight;
  const y = view.wide ? top + rowHeight / 2 + 11 : view.top + 76;
  const widths = parts.map(text => tagSize(text).width + 3);
  const end = { x: view.x(latestOf(state)), y: view.wide ? y : y - 32 };
  const tip = { ...end, x: end.x - 13 };
  const corner = { x: 18, y: end.y };

  function placeCode(text, n) {
    const column = sum(code.slice(0, n).map(piece => piece.length + 1));
    if (view.wide) return { text, x: 2 + column * letterWidth, y: y - 19 };
    return { text, x: n > 0 ? 18 : 2, y: y + 34 + 18 * n };
  }

  return {
    ...{ top, end },
    code: code.map(placeCode),
    parts: parts.map((text, n) => ({ text, x: sum(widths.slice(0, n)) + widths[n] / 2, y })),
    points: view.wide ? [{ x: sum(widths), y }, tip] : [{ ...corner, y: y - 11 }, corner, tip],
  };
}

// Request draws an HTTP request and its result. Each part of the request moves in from the piece of
// Go code that produced it.
function Request({ state, i, row, wrote, view, mark }) {
  const { sources, result, failed } = state.exchange;
  const { x, y } = row.end;
  const revision = latestOf(state);

  function drawPart(part, n) {
    const motion = thing(`part ${i} ${n}`, { from: [row.code[sources[n]]] });
    return html`<${Tag} look="record" ...${part} marked=${part.text === mark} ...${motion} />`;
  }

  let outcome = html`<circle class="thing" cx=${x} cy=${y} r="7" />`;
  if (wrote) outcome = html`<${Bead} change=${{ revision }} ...${row.end} r=${11} />`;
  if (failed) outcome = html`<${Cross} ...${row.end} r=${7} />`;

  return html`
    ${row.parts.map(drawPart)}
    <${Arrow} points=${row.points} ...${thing(`request ${i}`, { grows: "right", turn: 1 })} />
    <g ...${thing(`result ${i}`, { from: [{ x, y: view.axisY }], turn: 3 })}>
      ${outcome}
      <text x=${x} y=${y - 18} class=${classes("mid clear", failed && "bad")}>${result}</text>
    </g>
  `;
}
