// Rows of pages, to scale: one for each frame up to this one. The state is pageStrip in ch06-storage/demo/size_picture.go.

import { html } from "../vendor/preact-htm.js";
import { pressable } from "../draw.js";

export function Drawing({ state, frames, step, width, height, say, go }) {
  const wide = width >= 600, top = wide ? 34 : 24, down = Math.min((height - top) / frames.length, 96);
  const left = wide ? 170 : 6, right = width - (wide ? 215 : 6), tall = wide ? Math.min(down - 18, 48) : Math.min(down - 21, 28);
  const scale = (right - left) / Math.max(...frames.map(f => f.state.pages)), rest = state.free ? "gone" : "value";
  const key = (x, look, word) => html`<g class="${look} t0"><rect x=${x} y="3" width="22" height="13" /></g><text x=${x + 29} y="15" class="soft">${say(word)}</text>`;

  return html`${key(left, "committed", "ink")}${key(left + 160, rest, "rest")}
    ${frames.map(({ state: strip }, i) => {
      const y = wide ? (down - tall) / 2 : 18, line = wide ? down / 2 + 5 : 14;
      return html`<g transform="translate(0 ${top + i * down})" data-strip=${i} ...${pressable(undefined, () => go(i))}>
        <rect class=${i === step ? "marked" : "reach"} width=${width} height=${down} rx="6" />
        <text x=${wide ? 10 : left} y=${line} class=${i > step ? "faint" : "strong"}>${strip.label}</text>
        ${i <= step && html`<text x=${width - (wide ? 10 : 6)} y=${line} class="end">${strip.note}</text>
          <g class="value"><rect x=${left} y=${y} width=${strip.pages * scale} height=${tall} /></g>
          ${strip.free && html`<g class="gone"><rect x=${left} y=${y} width=${strip.pages * scale} height=${tall} /></g>`}
          <path d=${(strip.ink ?? []).map(([from, to]) => `M${left + from * scale} ${y}h${Math.max((to - from) * scale, .6)}v${tall}H${left + from * scale}z`).join("")} />`}</g>`;
    })}`;
}
