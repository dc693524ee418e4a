// Where each record is: with a reader, in the buffer, in the batch, in the file. The state is batchFrame in
// ch06-storage/demo/backend_picture.go. A mark is the name of a row, or "meta" for the index in the file.

import { html } from "../vendor/preact-htm.js";
import { Cross, Part, Steps } from "../draw.js";

export function Drawing({ state, frames, step, width, height, mark, say, go }) {
  const wide = width >= 600, roomy = wide && height >= 330, left = wide ? 150 : 68, right = wide ? width - 166 : width;
  const revs = [...new Set(frames.flatMap(f => Object.keys({ ...f.state.buffer, ...f.state.file.records })))].sort(); // each keeps its column
  const across = (right - left) / revs.length, box = across - (wide ? 14 : 6), x = rev => left + revs.indexOf(rev) * across;
  const rows = { read: { records: state.read }, buffer: { records: state.buffer }, batch: state.batch, file: state.file, copy: state.copy };
  const top = roomy ? 68 : 36, down = Math.min((height - top) / 5, 76), tall = Math.min(38, down - 12);
  const y = row => top + (Object.keys(rows).indexOf(row) + .5) * down;
  const looks = { read: "value", buffer: "memory", batch: "memory", file: "disk", copy: "value" };
  const hasIndex = row => "index" in rows[row] && (row !== "batch" || state.batch.index !== state.file.index); // a batch has only changes

  const record = (row, rev, text, look = looks[row]) => {
    const isBack = look !== "gone" && row !== "copy" && rev in state.gone, hasRev = box > 80 && row !== "read" && text !== "";
    return html`<g class="${look} t0" transform="translate(${x(rev)} ${y(row)})" data-place=${row}>
      <rect y=${-tall / 2} width=${box} height=${tall} rx="6" />
      ${hasRev && html`<text x="9" y="5" class="axis">${rev}.0</text>`}
      <text x=${box / 2 + (hasRev ? 8 : 0)} y="5" class="mid ${text && "mono strong"} ${isBack ? "bad" : ""}">${text || say("remove")}</text>
      ${isBack && html`<g><rect class="broken" y=${-tall / 2} width=${box} height=${tall} rx="6" />${box > 80 && html`<${Cross} x=${box - 13} y=${0} />`}</g>`}</g>`;
  };

  return html`
    <${Steps} ...${{ frames, step, left, width, say, go }} />
    ${rows[mark] && html`<rect class="marked" x=${left - 6} y=${y(mark) - tall / 2 - 5} width=${right - left + (wide ? -2 : 6)} height=${tall + 10} rx="8" />`}
    ${wide && mark === "meta" && html`<rect class="marked" x=${right + 4} y=${y("file") - tall / 2 - 5} width="162" height=${tall + 10} rx="8" />`}
    ${roomy && html`<text x=${left} y=${top - 8} class="faint">${say("key")}</text><text x=${right + 10} y=${top - 8} class="faint">${say("meta")}</text>`}
    ${Object.entries(rows).map(([row, place]) => place && html`<${Part} y=${y(row) + (roomy ? -4 : 5)} name=${say(row)} width=${width}
      note=${roomy && say(row === "read" && state.older ? "older" : row + " note")} rule=${row !== "batch" && y(row) - down / 2} />`)}

    ${Object.keys(state.read).map(rev => html`<${Arrow} x=${x(rev) + box / 2} from=${y(rev in state.buffer ? "buffer" : "file") - tall / 2} to=${y("read") + tall / 2} />`)}
    ${Object.entries(rows).map(([row, place]) => place && html`
      ${Object.entries(place.records).map(([rev, text]) => record(row, rev, text))}
      ${wide && hasIndex(row) && html`<g class="${looks[row]} t0"><rect x=${right + 10} y=${y(row) - tall / 2} width="150" height=${tall} rx="6" />
        <text x=${right + 85} y=${y(row) + 5} class="mid">consistent index ${place.index}</text></g>`}`)}
    ${Object.keys(state.batch.records).map(rev => !(rev in state.file.records) && html`<text x=${x(rev) + box / 2} y=${y("file") + 5} class="mid faint">${say("missing")}</text>`)}
    ${Object.entries(state.gone).map(([rev, text]) => !(rev in state.file.records) && record("file", rev, text, "gone"))}`;
}

// Arrow points upwards.
const Arrow = ({ x, from, to }) => html`<g class="t0"><path class="message" d="M${x} ${from}V${to + 7}" /><path class="head" d="M${x} ${to + 2}l-4 7h8z" /></g>`;
