// The files of a member, and what it reads from them. The state is directory in ch05-wal-snap/demo/directory_picture.go.
// A mark is the path of a file or directory, or the text of a record.

import { html } from "../vendor/preact-htm.js";
import { Cross, Handle, Part, hue, widthOf } from "../draw.js";

const nameOf = file => file.path.split("/")[1];
const filesIn = (state, directory) => state.files.filter(f => f.path.startsWith(directory) && nameOf(f));
const recordsOf = file => file.records?.split(" ") ?? [];
const isEntry = text => text.includes("/t");
const lookOf = (file, unsynced) => file.gone ? "gone" : unsynced ? "memory" : "disk";

// Where room is short, records lose their labels: first those that are in every segment, then the entries.
const labellings = [text => text, text => isEntry(text) || /\([1-9]/.test(text) ? text.replace("snapshot", "snap") : "",
  text => isEntry(text) ? text.split("/")[0] : /\([1-9]/.test(text) ? text.replace("snapshot", "s") : "", text => isEntry(text) ? text.split("/")[0] : ""];
const boxOf = (label, wide) => label ? widthOf(label) + (wide ? 16 : 10) : wide ? 12 : 7;

export function Drawing({ state, frames, step, width, height, mark, say, go }) {
  const wide = width >= 640, roomy = wide && height >= 340, left = wide ? 116 : 0, begin = left + (wide ? 156 : 88);
  const segments = filesIn(state, "wal"), snaps = filesIn(state, "snap"), wal = state.files.find(f => f.path.startsWith("wal"));
  const label = labellings.find(label => segments.every(f => recordsOf(f).reduce((sum, text) => sum + boxOf(label(text), wide), 0) <= width - begin - 12)) ?? labellings.at(-1);

  const calls = frames.flatMap((f, i) => f.state.call ? { step: i, name: f.state.call } : []), pitch = (width - left) / calls.length;
  const stops = calls.map((call, i) => ({ ...call, x: left + (i + 1) * pitch - 1 }));
  const row = roomy ? 46 : 27, tall = roomy ? 32 : 21, gap = roomy ? 34 : 12, top = !calls.length ? (roomy ? 16 : 2) : roomy ? 112 : 46;
  const y = { wal: top + (wide ? 0 : 24) };
  y.snap = y.wal + Math.max(segments.length, ...calls.map(call => filesIn(frames[call.step].state, "wal").length)) * row + gap - (row - tall);
  // What a file holds stands in its box. A phone has it beside the box, if there is a row for each file.
  const backup = filesIn(state, "/")[0], files = [...snaps, ...filesIn(state, "/")], box = wide ? 64 : tall;
  const listed = !wide && !state.call && y.snap + files.length * row + (state.found ? 70 : 0) <= height;
  const across = file => Math.max(nameOf(file).length * 8 + (wide ? 18 : 10), ...wide ? notesOf(file, say).map(note => widthOf(note) + 12) : []);
  const places = flow(snaps.map(across), wide ? left : 56, listed ? 0 : width, wide ? box + 7 : row);
  y.found = y.snap + (places.at(-1)?.y ?? 0) + box + gap;
  const holder = (file, place) => html`<g data-file=${file.path}><${Name} ...${place} height=${box} text=${nameOf(file)}
    notes=${wide ? notesOf(file, say) : []} unsynced=${file.unsynced} file=${file} marked=${mark === file.path} />
    ${listed && html`<text x=${place.x + place.width + 7} y=${place.y + 15} class="axis">${notesOf(file, say).join("; ")}</text>`}</g>`;

  return html`
    ${state.call && html`${roomy && html`<${Part} y=${50} name=${say("calls")} />`}
      ${stops.map((stop, i) => html`<g class="${stop.step <= step ? "committed" : "gone"} t0"><rect x=${stop.x - pitch + 4} y=${roomy ? 42 : 33} width=${pitch - 7} height="5" rx="2" /></g>
        ${roomy && html`<text x=${stop.x - pitch / 2} y=${pitch < 80 && i % 2 ? 82 : 65} class="mid ${stop.step === step ? "strong" : "axis"}">${stop.name}</text>`}`)}`}

    ${wide && state.call && html`<path class="grid" d="M0 ${top - gap / 2}H${width}" />`}
    ${wal ? html`<${Name} x=${0} y=${top} width=${wide ? 84 : 76} height=${tall} text=${wal.path} file=${wal} marked=${mark === wal.path} />`
      : html`<text x=${left} y=${top + tall / 2 + 5} class="faint">${say("absent")}</text>`}
    ${segments.map((file, i) => html`<g transform="translate(0 ${y.wal + i * row})" data-file=${file.path}>
      <${Name} x=${left} y=${0} width=${wide ? 76 : 66} height=${tall} text=${nameOf(file)} file=${file} marked=${mark === file.path} />
      ${file.locked && html`<${Lock} x=${left + (wide ? 85 : 72)} y=${tall / 2} />`}
      ${wide && html`<text x=${left + (file.gone ? 86 : 100)} y=${tall / 2 + 5} class="soft">${file.locked ? say("locked") : file.gone && say("gone")}</text>`}
      <${Segment} x=${begin} end=${width} height=${tall} ...${{ file, label, wide, mark, say }} /></g>`)}

    ${wide && html`<path class="grid" d="M0 ${y.snap - gap / 2}H${width}" />`}
    <${Name} x=${0} y=${y.snap} width=${wide ? 84 : 50} height=${tall} text="snap/" file=${state.files.find(f => f.path === "snap/")} />
    ${snaps.map((file, i) => holder(file, { ...places[i], y: y.snap + places[i].y }))}
    ${!snaps.length && html`<text x=${wide ? left : 60} y=${y.snap + tall / 2 + 5} class="faint">${say("empty")}</text>`}

    ${backup && html`<${Part} y=${y.found + (wide ? 20 : 15)} name=${say("outside")} rule=${y.found - gap / 2} width=${width} />
      ${holder(backup, { x: wide ? left : 56, y: y.found, width: across(backup) })}
      ${wide && html`<text x=${left + across(backup) + 14} y=${y.found + 20} class="soft">${say("saved")}</text>`}`}
    ${state.found && html`<${Part} y=${y.found + (wide ? 19 : 11)} name=${state.asked ?? say("restart")} rule=${y.found - gap / 2} width=${width} />
      ${state.found.map((outcome, i) => html`<g transform="translate(${left} ${y.found + (wide ? 0 : 17) + i * (wide ? 36 : 25)})">
        <${Outcome} width=${width - left} height=${wide ? 28 : 21} other=${i > 0} indent=${state.found.length > 1 ? 26 : 0} ...${{ outcome, wide, say }} /></g>`)}`}
    ${state.call && html`<${Handle} x=${stops.find(stop => stop.step === step).x} y=${15} bottom=${roomy ? 52 : 41} label=${say("cut", state.call)} ...${{ stops, width, step, go }} />`}`;
}

// flow puts boxes side by side, and begins a new row where one would pass the end.
function flow(widths, begin, end, row) {
  let x = begin, y = 0;
  return widths.map(width => {
    if (x > begin && x + width > end) [x, y] = [begin, y + row];
    x += width + 7;
    return { x: x - width - 7, y, width };
  });
}

// notesOf says what a file is, and whether it has the keys of v3.
function notesOf({ path, gone, applied }, say) {
  const kind = gone ? "gone" : path.startsWith("/") ? "backup" : path.endsWith(".snap.db") ? "received" : path.split(/[./]/).at(-1);
  return [say(kind), ...kind === "snap" ? [say("no keys")] : applied && !gone ? [say("keys", applied)] : []];
}

const Lock = ({ x, y }) => html`<path class="drawn" d="M${x} ${y - 1}h10v8h-10zm2 0v-3a3 3 0 0 1 6 0v3" />`;

const Marked = ({ x, y = 0, width, height }) => html`<rect class="marked" x=${x - 4} y=${y - 4} width=${width + 8} height=${height + 8} rx="7" />`;

const Name = ({ x, y, width, height, text, notes = [], file, unsynced, marked }) => html`${marked && html`<${Marked} ...${{ x, y, width, height }} />`}
  <g class="${lookOf(file, file.unnamed || unsynced)} t0"><rect x=${x} y=${y} width=${width} height=${height} rx="5" />
    <text x=${x + width / 2} y=${y + (notes.length ? 20 : height / 2 + 4.5)} class="mid mono strong">${text}</text>
    ${notes.map((note, i) => html`<text x=${x + width / 2} y=${y + 38 + 17 * i} class="mid soft">${note}</text>`)}</g>`;

function Segment({ file, x, end, height, label, wide, mark, say }) {
  const boxes = recordsOf(file).map((text, i) => {
    const from = x, width = boxOf(label(text), wide) - 3, isPlain = !file.gone && i < file.synced && !isEntry(text);
    x += width + 3;
    return html`${text === mark && html`<${Marked} x=${from} ...${{ width, height }} />`}
      <g class="${isPlain ? "" : lookOf(file, !(i < file.synced))} ${hue(+text.split("/t")[1])}"><rect class=${isPlain ? text === mark ? "marked" : "record" : ""} x=${from} width=${width} height=${height} rx="4" />
        <text x=${from + width / 2} y=${height / 2 + 4.5} class="mid ${isEntry(text) ? "strong" : "soft"}">${label(text)}</text><title>${text}</title></g>`;
  });
  return html`${boxes}${!file.zeros ? !boxes.length && html`<text x=${x} y=${height / 2 + 5} class="faint">${say("empty")}</text>`
    : end - x > 4 && html`<g class="gone"><rect x=${x} width=${end - x} height=${height} rx="4" />
      ${end - x > 50 && html`<text x=${(x + end) / 2} y=${height / 2 + 4.5} class="mid">${say("zeros")}</text>`}</g>`}`;
}

// Outcome draws a line of the scene: "snapshot 2 [3/t1 4/t1], db at 4", "no log", or an error.
function Outcome({ outcome: { text, wrong }, width, height, other, indent: x, wide, say }) {
  const [isLog, snapshot, entries, database] = text.match(/^(snapshot \d+)? ?\[(.*)\](?:, (.*))?$/) ?? [], middle = height / 2 + 4.5;
  if (!isLog && text !== "no log") return html`<${Cross} x=${7} y=${height / 2} />
    <foreignObject x="22" y=${wide ? -6 : -3} width=${width - 22} height=${wide ? 40 : 54}><p class="note fault">${text}</p></foreignObject>`;
  const parts = [snapshot, ...entries?.split(" ") ?? [], database].filter(Boolean), words = !parts.length && say(isLog ? "nothing" : "no log");
  const places = flow((words ? [words] : parts).map(part => widthOf(part) + 16), x, Infinity), end = places.at(-1).x + places.at(-1).width + 16;
  return html`${other && html`<text y=${middle} class="faint">${say("or")}</text>`}
    ${words && html`<text x=${x} y=${middle}>${words}</text>`}
    ${parts.map((part, i) => html`<g class="disk ${hue(+part.split("/t")[1])}"><rect x=${places[i].x} width=${places[i].width} height=${height} rx="4" />
      <text x=${places[i].x + places[i].width / 2} y=${middle} class="mid strong">${part}</text></g>`)}
    ${wrong && html`<${Cross} x=${end} y=${height / 2} r=${6} />${wide && html`<text x=${end + 14} y=${middle} class="strong bad">${say("wrong")}</text>`}`}`;
}
