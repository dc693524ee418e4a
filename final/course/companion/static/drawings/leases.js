// This drawing follows one lease along a time axis in seconds. From top to bottom, its rows show
// how long the client was promised that the lease would last, when it expires on each of the
// members S1 and S2, the lease's entries in the Raft log, and the lifetime of the attached key,
// "lock".
//
// A step is something that happens to the lease, such as a renewal. A member is primary while it
// acts as the leader, and so expires leases. The handle is a slider at the current time.
//
// A mark names the row to highlight: "client", "S1", "S2", "log" or "key".

import { html } from "../vendor/preact-htm.js";
import { Cross, Disc, Handle, NumberLine, Part, grown, range } from "../draw.js";
import { thing } from "../motion.js";

/**
 * The state of a frame. See leaseFrame in ch06-storage/demo/lessor_picture.go.
 *
 * @typedef {object} LeaseFrame
 * @property {string} run The run that this frame belongs to. Each run starts again at time 0.
 * @property {string} step What has just happened, such as "grant" or "renew".
 * @property {number} now
 * @property {number} ttl
 * @property {number} promised The expiry that the grant or the last renewal promised the client.
 * @property {boolean} [asked] Whether this step asked a quorum.
 * @property {boolean} [refused] Whether this step's renewal was refused.
 * @property {string} lock The value of the key on S2, or "" once it has been deleted.
 * @property {Member[]} members
 * @property {{row: string, from: number, to: number, text: string}} [fault] Drawn in red.
 *
 * @typedef {object} Member
 * @property {string} name
 * @property {boolean} knows Whether the member has the lease.
 * @property {boolean} primary
 * @property {boolean} [cutOff]
 * @property {number} [checkpoint]
 * @property {number} [expiry]
 * @property {number} since When the expiry was set.
 * @property {string} [sum] The terms that add up to the expiry.
 * @property {number} [extended] The seconds that a promotion added.
 */

// changedRows maps each kind of step to the row that is highlighted after it. In the step "look",
// S2 checks for expired leases and finds none.
const changedRows = {
  grant: "log",
  checkpoint: "log",
  revoke: "log",
  renew: "S1",
  promote: "S2",
  look: "S2",
  expire: "S2",
};

/** @param {import("../pane.js").DrawingProps<LeaseFrame>} props */
export function Drawing({ state, states, step, width, height, mark, say, go }) {
  const view = layout(state, states, width, height);
  const past = states.slice(0, step + 1).filter(earlier => earlier.run === state.run);
  const renewals = past.filter(earlier => earlier.step === "renew");

  // Without a mark, highlight the row that has just changed, unless something went wrong.
  const markedRow = mark || (!state.fault && !state.refused && changedRows[state.step]);

  const shared = { state, past, markedRow, view, say };
  return html`
    <${Axis} ...${shared} />
    <${ClientRow} ...${shared} />
    <${Renewals} renewals=${renewals} ...${shared} />
    ${state.members.map((_, i) => html`<${MemberRow} i=${i} ...${shared} />`)}
    <${RowName} row="log" note=${say("both")} rule=${view.logRuleY} ...${shared} />
    <${RowName} row="key" note=${say("attached")} ...${shared} />
    <${TimeHandle} ...${{ state, states, step, view, say, go }} />
    ${renewals.map(({ refused, now }) => refused && html`<${Refusal} time=${now} ...${shared} />`)}
    <${LogRow} ...${shared} />
    <${KeyRow} ...${shared} />
    ${state.fault && html`<${Fault} fault=${state.fault} view=${view} />`}
  `;
}

function layout(state, states, width, height) {
  const wide = width >= 600;
  const roomy = wide && height >= 330;
  const left = wide ? 130 : 50;

  // Runs with the same TTL share a scale, so that they can be compared.
  const comparable = states.filter(other => other.ttl === state.ttl);
  const expiries = comparable.flatMap(other => other.members.map(m => m.expiry ?? 0));
  const duration = 1.1 * Math.max(...expiries);
  let ticksPerTTL = 2;
  if (wide) ticksPerTTL = state.ttl > 60 ? 6 : 5;
  const tickInterval = state.ttl / ticksPerTTL;
  const tickCount = Math.ceil(duration / tickInterval - 0.2);

  // The rows are placed on a grid that is 7.3 units high.
  const axisY = 34;
  const top = axisY + 14;
  const unit = Math.min((height - top) / 7.3, 80);
  const gridY = units => top + units * unit;
  const y = {
    client: gridY(0.6),
    S1: gridY(2.65),
    S2: gridY(4.25),
    log: gridY(5.6),
    key: gridY(6.75),
  };
  const barHeight = Math.min(Math.max(30, 0.55 * unit), unit - 6);
  const laneY = member => y[member] - barHeight / 2 - (roomy ? 11 : 7);

  return {
    wide,
    roomy,
    width,
    left,
    duration,
    // Nothing moves from one run to the next, because they are about different leases.
    motion: (name, options) => thing(`${state.run} ${name}`, options),
    ticks: range(0, tickCount).map(i => i * tickInterval),
    x: time => left + (time / duration) * (width - left),
    y,
    axisY,
    laneY,
    renewalsY: (y.client + barHeight / 2 + laneY("S1")) / 2,
    logRuleY: gridY(5),
    barHeight,
    textInset: wide ? 44 : 18,
  };
}

function Axis({ state, view, say }) {
  const { left, axisY: y } = view;

  const ticks = view.ticks.map(time => ({
    x: view.x(time),
    text: time,
    isFaint: time > state.now,
  }));

  return html`
    ${view.wide && html`<${Part} y=${y + 5} name=${say("time")} />`}
    <${NumberLine}
      right=${view.width}
      from=${left}
      to=${view.x(state.now)}
      ...${{ y, left, ticks }}
    />
  `;
}

function RowName({ row, note, rule, view, say }) {
  const shownNote = view.roomy && note;
  const y = view.y[row] + (shownNote ? -3 : 5);
  return html`<${Part}
    y=${y}
    name=${say(row)}
    note=${shownNote}
    rule=${rule}
    width=${view.width}
  />`;
}

// Bar draws a period of time in a row. Its text is right-aligned, and inset is the distance from
// the text to the right end of the bar.
function Bar({ row, from, to, text, inMemory, markedRow, view, children, inset = view.textInset }) {
  const width = view.x(to) - view.x(from);
  const height = view.barHeight;
  const marked = row === markedRow;
  const halo = { ...grown({ width, height }, 4), rx: 8 };
  const plainLook = marked ? "marked" : "record";

  // Animations with a lower turn play first. The key's bar shows time passing, so it grows first.
  // The other bars end at a deadline, which moves only after the request has arrived.
  const turn = row === "key" ? 0 : 1;
  const motion = view.motion(row, { grows: "right", turn });
  const haloMotion = view.motion(`${row} halo`, { turn });

  return html`
    <g transform="translate(${view.x(from)} ${view.y[row] - height / 2})">
      ${marked && inMemory && html`<rect class="marked" ...${halo} ...${haloMotion} />`}
      <g class=${inMemory ? "memory t0" : "t0"} ...${motion}>
        <rect class=${inMemory ? "" : plainLook} width=${width} height=${height} rx="5" />
        <text x=${width - inset} y=${height / 2 + 4.5} class="end">${text}</text>
        ${children}
      </g>
    </g>
  `;
}

function ClientRow({ state, markedRow, view, say }) {
  const text = say(view.wide ? "promised" : "until", state.promised);
  return html`
    <${RowName} row="client" view=${view} say=${say} />
    <${Bar} row="client" from=${0} to=${state.promised} ...${{ text, markedRow, view }} />
  `;
}

// Renewals draws an arrow from the client to S1 for each renewal. If one has just succeeded, a note
// says so. Except on a phone, the note also says whether S1 asked a majority first.
function Renewals({ renewals, state, view, say }) {
  if (renewals.length === 0) return null;

  const y = view.renewalsY + 3;
  const captionX = view.x(renewals[0].now) - 10;
  const hasJustRenewed = state.step === "renew" && !state.fault && !state.refused;
  let outcome = "renewed";
  if (view.wide) outcome = state.asked ? "asked" : "unasked";

  return html`
    ${renewals.map(renewal => html`<${RenewalArrow} renewal=${renewal} view=${view} />`)}
    <text x=${captionX} y=${y} class="end faint">${say("renewals")}</text>
    ${
      hasJustRenewed &&
      html`<text x=${view.x(state.now) + 12} y=${y} class="soft renewal-note"
        >${say(outcome)}</text
      >`
    }
  `;
}

function RenewalArrow({ renewal, view }) {
  const tipY = view.laneY("S1") - 6;
  const tailY = view.y.client + view.barHeight / 2;
  const look = renewal.refused ? "t0 refusal" : "t0";
  const motion = view.motion(`renewal ${renewal.now}`, { grows: "down" });
  return html`
    <g class=${look} transform="translate(${view.x(renewal.now)} ${tipY})" ...${motion}>
      <path class="message" d="M0 ${tailY - tipY}V-4" />
      ${
        renewal.refused
          ? html`<${Cross} x=${0} y=${-5} r=${6} />`
          : html`<path class="head" d="M0 0l-4 -8h8z" />`
      }
    </g>
  `;
}

function Refusal({ time, view, say }) {
  const text = say(view.wide ? "deposed" : "refused");
  const x = view.x(time) + 12;
  return html`<text x=${x} y=${view.renewalsY + 3} class="bad clear refusal">${text}</text>`;
}

// MemberRow draws the lane (the timeline) of member i, and below it the lease's expiry on that
// member.
function MemberRow({ i, state, past, markedRow, view, say }) {
  const member = state.members[i];
  const y = view.laneY(member.name);
  const role = say(member.primary ? "primary" : "other");
  const roleLook = member.primary ? "strong" : "faint";
  const rolePlace = view.wide ? { x: 28, y: y + 5 } : { y: view.y[member.name] + 6 };
  const showsRole = view.wide || (member.primary && !member.cutOff);
  const Expiry = member.expiry ? ExpiryBar : NoExpiry;

  return html`
    <g class="member-row" data-member=${member.name}>
      <text y=${y + 5} class="strong large">${member.name}</text>
      ${showsRole && html`<text ...${rolePlace} class=${roleLook}>${role}</text>`}
      ${member.cutOff && html`<text y=${view.y[member.name] + 6} class="bad">${say("cut")}</text>`}
      <path class="thin" d="M${view.left} ${y}H${view.x(state.now)}" />
      <${PrimaryPeriod} ...${{ i, y, state, past, view }} />
      <${Expiry} ...${{ member, state, markedRow, view, say }} />
    </g>
  `;
}

// PrimaryPeriod thickens the timeline of member i for as long as it was the primary.
function PrimaryPeriod({ i, y, state, past, view }) {
  const isPrimary = moment => moment.members[i].primary;
  const began = past.find(isPrimary)?.now;
  if (began === undefined) return null;

  const ended = past.find(moment => moment.now > began && !isPrimary(moment))?.now ?? state.now;
  const endX = view.x(ended) + (ended === began ? 3 : 0);
  const x = view.x(began) - 3;
  const motion = view.motion(`primary ${i}`, { grows: "right" });
  return html`<rect x=${x} y=${y - 4} width=${endX - x} height="8" ...${motion} />`;
}

function ExpiryBar({ member, state: { fault }, markedRow, view, say }) {
  const { name: row, since: from, expiry: to } = member;
  const text = view.wide ? say("expires", member.sum, to) : say("until", to);

  // A fault covers the end of the bar, so the texts move out of its way.
  const inset = fault?.row === row ? view.x(fault.to) - view.x(fault.from) + 12 : view.textInset;
  const note = view.roomy && member.extended && say("extended", member.extended);
  const noteY = view.y[row] + view.barHeight / 2 + 16;
  return html`
    <g class=${member.extended && "new-deadline"}>
      <${Bar} inMemory ...${{ row, from, to, text, inset, markedRow, view }} />
      ${note && html`<text x=${view.x(to) - inset} y=${noteY} class="end axis">${note}</text>`}
    </g>
  `;
}

// NoExpiry draws a note for a member on which the lease has no expiry time: either the lease never
// expires there, or the member does not have it. The note is on the side of the handle that has
// more room.
function NoExpiry({ member, state, view, say }) {
  let reason = "gone";
  if (member.knows) reason = view.wide ? "never" : "no expiry";

  const x = view.x(state.now);
  const y = view.y[member.name] + 5;
  if (state.now > view.duration / 2) {
    return html`<text x=${x - 10} y=${y} class="faint end">${say(reason)}</text>`;
  }
  return html`<text x=${x + 10} y=${y} class="faint">${say(reason)}</text>`;
}

function TimeHandle({ state, states, step, view, say, go }) {
  const stops = states.flatMap((other, i) => {
    if (other.run !== state.run) return [];
    // Separate two frames at the same time, so that dragging can reach both.
    const nudge = other.now === states[i - 1]?.now ? 12 : 0;
    return { step: i, x: view.x(other.now) + nudge };
  });

  const place = { x: view.x(state.now), y: view.axisY, bottom: view.y.key + view.barHeight / 2 };
  const label = say("now", state.now);
  return html`<${Handle} ...${place} width=${view.width} ...${{ label, stops, step, go }} />`;
}

// LogRow draws the steps that went through the Raft log.
function LogRow({ past, markedRow, view, say }) {
  const entries = past.filter(moment => changedRows[moment.step] === "log");
  return entries.map(entry => {
    const isNewest = entry === entries.at(-1);
    const marked = markedRow === "log" && isNewest;
    const text = say(entry.step, entry.members[1].checkpoint ?? entry.ttl);
    const leader = entry.members.findLast(member => member.primary);
    const from = leader && [{ x: view.x(entry.now), y: view.laneY(leader.name) }];
    const motion = view.motion(entry.step, { from, turn: 1 });
    const textPlace = entry.step === "revoke" ? { x: -16, class: "end" } : { x: 16 };
    return html`
      <g transform="translate(${view.x(entry.now)} ${view.y.log})">
        ${marked && html`<rect class="marked" x="-12" y="-14" width="24" height="28" rx="6" />`}
        <g class="committed t0" ...${motion}
          ><rect x="-6" y="-8" width="12" height="16" rx="2"
        /></g>
        ${(view.wide || isNewest) && html`<text ...${textPlace} y="5">${text}</text>`}
      </g>
    `;
  });
}

// KeyRow draws the lifetime of the key, which ends in a tombstone once it is deleted.
function KeyRow({ state, past, markedRow, view }) {
  const y = view.y.key;
  const deletedAt = past.find(moment => !moment.lock)?.now;
  return html`
    <${Bar} row="key" from=${0} to=${deletedAt ?? state.now} ...${{ markedRow, view }}>
      <text x="16" y=${view.barHeight / 2 + 5} class="mono">lock=${past[0].lock}</text>
    <//>
    ${
      deletedAt &&
      html`<${Disc}
        look="tombstone"
        text="†"
        x=${view.x(deletedAt)}
        y=${y}
        r=${view.barHeight / 2}
        drop=${5}
      />`
    }
  `;
}

// Fault outlines in red a period by which the lease ends too early or too late on S2. If it ends
// too early, the period is in the client's row, and a line leads down to where the lease ends on
// S2.
function Fault({ fault, view }) {
  const x = view.x(fault.from);
  const y = view.y[fault.row];
  const width = view.x(fault.to) - x;
  const height = view.barHeight;
  const box = html`<rect
    class="broken"
    x=${x}
    y=${y - height / 2}
    ...${{ width, height }}
    rx="4"
  />`;

  if (fault.row === "client") {
    return html`
      ${box}
      <path class="broken" d="M${x} ${y}V${view.y.S2 + height / 2}" />
      <text x=${x - 14} y=${view.renewalsY + 5} class="bad strong end">${fault.text}</text>
    `;
  }
  return html`
    ${box}
    <text x=${x + width / 2} y=${y + 5} class="bad strong mid">${fault.text}</text>
  `;
}
