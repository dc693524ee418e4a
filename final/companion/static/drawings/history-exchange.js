// This module draws a call of the v2 client for history.js. The lines of the Go call are on the left,
// and arrows lead to the parts of the HTTP request that they turn into. The request goes up to the
// store, and the result comes back down.

import { html } from "../vendor/preact-htm.js";
import { Arrow, widthOf } from "../draw.js";
import { thing } from "../motion.js";
import { Tag, tagSize } from "./board-parts.js";

export function Exchange({ state, step, view, mark }) {
  const { code, sources, parts, result, failed } = state.exchange;
  const { call, request, lineY, padding, gapY } = layout(parts.length, view);
  const codeX = i => call.x + padding * (i > 0 ? 2 : 1);
  const moving = (name, options) => thing(`${name} ${step}`, options);

  function drawPart(text, i) {
    const line = sources[i];
    const from = { x: codeX(line) + widthOf(code[line], 8) + 6, y: lineY(line) };
    const to = { x: request.x + padding, y: lineY(i) };
    const points = [from, { ...from, x: call.x + call.width }, { ...to, x: request.x - 6 }, to];
    const tag = { text, x: to.x + tagSize(text).width / 2 + 2, y: to.y, marked: text === mark };
    return html`
      <${Arrow} points=${points} ...${moving(`link ${i}`, { grows: "right" })} />
      <${Tag} look="record" ...${tag} ...${moving(`part ${i}`, { from: [from] })} />
    `;
  }

  const up = [request.y, view.top].map(y => ({ x: request.x + 0.85 * request.width, y }));
  const down = [view.top, call.y].map(y => ({ x: call.x + call.width / 2, y }));
  const reply = { text: result, x: down[0].x, y: gapY, bad: failed };

  return html`
    <g data-backdrop=${step}>
      <rect class="thing" ...${call} rx="8" />
      <rect class="thing" ...${request} rx="8" ...${thing("request")} />
      <text x=${call.x} y=${call.y - 5} class="strong large">Go</text>
      <text x=${request.x} y=${call.y - 5} class="strong large">HTTP</text>
      ${code.map(
        (line, i) => html`<text x=${codeX(i)} y=${lineY(i) + 5} class="mono">${line}</text>`,
      )}
      ${parts.map(drawPart)}
      <${Arrow} points=${up} ...${moving("up", { grows: "up", turn: 1 })} />
      <${Arrow} points=${down} reply ...${moving("down", { grows: "down", turn: 3 })} />
      <${Tag} ...${reply} ...${moving("result", { from: [down[0]], turn: 3 })} />
    </g>
  `;
}

function layout(lineCount, { wide, width, height, top }) {
  const y = top + 0.26 * (height - top);
  const box = { y, height: height - y - 2 };
  return {
    call: { ...box, x: 1, width: (wide ? 0.4 : 0.5) * width },
    request: { ...box, x: 0.6 * width, width: 0.4 * width - 1 },
    padding: wide ? 24 : 7,
    gapY: (top + y) / 2 - 6,
    lineY: i => y + ((i + 0.6) * box.height) / (lineCount + 0.2),
  };
}
