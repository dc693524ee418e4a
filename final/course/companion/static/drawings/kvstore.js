// This drawing shows a member's disk above its memory. Each log entry has a column. A value in
// memory is drawn in the column of the entry that wrote it. Once a snapshot has replaced that
// entry, the snapshot's copy of the value is drawn there too. The state comes from the method
// "frame" in ch03-etcdraft/demo/kvstore_picture.go.
//
// A mark names what to highlight: the index of an entry, a key such as "owner", a member such as
// "S2", or "snapshot".

import { html } from "../vendor/preact-htm.js";
import { Arrow, Cross, around, hue, sum } from "../draw.js";
import { thing } from "../motion.js";
import { Box } from "../requests.js";

/**
 * @typedef {object} KVStore
 * @property {boolean} running
 * @property {Object<string, string>} memory The values of the keys, and the addresses of the members.
 * @property {[index: number, term: number, command: string][]} entries
 * @property {number} covered The last index that the snapshot covers.
 * @property {?object} snapshot
 */

/** @param {import("../pane.js").DrawingProps<KVStore>} props */
export function Drawing({ state, states, width, height, mark, say }) {
  const view = layout(states, width, height);
  const glowOf = name => mark === String(name) && "marked";
  const shared = { state, view, glowOf, say };

  return html`
    <text y="16" class="strong">${say("disk")}</text>
    <g class=${state.running ? "memory t0" : "gone"}><rect ...${view.memory} rx="8" /></g>
    <text y=${height - 6} class="strong">${say("memory")}</text>
    ${state.snapshot && html`<${Snapshot} ...${shared} />`}
    ${view.columns.map(column => html`<${Column} column=${column} ...${shared} />`)}
  `;
}

// layout gives a column to each log entry that occurs in any of the states. An entry without a
// command gets a narrow column.
function layout(states, width, height) {
  const wide = width >= 600;
  const allEntries = states.flatMap(state => state.entries);
  const entries = [...new Map(allEntries.map(entry => [entry[0], entry])).values()];
  const shares = entries.map(([, , command]) => (command ? 1 : 0.3));
  const unit = (width - 8) / sum(shares);
  const boxHeight = Math.max(38, 0.15 * height);
  const memoryY = height - 40 - boxHeight / 2;

  const columns = entries.map(([index, term, command], i) => {
    // The commands "+S2" and "+L2" both add the member S2, as a voter and as a learner.
    const [key, value] = command.replace(/^\+./, "S").split("=");
    const x = 4 + (sum(shares.slice(0, i)) + shares[i] / 2) * unit;
    const box = { x, width: shares[i] * unit - (wide ? 14 : 3), height: boxHeight };
    return { index, term, command, key, value, box };
  });

  const memory = { y: memoryY - boxHeight / 2 - 14, width, height: boxHeight + 28 };
  return { wide, columns, boxHeight, diskY: 56 + boxHeight / 2, memoryY, memory };
}

function Snapshot({ state, view, glowOf, say }) {
  const last = view.columns[state.covered - 1].box;
  const box = {
    y: 26,
    width: last.x + last.width / 2 + (view.wide ? 8 : 2),
    height: view.boxHeight + 42,
  };
  return html`
    <rect class=${glowOf("snapshot") || "record"} ...${box} rx="8" />
    <text x="12" y="45" class="strong">${say("snapshot", state.covered)}</text>
  `;
}

// valueIn looks up a key in the data of a snapshot, where keys and values are in base64. If key is
// a member's name such as "S2", it returns the address of that member.
function valueIn(snapshot, key) {
  const pair = snapshot.pairs.find(pair => atob(pair.key) === key);
  return pair ? atob(pair.val) : snapshot.members?.[key.slice(1)];
}

function Column({ column, state, view, glowOf, say }) {
  const { index, term, command, key, value, box } = column;
  const { wide, diskY, memoryY } = view;
  const isInLog = state.entries.some(entry => entry[0] === index);
  const isCovered = index <= state.covered;
  const isFirstWrite = key && column === view.columns.find(other => other.key === key);
  const current = state.memory[key];
  const labelOf = text => `${key} =\n${wide ? text : text.replace("http://", "")}`;
  const start = { x: box.x, y: diskY + box.height / 2 + 2 };
  const end = { x: box.x, y: memoryY - box.height / 2 - 2 };
  const halfway = { x: box.x, y: (start.y + end.y) / 2 - 10 };

  if (isCovered && !isFirstWrite) return null;
  if (!isCovered && !isInLog)
    return html`<rect class="slot" ...${around(box.x, diskY, box.width, box.height)} rx="5" />`;

  function drawEntry() {
    const text = wide ? command : command.replace("=", "\n=");
    return html`
      <text x=${box.x} y="46" class="mid strong">${index}</text>
      <${Box}
        ...${box}
        y=${diskY}
        text=${text || `t${term}`}
        look="committed ${hue(term)}"
        glow=${glowOf(index)}
        motion=${thing(`entry ${index}`, { grows: "right" })}
      />
    `;
  }

  function drawCopy() {
    const saved = valueIn(state.snapshot, key);
    const motion = thing(`copy ${key}`, { from: `value ${key}` });
    return (
      saved &&
      html`<${Box}
        ...${box}
        y=${diskY}
        text=${labelOf(saved)}
        look="disk t0"
        glow=${glowOf(key)}
        motion=${motion}
      />`
    );
  }

  function drawEffect() {
    if (!current) {
      return html`
        <${Arrow} points=${[start, halfway]} /><${Cross} ...${halfway} r=${7} />
        <${Box} ...${box} y=${memoryY} text=${labelOf(say("lost"))} glow="harmed" />
      `;
    }
    if (value && value !== current) {
      return html`
        <g ...${thing("refusal", { grows: "down", turn: 1 })}>
          <path class="drawn" d="M${box.x} ${start.y}V${halfway.y}m-14 0h28" />
          <text x=${box.x} y=${halfway.y + 18} class="mid strong">${say("refused")}</text>
          ${
            wide &&
            html`<text x=${box.x} y=${halfway.y + 36} class="mid soft"
              >${say("taken", key, current)}</text
            >`
          }
        </g>
      `;
    }

    // The snapshot is loaded before the entries after it are applied.
    const turn = isCovered ? 1 : 2;
    const motion = thing(`value ${key}`, { from: [{ x: box.x, y: diskY }], turn });
    return html`
      <${Arrow}
        points=${[start, end]}
        look=${hue(isInLog && term)}
        ...${thing(`arrow ${key}`, { grows: "down", turn })}
      />
      <${Box}
        ...${box}
        y=${memoryY}
        text=${labelOf(current)}
        glow=${isInLog && glowOf(key)}
        motion=${motion}
      />
    `;
  }

  return [isInLog ? drawEntry() : drawCopy(), key && state.running && drawEffect()];
}
