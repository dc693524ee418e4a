// The members: their ring, their logs, and what can be done to each.

import { html } from "./vendor/preact-htm.js";
import { fit, hue, Logs, Ring, Sized } from "./draw.js";
import { roleShape, say } from "./live-parts.js";

const heading = 24; // pixels above the first row of Logs

// Members marks the entry with this index, and the member with the name "chosen". Without onAct its buttons are off.
export function Members({ view, index, chosen, onChoose, onAct }) {
  const count = view.members.length, pitch = count <= 3 ? (innerHeight > 800 ? 64 : 54) : count <= 5 ? 44 : 36;
  const height = heading + count * pitch, ringWidth = count > 5 ? 300 : 256, rows = view.members.map(m => rowOf(m, view));
  const marked = { index, rows: view.members.flatMap((m, i) => m.inside && view.holders?.includes(m.name) ? [i] : []) };
  const longest = rows.reduce((a, b) => b.commit > (a.commit ?? -1) ? b : a).entries;
  return html`<div class="members" data-at=${view.at} style=${{ "--pitch": pitch + "px" }}>
    <svg class="picture ring" width=${ringWidth} height=${height} role="group" aria-label=${say("ring")}>
      <${Ring} ...${ringOf(view.members, chosen)} width=${ringWidth} height=${height} onNode=${node => onChoose(node.name)} />
    </svg>
    <${Sized} class="logs">${width => html`<svg class="picture" width=${width} height=${height} role="img" aria-label=${say("logs")}>
      <${Logs} ...${{ rows, width, height, left, marked }} narrowest=${width < 400 ? 90 : 100} termsOf=${longest}
        atLeast=${longest.length ? 1 : Math.max(1, ...view.members.map(m => m.commit))} />
      <title>${say("term")}</title>
      ${view.members.map((m, i) => html`<${Remark} member=${m} view=${view} y=${heading + (i + .5) * pitch + 5} width=${width} />`)}
    </svg>`}<//>
    <div class="faults">
      <p class=${hue(view.term)}><i></i>commitIndex<u></u>matchIndex</p>
      ${view.members.map(m => html`<${Faults} member=${m} isChosen=${m.name === chosen} alone=${count === 1} onAct=${onAct} />`)}
    </div>
  </div>`;
}

const left = 88; // pixels for a name and a role
const roleOf = member => say(member.role === "down" ? member.state : member.role);
const labelOf = member => `${member.name} t${member.term} ${roleOf(member)}`;
const lastIndex = ({ inside }) => inside?.entries.at(-1)?.index ?? inside?.snapshot ?? 0;

function ringOf(members, chosen) {
  const messages = [], cuts = [];
  members.forEach((m, to) => members.forEach((other, from) => {
    if (from === to) return;
    if (m.cut) cuts.push([to, from]);
    else if (m.follows === other.name && other.role === "leader" && !other.cut) messages.push({ key: m.name, from, to, term: other.term, at: .7, label: say("heartbeats") });
  }));
  const nodes = members.map(m => ({ name: m.name, term: m.term, role: roleShape(m.role), label: labelOf(m), marked: m.name === chosen }));
  return { nodes, messages, cuts };
}

function rowOf(member, view) {
  const row = { name: member.name, note: roleOf(member), down: roleShape(member.role) === "down", entries: [], matchTerm: view.term };
  if (!member.inside) return { ...row, match: Math.min(member.match, Math.max(...view.members.map(lastIndex))) };
  const entries = member.inside.entries.map((e, i, all) => ({ ...e, state: e.index <= member.commit ? "committed" : "disk",
    plain: (e.term === all[i - 1]?.term ? "" : `t${e.term} `) + short(e.text) })); // only the first entry of a term names it
  const last = lastIndex(member); // the members answer one after the other, so an index may be ahead of this log
  return { ...row, entries, snapshot: member.inside.snapshot, commit: Math.min(member.commit, last), match: Math.min(member.match, last) };
}

// short leaves out the folders of a key: put /config/color becomes put color.
const short = text => text.replace(/ \S*\/(?=[^/]+$)/, " ");

// Remark stands where a row has no entries, and says why.
function Remark({ member, view, y, width }) {
  if (!member.inside) {
    const why = view.locked ? say("locked") : view.looked && roleShape(member.role) !== "down" ? say("foreign") : "";
    return html`<text x=${left} y=${y} class="soft clear">${fit((member.commit ? say("commit", member.commit) : "") + why, (width - left) * 1.15)}</text>`;
  }
  const behind = Math.max(...view.members.map(lastIndex)) - lastIndex(member);
  return behind > 1 && (member.cut || member.role === "down") && html`<text x=${width - 12} y=${y} class="end bad strong clear">${say("behind", behind)}</text>`;
}

// A button keeps its place when it turns into its opposite. A key that is held down does not press it.
function Faults({ member, isChosen, alone, onAct }) {
  const runs = member.state === "running";
  const button = (action, enabled = true) => html`<button class=${action === "restart" || action === "heal" ? "primary" : "harm"}
    disabled=${!onAct || !enabled} aria-label="${say(action)} ${member.name}" onclick=${() => onAct(member.name, action)}>${say(action)}</button>`;
  return html`<div data-member=${member.name} data-role=${member.role} role="group" tabindex="-1" aria-label=${labelOf(member)}
      aria-current=${isChosen || undefined} onkeydown=${event => event.repeat && event.key === "Enter" && event.preventDefault()}>
    <b>${member.name}</b>${button(runs ? "kill" : "restart")}${button("stop", runs)}${button(member.cut ? "heal" : "partition", !alone)}
  </div>`;
}
