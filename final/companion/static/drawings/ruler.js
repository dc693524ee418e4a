// One node along the indexes of its log: unstable above Storage, and below them the Ready that it has handed out. The state is
// Ruler in ch03-etcdraft/demo/script/ruler_picture.go.
//
// A cue marks any of: applied, committed, offset, hardstate, snapshot, mustsync, "unstable 3", "storage 3", or a part of the
// Ready, such as save. Commas divide them.

import { html } from "../vendor/preact-htm.js";
import { Cross, Part, fit, hue } from "../draw.js";

export function Drawing({ state, frames, width, height, mark, say }) {
  const wide = width >= 600, left = wide ? 124 : 64, all = frames.map(f => f.state), runs = all.some(s => s.node), hasState = wide && state.saved;
  const first = Math.min(...all.map(s => s.storage[0][0])); // each index keeps its column
  const last = Math.max(...all.flatMap(s => [s.offset ?? 0, s.storage.at(-1)[0]]));
  const indexes = Array.from({ length: last - first + 1 }, (_, i) => first + i);
  const pitch = Math.min(136, (width - left - (hasState ? 230 : 0)) / indexes.length), x = index => left + (index - first) * pitch, end = x(last + 1);
  const unit = Math.min(height / 380, 1.15), tall = wide ? 40 : 30, gap = wide ? 6 : 3;
  const y = wide ? { axis: 48, upper: 72 * unit, storage: 150 * unit, ready: 260 * unit } : { axis: 38, upper: 48, storage: 86, ready: height - 84 };
  const marks = mark?.split(", ") ?? [state.ready?.[state.done - 1]?.name], is = thing => marks.includes(thing);
  const dummy = state.storage[0][0], stored = state.storage.at(-1)[0];

  const box = (row, [index, term, text], place, look, top) => html`<g transform="translate(${x(index) + gap} ${top})" data-entry="${row} ${index}">
    ${is(`${row} ${index}`) && html`<rect class="marked" x="-5" y="-5" width=${pitch - 2 * gap + 10} height=${tall + 10} rx="8" />`}
    <g class="${look} ${hue(term)}"><rect width=${pitch - 2 * gap} height=${tall} rx="5" />
      <text x=${wide ? 8 : pitch / 2 - gap} y=${tall / 2 + 5} class="strong ${wide ? "" : "mid"}">t${term}</text>
      ${wide && (look !== "gone" || pitch > 92) && html`<text x=${pitch - 2 * gap - 8} y=${tall / 2 + 5} class="end mono">${pitch > 92 && !["", "dummy", "conf"].includes(text) ? `"${text}"` : text}</text>`}</g>
    ${state.broken === `${row} ${index}` && html`<rect class="broken" x="-3" y="-3" width=${pitch - 2 * gap + 6} height=${tall + 6} rx="7" />
      <${Cross} x=${pitch - 2 * gap - 6} y=${tall + 14} r=${5} />`}
    ${(wide || look === "gone") && html`<text x=${pitch / 2 - gap} y=${tall + 18} class="mid axis">${look === "gone" && pitch <= 92 ? "dummy" : place}</text>`}</g>`;
  const below = (index, line, text, look) => html`<text x=${Math.min(x(index) + pitch / 2, width - 3.6 * text.length)} y=${y.storage + tall + 20 + 17 * line} class="mid ${look}">${text}</text>`;
  const isCommitted = index => state.node && index <= state.committed && index < (state.offset ?? Infinity);

  return html`
    ${wide ? html`<${Part} y=${y.axis - 10} name=${say("index")} />${state.node && html`<text y=${y.axis - 30} class="faint">${say("of", state.node)}</text>`}
        <${Part} y=${y.upper + 16} name=${runs ? "unstable" : say("snapshot")} note=${runs && say("memory")} />
        <${Part} y=${y.storage + 16} name="Storage" note=${say("saved")} />`
      : html`<text y=${y.upper + 20} class="soft">${runs ? "unstable" : say("snapshot")}</text><text y=${y.storage + 20} class="soft">Storage</text>`}
    <path class="thin" d="M${left} ${y.axis}H${end}${[...indexes, last + 1].map(i => `M${x(i)} ${y.axis}v-6`).join("")}" />
    ${indexes.map(i => html`<text x=${x(i) + pitch / 2} y=${y.axis - 8} class="mid strong">${i}</text>`)}
    ${state.node && html`<${Marks} applied=${x(state.applied + 1)} committed=${x(state.committed + 1)} y=${y.axis} ...${{ state, left, width, is }} />`}

    ${state.offset && html`<path class="thin" d="M${x(state.offset)} ${y.upper - 6}V${y.storage + tall + 6}" />
      <${Label} x=${x(state.offset) - 8} y=${y.upper + tall / 2 + 5} text="offset ${state.offset} ›" marked=${is("offset")} end />`}
    ${state.unstable?.map((e, i) => box("unstable", e, `entries[${i}]`, "memory", y.upper))}
    ${runs && !state.node && html`<g class="gone"><rect x=${left + gap} y=${y.upper} width=${(hasState ? width : end) - left - 2 * gap} height=${tall} rx="5" />
      <text x=${left + 16} y=${y.upper + tall / 2 + 5}>${say("down")}</text></g><${Cross} x=${(hasState ? width : end) - 28} y=${y.upper + tall / 2} r=${6} />`}
    ${state.snapshot && html`<rect class=${is("snapshot") ? "marked" : "record"} x=${x(1) + gap} y=${y.upper} width=${state.snapshot * pitch - 2 * gap} height=${tall} rx="5" />
      <text x=${x(1) + 16} y=${y.upper + tall / 2 + 5}>${say("upTo", state.snapshot)}</text>`}
    ${state.storage.map((e, i) => i === 0 ? box("storage", [e[0], e[1], "dummy"], "ents[0]", "gone", y.storage)
      : box("storage", e, `ents[${i}]`, isCommitted(e[0]) ? "committed" : "disk", y.storage))}
    ${!runs && (state.terms ? Object.entries(state.terms).map(([i, term], n) => below(+i, wide ? 1 : 1 + n, `Term(${i}): ${term}`, "soft"))
      : [below(dummy + 1, 1, `FirstIndex ${dummy + 1}`, "soft"), below(stored, wide && stored !== dummy + 1 ? 1 : 2, `LastIndex ${stored}`, "soft")])}

    ${hasState && [[state.hardState, y.upper, "memory"], [state.saved, y.storage, "disk"]].map(([text, top, look]) => text && html`<g transform="translate(${width - 216} ${top})">
      ${is("hardstate") && html`<rect class="marked" x="-5" y="-5" width="220" height=${tall + 10} rx="8" />`}
      <g class="${look} t0"><rect width="210" height=${tall} rx="5" /><text x="105" y=${tall / 2 + 5} class="mid mono">${text}</text></g>
      <text x="105" y=${tall + 18} class="mid axis">${look === "memory" ? say("inRaft") : "HardState"}</text></g>`)}

    ${(state.ready || runs) && html`<g transform="translate(0 ${y.ready})"><${wide ? Ready : ShortReady} ...${{ state, left, width, is, say }} /></g>`}`;
}

const Label = ({ x, y, text, marked, end }) => html`
  ${marked && html`<rect class="marked" x=${x - 5 - (end ? 7.8 * text.length : 0)} y=${y - 15} width=${7.8 * text.length + 10} height="21" rx="5" />`}
  <text x=${x} y=${y} class="strong ${end ? "end" : ""}">${text}</text>`;

// Marks draws applied and committed at the end of their entries. Their labels point away from each other; near the edge, one is shorter.
function Marks({ state, applied, committed, y, left, width, is }) {
  const tight = committed + 8 > width - 100, right = Math.min(committed + 8, width - 70), top = right > committed ? y - 36 : y - 20;
  return html`<path class="drawn" d="M${left} ${y}H${applied}V${top}" /><path class="commit" d="M${committed} ${y + 4}V${top}" />
    <${Label} x=${Math.min(applied - 8, right - 16)} y=${y - 28} text="applied ${state.applied}" marked=${is("applied")} end />
    <${Label} x=${right} y=${y - 28} text="${tight ? "commit" : "‹ committed"} ${state.committed}" marked=${is("committed")} />`;
}

const title = (part, i, state, say) => `${i < (state.done ?? 0) ? "✓" : i + 1} ${part.name === "advance" ? "Advance" : say(part.name)}`;

// Ready draws the parts in their order. Those that are done have a tick.
function Ready({ state, left, width, is, say }) {
  const room = width - left - 6, shares = [.3, .3, .26, .14], tall = 106;
  if (state.ready?.[0].name === "now") shares.splice(0, 3, .27, .3, .29);
  const from = i => left + 6 + room * shares.slice(0, i).reduce((a, b) => a + b, 0);
  return html`<${Part} y=${20} name="Ready" rule=${-14} width=${width} />
    ${!state.ready ? html`<text x=${left + 6} y="20" class="faint">${say("none")}</text>` : html`
      ${is("mustsync") && html`<rect class="marked" x="-5" y="25" width="112" height="21" rx="5" />`}
      <text y="40" class="faint">MustSync ${String(!!state.mustSync)}</text>
      ${state.ready.map((part, i) => {
        const across = room * shares[i] - (i < 3 ? 18 : 0);
        return html`<g transform="translate(${from(i)})" data-part=${part.name}>
          <rect class=${state.broken === part.name ? "broken" : is(part.name) ? "marked" : i < state.done ? "record" : "thin"} width=${across} height=${tall} rx="6" />
          ${i < 3 && html`<path class="drawn" d="M${across + 7} ${tall / 2 - 5}l5 5l-5 5" />`}
          ${state.broken === part.name && html`<${Cross} x=${across - 15} y=${15} r=${5} />`}
          <text x="10" y="20" class="strong">${title(part, i, state, say)}</text>
          ${part.fields?.map(([name, value], n) => html`<text x="10" y=${41 + 37 * n} class="soft">${name}</text>
            <text x="10" y=${58 + 37 * n}>${fit(value, across * 1.08 - 8)}</text>`) ?? (i < 3 && html`<text x="10" y="41" class="soft">${say("nothing")}</text>`)}
        </g>`;
      })}`}`;
}

// ShortReady has a line for each part. That of apply is mostly digits, of which more fit.
function ShortReady({ state, width, is, say }) {
  return html`<path class="grid" d="M0 -4H${width}" />
    ${state.ready?.map((part, i) => html`<g transform="translate(0 ${21 * i})" data-part=${part.name}>
      ${(is(part.name) || state.broken === part.name) && html`<rect class=${state.broken === part.name ? "broken" : "marked"} x="-4" width=${width + 8} height="21" rx="5" />`}
      <text y="15" class="strong">${title(part, i, state, say)}</text>
      <text x="122" y="15">${fit(part.fields?.map(field => part.name === "advance" ? field.join(" ") : field[1]).join(", ") ?? "", width - (part.name === "apply" ? 88 : 110))}</text>
    </g>`) ?? html`<text y="15" class="faint">Ready: ${say("none")}</text>`}`;
}
