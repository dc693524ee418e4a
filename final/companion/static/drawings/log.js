// The records of a segment, the bytes of one of them, and what a restart does. The state is logFrame in
// ch05-wal-snap/demo/log_picture.go. A mark is the offset of a record, and perhaps one of its fields: "64 checksum"; or "torn".

import { html, useState } from "../vendor/preact-htm.js";
import { Cross, Handle, Part, hue, pressable, widthOf } from "../draw.js";

const longest = 64, spare = 28; // bytes: a longer batch is drawn with a break; the zeros after the last record
const head = 3; // records with which a log begins; a phone leaves them out while it shows a Save
const hueOf = text => hue(+text.split("/t").slice(1).at(-1));
const pairs = hex => hex.match(/../g);

export function Drawing({ state, frames, step, width, height, mark, say, go }) {
  const [clicked, click] = useState(), wide = width >= 640, roomy = wide && height >= 350, saving = "written" in state, left = wide ? 116 : saving ? 60 : 0;
  const shown = (all = []) => saving && !wide ? all.slice(head) : all;
  const records = shown(state.records ?? frames[0].state.records), [markedAt, markedField] = mark ? mark.split(" ") : [];
  const upTo = (all, byte) => all.reduce((sum, r) => sum + Math.max(0, Math.min(byte - r.at, r.size, longest)), 0);
  const scale = (width - left) / (Math.max(...frames.map(f => upTo(shown(f.state.records), Infinity))) + (saving ? 0 : spare)), x = byte => left + upTo(records, byte) * scale;
  const chosen = state.damage ? records.findLast(r => r.at <= (state.at ?? 0))
    : records.find(r => clicked?.step === step && r.at === clicked.at) ?? records.find(r => r.at === +markedAt) ?? records.at(-1);

  const unit = Math.min(height / 390, 1.15), pitch = roomy ? 50 * unit : wide ? 40 : 34, tall = saving ? (wide ? 34 : 24) : 42;
  const top = saving ? (wide ? 12 : 8) : 42, bottom = top + tall + (saving ? 2 * pitch : 0), end = x(Infinity);
  const y = roomy ? { bytes: bottom + 56 * unit, torn: bottom + 172 * unit, restart: (saving ? 320 : 352) * unit } : { torn: bottom + 34, restart: saving ? bottom + (wide ? 38 : 30) : 204 };
  const laneOf = r => !saving ? 0 : r.at < state.read ? 2 : r.at < state.written ? 1 : 0;
  const lookOf = r => r.at >= state.zeros ? "gone" : r.at >= state.read && (saving || r === chosen && state.damage === "cut") ? "memory" : r.at < state.read && r.text.includes("/") ? "disk" : "";
  const stops = frames.flatMap((f, i) => f.name.startsWith(state.damage + " ") ? { step: i, x: x(f.state.at ?? 0) } : []);
  const place = x(state.at ?? 0) + (state.damage === "flip" ? scale / 2 : 0), isUnreadable = r => r.at === state.read && state.restart.reason && r.at < state.zeros;

  return html`
    ${roomy && html`<path class="thin" d="M${x(chosen.at)} ${top + laneOf(chosen) * pitch + tall}V${bottom + 22}L${left} ${y.bytes - 4}
      M${x(chosen.at + chosen.bytes.length / 2) - 2} ${top + laneOf(chosen) * pitch + tall}V${bottom + 22}L${left + bytePitch(chosen, width - left) * chosen.bytes.length / 2} ${y.bytes - 4}" />`}
    ${saving ? [["buffer", "process"], ["written", "cache"], ["synced", "disk"]].map(([name, note], i) => html`
        <path class="ahead" d="M${left} ${top + i * pitch + tall / 2}H${width}" /><${Part} y=${top + i * pitch + (wide ? 13 : 17)} name=${say(name)} note=${wide && say(note)} />`)
      : html`${wide && html`<${Part} y=${top + 16} name="0-0.wal" note=${say("scale")} />`}
        <g class="gone"><rect x=${end} y=${top} width=${width - end} height=${tall} rx="4" />
          ${wide && html`<text x=${(end + width) / 2} y=${top + 26} class="mid">${say("zeros")}</text>`}</g>`}
    ${records.map(r => html`<g transform="translate(${x(r.at)} ${top + laneOf(r) * pitch})" data-record=${r.at} ...${pressable(r.text, !state.damage && (() => click({ step, at: r.at })))}>
        <${Record} record=${r} width=${x(r.at + r.size) - x(r.at) - 2} height=${tall} look=${lookOf(r)} unread=${r.at >= state.read} marked=${r.at === +markedAt} />
        ${isUnreadable(r) && html`<rect class="broken" width=${x(r.at + r.size) - x(r.at) - 2} height=${tall} rx="4" />`}</g>
      ${(wide || r === chosen && !saving) && html`<text x=${Math.min(x(r.at), width - 32)} y=${bottom + 16} class=${r === chosen ? "strong clear" : "axis clear"}>${r.at}</text>`}`)}

    ${roomy && html`<${Part} y=${y.bytes + 14} name=${say("record")} note=${say("offset", chosen.at)} />
      <g transform="translate(${left} ${y.bytes})"><${Bytes} record=${chosen} now=${state.bytes} width=${width - left} marked=${markedField} say=${say} /></g>`}
    ${state.damage && html`${wide && html`<${Part} y=${y.torn + 4} name=${say("error")} rule=${y.torn - 20} width=${width} />
        ${state.conditions && html`<${Part} y=${y.torn + 36} name=${say("torn")} note=${say("all")} />`}`}
      <g transform="translate(${left} ${y.torn})"><${Conditions} width=${width - left} marked=${mark === "torn"} ...${{ state, wide, say }} /></g>`}
    ${wide ? html`<${Part} y=${y.restart + 4} name=${say("restart")} rule=${y.restart - 26} width=${width} />` : html`<path class="grid" d="M0 ${y.restart - 18}H${width}" />`}
    ${saving ? [["killed", state.killed], ["power", state.restart]].map(([name, restart], i) => html`
        <${Restart} x=${wide ? left : 0} y=${y.restart + i * (wide ? 36 : 52)} label=${say(name)} indent=${wide ? 140 : 0} ...${{ restart, wide, say }} />`)
      : html`<${Restart} x=${left} y=${y.restart} restart=${state.restart} ...${{ wide, say }}
        label=${state.allocated ? say("allocated", state.allocated) : say(state.restart.verdict, state.read)} />`}
    ${stops.length > 1 ? html`<${Handle} x=${place} y=${16} label=${say(state.damage, state.at ?? 0)} ...${{ bottom, stops, width, step, go }} />`
      : state.damage && html`<${Cross} x=${place + scale / 2} y=${top - 12} r=${6} />`}`;
}

// A batch has a break in its edges: it is not to scale.
function Record({ record: r, width, height, look, unread, marked }) {
  return html`${marked && html`<rect class="marked" x="-4" y="-5" width=${width + 8} height=${height + 10} rx="7" />`}
    <g class="${look} ${hueOf(r.text)}"><rect class=${look ? "" : unread ? "thin" : "record"} width=${width} height=${height} rx="4" />
      <text x=${width / 2} y=${height / 2 + 5} class="mid ${r.text.includes("/") ? "strong" : "soft"}">${[r.text, r.text.split("(")[0], r.text.replace(/\/t\d| /g, "")].find(text => widthOf(text) <= width + 3)}</text></g>
    ${r.size > longest && [0, height].map(edge => html`<path class="drawn" d="M${width / 2 - 5} ${edge + 4}l4 -8m2 8l4 -8" />`)}`;
}

const bytePitch = (record, width) => Math.min(30, 2 * width / record.bytes.length);

// Bytes draws a record in its fields, which are named after what was saved. Those that differ now are yellow.
function Bytes({ record: r, now, width, marked, say }) {
  const saved = pairs(r.bytes), bytes = pairs(now ?? r.bytes), pitch = bytePitch(r, width), edges = [0, 8, ...r.ends, saved.length];
  const changed = saved.flatMap((byte, i) => byte === bytes[i] ? [] : i), should = saved.slice(changed[0], changed.at(-1) + 1);
  const fields = [["length", r.ends[2] - 8], ["type"], ["checksum", r.crc], ["data"], ["padding"]]
    .map(([name, value], i) => ({ name, value, from: edges[i], to: edges[i + 1] })).filter(f => f.to > f.from);
  const label = f => changed.some(i => i >= f.from && i < f.to) || f.name === "checksum" && f.to - f.from < 4 ? say(f.name, " ").trim() : f.name === "data" && r.data || say(f.name, f.value);
  return html`
    ${fields.map(f => html`<rect class=${f.name === marked ? "marked" : "record"} x=${f.from * pitch} width=${(f.to - f.from) * pitch - 2} height="32" rx="4" />
      <text x=${(f.from + f.to) / 2 * pitch} y="50" class="mid soft">${widthOf(label(f)) < (f.to - f.from) * pitch + 18 && label(f)}</text>`)}
    ${r.text !== "crc" && html`<text x=${(edges[2] + edges[3]) / 2 * pitch} y="65" class="mid soft">${say("chain")}</text>`}
    ${changed.map(i => html`<rect class="marked" x=${i * pitch} width=${pitch - 2} height="32" rx="4" />`)}
    ${bytes.map((byte, i) => html`<text x=${(i + .5) * pitch - 1} y="21" class="mid mono ${changed.includes(i) ? "strong" : ""}">${byte}</text>`)}
    ${changed.length > 0 && html`<text x=${(changed[0] < 12 ? changed[0] : changed.at(-1) + 1) * pitch} y="81" class="strong ${changed[0] < 12 ? "" : "end"}">
      ${say("was", should.slice(0, 8).join(" ") + (should.length > 8 ? " …" : ""))}</text>`}`;
}

// Conditions draws the error of the package, and below it T1 to T3 of isTornEntry if they were asked.
function Conditions({ state: { conditions, restart }, width, wide, marked, say }) {
  return html`${wide && html`<text y="4" class=${restart.reason ? "bad" : "faint"}>${restart.reason?.slice(0, width / 6.4) ?? say("none")}</text>`}
    ${conditions?.map((holds, i) => html`<g transform="translate(${wide ? i * width / 3 : 4} ${wide ? 32 : i * 24})" data-holds=${holds}>
      ${marked && html`<rect class="marked" x="-4" y="-12" width=${wide ? width / 3 - 12 : 240} height="23" rx="5" />`}
      ${holds ? html`<path class="drawn" d="M2 0l4 4 8 -10" />` : html`<${Cross} x=${8} y=${0} />`}
      <text x="22" y="4" class="strong ${holds ? "" : "bad"}">${say(`T${i + 1} ${holds}`)}</text></g>`)}`;
}

function Restart({ x, y, label, indent = widthOf(label) + 14, restart: { verdict, entries = [], state, lost }, wide, say }) {
  if (verdict === "refuses") return html`<${Cross} x=${x + 8} y=${y} /><text x=${x + 22} y=${y + 4} class="strong bad">${label}</text>`;
  const pitch = widthOf(entries[0] ?? say("nothing")) + 22, end = indent + Math.max(1, entries.length) * pitch + 8, after = !state ? end : wide ? indent + 320 : 320;
  const below = indent ? 0 : 22; // the label
  return html`<g transform="translate(${x} ${y})" data-verdict=${verdict}><text y="4" class=${state ? "" : "strong"}>${label}</text>
    ${entries.map((text, i) => html`<g class="disk ${hueOf(text)}" transform="translate(${indent + i * pitch} ${below})">
      <rect y="-13" width=${pitch - 6} height="26" rx="4" /><text x=${pitch / 2 - 3} y="5" class="mid strong">${text}</text></g>`)}
    ${!entries.length && html`<text x=${indent} y=${below + 4} class="faint">${say("nothing")}</text>`}
    <text x=${indent + 124} y=${below + 4} class="soft">${state}</text>
    ${lost && html`<${Cross} x=${after + 6} y=${below} /><text x=${after + 18} y="4" class="strong bad">${(wide || !state) && say("lost")}</text>`}</g>`;
}
