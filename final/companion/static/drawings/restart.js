// This drawing shows a member's log between its memory and its database. The bar above the log is
// the applied index, which a restart resets. The bar below is the consistent index, which the
// database keeps. A curve leads from each applied entry to what it has changed.
//
// The marks are the names of the properties below, "skipped", "waits", and those of requests.js.

import { html } from "../vendor/preact-htm.js";
import { hue } from "../draw.js";
import { thing } from "../motion.js";
import { Box, Exchange, Label, Link, Log, Progress } from "../requests.js";
import { bottomOf, boxAt, layoutLog, layoutStage, topOf, turns } from "../requests.js";

/**
 * A RequestState, plus the following. See ch07-server/demo/restart_picture.go.
 *
 * @typedef {object} Restart
 * @property {{index: number, term: number, label: string, target: string}[]} entries
 *   The target is the property that an entry changes.
 * @property {number} held The consistent index at the time when the member was opened.
 * @property {number} applied
 * @property {number} consistent
 * @property {number} members
 * @property {string} [v2] The v2 key and its value.
 * @property {string} [v3] The v3 key and its value.
 */

/** @param {import("../pane.js").DrawingProps<Restart>} props */
export function Drawing(props) {
  const { state, say } = props;
  const view = layout(props);
  const { boxes, logY, wide } = view;
  const applied = boxes.filter(box => box.target && box.index <= state.applied);

  const isRead = state.request.startsWith("get");
  const isWaiting = isRead && !state.result;
  const beside = x => ({
    x,
    y: isWaiting ? view.memoryY : isRead ? view.databaseY : logY,
    isSide: true,
  });
  const route = (isRead || state.result) && { to: beside(view.left), from: beside(view.right) };
  const waiting = boxAt(view.x(0.76), view.memoryY, say("waits"));

  return html`
    <${Exchange} ...${{ state, view }} ...${route} />
    <${Panel} y=${view.memoryY} name=${say("memory")} look="memory" view=${view} />
    <${Panel} y=${view.databaseY} name=${say("database")} look="disk" view=${view} />
    ${applied.map(box => html`<${Effect} ...${{ box, state, view }} />`)}
    <${Log} ...${{ boxes, view }} />
    ${state.entries.length === 0 &&
    html`<${Label} x=${view.x(0.5)} y=${logY} text=${say("empty")} look="faint" />`}
    <${Progress}
      name="applied"
      text=${say("applied", state.applied)}
      index=${state.applied}
      y=${logY - (wide ? 48 : 32)}
      side=${-1}
      ...${{ boxes, view }}
    />
    <${Progress}
      name="consistent"
      text="consistent index ${state.consistent}"
      index=${state.consistent}
      y=${bottomOf(boxes[0]).y + 7}
      ...${{ boxes, view }}
    />
    ${Object.keys(view.targets).map(
      name =>
        html`<${Target}
          source=${applied.findLast(box => box.target === name)}
          ...${{ name, state, view }}
        />`,
    )}
    ${isWaiting &&
    html`<${Box}
      ...${waiting}
      glow=${view.glow("waits")}
      motion=${thing("read", { from: [beside(view.left)], turn: turns.effect })}
    />`}
  `;
}

function layout(props) {
  const { state, frames, say } = props;
  const stage = layoutStage(props, "applied");
  const panelHeight = stage.wide ? stage.height / 7 : 31;
  const memoryY = stage.y(0) + panelHeight / 2;
  const databaseY = stage.height - panelHeight / 2 - 2;
  const logY = (memoryY + databaseY) / 2 + (stage.wide ? 2 : 7);

  // On a phone, the whole log fits only if the entries are flat and say no more than "v2" or "v3".
  const last = frames.at(-1).state;
  const shorten = entry => ({ ...entry, label: entry.target.startsWith("v") ? entry.target : "" });
  const entries = last.entries.map((entry, i) => state.entries[i] ?? entry);
  const boxes = stage.wide
    ? layoutLog(entries, state.entries.length, logY, stage)
    : layoutLog(entries.map(shorten), state.entries.length, logY, stage).map(box => ({
        ...box,
        height: 20,
      }));

  const targets = {
    members: boxAt(stage.x(stage.wide ? 0.24 : 0.37), memoryY, say("members", state.members)),
    v3: boxAt(stage.x(0.6), databaseY, state.v3 ?? say("v3")),
  };
  if (last.v2)
    targets.v2 = boxAt(stage.x(stage.wide ? 0.56 : 0.78), memoryY, state.v2 ?? say("v2"));

  return { ...stage, panelHeight, memoryY, databaseY, logY, boxes, targets };
}

function Panel({ y, name, look, view }) {
  const { left, right, panelHeight } = view;
  return html`
    <g class="${look} t0">
      <rect
        x=${left}
        y=${y - panelHeight / 2}
        width=${right - left}
        height=${panelHeight}
        rx="10"
      />
      <text x=${left + 10} y=${y + 5} class="strong">${name}</text>
    </g>
  `;
}

// Effect links an entry to its target. The link of an entry that was skipped ends at a bar.
function Effect({ box, state, view }) {
  const target = view.targets[box.target];
  const link = { name: box.index, look: `message ${hue(box.term)}` };
  if (target.y < box.y)
    return html`<${Link} ...${link} from=${topOf(box)} to=${bottomOf(target)} />`;

  const from = bottomOf(box);
  if (box.index > state.held) return html`<${Link} ...${link} from=${from} to=${topOf(target)} />`;

  const y = view.wide ? (from.y + target.y) / 2 - 4 : from.y + 24;
  if (state.wrong === box.target) {
    return html`
      <${Link} ...${link} look="broken" from=${from} to=${topOf(target)} />
      <${Label} x=${from.x - 105} y=${y} text=${view.say("again")} look="bad strong" />
    `;
  }

  const reason = boxAt(0, y, view.say(view.wide ? "held" : "skipped", state.held));
  reason.x = from.x - reason.width / 2 - (view.wide ? 16 : 40);

  return html`
    <${Link} ...${link} from=${from} to=${{ x: from.x, y }} />
    <path class="commit" d="M${from.x - 12} ${y}h24" />
    <${Label} ...${reason} glow=${view.glow("skipped")} />
  `;
}

// Target draws a part of the member's state. A new value comes out of the entry that has set it.
function Target({ name, source, state, view }) {
  const box = view.targets[name];
  const motion = thing(box.text, { from: source && `entry ${source.index}`, turn: turns.effect });
  return html`<${Box}
    ...${box}
    look=${state[name] ? "value" : "gone"}
    glow=${view.glow(name)}
    motion=${motion}
  />`;
}
