// Parties through time, the calls between them, and below them what they have now. The state is Frame in
// ch03-etcdraft/demo/sequence/sequence.go.
//
// A cue marks a box by its text. Otherwise the newest call is marked.

import { html } from "../vendor/preact-htm.js";
import { Cross, Part, hue, pressable, widthOf } from "../draw.js";

const leading = 17;
const letterWidth = 7.5;

export function Drawing({ state, frames, step, width, height, mark, say, go }) {
  const wide = width >= 600, left = wide ? 132 : 86, room = width - left;
  const first = frames.findLastIndex((f, i) => i <= step && f.state.parties), next = frames.findIndex((f, i) => i > step && f.state.parties);
  const calls = frames.slice(first, next < 0 ? undefined : next).map(f => f.state), { parties } = calls[0], now = step - first;
  const pitch = wide ? 48 : 28, rowsTop = height - state.rows.length * pitch;
  const { y, middleOf } = lanesOf(calls, wide ? 22 : 10, rowsTop - (wide ? 38 : 14), wide ? 56 : 19);

  // Each call has a column. If they do not all fit, the oldest leave at the left; a phone has only the newest.
  const columns = calls.map(call => columnOf(call, wide ? 104 : room - 44));
  const sum = (from, to) => columns.slice(from, to).reduce((all, c) => all + c.width, 0);
  const oldest = wide ? columns.findIndex((_, i) => i === now || sum(i, now + 1) <= room) : now;
  const stretch = wide ? Math.max(1, Math.min(1.4, room / sum(0))) : room / columns[now].width, x = i => left + sum(oldest, i) * stretch;
  const shown = calls.map((_, i) => i).slice(oldest, now + 1);
  const box = { x: x(now), y: y[0] - 10, width: x(now + 1) - x(now), height: y.at(-1) - y[0] + 20, rx: 8 };

  return html`
    ${state.wrong ? html`<rect class="broken" ...${box} />` : !mark && html`<rect class="marked" ...${box} />`}
    ${parties.map((party, p) => html`<${Part} y=${y[p] + 5} name=${party.name} note=${wide && (state.thick?.includes(p) ? party.thick : party.note)} />
      <path class="ahead" d="M${x(now + 1)} ${y[p]}H${width}" /><path class="thin" d="M${left} ${y[p]}H${x(now + 1)}" />
      ${shown.map(i => calls[i].thick?.includes(p) && html`<path class="lane leads t0" d="M${x(i) + (calls[i - 1]?.thick?.includes(p) ? -.5 : 10)} ${y[p]}H${x(i + 1)}" />`)}`)}
    ${wide && oldest > 0 && html`<text x=${left - 6} y=${middleOf(calls[oldest - 1]) + 5} class="end faint">…</text>`}
    ${shown.map(i => html`<g transform="translate(${x(i)})" data-call=${frames[first + i].name} ...${pressable(undefined, i < now && (() => go(first + i)))}>
      <${Call} call=${calls[i]} lines=${columns[i].lines} width=${x(i + 1) - x(i)} y=${y} middle=${middleOf(calls[i])} past=${i < now} /></g>`)}
    <path class="grid" d="M0 ${rowsTop}H${width}" />
    ${state.rows.map((row, i) => html`<g transform="translate(0 ${rowsTop + (i + .5) * pitch + 2})"><${Row} ...${{ row, left, room, wide, mark, say }} /></g>`)}`;
}

// lanesOf gives each party its height. The labels stand beside the lane with the most calls, so the gaps there get the room.
function lanesOf(calls, top, bottom, usual) {
  const counts = calls[0].parties.map((_, p) => calls.filter(c => c.ends.includes(p)).length), hub = counts.indexOf(Math.max(...counts));
  const gapOf = ({ ends }) => ends.some(p => p > hub) || hub === 0 ? hub : hub - 1, labelled = new Set(calls.map(gapOf));
  const least = Math.min(usual, Math.max(38, (bottom - top) / counts.length)); // of a gap without labels
  const tall = (bottom - top - (counts.length - 1 - labelled.size) * least) / labelled.size, y = [top];
  counts.slice(1).forEach((_, gap) => y.push(y[gap] + (labelled.has(gap) ? tall : least)));
  return { y, middleOf: call => y[gapOf(call)] + tall / 2 };
}

// columnOf folds the labels of a call into lines of about so many pixels.
function columnOf(call, most) {
  const lines = [];
  for (const kind of ["note", "ask", "via", "reply"]) {
    const label = kind === "reply" && call.reply && call.lost === "ask" ? "→ " + call.reply : call[kind];
    for (const word of label?.split(" ") ?? []) {
      const last = lines.at(-1);
      if (last?.kind === kind && widthOf(`${last.text} ${word}`, letterWidth) <= most) last.text += " " + word;
      else lines.push({ kind, text: word });
    }
  }
  return { lines, width: Math.max(...lines.map(line => widthOf(line.text, letterWidth))) + (call.ask && call.reply ? 38 : 26) };
}

// Call has its request at the left and its reply at the right, each with its label. The error of a lost request stands below that.
function Call({ call, lines, width, y, middle, past }) {
  const [from, to] = call.ends.map(p => y[p]), both = call.ask && call.reply && call.lost !== "ask", top = middle + 5 - (lines.length - 1) * leading / 2;
  const look = kind => call.wrong ? "bad" : kind === "via" ? "faint" : past ? "soft" : "strong";
  return html`
    ${call.note && html`<path class="ahead" d="M10 ${from}V${middle}" />
      ${call.lost ? html`<${Cross} x=${10} y=${from} r=${6} />` : html`<circle class="record" cx="10" cy=${from} r="5.5" />`}`}
    ${call.ask && html`<${Arrow} x=${10} from=${from} to=${to} lost=${call.lost === "ask"} />`}
    ${call.reply && call.lost !== "ask" && html`<${Arrow} x=${both ? width - 12 : 10} from=${to} to=${from} lost=${call.lost === "reply"} reply />`}
    ${lines.map(({ kind, text }, i) => both && kind === "reply" ? html`<text x=${width - 20} y=${top + i * leading + 3} class="end ${look(kind)}">${text}</text>`
      : html`<text x="18" y=${top + i * leading - (both ? 3 : 0)} class=${look(kind)}>${text}</text>`)}`;
}

function Arrow({ x, from, to, lost, reply }) {
  const way = Math.sign(to - from), tip = to - way * (lost ? 18 : 4);
  return html`<g class="t0"><circle cx=${x} cy=${from} r="3" class="head" /><path class="message" d="M${x} ${from}V${tip - way * 8}" />
    ${lost ? html`<${Cross} x=${x} y=${tip} />` : html`<path class="head ${reply ? "reply" : ""}" d="M${x} ${tip}l-4 ${-9 * way}h8z" />`}</g>`;
}

// Row leaves out its first boxes if there is no room for all.
function Row({ row, left, room, wide, mark, say }) {
  const tall = wide ? 32 : 22, gap = wide ? 10 : 5, bead = wide ? 28 : 22, boxWidth = b => widthOf(b.text, letterWidth) * 1.05 + (wide ? 20 : 8) + (b.rev ? bead : 0);
  const span = boxes => boxes.reduce((sum, b) => sum + boxWidth(b) + gap, 0), all = row.boxes ?? [];
  const boxes = all.filter((_, i) => i === all.length - 1 || span(all.slice(i)) <= room + gap);
  return html`<text y="5" class=${wide ? "strong" : "soft"}>${row.name}</text>
    ${boxes.length < all.length && html`<text x=${left - 3} y="5" class="end faint">…</text>`}
    ${!all.length && html`<text x=${left} y="5" class="faint">${say("nothing")}</text>`}
    ${boxes.map((b, i) => {
      const across = boxWidth(b), rx = b.rev ? tall / 2 : 5;
      return html`<g transform="translate(${left + span(boxes.slice(0, i))})" data-box=${b.text}>
        ${b.text === mark && html`<rect class="marked" x="-4" y=${-tall / 2 - 4} width=${across + 8} height=${tall + 8} rx=${rx + 3} />`}
        <g class="${b.wrong ? "" : b.look ?? ""} ${hue(b.term)}"><rect class=${b.wrong ? "broken" : b.look ? "" : b.text === mark ? "marked" : "record"} y=${-tall / 2} width=${across} height=${tall} rx=${rx} />
          <text x=${(across + (b.rev ? bead - 2 : 0)) / 2} y="4.5" class="mid mono ${b.wrong ? "bad" : ""}">${b.text}</text></g>
        ${b.rev && html`<g class="${b.look ?? "committed"} t0"><circle cx=${tall / 2} r=${tall / 2 - 2} /><text x=${tall / 2} y="4.5" class="mid strong">${b.rev}</text></g>`}</g>`;
    })}`;
}
