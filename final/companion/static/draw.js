// What the pictures have in common: small parts, the ring of nodes, the logs, and the lanes of the time strip.
//
// Each is a pure function from plain values to a part of an <svg class="picture">, with its upper left corner at 0,0.
// A node has a name, a term and a role: follower, pre-candidate, candidate, leader, learner or down. Others refer to it
// by its place in the list. What the shapes mean is in part 4 of look.css.

import { html, useLayoutEffect, useMemo, useRef, useState } from "./vendor/preact-htm.js";

// hue returns the class of a term's colour.
export const hue = term => "t" + (term ? (term - 1) % 5 + 1 : 0);

export const Cross = ({ x, y, r = 4.5 }) => html`<path class="broken" d="M${x - r} ${y - r}l${2 * r} ${2 * r}m0 ${-2 * r}l${-2 * r} ${2 * r}" />`;

// pressable returns the attributes that make a shape a button, for mouse and keyboard; none if there is nothing to do.
export function pressable(label, act) {
  const onkeydown = event => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    event.stopPropagation();
    act(event);
  };
  return act ? { role: "button", tabindex: 0, "aria-label": label, onclick: act, onkeydown } : {};
}

const chinese = /[^\0-\u2e7f]/; // twice as wide

// widthOf estimates how many pixels a text takes, given the widths of a Latin letter and a Chinese character in its font.
export function widthOf(text, latinWidth = 7, chineseWidth = 13.5) {
  return [...text].reduce((sum, letter) => sum + (chinese.test(letter) ? chineseWidth : latinWidth), 0);
}

// fit shortens a text to about so many pixels.
export function fit(text, pixels) {
  const letters = [...text], room = Math.floor(pixels / (chinese.test(text) ? 13.5 : 7.6));
  return letters.length <= room ? text : room < 3 ? "" : letters.slice(0, room - 1).join("") + "…";
}

export const Icon = ({ d, ...rest }) => html`<svg class="icon" viewBox="0 0 14 14" aria-hidden="true"><path d=${d} ...${rest} /></svg>`;

// Sized is a <div> whose child is a function of the div's width and height. Pictures use it to draw in pixels, so that
// their text never shrinks.
export function Sized({ children: draw, ...attributes }) {
  const ref = useRef(), [size, setSize] = useState({ width: 0, height: 0 });
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([{ contentRect: { width, height } }]) => setSize({ width, height }));
    observer.observe(ref.current);
    return () => observer.disconnect();
  }, []);
  return html`<div ref=${ref} ...${attributes}>${size.width > 0 && draw(Math.floor(size.width), Math.floor(size.height))}</div>`;
}

// pointerIn returns how far the pointer is from the left edge of an element, in the pixels in which that is drawn.
export const pointerIn = (element, event) => (event.clientX - element.getBoundingClientRect().x) / (element.currentCSSZoom ?? 1);

// Part names a row of a picture at its left edge. A rule at that height divides it from the row above.
export const Part = ({ y, name, note, rule, width }) => html`${rule && html`<path class="grid" d="M0 ${rule}H${width}" />`}
  <text y=${y} class="strong">${name}</text>${note && html`<text y=${y + 18} class="faint">${note}</text>`}`;

// Fields draws bytes in boxes, with a name below each: {bytes: ["0a", "04"], name, look: a class such as marked}.
export function Fields({ x, y, fields, pitch = 24 }) {
  return fields.map(({ bytes, name, look = "record" }) => {
    const from = x, width = bytes.length * pitch + 6;
    x += width + 3;
    return html`<g transform="translate(${from} ${y})"><rect class=${look} width=${width} height="30" rx="4" />
      ${bytes.map((byte, i) => html`<text x=${3 + (i + .5) * pitch} y="20" class="mid mono">${byte}</text>`)}
      <text x=${width / 2} y="48" class="mid soft">${name}</text></g>`;
  });
}

// Handle is a pill at x, y with a line down to bottom. It is dragged to the nearest of its stops: {x, step}. The keys that
// move it are those of the page.
export function Handle({ x, y, bottom, label, stops, width, step, go }) {
  const half = 22 + widthOf(label, 7.4, 14) / 2, middle = Math.max(half, Math.min(x, width - half));
  const drag = event => {
    const pill = event.currentTarget, at = pointerIn(pill.ownerSVGElement, event);
    if (event.type === "pointerdown") pill.setPointerCapture(event.pointerId);
    else if (pill.hasPointerCapture(event.pointerId)) go(stops.reduce((a, b) => Math.abs(b.x - at) < Math.abs(a.x - at) ? b : a).step);
  };
  return html`<path class="drawn" d="M${x} ${y}V${bottom}" />
    <g class="grip" role="slider" tabindex="0" aria-label=${label} aria-valuenow=${step} onpointerdown=${drag} onpointermove=${drag}>
      <rect class="handle" x=${middle - half} y=${y - 14} width=${2 * half} height="28" rx="14" /><text x=${middle} y=${y + 5} class="mid">‹ ${label} ›</text>
    </g>`;
}

// Steps is a line with a tick for each frame, and the handle with the state.step of this one.
export function Steps({ frames, step, left, width, say, go }) {
  const stops = frames.map((_, i) => ({ step: i, x: left + 56 + i * (width - left - 112) / (frames.length - 1) })), { x } = stops[step];
  return html`<${Part} y=${20} name=${say("step")} />
    <path class="thin" d="M${stops[0].x} 15H${stops.at(-1).x}${stops.map(s => `M${s.x} 11v8`).join("")}" />
    <${Handle} x=${x} y=${15} bottom=${15} label=${frames[step].state.step} ...${{ stops, width, step, go }} />`;
}

// ---------- The ring ----------

// places puts the first node on top, and the others clockwise. They fill the box, whatever their number.
function places(count, width, height) {
  const r = count > 5 || height < 200 ? 23 : 29, margin = r + 11;
  const unit = Array.from({ length: count }, (_, i) => 2 * Math.PI * (i / count - (count === 2 ? .25 : 0))).map(a => [Math.sin(a), -Math.cos(a)]);
  const spread = (axis, size) => {
    const all = unit.map(p => p[axis]), low = Math.min(...all), span = Math.max(...all) - low;
    return all.map(v => span < .01 ? size / 2 : margin + (v - low) / span * (size - 2 * margin));
  };
  const xs = spread(0, width), ys = spread(1, height);
  return xs.map((x, i) => ({ x, y: ys[i], r }));
}

// Ring draws the nodes, and what is between them.
//
//   nodes     {name, term, role, label, timer: the part of its election timeout that is left, marked}
//   messages  {key, from, to, term, label, reply, load: a short text that rides on it, at: 0 to 1 of its way}
//   cuts      [from, to]
//   onNode, onMessage   get the node or the message, and the event; optional
export function Ring({ nodes, messages = [], cuts = [], width, height, onNode, onMessage }) {
  const at = places(nodes.length, width, height);
  const cutOnce = cuts.filter(([a, b]) => a < b || !cuts.some(([c, d]) => c === b && d === a));
  const ways = messages.map(m => ({ m, way: wayOf(m, at[m.from], at[m.to], messages.some(back => back.from === m.to && back.to === m.from)) }));
  // A load is left out where a node or an older load would cover its text.
  const touch = (load, x, y, across, down) => Math.abs(load.x - x) < load.half + across && Math.abs(load.y - y) < 10 + down;
  const isClear = (i, { m, way } = ways[i]) => m.load && !at.some(n => touch(way, n.x, n.y, n.r - 4, n.r - 4))
    && !ways.slice(0, i).some(older => older.m.load && touch(way, older.way.x, older.way.y, older.way.half, 10));
  return html`
    <g>${cutOnce.map(([a, b]) => html`<${Cut} from=${at[a]} to=${at[b]} />`)}</g>
    <g>${ways.map(({ m, way }, i) => html`<${Message} key=${m.key} message=${m} way=${way} loaded=${isClear(i)} act=${onMessage && m.at < 1 && (e => onMessage(m, e))} />`)}</g>
    <g>${nodes.map((n, i) => html`<${Node} node=${n} ...${at[i]} act=${onNode && (e => onNode(n, e))} />`)}</g>`;
}

function Node({ node, x, y, r, act }) {
  const shape = { "pre-candidate": "candidate", learner: "follower" }[node.role] ?? node.role;
  return html`<g transform="translate(${x} ${y})" data-node=${node.name} ...${pressable(node.label, act)}>
    ${node.marked && html`<circle r=${r + 10} class="marked" />`}
    <g class="${shape} ${hue(node.term)}">
      <circle r=${r} />${shape === "leader" && html`<circle r=${r + 4.5} class="halo" />`}
      <text y="-1" class="mid strong large">${node.name}</text> <text y="15" class="mid">t${node.term}</text>
    </g>
    ${node.timer > 0 && html`<circle r=${r + 5.5} class="timer" pathLength="1" stroke-dasharray="${node.timer} 1" transform="rotate(-90)" />`}
    ${shape === "down" && html`<${Cross} x=${.74 * r} y=${-.74 * r} />`}
  </g>`;
}

// between returns the way from one node's edge to another's: it runs along the x axis of this transform.
function between(from, to, aside) {
  const angle = Math.atan2(to.y - from.y, to.x - from.x) * 180 / Math.PI, gap = from.r + 9;
  return { angle, gap, length: Math.hypot(to.x - from.x, to.y - from.y) - 2 * gap, transform: `translate(${from.x} ${from.y}) rotate(${angle}) translate(${gap} ${aside})` };
}

function Cut({ from, to }) {
  const { length, angle, transform } = between(from, to, 0);
  return html`<g transform=${transform}>
    <path class="ahead" d="M0 0H${length / 2 - 10}m20 0H${length}" />
    <g transform="translate(${length / 2}) rotate(${-angle})"><${Cross} x=${0} y=${0} /></g>
  </g>`;
}

// wayOf keeps a message to the right, so that a reply passes the next request. Its load rides behind its tip, at x, y.
function wayOf(message, from, to, isPassed) {
  const aside = 6, way = between(from, to, aside), tip = Math.max(9, way.length * message.at);
  const cos = Math.cos(way.angle * Math.PI / 180), sin = Math.sin(way.angle * Math.PI / 180);
  const half = 6 + widthOf(message.load ?? "", 8, 14) / 2;
  const behind = 16 + half * Math.abs(cos) + 8 * Math.abs(sin), far = way.gap + tip - behind;
  const out = isPassed ? Math.max(0, half * Math.abs(sin) + 10 * Math.abs(cos) - 9) : 0; // clear of the arrow that comes back
  return { ...way, tip, half, behind, out, x: from.x + far * cos - (aside + out) * sin, y: from.y + far * sin + (aside + out) * cos };
}

// When "at" changes, a message travels.
function Message({ message, way: { length, angle, transform, tip, half, behind, out }, loaded, act }) {
  return html`<g transform=${transform} class=${hue(message.term)} data-message=${message.key} ...${pressable(`${message.label} ${message.load ?? ""}`, act)}>
    <title>${message.label} </title>
    <path class="ahead" d="M0 0H${length}" />
    <path class="message travels" d="M0 0H1" style=${{ transform: `scaleX(${tip - 8})` }} />
    <g class="travels" style=${{ transform: `translateX(${tip}px)` }}>
      <circle cx="-5" r="13" class="reach" />
      <path d="M0 0l-9 -4v8z" class="head ${message.reply ? "reply" : ""}" />
      ${loaded && html`<g class="memory" transform="translate(${-behind} ${out}) rotate(${-angle})">
        <rect x=${-half} y="-10" width=${2 * half} height="20" rx="4" /><text y="4.5" class="mid strong">${message.load}</text>
      </g>`}
    </g>
  </g>`;
}

// ---------- The logs ----------

const tick = 12, heading = 24; // pixels: the width of an old entry, the height of the indexes

// columns gives each index its place. The newest get boxes; older ones shrink to ticks, and the oldest are left out.
function columns(first, last, width, narrowest) {
  const count = last - first + 1;
  const boxes = count * narrowest <= width ? count : Math.max(1, Math.floor(Math.max(width * .7, width - count * tick) / narrowest));
  const ticks = Math.min(count - boxes, Math.floor((width - boxes * narrowest) / tick));
  const box = Math.min(Math.max(88, narrowest), (width - ticks * tick) / boxes), firstBox = last - boxes + 1;
  return {
    first: firstBox - ticks, firstBox, box,
    indexes: Array.from({ length: ticks + boxes }, (_, i) => firstBox - ticks + i),
    x: index => ticks * tick + Math.max(-ticks * tick, (index - firstBox) * (index < firstBox ? tick : box)),
  };
}

// Logs draws one row for each node, below the indexes. Row i has its middle at 24 + (i + 0.5) * (height - 24) / rows.length.
//
//   rows       {name, note: a word below the name, down, entries, snapshot: the last compacted index, commit, match, matchTerm,
//              remark: a few words after the log if there is room, broken}
//   entries    {index, term, text, label, state: memory, disk or committed, plain: a text in place of term and text}, without gaps
//   termsOf    entries, whose terms stand above the ticks in place of the first index; optional
//   left       the room for the names; corner stands above them
//   narrowest  the least width of a box; atLeast is the number of columns to make room for
//   marked     {index, rows: their places; all if left out}
//   onEntry    gets the entry and the event; optional
export function Logs({ rows, width, height, left = 76, corner, narrowest = 66, atLeast = 1, marked, termsOf, onEntry }) {
  const last = Math.max(atLeast, ...rows.map(r => r.entries.at(-1)?.index ?? r.snapshot ?? 0));
  const first = Math.min(last, ...rows.map(r => r.snapshot ? 1 : r.entries[0]?.index ?? last), atLeast > 1 ? 1 : last);
  const grid = columns(first, last, width - left, narrowest), pitch = (height - heading) / rows.length, tall = Math.min(36, pitch - 10);
  const middle = i => heading + (i + .5) * pitch;
  const holders = marked?.index >= grid.first ? marked.rows ?? rows.map((_, i) => i) : [], end = grid.x(last + 1), room = width - left - end;
  const bands = holders.filter(i => !holders.includes(i - 1)).map(top => [top, holders.find(i => i >= top && !holders.includes(i + 1))]);
  return html`<g transform="translate(${left})">
    ${bands.map(([top, bottom]) => html`<rect class="marked" rx="8" y=${middle(top) - tall / 2 - 7} height=${(bottom - top) * pitch + tall + 16}
      x=${grid.x(marked.index) - (marked.index < grid.firstBox ? 2.5 : 5)} width=${grid.x(marked.index + 1) - grid.x(marked.index) + (marked.index < grid.firstBox ? 0 : 4)} />`)}
    ${rows.map((row, i) => html`${row.broken && html`<${Cross} x=${Math.min(end + 8, width - left)} y=${middle(i)} r=${6} />`}
      ${row.remark && room > 130 && html`${!row.broken && html`<path class="pointer" d="M${grid.x((row.entries.at(-1)?.index ?? first - 1) + 1) - 2} ${middle(i)}H${end + 4}" />`}
        <foreignObject x=${end + (row.broken ? 24 : 8)} y=${middle(i) - 40} width=${Math.min(room - (row.broken ? 24 : 8), 260)} height="80">
        <p class="note ${row.broken ? "fault" : ""}">${row.remark}</p></foreignObject>`}`)}
    <text x="-14" y="16" class="end faint">${corner}</text>
    ${termsOf?.filter((e, i) => e.index >= grid.first && e.index + 1 < grid.firstBox && termsOf[i + 1]?.term === e.term && (e.index === grid.first || termsOf[i - 1]?.term !== e.term))
      .map(e => html`<text x=${grid.x(e.index)} y="16" class="axis">${e.index === grid.first && e.index > 1 && "…"}t${e.term}</text>`)}
    ${!termsOf && grid.firstBox - grid.first > 3 && html`<text y="16" class="axis">${grid.first > 1 && "… "}${grid.first}</text>`}
    ${grid.indexes.filter(i => i >= grid.firstBox).map(i => html`<text x=${grid.x(i) + grid.box / 2 - 5} y="16" class="mid ${i === marked?.index ? "strong" : "faint"}">${i}</text>`)}
    ${rows.map((row, i) => html`<g transform="translate(0 ${middle(i)})" data-log=${row.name}><${Row} ...${{ row, grid, tall, onEntry }} roomy=${pitch >= 36} /></g>`)}
  </g>`;
}

function Row({ row, grid, tall, roomy, onEntry }) {
  const note = roomy && row.note, end = index => grid.x(index + 1) - (index < grid.firstBox ? 2.5 : 5);
  const entry = index => row.entries[index - row.entries[0]?.index] ?? (index <= row.snapshot && { index, state: "gone" });
  return html`
    <text x="-14" y=${note ? -2 : 5} class="end large ${row.down ? "faint" : "strong"}">${row.name}</text>
    ${note && html`<text x="-14" y="14" class="end ${row.down ? "bad" : "soft"}">${note}</text>`}
    <g>${grid.indexes.map(i => entry(i) ? html`<${Entry} key=${i} entry=${entry(i)} ...${{ grid, tall, onEntry }} />`
      : i >= grid.firstBox && html`<circle key=${-i} cx=${grid.x(i) + grid.box / 2 - 5} r="1" class="thin" />`)}</g>
    ${row.commit >= grid.first && html`<path class="commit" d="M${end(row.commit)} ${1 - tall / 2}v${tall - 2}" />`}
    ${row.match >= grid.first && html`<path class="match ${hue(row.matchTerm)}" d="M1 ${tall / 2 + 5}H${end(row.match) - 5}" />`}`;
}

function Entry({ entry, grid, tall, onEntry }) {
  const x = grid.x(entry.index), look = `${entry.state} ${hue(entry.term)}`, wide = grid.box - 10;
  if (entry.index < grid.firstBox) return html`<g class=${look}><rect x=${x} y="-8" width="7" height="16" rx="1.5" /></g>`;
  if (entry.plain) return html`<g class=${look}><rect x=${x} y=${-tall / 2} width=${wide} height=${tall} rx="5" />
    <text x=${x + wide / 2} y="4.5" class="mid">${fit(entry.plain, wide + 4)}</text><title>t${entry.term} ${entry.text}</title></g>`;
  const term = entry.term ? "t" + entry.term : "", text = entry.text ?? "", room = wide - 14 - 8 * term.length;
  const stacked = fit(text, room) !== text && tall >= 32; // what does not fit beside the term stands below it
  return html`<g class=${look} ...${pressable(entry.label, entry.term && onEntry && (e => onEntry(entry, e)))}>
    <rect x=${x} y=${-tall / 2} width=${wide} height=${tall} rx="5" />
    <text x=${x + 6} y=${stacked ? -3 : 5} class="strong">${term}</text>
    ${stacked ? html`<text x=${x + 6} y="12">${fit(text, wide - 4)}</text>` : html`<text x=${x + wide - 6} y="5" class="end mono">${fit(text, room)}</text>`}
    ${text && html`<title>${text}</title>`}
  </g>`;
}

// ---------- The lanes ----------

const laneLeft = 30, laneTop = 32;
const lanePitch = count => count > 5 ? 12 : 14;
export const lanesHeight = count => laneTop + (count - 1) * lanePitch(count) + 8;

// placeOf returns where Lanes draws a time, and timeAt the time that it draws at x.
export const placeOf = (time, { from, to, width }) => +(laneLeft + (Math.max(time, from) - from) / (to - from || 1) * (width - laneLeft - 8)).toFixed(1);
export const timeAt = (x, { from, to, width }) => from + Math.min(1, Math.max(0, (x - laneLeft) / (width - laneLeft - 8))) * (to - from);

// Lanes draws the nodes through time, which runs from "from" to "to" in any unit. The handle stands at "now".
//
//   lanes    {name, spans: {from, to, term, role}, faults: times}
//   flights  {from, to: places; sent, arrived: times; term}
//   labels   {at, text, strong, pin: a time to mark}, in the order of time; each gets the room up to the next
export function Lanes({ lanes, flights = [], labels = [], from, to, now, width }) {
  const x = time => placeOf(time, { from, to, width });
  const y = i => laneTop + i * lanePitch(lanes.length), bottom = lanesHeight(lanes.length);
  const style = { leader: "leads", candidate: "asks", "pre-candidate": "asks", down: "off" };
  const paths = useMemo(() => { // one for each hue: a long run has thousands of messages
    const all = {};
    for (const f of flights) all[hue(f.term)] = (all[hue(f.term)] ?? "") + `M${x(f.sent)} ${y(f.from)}L${x(f.arrived)} ${y(f.to)}`;
    return all;
  }, [flights, from, to, width]);
  return html`
    ${Object.entries(paths).map(([colour, d]) => html`<path class="flight ${colour}" d=${d} />`)}
    ${lanes.map((lane, i) => html`<g>
      <text y=${y(i) + 4} class="axis">${lane.name}</text>
      ${lane.spans.map(s => html`<path class="lane ${hue(s.term)} ${style[s.role] ?? ""}" d="M${x(s.from)} ${y(i)}H${x(s.to)}" />`)}
      ${lane.faults?.map(time => html`<${Cross} x=${x(time)} y=${y(i)} r=${3.5} />`)}
    </g>`)}
    <rect class="future" x=${x(now)} y=${laneTop - 8} width=${width - x(now)} height=${bottom - laneTop + 8} />
    ${labels.map((l, i) => html`<path class=${l.pin ? "pin" : "grid"} d=${l.pin ? `M${x(l.pin)} 20V${bottom}` : `M${x(l.at)} 3v18`} />
      <text x=${x(l.at) + 9} y="15" class=${l.strong ? "strong" : "faint"}>${fit(l.text, (labels[i + 1] ? x(labels[i + 1].at) : width) - x(l.at) - 10)}</text>`)}
    <path class="drawn" d="M${x(now)} 22V${bottom - 2}" /><circle class="handle" cx=${x(now)} cy="23" r="5.5" />`;
}
