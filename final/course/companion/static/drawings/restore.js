// This drawing compares three histories of a key, each in its own row: that of the original
// cluster, that of a cluster restored from a backup, and the one seen by a watcher that outlives
// the restore. Each put is a circle in the column of its revision.
//
// A lesson can highlight "backup", "cluster", "watcher", "resumes" and "canceled".

import { html } from "../vendor/preact-htm.js";
import { Arrow, unique } from "../draw.js";
import { thing } from "../motion.js";
import { Bead, Box, Glow, Label, boxAt, layoutStage, turns } from "../requests.js";

/**
 * The first frame is the moment of the backup, and the second is the end of the original cluster.
 * All others show a restored cluster. See ch07-server/demo/restore_picture.go.
 *
 * @typedef {object} Restore
 * @property {string} cluster The cluster ID.
 * @property {{revision: number, value: string}[]} history
 * @property {number} compacted
 * @property {{from: number, events: number, canceled: number}} [watch] The resumed watch, with the
 *   number of events that it received, or the compacted revision because of which it was canceled.
 */

/** @param {import("../pane.js").DrawingProps<Restore>} props */
export function Drawing(props) {
  const { state, states, step, say } = props;
  const view = layout(props);
  const original = states[Math.min(step, 1)];
  const isRestored = step > 1;
  const isSaved = put => put.revision <= view.saved;

  // drawPut draws a put in a row. If it is new there, it comes from the row named source.
  function drawPut(put, options) {
    const { row, source, look = "committed t0", glow } = options;
    const place = { x: view.revisionX(put.revision), y: view.rows[row], r: view.r };
    const from = source && [{ x: place.x, y: view.rows[source] }];
    const turn = row === "watcher" ? turns.response : turns.effect;
    const motion = thing(`${row} ${put.revision}`, { from, grows: "right", turn });
    return html`<${Bead}
      text=${view.r > 14 ? "$" + put.value : put.value}
      ...${place}
      ...${{ look, glow, motion }}
    />`;
  }

  const seen = { row: "watcher", look: "disk t0 watcher-row" };
  const fresh = isRestored ? state.history.filter(put => !isSaved(put)) : [];
  const received = fresh.slice(fresh.length - (state.watch?.events ?? 0));
  const missed = state.watch?.canceled ? [] : fresh.filter(put => !received.includes(put));

  return html`
    <${Axis} view=${view} />
    <${Row} row="original" name=${say("original")} id=${original.cluster} view=${view} />
    <${Row}
      row="restored"
      name=${say(state.compacted > 0 ? "bumped" : "restored")}
      id=${isRestored && state.cluster}
      view=${view}
    />
    <${Row} row="watcher" name=${say("watcher")} view=${view} />
    <${Backup} view=${view} />
    ${state.compacted > 0 && html`<${Compacted} revision=${state.compacted} view=${view} />`}
    ${state.watch && html`<${Watch} watch=${state.watch} ...${{ missed, view }} />`}
    ${original.history.map(put => [
      drawPut(put, { row: "original", look: isRestored && !isSaved(put) ? "gone" : undefined }),
      drawPut(put, { ...seen, source: "original", glow: !isSaved(put) && view.glow("watcher") }),
    ])}
    ${
      isRestored &&
      state.history
        .filter(isSaved)
        .map(put => drawPut(put, { row: "restored", source: "original" }))
    }
    ${fresh.map(put => drawPut(put, { row: "restored" }))}
    ${received.map(put => drawPut(put, { ...seen, source: "restored" }))}
  `;
}

// layout gives a column to each revision. A restore can bump the revision, which makes it jump far
// ahead. The revisions after that jump get columns only while such a restore is being shown.
function layout(props) {
  const { state, states, height } = props;
  const stage = layoutStage(props);
  const shown = states.filter(other => other.compacted <= state.compacted);
  const used = shown.flatMap(other => [other.compacted, ...other.history.map(put => put.revision)]);
  const revisions = unique(used)
    .filter(revision => revision > 0)
    .sort((a, b) => a - b);
  const start = stage.wide ? 165 : 54;
  const pitch = (stage.width - start) / revisions.length;

  return {
    ...stage,
    ...{ revisions, start, pitch },
    saved: states[0].history.at(-1).revision,
    revisionX: revision => start + (revisions.indexOf(revision) + 0.5) * pitch,
    rows: { original: 0.27 * height, restored: 0.54 * height, watcher: 0.81 * height },
    r: Math.min(stage.wide ? height / 20 : 14.5, pitch / 2 - 3),
  };
}

// Axis draws the revisions, with a break where they jump.
function Axis({ view }) {
  const { revisions, revisionX, pitch, wide } = view;

  function drawRevision(revision, i) {
    const x = revisionX(revision);
    const hasJumped = revision > revisions[i - 1] + 1;
    const hasLabel = wide || revision < 10 || i % 2 === 0;
    return html`
      ${
        hasLabel &&
        html`<text
          x=${x}
          y="14"
          class="mid strong"
          ...${thing(`revision ${revision}`, { turn: turns.effect })}
          >${revision}</text
        >`
      }
      ${hasJumped && html`<path class="drawn" d="M${x - pitch / 2 - 8} 29l4 -12m2 12l4 -12" />`}
    `;
  }

  return html`
    <text y="14" class="soft">revision</text>
    <path class="thin" d="M${view.start} 22H${view.width}" data-backdrop=${revisions.length} />
    ${revisions.map(drawRevision)}
  `;
}

// Row draws the horizontal line of one history. The history's name and cluster ID go to the left of
// the line, or above it on a phone.
function Row({ row, name, id, view }) {
  const y = view.rows[row];
  const nameY = view.wide ? y + (id ? -8 : 5) : y - 22;
  const idPlace = view.wide ? { x: 46, y: y + 13 } : { x: view.width - 52, y: y - 27 };

  return html`
    <path class="ahead ${row}-row" d="M${view.start} ${y}H${view.width}" />
    <text y=${nameY} class="strong ${row}-row">${name}</text>
    ${
      id &&
      html`<${Label}
        ...${idPlace}
        text="ID ${id.slice(0, 8)}…"
        look="soft cluster-id"
        glow=${view.glow("cluster")}
      />`
    }
  `;
}

// bandOf returns a rectangle around the puts in a row, from the row's left end up to x.
function bandOf(row, x, view) {
  const half = view.r * 1.45;
  return {
    x: view.start + 1,
    y: view.rows[row] - half,
    width: x - view.start,
    height: 2 * half,
    rx: 8,
  };
}

function Backup({ view }) {
  const band = bandOf("original", view.revisionX(view.saved) + view.pitch / 2, view);
  const label = view.wide
    ? { x: band.x + band.width / 2, y: band.y - 8 }
    : { x: view.start / 2 - 2, y: view.rows.original + 5 };
  return html`
    <rect class=${view.glow("backup") || "record"} ...${band} />
    <text ...${label} class="mid soft">${view.say("backup")}</text>
  `;
}

function Compacted({ revision, view }) {
  const band = bandOf("restored", view.revisionX(revision) - view.pitch / 2, view);
  return html`
    <g class="gone">
      <rect ...${band} />
      <text x=${band.x + band.width * 0.6} y=${view.rows.restored + 5} class="mid"
        >${view.say("compacted")}</text
      >
    </g>
  `;
}

// Watch draws the revision at which the watch resumes in the restored cluster. It adds a notice if
// the watch is canceled, and flags any puts that the watch misses.
function Watch({ watch, missed, view }) {
  const { rows, r, say } = view;
  const x = view.revisionX(watch.from);
  const edge = x - view.pitch / 2;
  const label = {
    x: Math.min(edge, view.width - 92),
    y: view.height - 14,
    text: say("resumes", watch.from),
  };
  const notice = boxAt((x + view.width) / 2, rows.watcher, say("canceled", watch.canceled));
  const bead = { y: rows.restored, width: 2 * r, height: 2 * r, rx: r };
  const origin = { x, y: rows.restored + r * 1.45 };
  const target = watch.canceled
    ? { x: notice.x - notice.width / 3, y: notice.y - notice.height / 2 - 6 }
    : { x, y: rows.watcher - r - 3 };
  const motion = thing("notice", { from: [origin], turn: turns.response });

  return html`
    <g ...${thing("watch", { grows: "up", turn: turns.consequence })}
      ><path class="drawn" d="M${edge} ${rows.restored - r}V${label.y - 12}" />
      <${Label} ...${label} glow=${view.glow("resumes")}
    /></g>
    ${missed.map(
      put => html`<${Glow} glow="harmed" x=${view.revisionX(put.revision)} ...${bead} />`,
    )}
    <${Arrow} points=${[origin, target]} reply />
    ${
      watch.canceled > 0 &&
      html`<${Box} ...${notice} glow=${view.glow("canceled")} motion=${motion} />`
    }
    ${missed.map(
      put =>
        html`<text x=${view.revisionX(put.revision)} y=${rows.restored + r + 24} class="mid bad"
          >${say("missed")}</text
        >`,
    )}
  `;
}
