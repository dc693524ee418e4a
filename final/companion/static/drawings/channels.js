// The four ways from one member to another, and the messages on them. The state is link in ch04-rafthttp/demo/channels_picture.go.
// A mark names places, such as "pipeline, calls 1": a channel, "dropped", "wire", "calls N" or "member N"; in a handler, its steps or "calls".

import { html } from "../vendor/preact-htm.js";
import { Cross, fit, hue, pressable } from "../draw.js";
import { Logs } from "../logs.js";

const channels = [
  // with the parts at both ends
  ["stream msgapp", "msgAppV2Writer", "msgAppV2Reader"],
  ["stream message", "writer", "msgAppReader"],
  ["pipeline", "pipeline", "pipelineHandler"],
  ["snapshot", "snapSender", "snapshotHandler"],
];

export const Drawing = props =>
  props.state.logs ? Repair(props) : props.state.handler ? Reception(props) : Link(props);

function Link({ state, frames, width, height, mark, say, go }) {
  const { from, to, messages } = state,
    wide = width >= 600,
    side = wide ? 142 : 22,
    back = from.id > to.id; // the lower ID stands left
  const top = wide ? 50 : 16,
    pitch = Math.min(68, (height - top - (wide ? 122 : 42)) / 4),
    bottom = top + 4 * pitch,
    span = width - 2 * side;
  const Spot = ({ name, ...box }) =>
    name === state.broken
      ? html`<rect class="broken" rx="6" ...${box} /><${Cross}
            x=${box.x + box.width - 12}
            y=${box.y + 12}
          />`
      : mark?.split(", ").includes(name) && html`<rect class="marked" rx="6" ...${box} />`;
  const dropped = messages.find(m => !channels.some(([name]) => name === m.channel)),
    wire = state.wire.slice(wide && !dropped ? -2 : -1);
  const teller =
    [to, from].find(e => [state.broken, ...(mark?.split(", ") ?? [])].includes("calls " + e.id)) ??
    (from.calls.length ? from : to); // on a phone
  const cuts = state.cuts ?? [],
    cuttable = frames.some(f => f.state.cuts);
  const toggle = name =>
    go(
      frames.findIndex(
        f =>
          f.state.cuts &&
          channels.every(([c]) => f.state.cuts.includes(c) === (cuts.includes(c) !== (c === name))),
      ),
    );

  return html` ${[from, to].map((end, i) => {
      const right = (i === 1) !== back,
        x = right ? width - side : 0,
        other = (i ? from : to).id,
        y = wide ? bottom + 50 : bottom + 22;
      const calls =
          !end.calls.length && state.broken === "calls " + end.id
            ? [say("none")]
            : end.calls.slice(-3),
        box = Math.max(356, ...calls.map(line => 16 + 7.9 * line.length));
      return html`<g class=${end.sees === "down" ? "gone" : ""}
          ><rect
            class=${end.sees === "down" ? "" : "member"}
            x=${x}
            width=${side}
            height=${bottom}
            rx="8"
        /></g>
        <${Spot}
          name=${"member " + end.id}
          x=${x + 2}
          y=${2}
          width=${side - 4}
          height=${wide ? 46 : 24}
        />
        <text x=${x + side / 2} y=${wide ? 21 : 19} class="mid strong large"
          >${wide ? say("member", end.id) : end.id}</text
        >
        ${wide &&
        html`<text x=${x + side / 2} y="40" class="mid ${end.sees === "down" ? "bad" : "soft"}"
            >${say(end.sees, other)}</text
          >
          ${channels.map(
            ([name, ...parts], n) =>
              end.sees !== "down" &&
              (end.sees !== "unknown" ||
                (i === 1 && n > 1) ||
                (n === 2 && messages.some(m => m.channel === name))) &&
              html` <text
                x=${right ? x + 10 : side - 10}
                y=${top + (n + 0.56) * pitch + 4.5}
                class="mono soft ${right ? "" : "end"}"
                >${parts[i]}</text
              >`,
          )}
          <${Spot}
            name=${"calls " + end.id}
            x=${right ? width - box : 0}
            y=${y - 4}
            width=${box}
            height=${24 + 17 * calls.length}
          />
          ${calls.length > 0 &&
          [say("calls", end.id), ...calls].map(
            (line, n) =>
              html`<text
                x=${right ? width - box + 8 : 8}
                y=${y + 13 + 17 * n}
                class=${n ? "mono" : "faint"}
                >${line}</text
              >`,
          )}`}
        ${!wide &&
        end === teller &&
        html`<${Spot} name=${"calls " + end.id} x=${0} y=${y} width=${width} height=${20} />
          <text x="4" y=${y + 15}
            >${calls.length ? fit(`${end.id}: ${calls.at(-1)}`, width * 1.1) : ""}</text
          >`}`;
    })}
    ${state.clock &&
    html`<text
      x=${wide ? width / 2 : width - side - 6}
      y=${wide ? 21 : 11}
      class="strong ${wide ? "mid large" : "end"}"
      >${state.clock}</text
    >`}
    ${wide &&
    state.urls &&
    html`<text x=${width / 2} y="16" class="mid soft">${say("urls", from.id, to.id)}</text>
      <text x=${width / 2} y="35" class="mid mono"
        >${state.urls.map((url, i) => html`<tspan dx=${i && 24}>${i + 1}. ${url}</tspan>`)}</text
      >`}
    ${state.cut &&
    html`<text x=${width / 2} y=${wide ? 40 : 11} class="mid strong bad">✕ ${say("cut")}</text>`}
    ${channels.map(([name], n) => {
      const isStream = n < 2,
        own = messages.filter(m => m.channel === name),
        open = isStream ? state.streams.includes(name) : from.sees !== "unknown" || own.length > 0;
      const isCut = cuts.includes(name),
        action = say(isCut ? "mend" : "press");
      const note = isCut
        ? say("severed")
        : !open
          ? say("closed")
          : !isStream
            ? say(name)
            : state.cut || (state.broken && to.sees === "inactive")
              ? say("believed")
              : say("open", to.id);
      return html`<g transform="translate(${side} ${top + n * pitch})" data-channel=${name}>
        <${Spot} name=${name} x=${3} y=${0} width=${span - 6} height=${pitch - 1} />
        <text x="10" y="14"
          ><tspan class=${open ? "strong" : "faint"}>${name}</tspan>${(wide || (!open && !isCut)) &&
          html`<tspan dx="10" class=${isCut ? "bad" : "faint"}>${note}</tspan>`}</text
        >
        <${Way}
          y=${wide ? 0.56 * pitch : 0.68 * pitch}
          messages=${own}
          cut=${state.cut || (isCut && !own.length)}
          ...${{ span, open, isStream, back, wide, cuttable, say }}
        />
        ${cuttable &&
        html`<g ...${pressable(`${action} ${name}`, () => toggle(name))}
          ><rect class="reach" width=${span} height=${pitch} />
          <g class="committed t0"
            ><rect x=${span - 62} y="1" width="54" height="17" rx="8.5" /><text
              x=${span - 35}
              y="14"
              class="mid strong"
              >${action}</text
            ></g
          ></g
        >`}</g
      >`;
    })}

    <${Spot}
      name=${dropped ? "dropped" : "wire"}
      x=${wide ? side + 3 : 0}
      y=${bottom + 2}
      width=${wide ? span - 6 : width}
      height=${wide ? 7 + 17 * Math.max(1, dropped ? 1 : wire.length) : 20}
    />
    ${dropped
      ? html`<text x=${wide ? side + 10 : 4} y=${bottom + (wide ? 19 : 17)} class="strong bad"
          >✕ ${say("dropped", label(dropped))}</text
        >`
      : wire.map(
          (line, n) =>
            html`<text
              x=${width / 2}
              y=${bottom + (wide ? 19 : 17) + 17 * n}
              class="mid ${wide ? "mono" : ""}"
              >${wide ? line : fit(line, width)}</text
            >`,
        )}`;
}

const label = m => (m.count > 1 ? `${m.count} × ${m.type}` : `${m.type} ${m.entry ?? ""}`.trim());

// Way is one channel: a stream is a pipe, a request is a line. What has arrived stands at the receiver, the rest at the sender.
function Way({ y, span, open, isStream, cut, messages, back, wide, cuttable, say }) {
  const along = x => (back ? span - x : x),
    having = fate => messages.filter(m => m.fate === fate),
    queued = having("queued");
  const arrived = having("arrived"),
    others = messages.filter(m => !arrived.includes(m) && !queued.includes(m)).reverse();
  const text = m => label(m) + (wide && m.mib ? `, ${m.mib} MiB` : ""),
    most = (span - 36) / messages.length - 4,
    size = m => Math.min(most, 14 + 7.8 * text(m).length);
  let near = 14,
    far = span - 20;
  const boxes = [
    ...others.map(m => ({ m, x: (near += size(m) + 4) - 4 - size(m) / 2 })),
    ...arrived.map(m => ({ m, x: (far -= size(m) + 4) + 4 + size(m) / 2 })),
  ];
  boxes.push(...queued.map(m => ({ m, x: wide ? span + 96 : span - 40, below: 25 }))); // off the wire; if there is room, within the receiver
  const tip = arrived.length ? span - 2 : near + 14,
    lost = others.some(m => m.fate === "lost");
  return html`<g transform="translate(0 ${y})">
    ${open && isStream
      ? html`<rect class="record" y="-6" width=${span} height="12" />`
      : html`<path class=${open ? "thin" : "ahead"} d="M0 0H${span}" />`}
    ${cut && html`<${Cross} x=${span / 2 + 40} y=${0} r=${7} />`}
    ${messages.length > 0 &&
    html`<g class=${hue(messages[0].term)}
      ><path class="message" d="M${along(0)} 0H${along(tip - 8)}" /> ${lost
        ? html`<${Cross} x=${along(tip)} y=${0} r=${7} />`
        : html`<path class="head" d="M${along(tip)} 0l${back ? 9 : -9} -4v8z" />`}</g
    >`}
    ${boxes.map(
      ({ m, x, below = 0 }) =>
        html`<g class="memory ${hue(m.term)}" transform="translate(0 ${below})" data-fate=${m.fate}>
          <rect x=${along(x) - size(m) / 2} y="-11" width=${size(m)} height="22" rx="4" /><text
            x=${along(x)}
            y="4.5"
            class="mid strong"
            >${size(m) < most ? text(m) : fit(text(m).replace("Msg", ""), most)}</text
          ></g
        >`,
    )}
    ${wide &&
    others.length > 0 &&
    html`<text
      x=${along(near + (lost ? 28 : 4))}
      y=${lost ? 4.5 : 22}
      class="${back ? "end" : ""} ${lost ? "strong bad clear" : "soft"}"
      >${say(others[0].fate)}</text
    >`}
    ${queued.length > 0 &&
    html`<text x=${along(boxes.at(-1).x - 41)} y="29.5" class="end mono soft">propc</text> ${wide &&
      html`<text x=${along(span - 8)} y="29.5" class="end soft">${say("queued")} →</text>`}`}
    ${wide &&
    arrived.length > 0 &&
    html`<text
      x=${back ? 130 : span - (cuttable ? 76 : 26)}
      y=${back || cuttable ? 25 : -16}
      class="end soft"
      >${say("arrived")}</text
    >`}
  </g>`;
}

// Reception has the steps of a handler from top to bottom. The request passes them until one responds. The state is reception in
// handlers_picture.go.
function Reception({ state, width, height, mark, say }) {
  const { steps, reached, request, response, calls, broken, skipped } = state,
    wide = width >= 600,
    isMarked = name => mark?.split(", ").includes(name);
  const side = wide ? 110 : 0,
    left = wide ? width - 310 : 0,
    rail = left + 24,
    top = wide ? 76 : 22;
  const bottom = Math.min(height - (wide ? 62 : 40), top + 38 * steps.length),
    pitch = (bottom - top) / steps.length,
    y = n => top + (n + 0.5) * pitch;
  const refused = response && !response.startsWith("2"),
    fault = broken ? "bad" : "",
    answer = response || say("pending");
  const lines = wide ? calls.slice(-2) : calls.slice(-1),
    under = bottom + (wide ? 12 : 20);

  return html` ${wide
      ? html`<rect class="member" width=${side} height=${bottom + 4} rx="8" /><rect
            class="member"
            x=${left}
            width=${width - left}
            height=${bottom + 4}
            rx="8"
          />
          <text x=${side / 2} y="21" class="mid strong large">${say("member", state.from)}</text>
          <text x=${left + 12} y="21" class="strong large">${say("member", state.to)}</text
          ><text x=${width - 12} y="21" class="end mono soft">${state.handler}</text>
          <text x=${rail + 18} y="56" class="mono soft">${state.path}</text
          ><text x=${side + 14} y="43" class="mono strong">${request}</text>`
      : html`<text x="4" y="13" class="strong">${request}</text>`}
    ${steps.map(
      ({ name }, n) =>
        (broken ? n === reached : isMarked(name)) &&
        html` <rect
          class=${broken ? "broken" : "marked"}
          x=${left + 4}
          y=${top + n * pitch}
          width=${width - left - 8}
          height=${pitch}
          rx="6"
        />`,
    )}
    <path class="ahead" d="M${rail} ${y(reached)}V${y(steps.length - 1)}" />
    <g class="t0"
      ><path
        class="message"
        d="${wide ? `M${side} 52H${rail}` : `M${rail} ${top - 3}`}V${y(reached)}"
      />
      ${wide && html`<path class="head" d="M${left} 52l-9 -4v8z" />`}
      ${wide &&
      response &&
      html`<path class="message" d="M${rail} ${y(reached)}H${side + 10}" /><path
          class="head reply"
          d="M${side + 1} ${y(reached)}l9 -4v8z"
        />`}</g
    >
    ${steps.map(
      ({ name, text }, n) =>
        html`<g data-step=${name}>
          ${n === reached && refused
            ? html`<${Cross} x=${rail} y=${y(n)} r=${6} />`
            : html`<g
                class="t0 ${name !== skipped && (n < reached || (n === reached && response))
                  ? "committed"
                  : "memory"}"
                ><circle cx=${rail} cy=${y(n)} r="5"
              /></g>`}
          <text
            x=${rail + 18}
            y=${y(n) + 4.5}
            class=${n === reached ? "strong" : n < reached ? "" : "faint"}
            >${text}${name === skipped &&
            html`<tspan dx="8" class="bad">${say("skipped")}</tspan>`}</text
          ></g
        >`,
    )}
    <text
      x=${wide ? side + 14 : 4}
      y=${wide ? y(reached) - 9 : bottom + 15}
      class="${wide && response ? "mono" : ""} ${response ? "strong" : "soft"} ${fault}"
    >
      ${wide
        ? shorten(answer, (left - side - 20) * 0.96)
        : "→ " + shorten(answer, width - 16)}</text
    >
    ${isMarked("calls") &&
    html`<rect class="marked" y=${under} width=${width} height=${4 + 16 * lines.length} rx="6" />`}
    ${lines.map(
      (line, n) =>
        html`<text
          x=${wide ? width - 10 : 4}
          y=${under + 14 + 16 * n}
          class="${wide ? "end mono" : ""} ${fault}"
          >${fit(line, width * (wide ? 0.94 : 1.1))}</text
        >`,
    )}`;
}

// shorten keeps the status of a long response, and the cause in brackets at its end.
const shorten = (response, pixels) =>
  fit(response, pixels) === response ? response : fit(response.replace(/ .* \(/, " … ("), pixels);

// Repair has the logs of three raft nodes, of which the last loses messages.
function Repair({ state: { logs, cut }, width, height, mark, say }) {
  const wide = width >= 600,
    tall = Math.min(height - 56, 280),
    last = logs.at(-1),
    term = logs[0].entries.at(-1).term;
  const rows = logs.map((log, i) => ({
    ...log,
    note: i === 0 && say("leader"),
    matchTerm: term,
    match: i > 0 ? log.match : undefined,
    broken: cut && log === last,
    remark: cut && log === last && say("drops"),
    entries: log.entries.map(e => ({ ...e, state: e.index <= log.commit ? "committed" : "disk" })),
  }));
  return html`<${Logs}
      rows=${rows}
      width=${width - 12}
      height=${tall}
      left=${wide ? 76 : 62}
      narrowest=${wide ? 66 : 56}
      atLeast=${7}
      marked=${mark && { index: +mark }}
    />
    <text y=${tall + 24} class=${wide ? "strong" : "axis"}
      >${say("progress", last.sent, last.match)}</text
    ><text y=${tall + 46} class="axis">${say("legend")}</text>`;
}
