// One lease along the time: what the client was promised, when it expires on each member, the log, and its key. The state
// is leaseFrame in ch06-storage/demo/lessor_picture.go. A cue marks a row: client, S1, S2, log or key.

import { html } from "../vendor/preact-htm.js";
import { Cross, Handle, Part } from "../draw.js";

const changes = { grant: "log", checkpoint: "log", revoke: "log", renew: "S1", promote: "S2", look: "S2", expire: "S2" };

export function Drawing({ state, frames, step, width, height, mark, say, go }) {
  const wide = width >= 600, full = wide && height >= 330, left = wide ? 130 : 50, { now, fault } = state;
  const past = frames.slice(0, step + 1).map(f => f.state).filter(s => s.run === state.run);
  const span = 1.1 * Math.max(...frames.filter(f => f.state.ttl === state.ttl).flatMap(f => f.state.members.map(m => m.expiry ?? 0))); // runs of one TTL share a scale
  const x = time => left + time / span * (width - left), tick = state.ttl / (wide ? state.ttl > 60 ? 6 : 5 : 2);
  const axis = 34, unit = Math.min((height - axis - 14) / 7.3, 54), row = n => axis + 14 + n * unit, tall = Math.min(30, unit - 6);
  const y = { client: row(.6), S1: row(2.65), S2: row(4.25), log: row(5.6), key: row(6.75) }, lane = name => y[name] - tall / 2 - (full ? 11 : 7);
  const marked = mark || !fault && !state.refused && changes[state.step];
  const bar = (name, from, to) => ({ x: x(from), y: y[name], width: x(to) - x(from), height: tall, marked: marked === name, inset: wide ? 44 : 18 });
  const name = (at, word, note, rule) => html`<${Part} y=${at + (full && note ? -3 : 5)} name=${word} note=${full && note} rule=${rule} width=${width} />`;
  const stops = frames.flatMap(({ state: s }, i) => s.run === state.run ? { step: i, x: x(s.now) + (s.now === frames[i - 1]?.state.now ? 12 : 0) } : []);
  const renewals = past.filter(s => s.step === "renew"), between = (y.client + tall / 2 + lane("S1")) / 2, lockEnd = past.find(s => !s.lock)?.now;
  const entries = past.filter(s => changes[s.step] === "log");

  return html`
    ${wide && html`<${Part} y=${axis + 5} name=${say("time")} />`}
    <path class="ahead" d="M${left} ${axis}H${width}" /><path class="drawn" d="M${left} ${axis}H${x(now)}" />
    ${Array.from({ length: Math.ceil(span / tick - .2) }, (_, i) => html`<text x=${x(i * tick)} y="14" class="mid ${i * tick > now ? "faint" : "strong"}">${i * tick}</text>`)}

    ${name(y.client, say("client"))}
    <${Bar} ...${bar("client", 0, state.promised)} look="record" text=${say(wide ? "promised" : "until", state.promised)} />
    ${renewals.map(s => html`<g class="t0" transform="translate(${x(s.now)} ${lane("S1") - 6})"><path class="message" d="M0 ${y.client + tall / 2 - lane("S1") + 6}V-4" />
      ${s.refused ? html`<${Cross} x=${0} y=${-5} r=${6} />` : html`<path class="head" d="M0 0l-4 -8h8z" />`}</g>`)}
    ${wide && renewals.length > 0 && html`<text x=${x(renewals[0].now) - 10} y=${between + 3} class="end faint">${say("renewals")}</text>`}
    ${state.step === "renew" && !fault && !state.refused && html`<text x=${x(now) + 12} y=${between + 3} class="soft">
      ${say(!wide ? "renewed" : state.asked ? "asked" : "unasked")}</text>`}

    ${state.members.map((m, i) => {
      const began = past.find(s => s.members[i].primary)?.now, ended = past.find(s => s.now > began && !s.members[i].primary)?.now ?? now;
      return html`<g data-member=${m.name}>
        <text y=${lane(m.name) + 5} class="strong large">${m.name}</text>
        ${wide && html`<text x="28" y=${lane(m.name) + 5} class=${m.primary ? "strong" : "faint"}>${say(m.primary ? "primary" : "other")}</text>`}
        ${m.cutOff && html`<text y=${y[m.name] + 6} class="bad">${say("cut")}</text>`}
        <path class="thin" d="M${left} ${lane(m.name)}H${x(now)}" />
        ${began >= 0 && html`<path class="lane leads t0" d="M${x(began) - 3} ${lane(m.name)}H${x(ended) + (ended === began ? 3 : 0)}" />`}
        ${m.expiry ? html`<${Bar} ...${bar(m.name, m.since, m.expiry)} ...${fault?.row === m.name && { inset: x(fault.to) - x(fault.from) + 12 }} look="memory"
            text=${wide ? say("expires", m.sum, m.expiry) : say("until", m.expiry)} />
            ${full && m.extended && html`<text x=${x(m.expiry) - (fault?.row === m.name ? x(fault.to) - x(fault.from) + 12 : 44)} y=${y[m.name] + tall / 2 + 16}
              class="end axis">${say("extended", m.extended)}</text>`}`
          : html`<text x=${now > span / 2 ? x(now) - 10 : x(now) + 10} y=${y[m.name] + 5} class="faint ${now > span / 2 ? "end" : ""}">${say(!m.knows ? "gone" : wide ? "never" : "no expiry")}</text>`}
      </g>`;
    })}

    ${name(y.log, say("log"), say("both"), row(5))}
    ${name(y.key, say("key"), say("attached"))}
    <${Handle} x=${x(now)} y=${axis} bottom=${y.key + tall / 2} label=${say("now", now)} ...${{ stops, width, step, go }} />
    ${renewals.map(s => s.refused && html`<text x=${x(s.now) + 12} y=${between + 3} class="bad clear">${say(wide ? "deposed" : "refused")}</text>`)}
    ${entries.map(s => html`<g transform="translate(${x(s.now)} ${y.log})">
      ${marked === "log" && s === entries.at(-1) && html`<rect class="marked" x="-12" y="-14" width="24" height="28" rx="6" />`}
      <g class="committed t0"><rect x="-6" y="-8" width="12" height="16" rx="2" /></g>
      <text x=${s.step === "revoke" ? -16 : 16} y="5" class=${s.step === "revoke" ? "end" : ""}>
        ${wide ? say(s.step, s.members[1].checkpoint ?? s.ttl) : s.step}</text></g>`)}
    <${Bar} ...${bar("key", 0, lockEnd ?? now)} look="record" /><text x=${left + 16} y=${y.key + 5} class="mono">lock=${past[0].lock}</text>
    ${lockEnd && html`<g class="tombstone"><circle cx=${x(lockEnd)} cy=${y.key} r=${tall / 2} /><text x=${x(lockEnd)} y=${y.key + 5} class="mid strong">†</text></g>`}

    ${fault && html`<rect class="broken" x=${x(fault.from)} y=${y[fault.row] - tall / 2} width=${x(fault.to) - x(fault.from)} height=${tall} rx="4" />
      ${fault.row === "client" && html`<path class="broken" d="M${x(fault.from)} ${y.client}V${y.S2 + tall / 2}" />`}
      <text x=${x(fault.from) + (fault.row === "client" ? -14 : (x(fault.to) - x(fault.from)) / 2)} y=${(fault.row === "client" ? between : y[fault.row]) + 5}
        class="bad strong ${fault.row === "client" ? "end" : "mid"}">${fault.text}</text>`}`;
}

// Bar lasts from one time to another. Its text ends inset before its end.
function Bar({ x, y, width, height, look, marked, inset, text }) {
  const isPlain = look === "record";
  return html`<g transform="translate(${x} ${y - height / 2})">
    ${marked && !isPlain && html`<rect class="marked" x="-4" y="-4" width=${width + 8} height=${height + 8} rx="8" />`}
    <g class="${isPlain ? "" : look} t0"><rect class=${!isPlain ? "" : marked ? "marked" : look} width=${width} height=${height} rx="5" />
      <text x=${width - inset} y=${height / 2 + 4.5} class="end">${text}</text></g></g>`;
}
