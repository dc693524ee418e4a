// The keys by revision. A value is a capsule, from the bead of its revision to the next one.

import { html } from "./vendor/preact-htm.js";
import { fit, pressable, Sized } from "./draw.js";
import { say, Walk } from "./live-parts.js";

// Keys marks and explains the value that is chosen: {key, revision}; or else the revision that a request has made.
// The keys are those of the chosen member, or else of the leader, or else of the member that knows most.
export function Keys({ view, isPast, chosen, made, onChoose }) {
  const rank = m => m.name === chosen.member ? 2 : +(m.name === view.leader);
  const [member] = view.members.filter(m => m.inside).sort((a, b) => rank(b) - rank(a) || b.commit - a.commit), space = member?.inside.keyspace;
  const isChosen = (key, value) => value.revision === (chosen.revision || made) && key.name === (chosen.key ?? key.name);
  const value = space?.keys.flatMap(key => key.values.filter(v => isChosen(key, v)))[0];
  const nothing = space ? "noKeys" : view.locked ? "locked" : view.looked ? "untold" : isPast && "unseen";
  return html`<figure class="keyspace">
    <h2>${say("keys")} ${space && html`<span>${say("asHas", member.name)}</span>`}</h2>
    ${space?.keys.length ? html`
      <${Sized} class="room">${(width, height) => html`<${Revisions} ...${{ space, width, height, isChosen, onChoose }} />`}<//>
      <figcaption><p>${value ? html`<${Explanation} value=${value} />` : chosen.revision ? say("notShown", chosen.revision) : say("count", space.count)}</p><${Walk} id="6.2.1c" /></figcaption>`
    : html`<p class="empty">${nothing && say(nothing)}</p>`}
  </figure>`;
}

const Explanation = ({ value }) => html`<b>revision ${value.revision}</b>${" "}
  ${value.deleted ? say("deleted") : html`<code>${value.text}</code> · ${say("value", value.size, value.version, value.created)}`}`;

const top = 34, leastPitch = 50; // pixels

// Revisions draws the keys that were written last, as many as fit, in the order of their names: so they keep their places.
function Revisions({ space, width, height, isChosen, onChoose }) {
  const keys = space.keys.slice(0, Math.max(1, Math.floor((height - top) / leastPitch))).sort((a, b) => a.name.localeCompare(b.name));
  const pitch = Math.min(68, (height - top) / keys.length);
  const revisions = Array.from({ length: space.revision - space.from + 1 }, (_, i) => space.from + i);
  const step = Math.min(96, (width - 96) / Math.max(1, revisions.length - 1)), x = revision => 12 + (revision - space.from) * step;
  const every = Math.ceil((String(space.revision).length * 8 + 8) / step);
  return html`<svg class="picture" width=${width} height=${top + keys.length * pitch} role="group" aria-label=${say("keys")}>
    <path class="thin" d="M12 26H${width}${revisions.map(r => `M${x(r)} 20v6`).join("")}" />
    ${revisions.filter(r => (space.revision - r) % every === 0).map(r => html`<text x=${x(r)} y="14" class="mid axis">${r}</text>`)}
    ${keys.map((key, i) => html`<g transform="translate(0 ${top + (i + .5) * pitch - 24})" data-key=${key.name}>
      <text y="15" class="mono">${fit(key.name, (key.leased ? width - 150 : width) * .96)}</text>
      ${key.leased && html`<text x=${width} y="15" class="end faint">${key.ttl === undefined ? say("leased") : say("leaseEnds", key.ttl)}</text>`}
      ${key.values.map((value, n) => html`<${Value} key=${value.revision} value=${value} name=${key.name} isLast=${n === 0} isOld=${value.revision < space.from}
        from=${Math.max(0, x(value.revision) - 12)} to=${n ? x(key.values[n - 1].revision) - 14 : width}
        marked=${isChosen(key, value)} onChoose=${onChoose} />`)}
    </g>`)}
  </svg>`;
}

// A value that is older than the axis has no bead.
function Value({ value, name, from, to, isLast, isOld, marked, onChoose }) {
  const text = value.deleted ? say("deleted") : value.text, indent = isOld ? 12 : 21;
  return html`<g class=${marked ? "" : "value"} transform="translate(${from} 23)"
      ...${pressable(undefined, () => onChoose({ key: name, revision: value.revision }))}>
    <title>${name}, revision ${value.revision}: ${text}</title>
    ${(marked || !value.deleted) && html`<rect width=${to - from} height="24" rx="12" class=${marked ? "marked" : isLast ? "last" : ""} />`}
    ${value.deleted ? html`<text x="12" y="17" class="mid strong">†</text>` : !isOld && html`<circle cx="12" cy="12" r="4" class=${isLast ? "" : "faint"} />`}
    <text x=${indent} y="16.5" class=${value.deleted ? "faint" : isLast ? "mono strong" : "mono"}>${fit(text, (to - from - indent - 2) * .96)}</text>
  </g>`;
}
