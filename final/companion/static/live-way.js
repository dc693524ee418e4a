// The way of a request, as a waterfall. Each hop leads to its line of code, and to the walk that explains it.

import { html } from "./vendor/preact-htm.js";
import { hue, pressable, Sized } from "./draw.js";
import { hasSources, say, Walk, walkAt } from "./live-parts.js";
import * as Server from "./server.js";

export function Way({ way, hop, sending, onHop, onStep }) {
  return html`<figure class="followed">
    <h2>${way?.index ? say("wayOfEntry", way.index) : say("way")} <code>${way?.typed}</code>
      ${way?.untraced && html`<span>${say("untraced", way.untraced.join(", "))}</span>`}</h2>
    ${way ? html`
      <${Sized} class="room" style=${{ minHeight: top + way.rows.length * leastPitch + "px" }}>${(width, height) => html`<${Waterfall} ...${{ way, hop, width, height, onHop }} />`}<//>
      <${Caption} hop=${way.hops[hop]} onStep=${onStep} />`
    : html`<p class="empty">${sending ? say("sending") : html`${say("noWay")}<br />${say("requests")}`}</p>`}
  </figure>`;
}

const Caption = ({ hop, onStep }) => html`<figcaption>
  <button class="round" aria-label=${say("previous")} onclick=${() => onStep(-1)}>←</button>
  <button class="round" aria-label=${say("next")} onclick=${() => onStep(1)}>→</button>
  <p aria-live="polite"><b>${hop.ms.toFixed(2)} ms</b> ${hop.meaning}${" "}
    <span><a href=${hasSources ? Server.linkTo(`${Server.top}${hop.file}#L${hop.line}`) : undefined}><code>${hop.file.split("/").slice(-2).join("/")}:${hop.line}</code></a>
    <${Walk} id=${hop.walk} /></span></p>
</figcaption>`;

const top = 24, leastPitch = 22; // pixels

function Waterfall({ way, hop, width, height, onHop }) {
  const pitch = Math.min(38, (height - top) / way.rows.length), bottom = top + way.rows.length * pitch;
  const hasNotes = width > 600, left = hasNotes ? 156 : 100, right = width - (hasNotes ? 184 : 24), total = way.hops.at(-1).ms || 1;
  const x = ms => left + ms / total * (right - left), y = row => top + (row + .5) * pitch;
  const at = way.hops.map(h => ({ x: x(h.ms), y: y(h.row), ms: h.ms }));
  const commit = way.hops.findIndex(h => h.step === "committed"), appended = at[way.links.find(link => link.kind === "request")?.from] ?? at[commit];
  const took = row => { // the client's whole time, and that of a write whose bar is too short to tell it
    const { from, to } = way.links.find(link => way.hops[link.to].row === row && (row === 0 || link.kind === "disk")) ?? {};
    return to && (row === 0 || at[to].x - at[from].x <= 76) ? ` (${(at[to].ms - at[from].ms).toFixed(2)} ms)` : "";
  };
  // A note stands after the last hop of its row, and after a reply that would run through it.
  const replies = way.links.filter(link => link.kind === "reply").map(link => ({ from: at[link.from], to: at[link.to] }));
  const endOf = row => replies.reduce((end, { from, to }) => from.y === y(row) || from.y > y(row) && y(row) > to.y && to.x < end + 110 ? Math.max(end, to.x - 6) : end,
    at[way.hops.findLastIndex(h => h.row === row)].x);
  return html`<svg class="picture ${hue(way.term)}" width=${width} height=${bottom} role="group" aria-label=${say("way")}>
    ${ticks(total, (right - left) / 70).map((ms, i, all) => html`<path class="grid" d="M${x(ms)} 20V${bottom}" />
      <text x=${x(ms)} y="14" class="mid axis">${ms}${i === all.length - 1 && " ms"}</text>`)}
    ${way.rows.map((row, i) => html`<${Label} row=${row} above=${way.rows[i - 1]} y=${y(i)} pitch=${pitch} width=${width} walk=${hasNotes && walkAt(row.walk)} />`)}
    ${way.links.map(link => html`<${Link} kind=${link.kind} from=${at[link.from]} to=${at[link.to]} />`)}
    ${hasNotes && way.rows.map((row, i) => html`<text x=${endOf(i) + 14} y=${y(i) + 4.5} class="soft clear">${row.note}${took(i)}</text>`)}
    ${hasNotes && commit >= 0 && at[commit].x - appended.x > 210 && html`<text x=${appended.x + 12} y=${appended.y + 4.5} class="soft clear">${say("appends")}</text>`}
    <circle class="marked" cx=${at[hop].x} cy=${at[hop].y} r="10" />
    ${way.hops.map((h, i) => html`<g transform="translate(${at[i].x} ${at[i].y})" data-step=${h.step} ...${pressable(h.meaning, () => onHop(i))}>
      <title>${h.meaning}</title><circle r="7" class="reach" />
      ${h.step === "committed" ? html`<g class="committed"><rect x="-5" y="-5" width="10" height="10" rx="2" /></g>` : h.step === "appended" ? html`<g class="memory"><rect x="-7" y="-7" width="14" height="14" rx="3" /></g>` : html`<path class=${h.step === "stored" ? "drawn" : "thin"} d="M0 -5v10" />`}
    </g>`)}
  </svg>`;
}

// ticks returns round numbers from 0 to total, at most about so many.
function ticks(total, most) {
  const power = 10 ** Math.floor(Math.log10(total / most)), step = [1, 2, 5, 10].map(n => n * power).find(n => total / n <= most);
  return Array.from({ length: Math.floor(total / step) + 1 }, (_, i) => +(i * step).toPrecision(3));
}

// A member is named in its first row.
const Label = ({ row, above, y, pitch, width, walk }) => html`
  ${row.member !== above?.member && html`<text y=${y + 4.5} class="strong">${row.layer ? row.member : say("client")}</text>
    ${above && html`<path class="grid" d="M0 ${y - pitch / 2}H${width}" />`}`}
  <text x="34" y=${y + 4.5} class="soft">${row.layer}</text>
  ${walk && html`<a href=${walk.href}><title>${walk.title}</title><text x="86" y=${y + 4.5} class="axis">§${walk.id}</text></a>`}`;

function Link({ kind, from, to }) {
  const length = to.x - from.x, bend = Math.max(0, Math.min(16, length - 12)), down = Math.sign(to.y - from.y);
  switch (kind) {
    case "wait":
      return html`<path class="drawn" d="M${from.x} ${from.y}H${to.x}" />`;
    case "disk":
      return html`<g class="disk"><rect x=${from.x} y=${from.y - 9} width=${length} height="18" rx="3" /></g>
        ${length > 76 && html`<text x=${from.x + 12} y=${from.y + 4.5}>${(to.ms - from.ms).toFixed(2)} ms</text>`}`;
    case "request":
      return html`<path class="message" d="M${from.x} ${from.y}V${to.y - down * bend}q0 ${down * bend} ${bend} ${down * bend}H${to.x}" />
        <path class="head" d="M${to.x - 4} ${to.y}l-8 -3.6v7.2z" />`;
    case "reply":
      return html`<path class="message" d="M${from.x} ${from.y}H${to.x - bend}q${bend} 0 ${bend} ${down * bend}V${to.y - down * 18}" />
        <path class="head reply" d="M${to.x} ${to.y - down * 11}l-3.6 ${-down * 8}h7.2z" />`;
  }
}
