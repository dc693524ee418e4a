// This module draws the members of the live cluster: their ring, their logs, and the buttons that
// inject faults.

import { html } from "./vendor/preact-htm.js";
import { fit, hue, Sized } from "./draw.js";
import { Logs, logsHeadingHeight } from "./logs.js";
import { Ring } from "./ring.js";
import { roleShape, say } from "./live-parts.js";

/**
 * See member in final/cmd/cluster/history.go.
 *
 * @typedef {object} Member
 * @property {string} name
 * @property {string} state The state of its process, such as "running".
 * @property {boolean} cut Whether it is partitioned from the others.
 * @property {string} role
 * @property {number} term
 * @property {string} follows The member that it considers the leader.
 * @property {number} commit
 * @property {number} match Its matchIndex, as the leader knows it.
 * @property {?{snapshot: number, entries: object[], keyspace: object}} inside Its log and keys, if
 *   it has reported them.
 */

const namesWidth = 88;

const isDown = member => roleShape(member.role) === "down";
const roleOf = member => say(member.role === "down" ? member.state : member.role);
const labelOf = member => `${member.name} t${member.term} ${roleOf(member)}`;
const lastIndexOf = ({ inside }) => inside?.entries.at(-1)?.index ?? inside?.snapshot ?? 0;
const highestIndex = view => Math.max(...view.members.map(lastIndexOf));

function layout(count) {
  let rowHeight = 36;
  if (count <= 3) rowHeight = innerHeight > 800 ? 64 : 54;
  else if (count <= 5) rowHeight = 44;

  return {
    rowHeight,
    height: logsHeadingHeight + count * rowHeight,
    ringWidth: count > 5 ? 300 : 256,
  };
}

// Members highlights the entry at index, and the member whose name is chosen. Without onAct, the
// buttons are disabled.
export function Members({ view, index, chosen, onChoose, onAct }) {
  const { members } = view;
  const { rowHeight, height, ringWidth } = layout(members.length);
  const ring = { ...ringOf(members, chosen), width: ringWidth, height };
  const isAlone = members.length === 1;

  const drawLogs = width => html`<${MemberLogs} ...${{ view, index, width, height, rowHeight }} />`;
  const drawButtons = member =>
    html`<${Faults} isChosen=${member.name === chosen} ...${{ member, isAlone, onAct }} />`;

  return html`
    <div class="members" data-at=${view.at} style=${{ "--pitch": rowHeight + "px" }}>
      <svg
        class="picture ring"
        width=${ringWidth}
        height=${height}
        role="group"
        aria-label=${say("ring")}
      >
        <${Ring} ...${ring} onNode=${node => onChoose(node.name)} />
      </svg>
      <${Sized} class="logs">${drawLogs}<//>
      <div class="faults">
        <p class=${hue(view.term)}><i></i>commitIndex<u></u>matchIndex</p>
        ${members.map(drawButtons)}
      </div>
    </div>
  `;
}

// ringOf returns the props of Ring. An arrow from a leader to a follower stands for its heartbeats.
function ringOf(members, chosen) {
  const messages = [];
  const cuts = [];
  for (const [to, member] of members.entries()) {
    for (const [from, other] of members.entries()) {
      if (from === to) continue;
      if (member.cut) {
        cuts.push([to, from]);
      } else if (member.follows === other.name && other.role === "leader" && !other.cut) {
        const label = say("heartbeats");
        messages.push({ key: member.name, from, to, term: other.term, at: 0.7, label });
      }
    }
  }

  const nodes = members.map(member => ({
    name: member.name,
    term: member.term,
    role: roleShape(member.role),
    label: labelOf(member),
    marked: member.name === chosen,
  }));
  return { nodes, messages, cuts };
}

function MemberLogs({ view, index, width, height, rowHeight }) {
  const { members } = view;
  const rows = members.map(member => rowOf(member, view));
  const holdsEntry = member => member.inside && view.holders?.includes(member.name);
  const holders = members.flatMap((member, i) => (holdsEntry(member) ? [i] : []));

  // The log with the highest commit index labels the terms. If no log is known, the commit indexes
  // determine the columns instead.
  const { entries } = rows.reduce((best, row) => (row.commit > (best.commit ?? -1) ? row : best));
  const highestCommit = Math.max(1, ...members.map(member => member.commit));
  const logs = {
    rows,
    width,
    height,
    left: namesWidth,
    marked: { index, rows: holders },
    narrowest: width < 400 ? 90 : 100,
    termsOf: entries,
    atLeast: entries.length > 0 ? 1 : highestCommit,
  };

  function drawRemark(member, i) {
    const y = logsHeadingHeight + (i + 0.5) * rowHeight + 5;
    return html`<${Remark} ...${{ member, view, y, width }} />`;
  }

  return html`
    <svg class="picture" width=${width} height=${height} role="img" aria-label=${say("logs")}>
      <${Logs} ...${logs} />
      <title>${say("term")}</title>
      ${members.map(drawRemark)}
    </svg>
  `;
}

// rowOf returns a member's row for Logs. The members are polled one after another, so an index from
// one response can be ahead of the log from another. Such an index is capped.
function rowOf(member, view) {
  const row = {
    name: member.name,
    note: roleOf(member),
    down: isDown(member),
    matchTerm: view.term,
  };
  if (!member.inside) {
    return { ...row, entries: [], match: Math.min(member.match, highestIndex(view)) };
  }

  const entries = member.inside.entries.map((entry, i, all) => {
    const beginsTerm = entry.term !== all[i - 1]?.term;
    return {
      ...entry,
      state: entry.index <= member.commit ? "committed" : "disk",
      plain: (beginsTerm ? `t${entry.term} ` : "") + withoutDirectories(entry.text),
    };
  });
  const last = lastIndexOf(member);
  return {
    ...row,
    entries,
    snapshot: member.inside.snapshot,
    commit: Math.min(member.commit, last),
    match: Math.min(member.match, last),
  };
}

// withoutDirectories shortens "put /config/color" to "put color".
const withoutDirectories = text => text.replace(/ \S*\/(?=[^/]+$)/, " ");

// Remark explains the empty part of a row: either the log is unknown, or the member is behind.
function Remark({ member, view, y, width }) {
  if (!member.inside) {
    let reason = "";
    if (view.locked) reason = say("locked");
    else if (view.looked && !isDown(member)) reason = say("foreign");

    const commit = member.commit ? say("commit", member.commit) : "";
    const text = fit(commit + reason, (width - namesWidth) * 1.15);
    return html`<text x=${namesWidth} y=${y} class="soft clear">${text}</text>`;
  }

  const missing = highestIndex(view) - lastIndexOf(member);
  const isUnreachable = member.cut || member.role === "down";
  if (missing <= 1 || !isUnreachable) return null;
  const text = say("behind", missing);
  return html`<text x=${width - 12} y=${y} class="end bad strong clear">${text}</text>`;
}

// Faults draws the buttons of a member. A button that has been pressed turns into its opposite in
// the same place, so holding Enter down must not press it again.
function Faults({ member, isChosen, isAlone, onAct }) {
  const isRunning = member.state === "running";
  const shared = { name: member.name, onAct };

  function ignoreRepeatedEnter(event) {
    if (event.repeat && event.key === "Enter") event.preventDefault();
  }

  return html`
    <div
      data-member=${member.name}
      data-role=${member.role}
      role="group"
      tabindex="-1"
      aria-label=${labelOf(member)}
      aria-current=${isChosen || undefined}
      onkeydown=${ignoreRepeatedEnter}
    >
      <b>${member.name}</b>
      <${FaultButton} action=${isRunning ? "kill" : "restart"} ...${shared} />
      <${FaultButton} action="stop" disabled=${!isRunning} ...${shared} />
      <${FaultButton}
        action=${member.cut ? "heal" : "partition"}
        disabled=${isAlone}
        ...${shared}
      />
    </div>
  `;
}

function FaultButton({ action, name, disabled = false, onAct }) {
  const repairs = action === "restart" || action === "heal";
  return html`
    <button
      class=${repairs ? "primary" : "harm"}
      disabled=${disabled || !onAct}
      aria-label="${say(action)} ${name}"
      onclick=${() => onAct(name, action)}
    >
      ${say(action)}
    </button>
  `;
}
