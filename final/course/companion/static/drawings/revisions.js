// This drawing shows which log entries create a revision. The log is at the top, and the history of
// each key is below it. A curve leads from an entry to its revision, if it has one.
//
// A lesson can highlight the "axis" of revisions, the newest "revision", the "lease", a key ("key
// NAME"), and the parts that requests.js draws.

import { html } from "../vendor/preact-htm.js";
import { hue, range, unique } from "../draw.js";
import { thing } from "../motion.js";
import { Bead, Box, Exchange, Glow, Label, Link, Log } from "../requests.js";
import { bottomOf, boxAt, entriesOf, layoutLog, layoutStage, topOf, turns } from "../requests.js";

/**
 * A RequestState and a LogState, plus the following. See ch07-server/demo/apply_picture.go.
 *
 * @typedef {object} Revisions
 * @property {number} revision
 * @property {number} compacted
 * @property {{name: string, revision: number, lease: number}[]} keys
 * @property {number} [lease] The ID of the lease, while it exists.
 */

/** @param {import("../requests.js").RequestProps<Revisions & import("../requests.js").LogState>} props */
export function Drawing(props) {
  const { state, past, step } = props;
  const view = layout(props);
  const current = view.boxes.find(box => box.step === step);

  // A request without an entry goes around the log.
  const route = current ? { to: topOf(current) } : view.bypass(view.keyY(0));

  return html`
    <${Exchange} ...${{ state, view }} ...${route} />
    <${Axis} ...${{ state, view }} />
    ${view.boxes.map(box => box.exists && html`<${Effect} ...${{ box, past, view }} />`)}
    <${Log} boxes=${view.boxes} ...${{ current, view }} />
    ${view.names.map((name, row) => html`<${Key} ...${{ name, row, past, view }} />`)}
    <${Lease} ...${{ past, view }} />
  `;
}

function layout(props) {
  const { state, states } = props;
  const stage = layoutStage(props, "entry");
  const hasLease = states.some(other => other.lease);
  const lastRevision = states.at(-1).revision;
  const start = stage.left + 62;
  const end = stage.right - (stage.wide ? 124 : hasLease ? 84 : 0);
  const pitch = (end - start) / lastRevision;

  return {
    ...stage,
    ...{ hasLease, lastRevision, start, end, pitch },
    boxes: layoutLog(entriesOf(states), state.index, stage.y(0.02) + 32, stage),
    names: unique(states.flatMap(({ keys }) => keys.map(key => key.name))),
    revisionX: revision => start + (revision - 0.5) * pitch,
    axisY: stage.y(0.53),
    keyY: row => stage.y(0.7 + 0.2 * row),
    r: stage.wide ? stage.height / 23 : 11,
  };
}

// Axis draws the revisions, and hatches those that have been compacted.
function Axis({ state, view }) {
  const { start, end, pitch, axisY, height, revisionX } = view;
  const top = axisY + 14;
  const newest = {
    x: revisionX(state.revision),
    y: (axisY + height) / 2 - 6,
    width: 2 * view.r + 14,
    height: height - axisY + 2,
  };
  const made = {
    x: (revisionX(2) + newest.x) / 2,
    y: axisY,
    width: newest.x - revisionX(2) + 30,
    height: 14,
  };

  return html`
    ${
      state.compacted > 0 &&
      html`
        <g class="gone">
          <rect
            x=${start}
            y=${top}
            width=${(state.compacted - 1) * pitch}
            height=${height - top - 1}
          />
          ${view.wide && html`<text x=${start + 8} y=${height - 10}>${view.say("compacted")}</text>`}
        </g>
      `
    }
    <${Glow} ...${newest} glow=${view.glow("revision")} />
    <${Glow} ...${made} glow=${view.glow("axis")} />
    <text x=${view.left} y=${axisY + 5} class="strong">revision</text>
    <path class="thin" d="M${start} ${top}H${end}" />
    ${range(1, view.lastRevision).map(revision => {
      const look = revision <= state.revision ? "mid strong large" : "mid axis";
      return html`<text x=${revisionX(revision)} y=${axisY + 5} class=${look}>${revision}</text>`;
    })}
  `;
}

// Effect links an entry to its revision, or says that it has none.
function Effect({ box, past, view }) {
  const { revision, result } = past[box.step];
  const from = bottomOf(box);

  if (revision === past[box.step - 1].revision) {
    const text = view.say(result.startsWith("OK") ? "unchanged" : "refused");
    return html`<${Label} x=${from.x} y=${from.y + 15} text=${text} look="soft" />`;
  }

  const to = { x: view.revisionX(revision), y: view.axisY - 12 };
  return html`<${Link}
    name="${box.index} ${box.x}"
    look="message ${hue(box.term)}"
    ...${{ from, to }}
  />`;
}

// changesOf returns the writes and deletions of a key, each with its revision and the index of the
// log entry that caused it.
function changesOf(name, past) {
  const written = past.map(state => state.keys.find(key => key.name === name)?.revision);
  return past
    .map(({ revision, index }, i) => ({ revision, index, isDeletion: !written[i] }))
    .filter((_, i) => written[i] !== written[i - 1]);
}

// Key draws the lifetime of a key as a rounded bar, with a circle for each change.
function Key({ name, row, past, view }) {
  const y = view.keyY(row);
  const changes = changesOf(name, past);
  const last = changes.at(-1);
  const heading = html`
    <text x=${view.left + 6} y=${y + 5} class="strong">${view.say("key", name)}</text>
    <path class="ahead" d="M${view.start} ${y}H${view.end}" />
  `;
  if (!last) return heading;

  const r = view.r + 4;
  const x = view.revisionX(changes[0].revision) - r;
  const end = last.isDeletion ? view.revisionX(last.revision) + r : view.end;

  function drawChange({ revision, index, isDeletion }, i) {
    const isGone = changes[i + 1]?.revision <= past.at(-1).compacted;
    const look = isGone ? "gone" : isDeletion ? "disk t0" : "committed t0";
    const glow = revision === last.revision && view.glow(`key ${name}`);
    const motion = thing(`${name} ${revision}`, { from: `entry ${index}`, turn: turns.effect });
    const text = revision + (isDeletion ? "†" : "");
    return html`<${Bead}
      x=${view.revisionX(revision)}
      r=${view.r}
      ...${{ y, text, look, glow, motion }}
    />`;
  }

  return html`
    ${heading}
    <g class="value"><rect x=${x} y=${y - r} width=${end - x} height=${2 * r} rx=${r} /></g>
    ${changes.map(drawChange)}
    ${
      view.wide &&
      !view.hasLease &&
      html`<text x=${view.end + 10} y=${y + 5} class="soft">mod_revision ${last.revision}</text>`
    }
  `;
}

// Lease draws the lease, tied to the keys that are attached to it. A revoked lease is hatched.
function Lease({ past, view }) {
  const granted = past.find(state => state.lease);
  if (!granted) return null;

  const { keys, lease } = past.at(-1);
  const box = boxAt(view.right - 36, view.keyY(0.5), view.say("lease", granted.lease));
  const rows = keys.filter(key => key.lease).map(key => view.keyY(view.names.indexOf(key.name)));
  const ties = rows.map(y => `M${view.end} ${y}Q${box.x} ${y} ${box.x} ${box.y}`);
  const motion = thing("lease", { from: `entry ${granted.index}`, turn: turns.effect });

  return html`
    <path class="drawn" d=${ties.join("")} />
    <${Box}
      ...${box}
      look=${lease ? "disk t0" : "gone"}
      glow=${view.glow("lease")}
      motion=${motion}
    />
  `;
}
