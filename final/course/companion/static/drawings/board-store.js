// This module draws a store for board.js. Each key has a row, in which its changes (puts and
// deletes) are circles called beads. A capsule surrounds the changes from each creation of the key
// to its deletion. A plain store has no history, so its rows hold only a value.
//
// A frame is one step of the animation. A call is what one client does or receives in a frame.
// Marks are names of parts that the lesson's text asks to highlight.

import { html } from "../vendor/preact-htm.js";
import { Arrow, Tile, around, clamp, classes, unique, widthOf } from "../draw.js";
import { Bead, Tag, tagSize } from "./board-parts.js";

const labelPitch = 18; // The distance between two labels that are stacked above a key.

export const idOf = change => `${change.key} ${change.revision}`;

// survey returns the changes, keys and revisions that occur in any of the given states of a store.
export function survey(states) {
  const all = states.flatMap(store => store.changes ?? []);
  const changes = [...new Map(all.map(change => [idOf(change), change])).values()];
  changes.sort((a, b) => a.revision - b.revision);

  const plainKeys = Object.keys(states.at(-1).values ?? {});
  return {
    changes,
    keys: unique([...plainKeys, ...changes.map(change => change.key)]),
    revisions: unique(changes.map(change => change.revision)),
    maxTTL: Math.max(0, ...all.map(change => change.ttl ?? 0)),
  };
}

// Store draws state.stores[i], with its title and its contents.
export function Store({ state, i, view }) {
  const store = state.stores[i];
  const box = view.stores[i];
  const calls = (state.calls ?? []).filter(call => call.store === i);
  const past = view.earlier.map(board => board.stores[i]);
  const grid = layout(state, survey([...past, store]).keys, i, view);

  // A new value enters at the top of the store, below the client that has sent it.
  const sender = view.clients[calls.find(call => call.request)?.client];
  const entranceX = sender && clamp(sender.x + sender.width / 2, box.x, box.x + box.width);
  const arrival = { from: sender && [{ x: entranceX, y: box.y }], turn: 1 };

  return html`
    <rect class="behind" ...${box} rx="12" />
    <text x=${grid.keyX} y=${grid.titleY + 6} class=${view.wide ? "headline" : "strong"}>
      ${store.values ? view.say("plain") : store.kind}
    </text>
    <${store.values ? Values : History}
      ...${{ state, store, past, calls, arrival, i, grid, view }}
    />
  `;
}

// layout gives a row to each key that has appeared so far, and a column to each revision that the
// store will show. One key, named by state.key, gets extra room for labels such as mod_revision.
function layout(state, keys, i, { wide, stores, surveys }) {
  const box = stores[i];
  const { changes, keys: allKeys, revisions, maxTTL } = surveys[i];
  const fields = keys.includes(state.key) ? state.fields : [];

  const padding = wide ? 16 : 5;
  const nameWidth = Math.max(0, ...allKeys.map(key => widthOf(key, 8.4)));
  const left = box.x + 2 * padding + nameWidth;
  const right = box.x + box.width - padding;
  const pitch = (right - left) / Math.max(revisions.length, 1);
  const edge = revision => left + pitch * revisions.filter(other => other < revision).length;

  const header = wide ? 36 : 24;
  const footer = wide ? 24 : 18;
  const rowsHeight = box.height - header - footer;
  const above = labelPitch * fields.filter(field => field !== "version").length;
  const below = fields.includes("version") ? 20 : 0;
  const rowHeight =
    (rowsHeight + (fields.length > 0 ? footer - 8 : 0) - above - below) / keys.length;

  // Beads shrink so that their values fit next to them. If that fails, the values go below.
  const valueWidth = Math.max(0, ...changes.map(change => widthOf(labelOf(change))));
  const fittingRadius = (pitch - valueWidth - 8) / 2.8;
  const r = clamp(
    Math.min(fittingRadius, (0.28 * rowsHeight) / allKeys.length),
    wide ? 11 : 8,
    wide ? 20 : 11,
  );
  const valuesFit = r <= fittingRadius + 2;

  function y(key) {
    const row = keys.indexOf(key);
    const labeledRow = keys.indexOf(state.key);
    const labels = (row >= labeledRow ? above : 0) + (row > labeledRow ? below : 0);
    return box.y + header + (row + 0.5) * rowHeight + labels - (valuesFit ? 0 : 5);
  }

  return {
    ...{ box, keys, revisions, maxTTL, rowHeight, pitch, r, left, right, valuesFit, edge, y },
    hasValueRoom: valuesFit || rowHeight + below >= 38,
    keyX: box.x + padding,
    titleY: box.y + header / 2 + 1,
    footerY: box.y + box.height - footer / 2 - 2,
    x: revision => edge(revision) + (valuesFit ? 1.4 * r : pitch / 2),
  };
}

// labelOf puts a value that is a number in quotes, because it would otherwise look like a revision.
const labelOf = ({ value }) => (/^\d+$/.test(value) ? `"${value}"` : value);

function KeyName({ name, i, grid, view }) {
  const look = classes("strong", view.wide && "large");
  const motion = view.moving(`key ${i} ${name}`, { turn: 1 });
  return html`<text x=${grid.keyX} y=${grid.y(name) + 5} class=${look} ...${motion}>${name}</text>`;
}

// Values draws the rows of a plain store. A value that has been overwritten is pushed aside.
function Values({ store, past, arrival, i, grid, view }) {
  const width = Math.min(grid.right - grid.left, view.wide ? 200 : 110);
  const height = Math.min(grid.rowHeight - 10, 60);

  function drawValue(key, value, isOld) {
    const x = grid.left + (isOld ? 1.8 : 0.5) * width;
    const y = grid.y(key);
    const isNew = past.length > 0 && past.at(-1).values[key] !== value;
    const marked = isNew || view.marks.includes(`${key} value`);
    return html`
      <${Tile}
        look=${isOld && "gone"}
        outline=${marked ? "marked" : "thing"}
        text=${value}
        font="headline"
        rx="6"
        drop=${6}
        motion=${view.moving(`${key} = ${value}`, arrival)}
        ...${around(x, y, width, height)}
      />
      ${
        isOld &&
        html`<text x=${x} y=${y + height / 2 + 18} class="mid soft"
          >${view.say("overwritten")}</text
        >`
      }
    `;
  }

  return Object.entries(store.values).map(([key, value]) => {
    const old = past.map(({ values }) => values[key]).findLast(other => other !== value);
    return html`
      <${KeyName} name=${key} ...${{ i, grid, view }} />
      ${old && drawValue(key, old, true)} ${drawValue(key, value, false)}
    `;
  });
}

// History draws the contents of a store that keeps its changes. The changes that the store has
// discarded are hatched.
function History(props) {
  const { store, past, calls, grid, view } = props;
  const kept = (store.changes ?? []).map(idOf);
  const changes = survey([...past, store]).changes.map(change => ({
    ...change,
    gone: !kept.includes(idOf(change)),
  }));
  const rows = grid.keys.map(key => changes.filter(change => change.key === key));
  const center = { x: grid.box.x + grid.box.width / 2, y: grid.box.y + grid.box.height / 2 + 8 };

  return html`
    <${Counter} ...${props} />
    ${changes.length === 0 && html`<text ...${center} class="mid soft">${view.say("empty")}</text>`}
    ${store.oldest > 0 && html`<${Discarded} ...${props} />`}
    ${calls.map(call => html`<${Reach} call=${call} ...${props} />`)}
    ${rows.map(row => html`<${Row} row=${row} ...${props} />`)}
  `;
}

// Counter draws the store's revision in its upper right corner.
function Counter({ store, grid, view }) {
  const name = store.kind === "v2" ? "index" : "revision";
  const text = `${name} ${store.revision ?? 0}`;
  const half = tagSize(text).width / 2;
  const x = grid.right - half;
  const marked = view.marks.includes(name);
  return html`<${Tag} y=${grid.titleY} look="member" ...${{ text, x, marked }} />`;
}

// Discarded hatches the columns of the revisions that can no longer be read or watched.
function Discarded({ store, calls, i, grid, view }) {
  const end = grid.edge(store.oldest) - 3;
  const top = grid.titleY + 13;
  const area = {
    x: grid.left - 6,
    y: top,
    width: end - grid.left + 6,
    height: grid.footerY + 9 - top,
  };
  const isCovered = calls.some(call => call.readAt) && !view.wide;

  return html`
    <g class="gone" ...${view.moving(`discarded ${i}`, { grows: "right", turn: 1 })}>
      <rect ...${area} rx="3" />
      ${!isCovered && html`<text x=${area.x + 6} y=${grid.footerY + 5}>${view.say("gone")}</text>`}
    </g>
  `;
}

// Reach draws a vertical line through the history at the revision that a call asks for. A read sees
// the changes to the left of the line, and a watch receives those to the right.
function Reach({ call, grid, view }) {
  const { readAt, watchFrom, refused } = call;
  if (!readAt && !watchFrom) return null;
  const x = grid.edge(watchFrom ?? readAt + 1) - 3;
  const y = grid.footerY;

  function drawSide(word, revision, direction) {
    const text = view.say(word, revision);
    const arrowLength = view.wide ? 28 : 0;
    const from = { x, y };
    const to = { x: x + direction * arrowLength, y };
    const look = classes(direction < 0 && "end", refused && "bad clear");
    return html`
      ${view.wide && html`<${Arrow} points=${[from, to]} />`}
      <text x=${to.x + direction * 5} y=${y + 5} class=${look}>${text}</text>
    `;
  }

  return html`
    <g ...${view.moving("reach", { grows: "down", turn: 1 })}>
      <path class=${refused ? "broken" : "drawn"} d="M${x} ${grid.titleY + 14}V${y + 6}" />
      ${readAt && drawSide("read", readAt, -1)} ${watchFrom && drawSide("watch", watchFrom, 1)}
    </g>
  `;
}

// Row draws the changes of one key as beads. A capsule surrounds the beads from each creation of
// the key (a birth) to its deletion (a death).
function Row(props) {
  const { row, state, store, i, grid, view } = props;
  const { key } = row[0];
  const halfHeight = 1.4 * grid.r;
  const births = row.filter((_, n) => n === 0 || row[n - 1].deleted);

  function drawCapsule(birth) {
    const death = row.find(change => change.deleted && change.revision > birth.revision);
    const x = grid.x(birth.revision) - halfHeight;
    const end = death ? grid.x(death.revision) + halfHeight : grid.right;
    const box = { x, y: grid.y(key) - halfHeight, width: end - x, height: 2 * halfHeight };
    const motion = view.moving(`life ${i} ${idOf(birth)}`, { grows: "right", turn: 1 });
    return html`<rect
      class="capsule"
      ...${box}
      rx=${store.kind === "v2" ? 10 : halfHeight}
      ...${motion}
    />`;
  }

  // A key of v2 keeps its value even when the event that set it has been discarded.
  const { gone, deleted, value } = row.at(-1);
  const current = { text: `= ${value}`, x: grid.right - 38, y: grid.y(key), look: "reach" };

  return html`
    <${KeyName} name=${key} ...${{ i, grid, view }} />
    ${births.map(drawCapsule)} ${gone && !deleted && html`<${Tag} ...${current} />`}
    ${row.map(change => html`<${Change} change=${change} ...${props} />`)}
    ${key === state.key && html`<${Fields} birth=${births.at(-1)} ...${props} />`}
    ${row.at(-1).ttl && html`<${Lease} change=${row.at(-1)} ...${props} />`}
  `;
}

// isMarked reports whether a change is highlighted. If the frame has marks, one of them must name
// the change; see board.js. Otherwise, a change is highlighted if the frame has just written it, or
// has delivered it to a read or a watch.
function isMarked({ change, row, past, calls, view }) {
  const isCurrent = change === row.at(-1);
  const names = [idOf(change), isCurrent && `${change.key} value`];
  if (view.marks.length > 0) return names.some(name => view.marks.includes(name));

  const delivered = calls.flatMap(call => ((call.readAt || call.watchFrom) && call.holds) || []);
  const isNew = past.length > 0 && change.revision > (past.at(-1).revision ?? 0);
  return isNew || delivered.some(other => idOf(other) === idOf(change) && !other.missed);
}

// Change draws a bead and its value. An ellipsis stands for revisions that are left out after it.
function Change(props) {
  const { change, store, arrival, i, grid, view } = props;
  const { r } = grid;
  const x = grid.x(change.revision);
  const y = grid.y(change.key);
  const next = grid.revisions.find(revision => revision > change.revision);
  const value = change.deleted && grid.pitch > 3 * r + 52 ? view.say("deleted") : labelOf(change);
  const text = next > change.revision + 1 ? `${value} …` : value;
  const clearance = Math.max(1.4 * r + 4, widthOf(String(change.revision), 8) / 2 + 5);
  const place = grid.valuesFit ? { x: x + clearance, y: y + 5 } : { x, y: y + 1.4 * r + 12 };
  const isLeased = change.ttl || (grid.maxTTL > 0 && props.row.at(-1).deleted);
  const hasRoom = isLeased ? view.wide : grid.hasValueRoom;
  const look = classes(!grid.valuesFit && "mid", (change.gone || change.deleted) && "soft");
  const motion = view.moving(`${i} ${idOf(change)}`, arrival);

  // On a phone, a list of three names is wider than its column, so it takes two lines.
  const lines = view.wide || grid.valuesFit ? [text] : text.replace(/,\w+,/, "$&\n").split("\n");
  const drawLine = (line, n) => html`<text ...${place} dy=${14 * n} class=${look}>${line}</text>`;

  return html`
    <${Bead}
      ...${{ change, x, y, r }}
      marked=${isMarked(props)}
      square=${store.kind === "v2"}
      ...${motion}
    >
      ${hasRoom && lines.map(drawLine)}
    <//>
  `;
}

// Fields labels the beads of a key with the fields in state.fields. It puts create_revision above
// the bead that last created the key, mod_revision above the last bead, and the version below each
// bead.
function Fields({ row, birth, state, grid, view }) {
  const { key, fields } = state;
  const latest = row.at(-1);
  const distance = 1.4 * grid.r + (view.wide ? 13 : 11);

  function drawVersion(change) {
    // If the columns are narrow, only the two ends of the row have room for the word "version".
    const isEnd = change === latest || (change === row[0] && row.length > 2);
    const word = view.wide || grid.pitch >= 70 || isEnd ? "version " : "v";
    if (change.deleted) return null;

    const x = Math.min(grid.x(change.revision), grid.right - 34);
    const y = grid.y(key) + distance + (grid.valuesFit ? 0 : 15);
    const marked = change === latest && view.marks.includes(`${key} version`);
    const motion = view.moving(`version ${idOf(change)}`, { turn: 1 });
    return html`<${Tag}
      text=${word + change.version}
      look="reach"
      ...${{ x, y, marked }}
      ...${motion}
    />`;
  }

  // A single label is centered above its bead. Two labels are stacked, and each begins at its bead.
  const revisions = fields.filter(field => field !== "version");
  function drawRevision(field, n) {
    const { revision } = field === "create_revision" ? birth : latest;
    const text = `${field} ${revision}`;
    const { width } = tagSize(text);
    const shift = revisions.length > 1 ? width / 2 - grid.r - 16 : 0;
    const x = clamp(grid.x(revision) + shift, grid.box.x + width / 2, grid.right - width / 2);

    const marked = view.marks.includes(`${key} ${field}`);
    const motion = view.moving(text, { turn: 1 });
    return html`<${Tag}
      y=${grid.y(key) - distance - labelPitch * (revisions.length - 1 - n)}
      look="reach"
      ...${{ text, x, marked }}
      ...${motion}
    />`;
  }

  return [
    fields.includes("version") && row.map(drawVersion),
    !latest.deleted && revisions.map(drawRevision),
  ];
}

// Lease draws the time that a key has left as a bar at the right end of the key's row.
function Lease({ change, grid, view }) {
  const y = grid.y(change.key);
  const fullWidth = (grid.right - grid.left) / 4;
  const track = {
    x: grid.right - grid.r - fullWidth,
    y: y + (view.wide ? 0.5 : 0.8) * grid.r,
    height: 0.4 * grid.r,
    rx: 2,
  };
  const width = (fullWidth * change.ttl) / grid.maxTTL;
  const text = (view.wide ? "" : change.key + " ") + view.say("lease", change.ttl);
  const x = grid.right - grid.r - Math.max(fullWidth, tagSize(text).width - 24) / 2;
  const marked = view.marks.includes(`${change.key} lease`);

  // On a phone, the label would cover a bead, so it goes below the row if there is room.
  let labelY = track.y - (view.wide ? 14 : 11);
  if (!view.wide && grid.rowHeight >= 50) labelY = y + 1.4 * grid.r + 12;

  return html`
    <g class="countdown">
      <${Tag} y=${labelY} look="reach" ...${{ text, x, marked }} />
      <rect class="member" ...${track} width=${fullWidth} />
      <rect ...${track} width=${width} ...${view.moving(`lease ${change.key}`, { turn: 1 })} />
    </g>
  `;
}
