// This view of the drawing in progress.js shows how a Raft node handles one message, its input.
// From top to bottom, the message's term is compared with the node's, the rules of the node's role
// are applied, and the node changes its fields and sends new messages.
//
// A lesson highlights parts of the view by naming them in a mark. This view adds the marks "timer",
// "term", "lead", "log" and "result" to those of progress.js.

import { html } from "../../vendor/preact-htm.js";
import { Arrow, Disc, around, horizontal, hue, point, range } from "../../draw.js";
import { thing } from "../../motion.js";
import { Chip, Label } from "../channels/parts.js";
import { headerOf, roleNames, sentSince } from "./parts.js";

const roles = ["follower", "candidate", "leader"];
const termCases = ["higher", "same", "lower"];

export function Dispatch(props) {
  const { state, say } = props;
  const view = layout(props);
  const input = state.input && headerOf(state.input, state.rows);
  const node = state.rows[input?.to ?? state.leader];
  const before = state.before ?? node;
  const termCase = input && 1 - Math.sign(input.term && input.term - before.term);
  const shared = { ...props, view, input, node, before, termCase };

  const headings = {
    input: say("input", node.name),
    check: "checkTerm",
    rules: "handlers",
    fields: node.name,
    sends: say("sends", node.name),
  };
  const drawHeading = ([name, y]) => html`<${Label} y=${y} look="soft" text=${headings[name]} />`;

  return html`
    ${view.wide && Object.entries(view.y).map(drawHeading)}
    ${termCases.map((name, i) => html`<${TermCase} ...${{ name, i }} ...${shared} />`)}
    ${roles.map((role, i) => html`<${State} ...${{ role, i }} ...${shared} />`)}
    ${state.rows.map((row, i) => html`<${Token} ...${{ row, i }} ...${shared} />`)}
    ${input && html`<${Input} ...${shared} />`} ${state.ticks && html`<${Timer} ...${shared} />`}
    <${Result} ...${shared} />
    <g data-backdrop=${props.step} />
  `;
}

function layout({ width, height }) {
  const wide = width >= 600;
  const left = wide ? 104 : 0;
  const gap = wide ? 68 : 14;
  const boxWidth = (width - left - 2 * gap) / 3;
  const x = column => left + column * (boxWidth + gap) + boxWidth / 2;
  return {
    wide,
    left,
    gap,
    boxWidth,
    x,
    box: (column, y, height) => ({ ...around(x(column), y, boxWidth, height), rx: 8 }),
    caseHeight: wide ? 52 : 38,
    stateHeight: height * 0.24,
    y: {
      input: height * 0.07,
      check: height * 0.28,
      rules: height * 0.58,
      fields: height * 0.81,
      sends: height * 0.94,
    },
  };
}

// Timer draws the calls to Tick that have made the node send a message to itself, such as MsgHup.
function Timer({ state, step, view, marks }) {
  const pitch = Math.min(22, (view.boxWidth - 24) / state.ticks);
  const { left, y } = view;
  const look = marks.has("timer") ? "marked" : "record";
  const arrow = horizontal(y.input, left + state.ticks * pitch, view.x(1) - 72);
  const drawTick = i =>
    html`<rect
      class=${look}
      x=${left + i * pitch}
      y=${y.input - 11}
      width=${pitch - 2}
      height="22"
      rx="2"
    />`;

  return html`
    <g ...${thing(`ticks ${step}`, { grows: "right" })}>
      ${range(0, state.ticks).map(drawTick)}
      <${Label} x=${left} y=${y.input + 21} look="mono" text="Tick() × ${state.ticks}" />
      <${Arrow} points=${arrow} />
    </g>
  `;
}

// Input draws the incoming message, and its path through the comparison of the terms to the role
// whose rules handle it.
function Input({ state, step, view, input, node, before, termCase }) {
  const { x, y, caseHeight, stateHeight } = view;
  const role = termCases[termCase] === "higher" ? node.role : before.role;
  const sender = input.from === input.to ? "" : `${state.rows[input.from].name} → ${node.name} `;
  const start = point(x(1), y.input);

  function drawLeg(from, to) {
    const middle = (from.y + to.y) / 2 - 3;
    const points = [from, point(from.x, middle), point(to.x, middle), to];
    return html`<${Arrow} points=${points} look=${hue(input.term)} />`;
  }

  return html`
    <g ...${thing(`input ${step}`, { grows: "down", turn: 1 })}>
      ${drawLeg(point(start.x, start.y + 11), point(x(termCase), y.check - caseHeight / 2))}
      ${drawLeg(
        point(x(termCase), y.check + caseHeight / 2),
        point(x(roles.indexOf(role)), y.rules - stateHeight / 2),
      )}
      <${Chip}
        route=${[start]}
        text="${sender}${input.type} Term:${input.term}"
        look="disk ${hue(input.term)}"
      />
    </g>
  `;
}

// TermCase draws one outcome of comparing the terms. The one that applies shows the real values.
function TermCase({ name, i, view, input, before, termCase, marks, say }) {
  const applies = i === termCase;
  const y = view.y.check;
  const sign = [">", "=", "<"][i];
  let outline = "slot";
  let condition = `m.Term ${sign} r.Term`;
  if (applies) {
    outline = marks.has("term") ? "marked" : "thing";
    condition = input.term ? `Term ${input.term} ${sign} ${before.term}` : "Term 0";
  }

  return html`
    <rect class=${outline} ...${view.box(i, y, view.caseHeight)} />
    <${Label}
      x=${view.x(i)}
      y=${y - 9}
      look=${applies ? "mid strong" : "mid faint"}
      text=${condition}
    />
    <${Label} x=${view.x(i)} y=${y + 9} look=${applies ? "mid" : "mid faint"} text=${say(name)} />
  `;
}

// State draws the box of one role, such as Candidate, and the arrow that leads to it from the role
// on its left.
function State({ role, i, view, node, before, say }) {
  const y = view.y.rules;
  const box = view.box(i, y, view.stateHeight);
  const isEntered = role === node.role && role !== before.role;
  const cause = view.wide && say(role === "leader" ? "majority" : "timeout");

  return html`
    <rect class="behind" ...${box} />
    <${Label} x=${view.x(i)} y=${box.y + 13} look="mid strong" text=${roleNames[role]} />
    ${
      i > 0 &&
      html`
        <${Arrow}
          points=${horizontal(y, box.x - view.gap, box.x)}
          opacity=${isEntered ? 1 : 0.25}
        />
        <${Label}
          x=${box.x - view.gap / 2}
          y=${y - 14}
          look=${isEntered ? "mid strong" : "mid faint"}
          text=${cause}
        />
      `
    }
  `;
}

// Token draws one of the cluster's nodes as a circle inside the box of its current role.
function Token({ row, i, view, marks }) {
  const x = view.x(roles.indexOf(row.role)) + (i - 1) * view.boxWidth * 0.3;
  const y = view.y.rules + 10;
  const radius = view.wide ? 20 : 13;
  return html`
    <g ...${thing(`node ${row.name}`, { turn: 2 })}>
      <circle class=${marks.has(row.name) ? "marked" : "anchor"} cx=${x} cy=${y} r=${radius + 6} />
      <${Disc} look="${row.role} ${hue(row.term)}" r=${radius} text=${row.name} ...${{ x, y }} />
    </g>
  `;
}

function fieldsOf({ term, vote, lead, log, snapshot }) {
  const nameOf = id => (id ? `S${id}` : "None");
  const entries = log.map(([index, term]) => `${index}/t${term}`);
  return {
    Term: term,
    Vote: nameOf(vote),
    lead: nameOf(lead),
    log: `…${entries.at(-1) ?? snapshot}`,
  };
}

// Result draws the fields of the node that got the input, and the messages that this node has sent.
// The fields that have changed are in color.
function Result({ state, previous, step, view, width, node, before, marks, say }) {
  const { left, y, wide } = view;
  const old = fieldsOf(before);
  const sent = sentSince(previous, state)
    .map(line => headerOf(line, state.rows))
    .filter(message => state.rows[message.from] === node);
  const spread = (i, count) => left + ((i + 0.5) / count) * (width - left - 36);
  const origin = point(view.x(roles.indexOf(node.role)), y.rules);

  function drawField([name, value], i) {
    const hasChanged = value !== old[name];
    const text = hasChanged && wide ? `${name} ${old[name]} → ${value}` : `${name} ${value}`;
    return html`<${Chip}
      name=${hasChanged && `${name} ${step}`}
      route=${[origin, point(spread(i, 4), y.fields)]}
      text=${text}
      look=${hasChanged ? `disk ${hue(node.term)}` : "value"}
      marked=${marks.has(name)}
      turn=${3}
    />`;
  }

  function drawMessage({ type, to, term }, i) {
    return html`<${Chip}
      name="message ${step} ${i}"
      route=${[origin, point(spread(i, sent.length), y.sends)]}
      text="${type} → ${state.rows[to].name}"
      look="committed ${hue(term)}"
      marked=${marks.has("waiting")}
      turn=${3}
    />`;
  }

  return html`
    <path class="grid" d="M0 ${y.fields - 19}H${width}" />
    ${Object.entries(fieldsOf(node)).map(drawField)} ${sent.map(drawMessage)}
    ${
      state.input &&
      sent.length === 0 &&
      html`<${Chip}
        route=${[point(view.x(1), y.sends)]}
        text=${say("nothing")}
        marked=${marks.has("result")}
      />`
    }
  `;
}
