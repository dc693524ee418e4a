// This module draws the reads that reach a member during its restart, for restart.js. A cursor
// moves along the log and shows the applied index. Below the log, a band shows the value that one
// key has at each position of the cursor. A read either returns the current value, or waits until
// an entry has been applied. That wait is drawn as a gate, which opens when the cursor arrives.
//
// A lesson highlights parts of the drawing by naming them in a mark: "v3" (the key's value),
// "ready", "waits" or "result".

import { html } from "../vendor/preact-htm.js";
import { Arrow, hue } from "../draw.js";
import { thing } from "../motion.js";
import { Box, Label, bottomOf, boxAt, layoutStage, topOf, turns } from "../requests.js";

export function Reads(props) {
  const { state, say } = props;
  const view = layout(props);

  return html`
    ${state.entries.map(entry => html`<${Entry} ...${{ entry, state, view }} />`)}
    ${view.values.map(value => html`<${Value} ...${{ value, state, view }} />`)}
    <text y=${view.log.y + 5} class="strong">${say("log")}</text>
    <text x=${view.wide ? 0 : 38} y=${view.band.y + 5} class="strong">${say("database")}</text>
    ${view.reads.map((read, row) => html`<${Read} ...${{ read, row, state, view }} />`)}
    <${Cursor} ...${{ state, view }} />
  `;
}

// progressOf returns the label of the applied index. After a restart, that index is 0 although the
// database has data, so the label speaks of the replay instead.
export function progressOf({ held, applied }, say) {
  return held > applied ? say("unreplayed") : say("applied", applied);
}

function layout(props) {
  const { state, states, past, width, height } = props;
  const stage = layoutStage(props);
  const log = { y: 0.1 * height + 42, height: stage.wide ? 48 : 26 };
  const band = { y: 0.36 * height + 22, height: 0.13 * height };

  // After the last put, there is room for the two entries that a member appends when it starts.
  const isPut = entry => entry.target === "v3";
  const slots = states.at(-1).entries.findLast(isPut).index + 2;
  const left = stage.wide ? 80 : 30;
  const pitch = (width - left - 6) / slots;
  const after = index => left + index * pitch;

  // A value that the database had at the restart is there before any entry has been applied.
  const values = state.entries.filter(isPut).map((put, i, puts) => {
    const from = after(put.index <= state.held ? 0 : put.index);
    const to = after(puts[i + 1]?.index ?? slots);
    const text = put.label.replace("put ", "").replace("\n", " = ");
    return { ...put, ...band, text, x: (from + to) / 2, width: to - from - 4 };
  });

  // A read that waits is in two frames. Its gate is at the end of the log in the first of them.
  const reads = new Map();
  for (const { request, result, entries } of past) {
    const gate = result ? reads.get(request)?.gate : entries.length;
    if (request.startsWith("get")) reads.set(request, { request, result, gate });
  }

  return { ...stage, log, band, pitch, after, values, reads: [...reads.values()] };
}

// Entry draws a put as a wide box, and any other entry as a thin, neutral one. If the mark is
// "ready", the last entry is wide and highlighted, to show where the member becomes ready.
function Entry({ entry, state, view }) {
  const glow = entry === state.entries.at(-1) && view.glow("ready");
  const box = { ...view.log, x: view.after(entry.index - 0.5), width: 8, text: "", look: "value" };
  if (entry.target === "v3" || glow) {
    box.look = `committed ${hue(entry.term)}`;
    box.width = view.pitch - (view.wide ? 10 : 2);
    box.text = view.wide ? entry.label : (entry.label.split("\n")[1] ?? "");
  }

  return html`
    <g ...${thing(`entry ${entry.index}`, { grows: "right" })}>
      <${Box} ...${box} glow=${glow} />
      <text x=${box.x} y=${topOf(box).y - 8} class="mid axis">#${entry.index}</text>
    </g>
  `;
}

// Value draws one value of the key, below the part of the log during which the key has that value.
// It is colored only if it is the value that is now in the database.
function Value({ value, state, view }) {
  const isCurrent = state.v3.startsWith(value.text);
  const look = isCurrent ? `disk ${hue(value.term)}` : "gone";
  return html`<${Box} ...${value} look=${look} glow=${isCurrent && view.glow("v3")} />`;
}

function Cursor({ state, view }) {
  const x = view.after(state.applied);
  const ready = view.glow("ready") ? ` → ${view.say("ready")}` : "";
  const flag = boxAt(x, topOf(view.log).y - 38, progressOf(state, view.say) + ready);
  flag.x += ((state.applied > 0 ? -1 : 1) * flag.width) / 2;
  const motion = thing("applied", { turn: turns.effect });

  return html`
    <path class="commit" d="M${x} ${flag.y}V${bottomOf(view.band).y}" ...${motion} />
    <${Box} ...${flag} look="committed t0" />
  `;
}

// Read draws an arrow from a caller up to the band of the key's values, and an arrow back with the
// value that the read returns. A read that has to wait stops at a gate on the way.
function Read({ read: { request, result, gate }, row, state, view }) {
  const y = (0.68 + 0.22 * row) * view.height;
  const caller = { ...boxAt(58, y, request.replace(" (", "\n(")), width: 114 };
  const start = { x: caller.x + caller.width / 2, y };
  const turnsUp = { x: gate ? view.after(gate + 0.5) : start.x + 24 + 76 * row, y };
  const inBand = { x: turnsUp.x, y: bottomOf(view.band).y + 2 };
  const atGate = gate && { x: view.after(gate) - 2, y };
  const response = boxAt(inBand.x + 30, y, result.split(" ")[0]);
  const back = [{ ...inBand, x: response.x }, topOf(response)];

  const onward = thing(`read ${row}`, { grows: "up", turn: turns.consequence, concludes: true });
  const glow = request === state.request && view.glow("result");

  return html`
    <${Box} ...${caller} motion=${thing(`caller ${row}`, { grows: "right" })} />
    ${
      gate &&
      html`<${Gate} index=${gate} isOpen=${Boolean(result)} ...${{ start, atGate, view }} />`
    }
    ${
      result &&
      html`
        <${Arrow} points=${[atGate ?? start, turnsUp, inBand]} ...${onward} />
        <g ...${thing(`response ${row}`, { grows: "down", turn: turns.response })}>
          <${Arrow} points=${back} reply />
          <${Box} ...${response} glow=${glow} />
        </g>
      `
    }
  `;
}

function Gate({ index, isOpen, start, atGate, view }) {
  const x = view.after(index);
  const label = boxAt(x, start.y - 18, view.say("waits", index));
  const door = isOpen ? "v8m0 24v8" : "v40";

  return html`
    <path class="ahead" d="M${x} ${view.log.y}V${start.y - 20}" />
    <path class="commit" d="M${x} ${start.y - 20}${door}" />
    <${Label} ...${label} x=${x - label.width / 2 - 10} glow=${view.glow("waits")} />
    <${Arrow} points=${[start, atGate]} ...${thing("waiting", { grows: "right", turn: 1 })} />
  `;
}
