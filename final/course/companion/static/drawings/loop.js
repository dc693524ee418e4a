// This drawing shows the select loop of node.run, with its callers on the left and the application
// on the right. Each channel is a wire, with a switch if the loop can turn it off. Raft's log is at
// the bottom. The state is the type "goroutines" in ch03-etcdraft/demo/run_picture.go.
//
// A mark names the position in the log to highlight, such as "commit 3". Without a mark, the latest
// call or Ready is highlighted.

import { html } from "../vendor/preact-htm.js";
import { Arrow, classes, horizontal, hue, range } from "../draw.js";
import { thing } from "../motion.js";
import { Box, boxAt } from "../requests.js";

/**
 * @typedef {object} Goroutines
 * @property {string} via The channel that the frame is about.
 * @property {?Object<string, boolean>} on The state of the channels that the loop can turn off.
 * @property {Object<string, string[]>} calls The latest call on each channel, and its result.
 * @property {?string[]} ready The contents of the Ready that the application is handling.
 * @property {boolean} wrong Whether a planted bug has done its damage.
 */

const callerChannels = ["propc", "recvc", "status", "stop"];
const applicationChannels = ["readyc", "advancec", "earlyReadyc"];
const indexes = range(2, 4);

/** @param {import("../pane.js").DrawingProps<Goroutines>} props */
export function Drawing({ state, step, width, height, mark, say }) {
  const view = layout(width, height);
  const glowOf = channel => channel === state.via && (state.wrong ? "harmed" : !mark && "marked");
  const shared = { state, step, view, glowOf, mark, say };

  return html`
    <text y="16" class="strong">${say("callers")}</text>
    <text x=${width} y="16" class="end strong">${say("application")}</text>
    <${Loop} ...${shared} />
    ${Object.keys(view.wires).map(name => html`<${Wire} name=${name} ...${shared} />`)}
    ${Object.keys(state.calls).map(channel => html`<${Call} channel=${channel} ...${shared} />`)}
    <${Application} ...${shared} />
    <${Log} ...${shared} />
  `;
}

function layout(width, height) {
  const wide = width >= 600;
  const bottom = height - (wide ? 144 : 88);
  const side = wide ? 0.23 * width : 112;
  const loop = { x: width / 2, width: wide ? 0.2 * width : 18 };
  const rowY = row => 24 + ((row + 0.5) * (bottom - 24)) / callerChannels.length;

  const wires = {};
  callerChannels.forEach((name, row) => {
    wires[name] = { from: side, to: loop.x - loop.width / 2, y: rowY(row) };
  });
  applicationChannels.forEach((name, row) => {
    const ends = [loop.x + loop.width / 2, width - side];
    const [from, to] = name === "advancec" ? ends.reverse() : ends;
    wires[name] = { from, to, y: rowY(row + 1) };
  });

  const logLeft = wide ? 110 : 0;
  const pitch = (width - 2 * logLeft) / indexes.length;
  const entryAt = index => ({
    x: logLeft + (index - indexes[0] + 0.5) * pitch,
    y: bottom + (wide ? 76 : 44),
    width: pitch - 14,
    height: wide ? 52 : 36,
  });
  return { wide, width, height, bottom, side, loop, wires, rowY, pitch, entryAt };
}

// Loop draws the goroutine node.run and the log that it owns as one shape. Inside it, a line leads
// from a box labeled "select" to the channel that the select statement has chosen.
function Loop({ state, view, say }) {
  const { wide, width, height, bottom, loop } = view;
  const left = loop.x - loop.width / 2;
  const outline = `M${left} 24h${loop.width}V${bottom}H${width}V${height}H0V${bottom}H${left}z`;
  const role = state.role.replace("State", "") || say("exited");
  const hub = boxAt(loop.x, view.rowY(1.5), "select");
  const wire = view.wires[state.via];
  const portX = loop.x + (Math.sign(wire.from - loop.x) * loop.width) / 2;

  return html`
    <g class=${classes(!state.role && "gone")}><path class="behind" d=${outline} /></g>
    <text x=${loop.x} y="16" class="mid strong">node.run · ${role}</text>
    ${
      wide &&
      state.role &&
      html`
        ${
          state.fate !== "untaken" &&
          html`<path class="commit" d="M${hub.x} ${hub.y}L${portX} ${wire.y}" />`
        }
        <${Box} ...${hub} rx=${12} look="committed t0" />
      `
    }
  `;
}

function Wire({ name, state, step, view }) {
  const { from, to, y } = view.wires[name];
  const middle = (from + to) / 2;
  const reach = Math.sign(to - from) * (view.wide ? 15 : 9);
  const [hinge, contact] = [middle - reach, middle + reach];
  const isOff = !state.on || state.on[name] === false;
  const hasSwitch = !state.on || name in state.on;
  if (name === "earlyReadyc" && !state.early) return null;

  // A dot travels along the wire, and gets no further than the switch if the loop does not take it.
  const dotX = state.fate === "untaken" ? hinge - reach : to;
  const motion = thing(`value ${step}`, { from: [{ x: from, y }], fleeting: true });
  const label = view.wide ? name + (state.on && isOff ? " = nil" : "") : name.replace("Readyc", "");

  return html`
    <path class="drawn" d="M${from} ${y}H${hinge}L${contact} ${isOff ? y + 14 : y}" />
    ${
      isOff
        ? html`<path class="ahead" d="M${contact} ${y}H${to}" />`
        : html`<${Arrow} points=${horizontal(y, contact, to)} />`
    }
    ${
      hasSwitch && [hinge, contact].map(x => html`<circle class="thing" cx=${x} cy=${y} r="3.5" />`)
    }
    <text x=${middle} y=${y - 9} class=${classes("mid", (isOff || !view.wide) && "axis")}
      >${label}</text
    >
    ${name === state.via && html`<circle cx=${dotX} cy=${y} r="5" ...${motion} />`}
  `;
}

// Call draws the latest call on a channel, and its result. A phone shows it in shorter lines, and
// only for the channel that the picture is about (state.via).
function Call({ channel, state, view, glowOf }) {
  if (!view.wide && channel !== state.via) return null;

  let text = state.calls[channel].join("\n→ ");
  if (!view.wide) text = text.replace(/(.{8,}?) /g, "$1\n").replace(/ Msg|(?=Leadership)/, "\n");

  const box = boxAt(view.side / 2, view.wires[channel].y, text);
  const y = Math.max(box.y, 28 + box.height / 2);
  return html`<${Box} ...${box} y=${y} width=${view.side - 4} glow=${glowOf(channel)} />`;
}

// Application draws the Ready that the application is handling, or one that it has been offered but
// has not taken. Below that, it may draw a call to Advance, or a message that arrived through
// EarlyReady while the application was busy.
function Application({ state, view, glowOf, say }) {
  const { wide, side, loop, rowY } = view;
  const x = view.width - side / 2;
  const tray = { x: x - side / 2, y: 24, width: side, height: wide ? rowY(1.6) - 24 : 72, rx: 6 };
  const pitch = Math.min(52, (tray.height - 24) / 2);
  const [field, ...items] = state.ready ?? [];
  const hub = [{ x: loop.x, y: rowY(1) }];

  function drawItem(item, i) {
    const index = parseInt(item);
    const text = index ? `${item} ${state.log[index]}` : item.replace(wide ? "" : /Msg| /g, "");
    const look = index ? `${lookOf(index, state)} ${hue(state.term)}` : "value";
    const motion = thing(`${field} ${item}`, { from: index ? [view.entryAt(index), ...hub] : hub });
    const box = { x, y: 46 + (i + 0.5) * pitch, width: side - (wide ? 24 : 4), height: pitch - 5 };
    return html`<${Box} ...${box} ...${{ text, look, motion }} />`;
  }

  const isUntaken = state.fate === "offered" || state.fate === "discarded";
  const offer = isUntaken && boxAt(wide ? loop.x : x, rowY(0.3), `Ready\n${say(state.fate)}`);

  return html`
    <rect class=${glowOf("readyc") || (field ? "thing" : "slot")} ...${tray} />
    ${field && html`<text x=${x} y="41" class="mid strong">${wide && "Ready: "}${field}</text>`}
    ${items.map(drawItem)}
    ${
      field &&
      items.length === 0 &&
      html`<text x=${x} y=${46 + pitch} class="mid bad">${say("empty")}</text>`
    }
    ${offer && html`<${Box} ...${offer} look=${state.fate === "offered" ? "memory t0" : "gone"} />`}
    ${
      state.via === "advancec" &&
      html`<${Box} ...${boxAt(x, rowY(2), "Advance")} width=${side} glow=${glowOf("advancec")} />`
    }
    ${
      state.early &&
      html`<${Box}
        ...${boxAt(x, rowY(3), state.early[1])}
        width=${side}
        glow="marked"
        motion=${thing("early", { from: hub })}
      />`
    }
  `;
}

function lookOf(index, { commit, saved }) {
  if (index <= commit) return "committed";
  return index <= saved ? "disk" : "memory";
}

function Log({ state, view, mark, say }) {
  const { wide, entryAt, pitch } = view;
  const existing = indexes.filter(index => index <= state.saved || state.log[index]);
  const handedOut = existing.filter(index => state.ready?.includes(`${index}/t${state.term}`));
  const waiting = existing.filter(index => index > state.saved && !handedOut.includes(index));

  function drawEntry(index) {
    const box = entryAt(index);
    if (state.fate === "dropped" && index === existing.at(-1) + 1) {
      return html`<${Box}
        ...${box}
        text=${say("dropped")}
        look="gone"
        glow=${state.wrong && "harmed"}
      />`;
    }
    if (!existing.includes(index)) return html`<${Box} ...${box} text="" />`;

    const look = lookOf(index, state);
    const text = `${index}/t${state.term} ${state.log[index] ?? ""}\n${say(look)}`;
    const from = state.log[index] && [{ x: view.loop.x, y: view.rowY(0) }];
    const motion = thing(`entry ${index}`, { from, turn: 1 });
    return html`<${Box} ...${box} ...${{ text, motion }} look="${look} ${hue(state.term)}" />`;
  }

  function drawBracket(name, group) {
    if (group.length === 0) return null;

    const first = entryAt(group[0]);
    const left = first.x - first.width / 2;
    const width = first.width + (group.length - 1) * pitch;
    const y = first.y - first.height / 2 - 7;
    return html`
      <path class="drawn" d="M${left} ${y + 4}v-4h${width}v4" />
      <text x=${left + width / 2} y=${y - 5} class="mid">${say(name)}</text>
    `;
  }

  // The two positions are written under their entries. A phone has room for only one of them.
  function drawPosition(name, index, row) {
    const text = `${name} ${index}`;
    const isShown = wide || (mark ?? "").startsWith("Match") === (row === 1);
    if (!isShown || !existing.includes(index)) return null;

    const { x, y, height } = entryAt(index);
    const place = { x: x + (wide ? 84 * row - 45 : 0), y: y + height / 2 + (wide ? 20 : 13) };
    return html`<g ...${thing(name, { turn: 1 })}
      ><${Box}
        ...${place}
        text=${text}
        width=${6 * text.length + 20}
        height=${19}
        glow=${mark === text && "marked"}
    /></g>`;
  }

  return html`
    ${wide && html`<text x="14" y=${entryAt(0).y + 5} class="strong">${say("log")}</text>`}
    ${indexes.map(drawEntry)} ${drawBracket("this", handedOut)} ${drawBracket("next", waiting)}
    ${drawPosition("commit", state.commit, 0)} ${drawPosition("Match[S1]", state.match, 1)}
  `;
}
