// The hops of one request in their order, each in the row of its goroutine. The state is Way in
// ch01-intro/support/trace/trail/way.go. A mark names steps, such as "proposed applied"; without one the last hop is yellow.

import { html } from "../vendor/preact-htm.js";
import { Cross, Handle, Part, fit, hue } from "../draw.js";
import * as Server from "../server.js";

// The rows in their order, with the function that each goroutine runs.
const goroutines = { client: "clientv3", call: "EtcdServer", reads: "readers", node: "node.run", loop: "raftNode.run", disk: "raftNode.save", apply: "applyLoop" };
const looks = { appended: "memory", saved: "disk", committed: "committed" }; // how certain the entry is
const waits = { proposed: "waits", waiting: "round" };

export function Drawing({ state, frames, step, width, height, mark, say, go }) {
  const { hops, at } = state, wide = width >= 600, left = wide ? 94 : 78, top = 32, bottom = height - (wide ? 36 : 0);
  const rows = Object.keys(goroutines).filter(row => row === "disk" && state.term || frames.some(f => f.state.hops.some(h => h.row === row)));
  const line = Math.min(72, (bottom - top) / rows.length), y = row => top + (rows.indexOf(row) + .5) * line, roomy = wide && line >= 42;

  // A phone has room for the hops around the handle.
  const count = Math.min(Math.max(...frames.map(f => f.state.hops.length)), Math.floor((width - left) / 50));
  const first = Math.max(0, Math.min(at - count + 2, hops.length - count)), pitch = (width - left) / count, x = i => left + (i - first + .5) * pitch;
  const box = { width: Math.min(pitch - 1, 72), height: Math.min(26, line - 6) }, place = i => ({ x: x(i), y: y(hops[i].row) });
  const shown = hops.map((_, i) => i).slice(first, first + count), end = top + rows.length * line;
  const isMarked = i => mark ? mark.split(" ").includes(hops[i].step) : i === at && !state.response;
  const stops = frames.flatMap((f, i) => f.state.request === state.request ? { step: i, x: x(f.state.at + .5) } : []);

  // A call waits from one of its hops to its next, or up to the handle.
  const wait = (from, row = hops[from].row) => {
    const next = hops.findIndex((h, i) => i > from && h.row === row), x1 = Math.max(left, x(from) + box.width / 2 + 4);
    const x2 = Math.min(width, next <= at ? x(next - 1) - 4 : x(at + .5)), text = waits[hops[from].step];
    return next > from + 1 && x2 > x1 && html`<path class="ahead" d="M${x1} ${y(row)}H${x2}" />
      ${text && x2 - x1 > (text === "waits" ? 250 : 124) && html`<text x=${x1 + 8} y=${y(row) + 4.5} class="soft clear">${say(text)}</text>`}`;
  };

  return html`<g class=${hue(state.term)}>
    ${(wide || stops.length < 2) && html`<text y="19" class="mono strong">${state.request}</text>`}
    ${rows.map(row => html`<${Part} y=${y(row) + (roomy ? -3 : 4.5)} name=${say(row)} note=${roomy && goroutines[row]} rule=${y(row) - line / 2} width=${width} />`)}
    ${wide && html`<${Caption} ...${{ state, left, width, say }} y=${end} />`}
    ${hops.slice(0, at + 1).map((h, i) => ["client", "call"].includes(h.row) && wait(i))}
    ${shown.map(i => i > 0 && i <= at && html`<${Link} from=${{ ...place(i - 1), x: Math.max(left - 4, x(i - 1)) }} to=${place(i)} box=${box} cut=${i === first} />`)}
    ${shown.map(i => html`<${Hop} hop=${hops[i]} ...${place(i)} box=${box} label=${say(hops[i].step)} happened=${i <= at} marked=${isMarked(i)}
      side=${roomy && (hops[i + 1] && y(hops[i + 1].row) < y(hops[i].row) ? 1 : -1)} />`)}
    ${shown.map(i => wide && i <= at && hops[i].step === "appended" && html`<text x=${x(i) + box.width / 2 + 10} y=${y(hops[i].row) + 4.5} class="soft clear">${say("carries")}</text>`)}
    ${stops.length > 1 && html`<${Handle} x=${Math.min(x(at + .5), width - 1)} y=${14} bottom=${end} label=${say("now")} ...${{ stops, width, step, go }} />`}</g>`;
}

// Hop has its value on the side on which no arrow leaves: -1 is above.
function Hop({ hop, x, y, box, label, happened, marked, side }) {
  const rect = (look, more = 0) => html`<rect class=${look} x=${-box.width / 2 - more} y=${-box.height / 2 - more} width=${box.width + 2 * more} height=${box.height + 2 * more} rx=${5 + more} />`;
  const broken = happened && hop.broken, look = happened && !broken && looks[hop.step];
  return html`<g transform="translate(${x} ${y})" data-step=${hop.step}>
    ${marked && look && rect("marked", 4)}
    <g class=${look || ""}>${rect(look ? "" : broken ? "broken" : marked ? "marked" : happened ? "record" : "slot")}
      <text y="4.5" class="mid ${broken ? "bad" : happened ? "" : "faint"}">${label}</text></g>
    ${broken && html`<${Cross} x=${box.width / 2 - 2} y=${-box.height / 2} />`}
    ${happened && side && hop.value && html`<text y=${4.5 + side * (box.height / 2 + 11)} class="mid strong clear ${broken ? "bad" : ""}">${hop.value}</text>`}
  </g>`;
}

// Link leads to another goroutine: down with the request, up with its result. It is cut if it begins outside the picture.
function Link({ from, to, box, cut }) {
  const down = Math.sign(to.y - from.y), tip = to.x - box.width / 2 - 2;
  if (!down || cut) return !cut && html`<path class="thin" d="M${from.x + box.width / 2} ${to.y}H${tip + 2}" />`;
  return html`<path class="message" d="M${from.x} ${from.y + down * box.height / 2}V${to.y - down * 8}q0 ${down * 8} 8 ${down * 8}H${tip - 8}" />
    <path class="head ${down < 0 ? "reply" : ""}" d="M${tip} ${to.y}l-8 -3.6v7.2z" />`;
}

// Caption has the response, or leads to the line of the last hop.
function Caption({ state: { code, response }, left, y, width, say }) {
  return (code || response) && html`<${Part} y=${y + 24} name=${say(code ? "code" : "response")} rule=${y} width=${width} />
    ${response ? html`<text x=${left} y=${y + 24} class="mono">${fit(response, width - left - 30)}</text>`
      : html`<a href=${Server.linkTo(`${Server.top}${code.file}#L${code.line}`)}><text x=${left} y=${y + 24} class="mono" text-decoration="underline">${code.function}</text></a>
        ${width - left > 8 * (code.function + code.file).length + 16 && html`<text x=${width} y=${y + 24} class="end mono faint">${code.file}</text>`}`}`;
}
