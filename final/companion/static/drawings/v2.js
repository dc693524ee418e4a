// The v2 store: its tree, the watchers at their paths, and the ring of events. The state is v2Frame in ch06-storage/demo/v2_picture.go.
// A mark names places, such as "/app, event 2, C": a path, an event, a watcher, "index" or "response".

import { html } from "../vendor/preact-htm.js";
import { Cross, fit } from "../draw.js";

const ringHeight = 116;

export function Drawing({ state, width, height, mark, say }) {
  const { stores, watchers = [] } = state, wide = width >= 600, left = wide ? 70 : 4, top = wide ? 58 : 40;
  const trees = stores.map(s => rowsOf(s.nodes, watchers)), most = Math.max(...trees.map(rows => rows.length));
  const stacked = stores.length > 1 && most === 1; // the trees are empty, and the rings get the room
  const ring = stores[0].slots && (wide || stacked || height - top - 22 - 19 * most >= 74), tall = wide ? ringHeight : 74;
  const treeHeight = wide && ring ? Math.min(height - top - tall - 14, 230) : height - top - (ring ? tall : 0);
  const pitch = Math.min(wide ? 36 : 26, (treeHeight - 26) / most), each = stacked ? width : (width + 16) / stores.length - 16;
  const spotOf = broken => ({ name, ...box }) => name === broken ? html`<rect class="broken" rx="6" ...${box} /><${Cross} x=${box.x + box.width} y=${box.y} />`
    : mark?.split(", ").includes(name) && html`<rect class="marked" rx="6" ...${box} />`;
  const Spot = spotOf();

  return html`
    <${Spot} name="response" x=${left - 4} y=${wide ? 24 : 17} width=${width - left + 4} height=${wide ? 23 : 20} />
    ${["request", "response"].map((line, i) => state[line] && html`${wide && html`<text y=${16 + 24 * i} class="faint">${say(line)}</text>`}
      <text x=${left} y=${wide ? 16 + 24 * i : 13 + 18 * i} class="${wide ? "mono" : ""} ${i ? state.broken ? "bad" : "" : "strong"}">
        ${fit((i && !wide ? "→ " : "") + state[line], (width - left) * (wide ? .96 : 1.1))}</text>`)}
    ${wide && html`<path class="grid" d="M0 ${top - 6}H${width}" />`}
    ${stores.map((store, i) => {
      const parts = { store, wide, say, width: each, Spot: spotOf(store === stores.at(-1) && state.broken) };
      return stacked ? html`<g transform="translate(0 ${top + i * Math.min(150, (height - top) / 2)})"><${Ring} ...${parts} name=${store.name} /></g>`
        : html`<g transform="translate(${i * (each + 16)} ${top})"><${Tree} ...${{ ...parts, watchers, pitch }} rows=${trees[i]} />
          ${ring && html`<g transform="translate(0 ${treeHeight + (wide ? 10 : 0)})"><${Ring} ...${parts} /></g>`}</g>`;
    })}`;
}

const parentOf = path => path.slice(0, path.lastIndexOf("/")) || "/";
const depthOf = path => path === "/" ? 0 : path.split("/").length - 1;

// rowsOf adds the watched paths that are not in the tree, with their directories.
function rowsOf(nodes, watchers) {
  const rows = [...nodes];
  for (let { path } of watchers) for (; !rows.some(row => row.path === path); path = parentOf(path)) rows.push({ path, absent: true });
  return rows.sort((a, b) => a.path < b.path ? -1 : 1);
}

function Tree({ store, rows, watchers, pitch, width, wide, say, Spot }) {
  const indent = wide ? 24 : 12, end = watchers.length ? wide ? width - 500 : 150 : Math.min(width, 620), numbers = end > 300;
  const middle = path => 26 + (rows.findIndex(row => row.path === path) + .5) * pitch, tall = Math.min(26, pitch - 3);
  const index = say("index", store.index), clock = store.clock !== undefined && say("clock", store.clock), name = store.name ?? (wide && say("tree"));

  return html`
    <${Spot} name="index" x=${-4} y=${0} width=${Math.min(end, 180)} height=${22} />
    <text y="16">${name && html`<tspan class="strong">${name}</tspan>`}
      ${(numbers || !clock) && html`<tspan dx=${name ? 10 : 0} class="soft">${index}</tspan>`}${clock && html`<tspan dx="10" class="strong">${clock}</tspan>`}</text>
    ${numbers && html`<text x=${end - 100} y="16" class="mid axis">created</text><text x=${end - 36} y="16" class="mid axis">modified</text>`}
    ${wide && watchers.length > 0 && html`<text x=${end + 16} y="16" class="soft">${say("hub", store.inHub)}</text>`}
    ${rows.map(row => html`<${Spot} name=${row.path} x=${-4} y=${middle(row.path) - pitch / 2} width=${end + 2} height=${pitch} />`)}
    ${rows.map(row => {
      const x = depthOf(row.path) * indent, y = middle(row.path), here = watchers.filter(w => w.path === row.path), size = Math.min(300, (width - end - (wide ? 30 : 16)) / here.length);
      const label = row.path.split("/").at(-1).replace(/^0{8,}/, wide ? "$&" : "0…0") + (row.dir ? "/" : row.absent ? "" : " = " + (row.value ?? "")), box = 14 + 7.9 * label.length;
      const note = row.absent ? wide && say("absent") : row.expires && (wide || !watchers.length) && say("expires", row.expires);
      return html`<g data-path=${row.path}>
        ${x > 0 && html`<path class=${row.absent ? "ahead" : "thin"} d="M${x - indent + 8} ${middle(parentOf(row.path)) + tall / 2}V${y}H${x}" />`}
        <g class=${row.absent ? "gone" : ""}><rect class=${row.absent ? "" : row.dir ? "thin" : "record"} x=${x} y=${y - tall / 2} width=${box} height=${tall} rx="4" />
          <text x=${x + 7} y=${y + 4.5} class="mono ${row.dir ? "strong" : ""}">${label}</text></g>
        ${note && html`<text x=${x + box + 7} y=${y + 4.5} class=${row.absent ? "faint" : "soft"}>${note}</text>`}
        ${numbers && !row.absent && [row.created, row.modified].map((n, i) => html`
          <text x=${end - 100 + 64 * i} y=${y + 4.5} class="mid ${n && n === store.index ? "strong" : "soft"}">${n}</text>`)}
        ${here.map((watcher, i) => html`<${Watcher} x=${end + (wide ? 16 : 6) + i * (size + (wide ? 11 : 8))} ...${{ watcher, y, size, tall, wide, say, Spot }} />`)}
      </g>`;
    })}`;
}

// Watcher is filled if it has just got an event, and hatched if it had ended before.
function Watcher({ watcher: { name, recursive, stream, got, closed }, x, y, size, tall, wide, say, Spot }) {
  const kind = [recursive && "recursive", stream ? "stream" : say("once")].filter(Boolean).join(", ");
  const news = [got && say("got", got[0] < got[1] ? got.join("–") : wide ? say("event", got[0]) : got[0]), closed && (wide || !got || size > 150) && say("closed")].filter(Boolean).join(", ");
  return html`<${Spot} name=${name} x=${x - 3} y=${y - tall / 2 - 3} width=${size + 6} height=${tall + 6} />
    <g class="t0 ${got ? "committed" : closed ? "gone" : "memory"}" data-watcher=${name}><rect x=${x} y=${y - tall / 2} width=${size} height=${tall} rx=${tall / 2} />
      <text x=${x + 10} y=${y + 4.5}><tspan class="strong">${name}</tspan>${(wide || !news) && html`<tspan dx="7">${wide ? kind : kind.split(",")[0]}</tspan>`}</text>
      <text x=${x + size - 10} y=${y + 4.5} class="end strong">${news}</text></g>`;
}

// Ring draws as many of the slots as fit, in their order, with … for the others.
function Ring({ store: { slots, front, back }, name, width, wide, say, Spot }) {
  const empty = wide ? 58 : 36, gap = 18, top = wide ? 42 : name ? 20 : 4, tall = wide ? 54 : 52;
  const wanted = width < 200 && slots.some(s => s.index) ? slots.filter(s => s.index).sort((a, b) => b.index - a.index) : slots; // in little room, the newest events
  const place = count => {
    const shown = wanted.slice(0, count).sort((a, b) => a.slot - b.slot), skips = i => i > 0 && shown[i].slot > shown[i - 1].slot + 1;
    const fixed = shown.reduce((sum, s, i) => sum + (s.index ? 0 : empty) + (skips(i) ? gap : 0), 0);
    const full = Math.min(124, (width - fixed) / (shown.filter(s => s.index).length || 1));
    const needed = Math.max(54, ...shown.map(s => Math.min(80, 10 + 7 * (s.path?.length ?? 0))));
    let x = 0;
    return full < needed && count > 2 ? place(count - 1)
      : shown.map((s, i) => { const size = s.index ? full : empty; return { ...s, skips: skips(i), size: size - 4, x: (x += size + (skips(i) ? gap : 0)) - size }; });
  };
  return html`
    ${(wide || name) && html`<text y="14"><tspan class="strong">${name} ${say("history")}</tspan>${wide && html`<tspan dx="10" class="faint">${say("ring")}</tspan>`}</text>`}
    ${width > 800 && html`<text x=${width} y="14" class="end faint">${say("frontback")}</text>`}
    ${place(slots.length).map(({ slot, index, action, path, value, refresh, skips, x, size }) => {
      const pointers = [slot === front && "Front", slot === back && "Back"].filter(Boolean).join(", ");
      return html`<g transform="translate(${x} ${top})" data-slot=${slot}>
        ${skips && html`<text x=${-gap / 2 - 2} y=${tall / 2 + 3} class="mid faint">…</text>`}
        ${wide && html`<text x=${size / 2} y="-6" class="mid axis">${say("slot", slot)}</text>`}
        <rect class=${index ? "record" : "slot"} width=${size} height=${tall} rx="5" />
        ${index && html`<${Spot} name=${"event " + index} x=${0} y=${0} width=${size} height=${tall} />
          <text x="5" y="15" class="strong">${size > 90 ? say("event", index) : index}</text>
          <text x="5" y="31" class="soft">${refresh ? "refresh" : action}${value && size > 74 && ` "${value}"`}</text><text x="5" y="47">${fit(path.replace(/0{8,}/, "0…0"), size + 6)}</text>`}
        ${pointers && html`<text x=${pointers.length > 5 && !x ? 0 : size / 2} y=${tall + 16} class="${pointers.length > 5 && !x ? "" : "mid"} strong">${wide && "↑ "}${pointers}</text>`}
      </g>`;
    })}`;
}
