// This drawing shows a member's log, with its memory above and its database below. The bar above
// the log is the applied index, which a restart resets. The bracket below the log covers the
// entries that the database already had at the restart. A curve leads from each applied entry to
// what it has changed.
//
// A lesson can highlight a property of the type Restart below, a "skipped" entry, and the parts
// that requests.js draws. It can hide the "consistent-index", and everything else that does not
// concern the key in the v3 store ("other-state"). The mark "replay" ends the log at the bracket.

import { html } from "../vendor/preact-htm.js";
import { hue } from "../draw.js";
import { thing } from "../motion.js";
import { Box, Exchange, Label, Link, Log, Progress } from "../requests.js";
import { bottomOf, boxAt, layoutLog, layoutStage, topOf, turns } from "../requests.js";
import { Reads, progressOf } from "./restart-reads.js";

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
 * @property {boolean} [ready]
 * @property {string} [v2] The v2 key and its value.
 * @property {string} [v3] The v3 key and its value.
 */

const partOf = target => ({ v3: "", consistent: "consistent-index" })[target] ?? "other-state";

/** @param {import("../requests.js").RequestProps<Restart>} props */
export function Drawing(props) {
  const comparesReads = props.states.some(state => state.request.includes("linearizable"));
  if (comparesReads) return html`<${Reads} ...${props} />`;

  const { mark, say } = props;
  const state = mark?.includes("replay") ? afterReplay(props.state) : props.state;
  const view = layout({ ...props, state });
  const { boxes, logY } = view;
  const applied = boxes.filter(box => !box.isMuted && box.index <= state.applied);

  const isRead = state.request.startsWith("get");
  const route = state.result && view.bypass(isRead ? view.databaseY : logY);

  return html`
    <g class="other-state"><${Exchange} ...${{ state, view }} ...${route} /></g>
    <${Panel}
      y=${view.memoryY}
      height=${view.memoryHeight}
      name=${say("memory")}
      look="memory other-state"
      view=${view}
    />
    <${Panel}
      y=${view.databaseY}
      height=${view.databaseHeight}
      name=${say("database")}
      look="disk"
      view=${view}
    />
    ${applied.map(box => html`<${Effect} ...${{ box, state, view }} />`)}
    <${Log} ...${{ boxes, view }} />
    ${
      state.entries.length === 0 &&
      html`<${Label} x=${view.x(0.5)} y=${logY} text=${say("empty")} look="faint" />`
    }
    <${Progress}
      name="applied"
      text=${progressOf(state, say)}
      index=${state.applied}
      y=${view.appliedY}
      side=${-1}
      ...${{ boxes, view }}
    />
    ${state.held > 0 && html`<${Held} index=${state.held} view=${view} />`}
    ${Object.keys(view.targets).map(
      name =>
        html`<g class=${partOf(name)}>
          <${Target}
            source=${applied.findLast(box => box.target === name)}
            ...${{ name, state, view }}
          />
        </g>`,
    )}
  `;
}

// afterReplay leaves out the entries that a member appends after its restart.
function afterReplay(state) {
  const { held, entries } = state;
  return { ...state, applied: held, consistent: held, entries: entries.slice(0, held) };
}

function layout(props) {
  const { state, states, say } = props;
  const stage = layoutStage(props, "applied");
  const memoryHeight = stage.wide ? stage.height / 7 : 31;
  const databaseHeight = Math.max(memoryHeight, 47);
  const memoryY = stage.y(0) + memoryHeight / 2 - (stage.wide ? 0 : 8);
  const databaseY = stage.height - databaseHeight / 2 - 2;
  const logY = (memoryY + databaseY) / 2 + (stage.wide ? 14 : 7);
  const appliedY = logY - (stage.wide ? 48 : 32);

  // Entries that change nothing in the picture are muted, and so is the entry that published the
  // member's attributes after an earlier start.
  const term = state.applied > 0 && state.entries.at(-1).term;
  const isMuted = entry => !entry.target || (entry.target === "ready" && entry.term !== term);

  // On a phone, the whole log fits only if the entries are flat and say no more than "v2" or "put".
  const last = states.at(-1);
  const shorten = entry => ({ ...entry, label: { v2: "v2", v3: "put" }[entry.target] ?? "" });
  const entries = last.entries
    .map((entry, i) => state.entries[i] ?? entry)
    .map(entry => ({ ...entry, isMuted: isMuted(entry), part: partOf(entry.target) }));
  const boxes = stage.wide
    ? layoutLog(entries, state.entries.length, logY, stage)
    : layoutLog(entries.map(shorten), state.entries.length, logY, stage).map(box => ({
        ...box,
        height: 20,
      }));

  const at = (wideShare, narrowShare) => stage.x(stage.wide ? wideShare : narrowShare);
  const space = stage.wide ? " " : "\n";
  const targets = {
    members: boxAt(at(0.24, 0.33), memoryY, say("members", state.members)),
    ready: boxAt(at(0.93, 0.91), memoryY, say("ready")),
    consistent: boxAt(at(0.29, 0.38), databaseY, `consistent${space}index ${state.consistent}`),
    v3: boxAt(at(0.6, 0.68), databaseY, state.v3?.replace(" (", space + "(") ?? say("v3")),
  };
  if (last.v2) targets.v2 = boxAt(at(0.56, 0.645), memoryY, state.v2 ?? say("v2"));

  return {
    ...stage,
    ...{ memoryY, memoryHeight, databaseY, databaseHeight, logY, appliedY },
    ...{ boxes, targets },
  };
}

// Held draws a bracket below the entries that the database had at the restart.
function Held({ index, view }) {
  const box = view.boxes.find(box => box.index === index);
  const y = bottomOf(box).y + 3;
  const text = "consistent index " + (view.wide ? view.say("held", index) : index);

  return html`
    <path class="drawn consistent-index" d="M${view.left} ${y}v5H${box.x + box.width / 2}v-5" />
    <text x=${view.left} y=${y + 22} class="strong consistent-index">${text}</text>
  `;
}

function Panel({ y, height, name, look, view: { left, right } }) {
  return html`
    <g class="${look} t0">
      <rect x=${left} y=${y - height / 2} width=${right - left} height=${height} rx="10" />
      <text x=${left + 10} y=${y + 5} class="strong">${name}</text>
    </g>
  `;
}

// Effect draws a curve from an applied entry to the part of the member's state that it changes. If
// the entry was skipped because the database already had it, the curve stops short at a bar.
function Effect({ box, state, view }) {
  const target = view.targets[box.target];
  const link = { name: box.index, look: `message ${hue(box.term)} ${box.part}` };
  if (target.y < box.y)
    return html`<${Link} ...${link} from=${topOf(box)} to=${bottomOf(target)} />`;

  const from = bottomOf(box);
  if (box.index > state.held) return html`<${Link} ...${link} from=${from} to=${topOf(target)} />`;

  const y = view.wide ? (from.y + target.y) / 2 - 4 : from.y + 22;
  if (state.wrong === box.target) {
    const x = from.x - (view.wide ? 105 : 60);
    return html`
      <${Link} ...${link} look="broken" from=${from} to=${topOf(target)} />
      <${Label} x=${x} y=${y} text=${view.say("again")} look="bad strong" />
    `;
  }

  const reason = boxAt(0, y, view.say("skipped"));
  reason.x = from.x - reason.width / 2 - 14;

  return html`
    <${Link} ...${link} from=${from} to=${{ x: from.x, y }} />
    <path class="commit" d="M${from.x - 12} ${y}h24" />
    <${Label} ...${reason} glow=${view.glow("skipped")} />
  `;
}

// Target draws a part of the member's state that entries can change, such as a key. A new value is
// animated as moving out of the entry that has set it.
function Target({ name, source, state, view }) {
  const box = view.targets[name];
  const motion = thing(`${name} ${state[name]}`, {
    from: source && `entry ${source.index}`,
    turn: turns.effect,
  });
  return html`<${Box}
    ...${box}
    look=${state[name] ? "value" : "gone"}
    glow=${view.glow(name)}
    motion=${motion}
  />`;
}
