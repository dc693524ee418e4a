// This drawing shows the database file filling up to its quota. Requests approach the file in three
// lanes, one for each group of commands, and an alarm lowers a barrier across some of the lanes. A
// chart below shows the file's size after each request.
//
// A lesson can highlight the "file", the chart ("history"), an alarm by its name, and the parts
// that requests.js draws. It can hide the "commands" of the lanes, the "size-chart", and the
// barriers "nospace" and "corrupt".

import { html } from "../vendor/preact-htm.js";
import { centerOf, classes, range } from "../draw.js";
import { thing } from "../motion.js";
import { Box, Exchange, Glow, Label, boxAt, layoutStage, sidePoint, turns } from "../requests.js";

/**
 * A RequestState, plus the following, plus true under the name of each active alarm. Sizes are in
 * whole MiB. See ch07-server/demo/full_picture.go.
 *
 * @typedef {object} Quota
 * @property {number} quota
 * @property {number} file
 * @property {boolean} compacted Whether the history has been removed, which leaves free pages.
 * @property {string[]} lanes The commands that each lane is for.
 * @property {{alarm: string, lanes: number, refusal: string}[]} barriers For each alarm, how many
 *   lanes it blocks, and the result of a request that it stops.
 */

const usedIn = state => (state.compacted ? 0 : state.file);
const commandOf = state => state.request.split(" ")[0];

/** @param {import("../requests.js").RequestProps<Quota>} props */
export function Drawing(props) {
  const { state, states, past } = props;
  const view = layout(props);
  const lane = state.lanes.findIndex(commands => commands.includes(commandOf(state)));
  const stoppedAt = state.barriers.findIndex(barrier => barrier.refusal === state.result);
  const stop = { x: (view.barrierXs[stoppedAt] ?? view.file.x) - 6, y: view.laneY(lane) };

  const to = lane >= 0 && sidePoint(view.left, stop.y);
  const from = stoppedAt < 0 ? sidePoint(view.right, stop.y) : { x: stop.x, y: view.top - 30 };

  return html`
    <${Exchange} ...${{ state, view, to, from }} />
    ${state.lanes.map(
      (commands, i) => html`<${Lane} y=${view.laneY(i)} ...${{ commands, view }} />`,
    )}
    ${state.barriers.map(
      (barrier, i) =>
        html`<g class=${barrier.alarm.toLowerCase()}>
          <${Barrier} x=${view.barrierXs[i]} ...${{ barrier, lane, state, view }} />
        </g>`,
    )}
    <${File} ...${{ state, view }} />
    ${lane >= 0 && html`<${Command} ...${{ state, stop, view }} />`}
    ${view.wide && html`<g class="size-chart"><${History} ...${{ states, past, view }} /></g>`}
  `;
}

function layout(props) {
  const stage = layoutStage(props, "result");
  const top = stage.y(0) + 34;
  const height = stage.y(stage.wide ? 0.53 : 0.88) - top;
  const laneHeight = height / props.state.lanes.length;
  const fileX = stage.x(stage.wide ? 0.58 : 0.68);

  return {
    ...stage,
    ...{ top, laneHeight },
    laneY: lane => top + (lane + 0.6) * laneHeight,
    barrierXs: (stage.wide ? [0.25, 0.42] : [0.28, 0.52]).map(stage.x),
    file: { x: fileX, y: top, width: stage.right - fileX, height },
  };
}

function Lane({ y, commands, view }) {
  return html`
    <path class="ahead commands" d="M${view.left} ${y}H${view.file.x}" />
    <text x=${view.left} y=${y - 14} class="faint commands">${commands}</text>
  `;
}

// Barrier draws a bar that drops across the lanes that an alarm blocks. The demo can run with a
// deliberate bug that makes the alarm refuse a request in another lane. The bar then extends to
// that lane.
function Barrier({ barrier, x, lane, state, view }) {
  const isDown = state[barrier.alarm];
  const lanes = Math.max(barrier.lanes, state.result === barrier.refusal ? lane + 1 : 0);
  const slot = { x: x - 5, y: view.top, width: 10, height: lanes * view.laneHeight };
  const look = isDown ? "bad strong" : "faint";

  return html`
    <${Label}
      x=${x}
      y=${view.top - 16}
      text=${barrier.alarm}
      look=${look}
      glow=${view.glow(barrier.alarm)}
    />
    <rect class="slot" ...${slot} />
    <rect
      class=${look}
      ...${slot}
      height=${isDown ? slot.height : 4}
      ...${thing(barrier.alarm, { turn: turns.effect })}
    />
  `;
}

// Command draws the current request as a box that travels along its lane to the point "stop". That
// point is at a barrier if the request is refused, and at the database file otherwise.
function Command({ state, stop, view }) {
  const box = { ...boxAt(0, stop.y, commandOf(state)), height: 22 };
  box.x = stop.x - box.width / 2 - 2;
  const motion = thing(`command ${view.step}`, {
    from: [{ x: view.left, y: stop.y }],
    fleeting: true,
  });

  return html`
    <path
      class="drawn"
      d="M${view.left} ${stop.y}H${box.x}"
      ...${thing(`trail ${view.step}`, { grows: "right", fleeting: true })}
    />
    <${Box}
      ...${box}
      look="committed t0"
      glow=${state.wrong === "result" && "harmed"}
      motion=${motion}
    />
  `;
}

// File draws the quota as a rectangle, and the database file as a bar inside it, to scale. The
// file's free space is hatched.
function File({ state, view }) {
  const { file, say } = view;
  const minVisibleWidth = 5;
  const widthFor = size => Math.max(minVisibleWidth, (size / state.quota) * file.width);
  const grows = name => thing(name, { turn: turns.effect });
  const center = centerOf(file);
  const bottom = file.y + file.height;
  const ticks = range(1, state.quota - 1).map(size => `M${file.x + widthFor(size)} ${bottom}v5`);
  const contents = say(state.compacted ? "free" : "used");

  return html`
    <${Glow} ...${file} ...${center} glow=${view.glow("file")} />
    <rect class="blank" ...${file} />
    <rect class="thin" ...${file} />
    <g class="gone" ...${grows("file")}><rect ...${file} width=${widthFor(state.file)} /></g>
    <g class="disk t0" ...${grows("used")}><rect ...${file} width=${widthFor(usedIn(state))} /></g>
    ${usedIn(state) > 0 && html`<${Values} ...${file} />`}
    ${state.file > 0 && html`<${Box} ...${boxAt(center.x, center.y, contents)} />`}
    <path class="thin" d=${ticks.join("")} />
    <path class="commit" d="M${view.right} ${file.y - 6}V${bottom + 6}" />
    <text x=${center.x} y=${file.y - 11} class="mid strong"
      >${say("file", state.file || "< 1")}</text
    >
    <text x=${view.right} y=${bottom + 21} class="end soft">${say("quota", state.quota)}</text>
  `;
}

// Values divides the file into small cells, which stand for the values that fill it.
function Values({ x, y, width, height }) {
  const columns = 32;
  const rows = 12;
  const columnLines = range(1, columns - 1).map(
    i => `M${x + (i * width) / columns} ${y}v${height}`,
  );
  const rowLines = range(1, rows - 1).map(i => `M${x} ${y + (i * height) / rows}h${width}`);
  const motion = thing("values", { grows: "right", turn: turns.effect });
  return html`<path class="thin" d=${[...columnLines, ...rowLines].join("")} ...${motion} />`;
}

// History draws a bar chart of the file's size after each request. Above the bars, a bracket for
// each alarm spans the requests during which that alarm was active.
function History({ states, past, view }) {
  const columns = Math.max(past.length, states.filter(state => !state.CORRUPT).length);
  const pitch = (view.right - view.left) / columns;
  const columnX = i => view.left + i * pitch;
  const alarmY = view.y(0.63) + 23;
  const base = view.height - 40;
  const heightFor = size => Math.max(2, (size / past[0].quota) * (base - alarmY - 14));

  function drawColumn(state, i) {
    const x = columnX(i) + pitch / 2;
    const bar = size => ({
      x: columnX(i) + 5,
      y: base - heightFor(size),
      width: pitch - 10,
      height: heightFor(size),
    });
    const isRefused = state.barriers.some(barrier => barrier.refusal === state.result);
    const outcome = isRefused ? "✕" : "✓";
    const look = classes(
      "mid axis",
      state.wrong === "result" && "bad",
      i === view.step && "strong",
    );

    return html`
      <g ...${thing(`column ${i}`, { grows: "up", turn: turns.effect })}>
        <g class="gone"><rect ...${bar(state.file)} /></g>
        <g class="disk t0"><rect ...${bar(usedIn(state))} /></g>
        <text x=${x} y=${base + 17} class=${look}>${commandOf(state)}</text>
        <text x=${x} y=${base + 34} class=${look}>${state.result && outcome}</text>
      </g>
    `;
  }

  function drawAlarm({ alarm }) {
    const first = past.findIndex(state => state[alarm]);
    if (first < 0) return null;

    const width = past.filter(state => state[alarm]).length * pitch;
    return html`
      <path class="broken" d="M${columnX(first)} ${alarmY + 6}v-6h${width}v6" />
      <${Label}
        x=${columnX(first) + width / 2}
        y=${alarmY}
        text=${alarm}
        look="bad"
        glow=${view.glow("history")}
      />
    `;
  }

  return html`
    <text x=${view.left} y=${view.y(0.63)} class="strong">${view.say("history")}</text>
    <path class="thin" d="M${view.left} ${base}H${view.right}" />
    ${past.map(drawColumn)} ${past.at(-1).barriers.map(drawAlarm)}
  `;
}
