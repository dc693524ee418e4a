// The parts of the pane that show a run of Raft: its choices, the ring and the logs, and the time strip.

import { html } from "./vendor/preact-htm.js";
import { Cross, Icon, Lanes, Logs, Ring, Sized, lanesHeight, placeOf, pointerIn, timeAt } from "./draw.js";
import { actsOf, deposedAt, inWords, logsAt, nameOf, ringAt } from "./raftrun.js";

// story is the comment of the script, or what the reader has done instead.
export function story({ run, step, place, planted, say }) {
  const { story, broken } = run.steps[step];
  if (run.full && step === run.steps.length - 1) return say("full");
  if (planted) return say("planted") + (broken ? "" : say("playOn")); // the script tells what happens with the rule
  if (story || run.fixed) return story ?? say("fixed");
  const done = actsOf(place).filter(a => a.after < run.steps[step].moves && a.command !== "deliver");
  const [deposed] = deposedAt(run.steps[step]);
  if (deposed >= 0) return say("twoLeaders", nameOf(deposed + 1));
  return done.length ? say("branch", (done.length > 3 ? "… " : "") + done.slice(-3).map(a => inWords(a.command, say)).join(" · ")) : say("hint");
}

export function Choices({ place, scenes, planted, isPlayground, say, on }) {
  const choose = (part, value) => on.open({ ...(part !== "scene" && place), do: "", [part]: value }, 0);
  const select = (part, now, options) => html`<select name=${part} class=${isPlayground ? "" : "broad"} aria-label=${say(part)} value=${now}
    onchange=${e => choose(part, e.target.value)}>${options}</select>`;
  const choice = (value, text) => html`<option value=${value}>${text}</option>`;
  const option = (part, text) => html`<label><input type="checkbox" checked=${!!place[part]} onchange=${e => choose(part, e.target.checked ? "1" : "")} />${text}</label>`;
  const scene = planted ? planted.with : place.scene ?? "";
  return html`
    ${place.do && html`<button id="undo" onclick=${on.undo}>${say("undo", inWords(actsOf(place).at(-1).command, say))}</button>`}
    ${select("scene", scene, [
      isPlayground && choice("", say("new")),
      scene && !scenes.some(s => s.name === scene) && choice(scene, scene === "file" ? say("file") : scene),
      [...new Set(scenes.map(s => s.script))].map(script =>
        html`<optgroup label=${script}>${scenes.filter(s => s.script === script).map(s => choice(s.name, s.title))}</optgroup>`),
    ])}
    ${!place.scene && html`
      ${select("engine", place.engine || "paper", ["paper", "raft"].map(e => choice(e, say(e))))}
      ${select("nodes", place.nodes || "5", [..."123456789"].map(n => choice(n, say("count", n))))}
      ${option("prevote", "PreVote")}${option("checkquorum", "CheckQuorum")}`}`;
}

// boxes places the ring beside the logs. On a phone the ring stands above them in the playground, and goes beside a walk.
function boxes(width, height, count, isPlayground) {
  const beside = Math.min(width * .37, height * 1.15, 460), ring = { width: beside, height: Math.min(height, beside) };
  const logs = (x, y) => ({ x, y, width: width - x, height: Math.min(height - y, 24 + 72 * count) });
  if (width >= 600) return { ring, logs: logs(beside, 0) };
  return isPlayground ? { ring: { width, height: height / 2 }, logs: logs(0, height / 2) } : { logs: logs(0, 0) };
}

export function Stage({ run, step, motion, cue, isPlayground, say, on }) {
  const drawn = motion === "arrives" ? step - 1 : step, told = drawn === step ? cue?.dataset : {};
  const mark = told ? told.mark : nameOf(run.steps[step].subject); // without a cue, the node of the sentence
  const arriving = (motion === "arrives" || motion === "leaves") && run.steps[drawn + 1].arrival;
  const menu = what => !run.fixed && ((it, event) => on.menu({ [what]: it, box: event.currentTarget.getBoundingClientRect() }));

  function draw(width, height) {
    const { ring, logs } = boxes(width, height, run.lanes.length, isPlayground);
    const left = ring ? 104 : 92, room = Math.floor((logs.width - left) / 74); // columns keep their places while they fit
    return html`<svg class="picture ${motion}" role="group" aria-label=${say("picture")} ...${{ width, height }}>
      ${ring && html`<${Ring} ...${ringAt(run, drawn, arriving, mark, say)} ...${ring} onNode=${menu("node")} onMessage=${menu("message")} />`}
      <g transform="translate(${logs.x} ${logs.y})">
        <${Logs} ...${logsAt(run, drawn, mark, told?.notes, say)} ...${logs} left=${left} corner=${say("index")} narrowest=${74} atLeast=${Math.max(2, Math.min(Math.max(run.longest, isPlayground ? 8 : 0), room))} />
      </g>
    </svg>`;
  }

  return html`<${Sized} class="stage">${draw}<//>`;
}

// Key has the newest requests of clients, and says what the shapes mean.
export function Key({ run, step, isPlayground, say }) {
  const { requests, nodes } = run.steps[step];
  const sample = (shape, text) => html`<span><svg width="18" height="14" aria-hidden="true">${shape}</svg>${text}</span>`;
  const entry = state => sample(html`<g class="${state} t0"><rect x="1" y="1" width="16" height="12" rx="2.5" /></g>`, say(state));
  return html`
    <div class="key broad">
      ${!run.fixed && html`<span class="hint">${say("click")}</span>`}
      ${nodes.some(n => n.timer) && sample(html`<path class="timer" d="M9 1a6 6 0 1 1-6 6" />`, say("timer"))}
      ${["committed", "disk", nodes.some(n => n.snapshot) ? "gone" : "memory"].map(entry)}
      ${sample(html`<path class="commit" d="M14 2v10" />`, "commitIndex")}${sample(html`<path class="match t0" d="M2 7h14" />`, "matchIndex")}
    </div>
    ${(isPlayground || run.steps.at(-1).requests) && html`<div class="requests">${requests && html`<span class="quiet">${say("requests")}</span>`}${requests?.map(r => html`<span>${run.texts[r]}</span>`)}</div>`}`;
}

// Events stands in the transport. No checker has seen the trace of a server, so of a file it does not say that the
// invariants hold, unless they break later.
export function Events({ run, step, say }) {
  const { lines, broken } = run.steps[step];
  const events = lines.filter(line => lines.length === 1 || !/ rule: |VIOLATION/.test(line)); // these have places of their own
  return html`<code class="broad" title=${lines.join("\n")}>${events.join(" · ").replace(/^run \d+$/, "tick")}</code>
    ${(!run.fixed || run.breaks >= 0) && html`<span class="holds push broad ${broken ? "fault" : ""}"><${Icon} d=${broken ? "M3 3l8 8m0-8l-8 8" : "M2 7.5l3.5 3.5L12 3"} />${broken ?? say("holds")}</span>`}`;
}

// Strip is the slider. The keys that move it are those of the page.
export function Strip({ run, step, say, on }) {
  const last = run.steps.length - 1, height = lanesHeight(run.lanes.length);
  const here = run.labels.findLast(l => l.at <= step);

  function draw(width) {
    const time = { from: 0, to: last, width };
    const drag = event => {
      const svg = event.currentTarget;
      if (event.type === "pointerdown") svg.setPointerCapture(event.pointerId);
      if (svg.hasPointerCapture(event.pointerId)) on.go(Math.round(timeAt(pointerIn(svg, event), time)), false, true);
    };
    return html`<svg class="picture" width="100%" height=${height} aria-hidden="true" onpointerdown=${drag} onpointermove=${drag}>
      <${Lanes} lanes=${run.lanes} flights=${run.flights} labels=${run.labels.map(l => ({ ...l, strong: l === here }))} now=${step} ...${time} />
      ${run.breaks >= 0 && html`<${Cross} x=${placeOf(run.breaks, time)} y=${9} r=${5} />`}
    </svg>`;
  }

  return html`<${Sized} class="strip broad" style=${{ height: height + "px" }} role="slider" tabindex="0" aria-label=${say("time")}
    aria-valuemin="0" aria-valuemax=${last} aria-valuenow=${step} aria-valuetext="${step}: ${run.steps[step].lines[0]}">${draw}<//>`;
}
