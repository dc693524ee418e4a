// This module draws the members of the live cluster: a ring with the heartbeats between them, a row
// for each member's log, and the buttons that inject faults. The field member.inside holds a
// member's log and election timer. It is null if the member has not reported them.

import { html, useEffect, useState } from "./vendor/preact-htm.js";
import { fit, hue, Sized } from "./draw.js";
import { Logs, logsHeadingHeight, tickWidth } from "./logs.js";
import { Ring } from "./ring.js";
import { prefersStill } from "./motion.js";
import { pressedOnce } from "./live-guards.js";
import { isBook, roleShape, say } from "./live-parts.js";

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
 * @property {?{snapshot: number, entries: object[], keyspace: object, timer: number}} inside Its
 *   log, keys and election timer, if it has reported them.
 */

const namesWidth = 88;

// A leader sends ten heartbeats per second, which is too fast to follow, so the ring shows only one
// per second.
const heartbeatMillis = 1000;

// ownEntries lists the entries that the cluster writes by itself. It maps the text of each to the
// name under which say() finds its label. The texts come from the function explain in
// final/cmd/cluster/inside/inside.go.
const ownEntries = new Map([
  ["conf change", "entryMembers"],
  ["no-op", "entryElected"],
  ["publish", "entryStarted"],
  ["v2 put /0/version", "entryVersion"],
]);

export const isDown = member => roleShape(member.role) === "down";
export const roleOf = member => say(member.role === "down" ? member.state : member.role);
const labelOf = member => `${member.name} t${member.term} ${roleOf(member)}`;
const lastIndexOf = ({ inside }) => inside?.entries.at(-1)?.index ?? inside?.snapshot ?? 0;
const highestIndex = view => Math.max(...view.members.map(lastIndexOf));

function layout(count) {
  let rowHeight = 36;
  if (count <= 3) rowHeight = Math.min(innerWidth, innerHeight) > 800 ? 64 : 54;
  else if (count <= 5) rowHeight = 44;

  return {
    rowHeight,
    height: logsHeadingHeight + count * rowHeight,
    ringWidth: count > 5 ? 300 : 256,
  };
}

// Members draws the ring of members, their logs, and their buttons. The props "index" and "chosen"
// select the log entry and the member to highlight. Without onAct, the buttons are disabled.
export function Members({ view, index, chosen, isMoving, onChoose, onAct }) {
  const { members } = view;
  const { rowHeight, height, ringWidth } = layout(members.length);
  const ring = { members, chosen, isMoving, width: ringWidth, height };
  const isAlone = members.filter(member => member.state !== "removed").length === 1;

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
        <${MemberRing} ...${ring} onNode=${node => onChoose(node.name)} />
      </svg>
      ${!isBook && html`<${Sized} class="logs">${drawLogs}<//>`}
      <div class="faults">
        <p class=${hue(view.term)}><i></i>${say("committed")}<u></u>${say("replicated")}</p>
        ${members.map(drawButtons)}
      </div>
    </div>
  `;
}

// useHeartbeat returns how far the heartbeats have traveled, from 0 to 1. While isMoving is set, it
// redraws the calling component each time the browser repaints the screen.
function useHeartbeat(isMoving) {
  const [progress, setProgress] = useState(0.7);

  useEffect(() => {
    if (!isMoving || prefersStill()) return;
    let frame = requestAnimationFrame(function advance(now) {
      setProgress((now % heartbeatMillis) / heartbeatMillis);
      frame = requestAnimationFrame(advance);
    });
    return () => cancelAnimationFrame(frame);
  }, [isMoving]);

  return progress;
}

// MemberRing draws each member with the election timer that it last reported. Members do not report
// their heartbeats, so the ring draws some from every member that claims to be the leader.
function MemberRing({ members, chosen, isMoving, ...ring }) {
  const heartbeat = { at: useHeartbeat(isMoving), look: "heartbeat", label: say("heartbeats") };
  const messages = [];
  const cuts = [];
  for (const [from, sender] of members.entries()) {
    for (const [to, receiver] of members.entries()) {
      if (from === to) continue;
      if (sender.cut || receiver.cut) cuts.push([from, to]);
      if (sender.role === "leader" && !isDown(receiver)) {
        messages.push({ ...heartbeat, key: `${from} ${to}`, from, to, term: sender.term });
      }
    }
  }

  const nodes = members.map(member => ({
    name: member.name,
    term: member.term,
    role: roleShape(member.role),
    label: labelOf(member),
    marked: member.name === chosen,
    timer: member.role === "leader" || isDown(member) ? 0 : member.inside?.timer,
  }));
  return html`<${Ring} ...${{ nodes, messages, cuts }} ...${ring} />`;
}

// lastBootstrapIndex returns the index up to which the logs hold only entries that the cluster
// wrote by itself. If no log has an entry from a client, that is the highest index.
function lastBootstrapIndex(view) {
  const entries = view.members.flatMap(member => member.inside?.entries ?? []);
  const fromClients = entries.filter(entry => !ownEntries.has(entry.text));
  return Math.min(highestIndex(view), ...fromClients.map(entry => entry.index - 1));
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
    ticksUpTo: lastBootstrapIndex(view),
    termsOf: entries,
    atLeast: entries.length > 0 ? 1 : highestCommit,
  };

  // Until a client has written something, a note fills the room where its entries will appear.
  const isUnused = members.every(member => member.inside && lastIndexOf(member) === logs.ticksUpTo);
  const noteX = namesWidth + (entries.length + 2) * tickWidth;
  const noteBox = {
    x: noteX,
    y: logsHeadingHeight,
    width: Math.min(340, width - noteX),
    height: height - logsHeadingHeight,
  };
  const note = html`<foreignObject ...${noteBox}
    ><p class="note quiet">${say("unused")}</p></foreignObject
  >`;

  function drawRemark(member, i) {
    const y = logsHeadingHeight + (i + 0.5) * rowHeight + 5;
    return html`<${Remark} ...${{ member, view, y, width }} />`;
  }

  return html`
    <svg class="picture" width=${width} height=${height} role="img" aria-label=${say("logs")}>
      <${Logs} ...${logs} />
      <title>${say("term")}</title>
      ${members.map(drawRemark)} ${isUnused && noteBox.width > 120 && note}
    </svg>
  `;
}

// rowOf converts a member to a LogRow (see logs.js). The members are polled one after another, so
// the commit index or the matchIndex can be newer than the member's log. Both are therefore capped
// at the end of the log.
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
      plain: (beginsTerm ? `t${entry.term} ` : "") + shortLabel(entry.text),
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

// shortLabel returns the label of an entry's box, such as "put color" for "put /config/color".
function shortLabel(text) {
  if (ownEntries.has(text)) return say(ownEntries.get(text));
  return text.replace(/ \S*\/(?=[^/]+$)/, " ");
}

// Remark writes a note in the empty part of a member's row. The note says why the log is unknown,
// or how many entries an unreachable member is missing.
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
// the same place, so a double click or a held Enter must not press it again.
function Faults({ member, isChosen, isAlone, onAct }) {
  const isRunning = member.state === "running";
  const shared = { name: member.name, onAct: member.state !== "removed" && onAct };

  return html`
    <div
      data-member=${member.name}
      data-role=${member.role}
      role="group"
      tabindex="-1"
      aria-label=${labelOf(member)}
      aria-current=${isChosen || undefined}
      ...${pressedOnce}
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

  function press(event) {
    // Move the focus off the button. Start turns into Kill, which the next Space must not press.
    event.currentTarget.parentNode.focus();
    onAct(name, action);
  }

  return html`
    <button
      class=${repairs ? "primary" : "harm"}
      disabled=${disabled || !onAct}
      aria-label="${say(action)} ${name}"
      onclick=${press}
    >
      ${say(action)}
    </button>
  `;
}
