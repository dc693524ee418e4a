// Watchers between the history and their client, along the revisions. The state is watchFrame in
// ch06-storage/demo/watch_picture.go. A cue marks a watcher, W1, or the events of a revision, 8.

import { html } from "../vendor/preact-htm.js";
import { Cross, Handle, Part } from "../draw.js";

const states = ["synced", "unsynced", "victim"];

export function Drawing({ state, frames, step, width, height, mark, say, go }) {
  const wide = width >= 600, full = wide && height >= 330, left = wide ? 130 : 74, { history = [], watchers = [] } = state;
  const last = Math.max(...frames.map(f => f.state.rev)) + 1, pitch = (width - left) / last; // and a spare column
  const begin = rev => left + (rev - 2) * pitch, middle = rev => begin(rev) + pitch / 2;
  const axis = full ? 34 : 14, unit = Math.min((height - axis - 16) / 7.2, 54), row = n => axis + 16 + (n + .5) * unit, tall = Math.min(unit - 6, 38);
  const y = { history: row(0), synced: row(1.15), unsynced: row(2.1), victim: row(3.05), stream: row(4.2), client: row(5.35) };
  const box = (e, at) => ({ event: e, x: begin(e.key ? e.rev : 2) + 1.5, y: at, width: (e.key ? 1 : e.rev - 2) * pitch - (wide ? 8 : 3), height: tall, wide, say });

  // Without a cue's mark, what this step has changed is yellow, unless something is red.
  const before = frames[step - 1]?.state.follower === state.follower ? frames[step - 1]?.state : undefined;
  const was = w => before?.watchers?.find(old => old.name === w.name);
  const isBroken = watchers.some(w => w.lost || w.twice);
  const isMarked = (e, earlier = []) => mark ? e.key && mark === String(e.rev) : !isBroken && !earlier.some(old => old.rev === e.rev && old.key === e.key);
  const stops = frames.flatMap((f, i) => f.state.follower === state.follower && f.state.rev !== frames[i - 1]?.state.rev ? { step: i, x: begin(f.state.rev + 1) } : []);
  const now = begin(state.rev + 1) - (wide ? 2.5 : 0), gauge = left - 26;
  const refusal = e => e?.mib && e.rev >= state.compacted ? say("too large", e.mib) : say("refused");
  const name = (at, word, note, rule) => html`<${Part} y=${at + (full ? -3 : 5)} name=${word} note=${full && note} rule=${rule && at - .58 * unit} width=${width} />`;

  return html`
    ${wide && html`<${Part} y=${axis + 5} name="Revision" />`}
    <path class="ahead" d="M${left} ${axis}H${width}" /><path class="drawn" d="M${begin(Math.max(2, state.compacted))} ${axis}H${now}" />
    ${full && Array.from({ length: last - 1 }, (_, i) => i + 2).map(rev => html`<text x=${middle(rev)} y="14"
      class="mid ${rev > state.rev || rev < state.compacted ? "faint" : "strong"}">${rev}</text>`)}

    ${name(y.history, say("history"), say(state.follower ? "follower" : "store"))}
    ${history.map(e => html`<${Event} ...${box(e, y.history)} look=${e.rev < state.compacted ? "gone" : isMarked(e, before?.history) ? "marked" : "record"}
      note=${full && (e.outside ? say("outside") : e.mib && `${e.mib} MiB`)} />`)}
    ${full && state.compacted > 0 && html`<text x=${left} y=${axis + 16} class="axis">${say("compacted")}</text>`}

    ${states.map((s, i) => html`${name(y[s], s, say(s), i === 0)}<path class="ahead" d="M${left + 8} ${y[s]}H${width}" />`)}
    <${Handle} x=${now} y=${axis} bottom=${y.victim + .58 * unit} label=${say("now", state.rev)} ...${{ stops, width, step, go }} />
    ${watchers.filter(w => w.state !== "gone").map((w, i, all) => {
      const r = Math.min(19, pitch / 2, unit / 2 - 1), isShared = other => other !== w && other.state === w.state && other.next === w.next;
      const x = middle(w.next) + all.slice(0, i).filter(isShared).length * (2 * r + (wide ? 10 : 0)), old = was(w), hasMoved = old?.state !== w.state;
      return html`<g key=${w.name + state.follower} data-watcher=${w.name}>
        ${old && hasMoved && html`<${Move} from=${[middle(old.next), y[old.state]]} to=${[x, y[w.state]]} r=${r} />`}
        <g class="travels" style=${{ transform: `translate(${x}px, ${y[w.state]}px)` }}>
          ${(mark ? mark === w.name : hasMoved) && html`<circle class="marked" r=${r + 5} />`}
          <g class="follower t0"><circle r=${r - 1} /><text y="4.5" class="mid mono strong">${w.name}</text></g>
          ${wide && !all.some(isShared) && html`<text x=${pitch / 2 + 4} y="-5" class="soft">${say("needs", w.next)}</text>`}
        </g></g>`;
    })}

    ${name(y.stream - (full ? 4 : 0), "Stream", say("free", Math.max(0, state.limit - state.bytes) >> 10), !full)}
    ${full && html`<path class="grid" d="M0 ${y.stream - .58 * unit}H${width}" /><path class="thin" d="M1 ${y.stream + 20}h${gauge}" />
      ${state.bytes > 0 && html`<path class="commit" d="M1 ${y.stream + 20}h${gauge * Math.min(1, state.bytes / state.limit)}" />`}`}
    ${!state.bytes && html`<text x=${left + 2} y=${y.stream + 5} class="faint">${say("empty")}</text>`}
    ${watchers.map(w => html`
      ${w.waiting?.map(e => html`<${Event} ...${box(e, y.stream)} watcher=${w.name} look="memory" marked=${isMarked(e, was(w)?.waiting)}
        fault=${e.key && w.twice?.includes(e.rev) && "twice"} note=${full && e.key && w.name} />`)}
      ${wide && w.state === "victim" && html`<text x=${begin(w.next) + 4} y=${y.stream + 5} class="soft">${refusal(history.find(e => e.rev === w.next))}</text>`}`)}

    ${name(y.client, say("client"), say("received"), true)}
    ${watchers.map((w, i) => {
      const at = y.client + i * (wide ? .9 : 1) * unit, isTwice = e => w.received.filter(other => other.rev === e.rev).length > 1;
      return html`${(wide || i > 0) && html`<text x=${left - 8} y=${at + 5} class="end mono strong">${w.name}</text>`}
        ${w.received?.map((e, n) => !w.received.slice(0, n).some(other => other.rev === e.rev) && html`<${Event} ...${box(e, at)} watcher=${w.name}
          look="committed" marked=${isMarked(e, was(w)?.received)} fault=${isTwice(e) && "twice"} />`)}
        ${w.lost?.map(rev => html`<${Event} ...${box(history.find(e => e.rev === rev), at)} fault="lost" />`)}`;
    })}`;
}

// Event is a put, or the error that stands for all that were compacted.
function Event({ event: e, x, y, width, height, wide, look, marked, fault, note, watcher, say }) {
  const text = !e.key ? say(wide ? "error" : "short error", watcher, e.rev) : wide ? `${e.key}@${e.rev}` : e.key + e.rev;
  const below = fault ? height >= 34 && wide && say(fault) : note, isPlain = look === "record" || look === "marked";
  return html`<g transform="translate(${x} ${y - height / 2})">
    ${marked && !fault && html`<rect class="marked" x="-3.5" y="-4" width=${width + 7} height=${height + 8} rx="8" />`}
    <g class="${fault || isPlain ? "" : look} t0"><rect class=${fault ? "broken" : isPlain ? look : ""} width=${width} height=${height} rx="5" />
      ${fault === "lost" && !below ? html`<${Cross} x=${width / 2} y=${height / 2} />`
        : html`<text x=${width / 2} y=${height / 2 + (below ? -3 : 4.5)} class="mid ${e.key ? "mono" : ""} ${fault ? "bad" : ""}">${fault && !below ? "2×" : text}</text>`}
      ${below && html`<text x=${width / 2} y=${height / 2 + 13} class="mid ${fault ? "bad" : "axis"}">${below}</text>`}
    </g></g>`;
}

// Move points from where a watcher was a step ago.
function Move({ from: [x, y], to, r }) {
  const length = Math.hypot(to[0] - x, to[1] - y) - r - 5, angle = Math.atan2(to[1] - y, to[0] - x) * 180 / Math.PI;
  return html`<g class="t0" transform="translate(${x} ${y}) rotate(${angle})">
    <circle class="record" r="4" /><path class="message" d="M4 0H${length - 4}" /><path class="head" d="M${length} 0l-8 -3.5v7z" /></g>`;
}
