// This module draws the keys along an axis of revisions. Each key has a row, in which each value is
// a capsule that begins with a bead at its revision and lasts until the next value.

import { html } from "./vendor/preact-htm.js";
import { fit, pressable, range, Sized, widthOf } from "./draw.js";
import { isDown, roleOf } from "./live-members.js";
import { say, Walk } from "./live-parts.js";

/**
 * See Keyspace in final/cmd/cluster/inside/keys.go.
 *
 * @typedef {object} Keyspace
 * @property {number} from The first revision on the axis.
 * @property {number} revision The current revision.
 * @property {number} count The number of keys that exist.
 * @property {Key[]} keys Some of the keys, the most recently written first.
 *
 * @typedef {object} Key
 * @property {string} name
 * @property {KeyValue[]} values The newest first.
 * @property {boolean} [leased]
 * @property {number} [ttl] The seconds until its lease expires, if that is known.
 *
 * @typedef {object} KeyValue
 * @property {number} revision
 * @property {boolean} [deleted]
 * @property {string} text
 * @property {number} size
 * @property {number} version
 * @property {number} created
 */

const axisHeight = 34;
const minRowHeight = 50;
const minSpacing = 56;
const capsuleRadius = 12;

// Keys draws the keys of one member. It highlights and explains the value that the reader has
// chosen, which chosen.key and chosen.revision identify. The default is the value written by the
// request whose path the page shows. The prop "made" is the revision of that write.
export function Keys({ view, isPast, chosen, made, onChoose }) {
  const member = memberToShow(view, chosen.member);
  const keyspace = member?.inside.keyspace;
  if (keyspace?.keys.length === 0) return null;

  const isChosen = (key, value) =>
    value.revision === (chosen.revision || made) && key.name === (chosen.key ?? key.name);

  const draw = (width, height) =>
    html`<${Revisions} ...${{ keyspace, width, height, isChosen, onChoose }} />`;
  return html`
    <figure class="keyspace" tabindex="-1">
      <h2 tabindex="-1">${say("keys")} ${keyspace && html`<${Source} member=${member} />`}</h2>
      ${
        keyspace
          ? html`
              <${Sized} class="room">${draw}<//>
              <figcaption>
                <p><${Explanation} ...${{ keyspace, chosen, isChosen }} /></p>
                <${Walk} id="6.2.1c" />
              </figcaption>
            `
          : html`<p class="empty">${whyEmpty(view, isPast)}</p>`
      }
    </figure>
  `;
}

/**
 * Source says whose keys are drawn. Those of a member that is down may be out of date.
 *
 * @param {{member: import("./live-members.js").Member}} props
 */
function Source({ member }) {
  if (!isDown(member)) return html`<span>${say("asHas", member.name)}</span>`;
  return html`<span class="fault">${say("asHad", member.name, roleOf(member))}</span>`;
}

// memberToShow returns the member whose keys are drawn. It prefers the chosen member, then the
// leader, and then the member with the highest commit index. It considers only members that have
// reported their keys.
function memberToShow(view, chosenName) {
  const candidates = view.members.filter(member => member.inside);
  return (
    candidates.find(member => member.name === chosenName) ??
    candidates.find(member => member.name === view.leader) ??
    candidates.sort((a, b) => b.commit - a.commit)[0]
  );
}

function whyEmpty(view, isPast) {
  if (view.locked) return say("locked");
  if (view.looked) return say("untold");
  return isPast && say("unseen");
}

function Explanation({ keyspace, chosen, isChosen }) {
  const [value] = keyspace.keys.flatMap(key => key.values.filter(value => isChosen(key, value)));
  if (!value) {
    return chosen.revision ? say("notShown", chosen.revision) : say("count", keyspace.count);
  }

  const revision = html`<b>revision ${value.revision}</b> ·`;
  if (value.deleted) return html`${revision} ${say("deleted")}`;
  const details = say("value", value.size, value.version, value.created);
  return html`${revision} <code>"${value.text}"</code> · ${details}`;
}

// layout picks as many of the most recently written keys as fit. It sorts them by name, so that a
// write does not reorder the rows.
function layout(keyspace, width, height) {
  const room = height - axisHeight;
  const maxRows = Math.max(1, Math.floor(room / minRowHeight));
  const keys = keyspace.keys.slice(0, maxRows).sort((a, b) => a.name.localeCompare(b.name));
  const rowHeight = Math.min(68, room / keys.length);

  const from = Math.max(keyspace.from, keyspace.revision - Math.floor((width - 96) / minSpacing));
  const revisions = range(from, keyspace.revision - from + 1);
  const spacing = Math.min(96, (width - 96) / Math.max(1, revisions.length - 1));
  const labelWidth = String(keyspace.revision).length * 8 + 8;
  const labelEvery = Math.ceil(labelWidth / spacing);

  return {
    width,
    height: axisHeight + keys.length * rowHeight,
    keys,
    rowTop: i => axisHeight + (i + 0.5) * rowHeight - 24,
    from,
    revisions,
    labeled: revisions.filter(revision => (keyspace.revision - revision) % labelEvery === 0),
    x: revision => capsuleRadius + (revision - from) * spacing,
  };
}

function Revisions({ keyspace, width, height, isChosen, onChoose }) {
  const grid = layout(keyspace, width, height);
  const ticks = grid.revisions.map(revision => `M${grid.x(revision)} 20v6`).join("");
  const shared = { grid, isChosen, onChoose };

  return html`
    <svg
      class="picture"
      width=${width}
      height=${grid.height}
      role="group"
      aria-label=${say("keys")}
    >
      <path class="thin" d="M${capsuleRadius} 26H${width}${ticks}" />
      ${grid.labeled.map(rev => html`<text x=${grid.x(rev)} y="14" class="mid axis">${rev}</text>`)}
      ${grid.keys.map((key, i) => html`<${KeyRow} row=${key} y=${grid.rowTop(i)} ...${shared} />`)}
    </svg>
  `;
}

// KeyRow draws a key's name and lease, and below them its values.
function KeyRow({ row, y, grid, isChosen, onChoose }) {
  const { name, values, leased, ttl } = row;
  const { width } = grid;
  const lease = leased && (ttl === undefined ? say("leased") : say("leaseEnds", ttl));
  const nameWidth = lease ? width - widthOf(lease) - 10 : width;

  function drawValue(value, i) {
    const newer = values[i - 1];
    if (newer?.revision <= grid.from) return null;

    const props = {
      from: Math.max(0, grid.x(value.revision) - capsuleRadius),
      to: newer ? grid.x(newer.revision) - capsuleRadius - 2 : width,
      isNewest: !newer,
      isBeforeAxis: value.revision < grid.from,
      marked: isChosen(row, value),
    };
    return html`<${Value} key=${value.revision} ...${{ value, name, onChoose }} ...${props} />`;
  }

  return html`
    <g transform="translate(0 ${y})" data-key=${name}>
      <text y="15" class="mono">${fit(name, nameWidth * 0.96)}</text>
      ${lease && html`<text x=${width} y="15" class="end faint">${lease}</text>`}
      ${values.map(drawValue)}
    </g>
  `;
}

// Value draws one value of a key as a capsule, or a deletion as a dagger (†). A bead marks the
// revision of the write, unless that is older than the first revision on the axis. The dagger of
// such an old deletion is drawn to the left of that revision.
function Value({ value, name, from, to, isNewest, isBeforeAxis, marked, onChoose }) {
  const { revision, deleted } = value;
  const text = deleted ? say("deleted") : value.text;
  const indent = isBeforeAxis ? 15 : 21;
  const label = fit(text, (to - from - indent - 2) * 0.96);
  const capsule = { width: to - from, height: 2 * capsuleRadius, rx: capsuleRadius };
  const button = pressable(undefined, () => onChoose({ key: name, revision }));

  const looks = isNewest
    ? { capsule: "last", bead: "", text: "mono strong" }
    : { capsule: "", bead: "faint", text: "mono" };
  if (marked) looks.capsule = "marked";
  if (deleted) looks.text = "faint";

  return html`
    <g class=${marked ? "" : "value"} transform="translate(${from} 23)" ...${button}>
      <title>${name}, revision ${revision}: ${text}</title>
      ${(marked || !deleted) && html`<rect ...${capsule} class=${looks.capsule} />`}
      ${deleted && html`<text x=${indent - 9} y="17" class="mid strong">†</text>`}
      ${!deleted && !isBeforeAxis && html`<circle cx="12" cy="12" r="4" class=${looks.bead} />`}
      <text x=${indent} y="16.5" class=${looks.text}>${label}</text>
    </g>
  `;
}
