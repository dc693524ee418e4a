// This module draws the parts of the pane (see pane.js) that are specific to a run of Raft: the
// choice of demo, the legend, and the time strip, which is a chart of the whole run. Each takes
// the props of the component Pane. The picture is in raftstage.js.
//
// An act is a command that the reader adds to a run, such as crashing a node. A cue is a link in
// the page's text that selects a step of a demo.

import { html } from "./vendor/preact-htm.js";
import { Cross, Icon, Sized, classes, range, sliding, unique } from "./draw.js";
import { Lanes, lanesHeight, placeOf, timeAt } from "./lanes.js";
import { actsOf, deposedAt, inWords, nameOf } from "./raftrun.js";
import { viewOf } from "./raftstage.js";
import { Heart } from "./ring.js";

export { Stage } from "./raftstage.js";

// story returns the explanation that appears below the pane's heading. It is usually the script's
// comment on this step, or a summary of the reader's acts.
export function story({ run, step, place, planted, running, say }) {
  const current = run.steps[step];
  // A planted bug breaks one of Raft's rules on purpose. The script's comments describe the run
  // with the rule intact, so they do not apply.
  if (planted) return say("planted") + (current.broken ? "" : say("playOn"));
  if (current.story || run.fixed) return current.story ?? say("fixed");

  // The class lets look.css show this explanation where it hides the others.
  const deposed = deposedAt(current);
  if (deposed.length > 0) {
    return html`<span class="two-leaders">${say("twoLeaders", nameOf(deposed[0] + 1))}</span>`;
  }

  if (running) return "";

  const acts = actsOf(place).filter(act => act.after < current.moves);
  if (acts.length === 0) return say("hint");

  const recent = acts.slice(-3).map(act => inWords(act.command, say));
  const ellipsis = acts.length > recent.length ? "… " : "";
  return say("branch", ellipsis + recent.join(" · "));
}

const option = (value, text) => html`<option value=${value}>${text}</option>`;

// demoOptions lists the demos, grouped by topic. The current demo is always among the options.
function demoOptions(current, demos, isPlayground, say) {
  const isUnlisted = current && !demos.some(demo => demo.name === current);
  const topics = unique(demos.map(demo => demo.topic));

  function drawGroup(topic) {
    const members = demos.filter(demo => demo.topic === topic);
    const options = members.map(demo => option(demo.name, demo.title));
    return html`<optgroup label=${topic}>${options}</optgroup>`;
  }

  return [
    isPlayground && option("", say("new")),
    isUnlisted && option(current, current === "file" ? say("file") : current),
    topics.map(drawGroup),
  ];
}

// Choices lets the reader undo an act, choose a demo, or configure a new cluster.
export function Choices({ run, place, demos, planted, isPlayground, say, on }) {
  // Any choice discards the reader's acts, and choosing a demo also discards the settings.
  function choose(part, value) {
    const kept = part === "demo" ? {} : place;
    on.begin({ ...kept, do: "", until: "", [part]: value });
  }

  const select = (part, value, options) => html`
    <select
      name=${part}
      class=${isPlayground ? "" : "broad"}
      aria-label=${say(part)}
      value=${value}
      onchange=${event => choose(part, event.target.value)}
    >
      ${options}
    </select>
  `;

  function checkbox(part) {
    const toggle = event => choose(part, event.target.checked ? "1" : "");
    const input = html`<input
      type="checkbox"
      checked=${Boolean(place[part])}
      onchange=${toggle}
    />`;
    return html`<label>${input}${say(part)}</label>`;
  }

  const undoText = place.do && say("undo", inWords(actsOf(place).at(-1).command, say));
  const demo = planted ? planted.with : (place.demo ?? "");
  const engines = ["paper", "raft"].map(engine => option(engine, say(engine)));
  const counts = range(1, 9).map(count => option(String(count), say("count", count)));

  const demoMenu = select("demo", demo, demoOptions(demo, demos, isPlayground, say));
  if (!isPlayground) {
    return [place.do && html`<button id="undo" onclick=${on.undo}>${undoText}</button>`, demoMenu];
  }

  return html`
    ${demoMenu}
    <details class="menu">
      <summary class="button">${say("settings")}</summary>
      <div>
        ${
          !place.demo && [
            html`<p class="quiet">${say("startsOver")}</p>`,
            select("nodes", place.nodes || "5", counts),
            select("engine", place.engine || "paper", engines),
            checkbox("prevote"),
            checkbox("checkquorum"),
          ]
        }
        <label
          ><input type="checkbox" id="internals" defaultChecked=${run.fixed} />${say(
            "internals",
          )}</label
        >
      </div>
    </details>
  `;
}

// Sample draws one item of the legend. The prop "part" is a CSS class by which a cue can hide the
// item.
function Sample({ text, part, children }) {
  const shape = html`<svg width="18" height="14" aria-hidden="true">${children}</svg>`;
  return html`<span class=${part}>${shape}${text}</span>`;
}

// Key draws the legend. While the picture shows something else in the place of the logs, the legend
// is left empty, but keeps its height so that the picture does not jump.
export function Key(props) {
  if (viewOf(props).Panel) return html`<div class="key broad" />`;

  const { run, step, isPlayground, say } = props;
  const { nodes } = run.steps[step];
  const hasTimers = nodes.some(node => node.timer);
  const isWriting = nodes.some(node => node.writing || run.logs[node.log].some(e => !e.synced));
  const diskStates = isWriting ? ["disk", "memory"] : ["disk"];
  const entryStates = ["committed", ...(run.opaque ? [] : diskStates)];

  const drawEntrySample = state => html`
    <${Sample} text=${say(state)}>
      <g class="${state} t0"><rect x="1" y="1" width="16" height="12" rx="2.5" /></g>
    <//>
  `;

  return html`
    <div class=${classes("key", !isPlayground && "broad")}>
      ${isPlayground && html`<span>${say("termKey")}</span>`}
      ${
        hasTimers &&
        html`<${Sample} part="timer" text=${say("timer")}
          ><path class="timer" d="M9 1a6 6 0 1 1-6 6"
        /><//>`
      }
      <${Sample} part="heart" text=${say("heartbeat")}>
        <g class="t0" transform="translate(11 7)"><${Heart} /></g>
      <//>
      ${entryStates.map(drawEntrySample)}
      <${Sample} part="commit-index" text=${isPlayground ? say("commitKey") : "commitIndex"}
        ><path class="commit" d="M14 2v10"
      /><//>
      <${Sample} part="match" text=${isPlayground ? say("matchKey") : "matchIndex"}
        ><path class="match t0" d="M2 7h14"
      /><//>
      ${!run.fixed && !isPlayground && html`<span class="hint">${say("click")}</span>`}
    </div>
  `;
}

// Events shows this step's events among the playback controls, and whether the invariants hold.
export function Events({ run, step, say }) {
  const { lines, broken } = run.steps[step];

  // Rules and violations are shown elsewhere in the pane.
  const events = lines.filter(line => lines.length === 1 || !/ rule: |VIOLATION/.test(line));
  const summary = events.join(" · ").replace(/^run \d+$/, "tick");

  // A file may hold the trace of a real server, which no checker has seen. Claim nothing about its
  // invariants, unless it records a violation.
  const wasChecked = !run.fixed || run.breaks >= 0;
  const look = classes("holds push broad", broken && "fault");
  const icon = html`<${Icon} d=${broken ? "M3 3l8 8m0-8l-8 8" : "M2 7.5l3.5 3.5L12 3"} />`;

  return html`
    <code class="broad" title=${lines.join("\n")}>${summary}</code>
    ${wasChecked && html`<span class=${look}>${icon}${broken ?? say("holds")}</span>`}
  `;
}

// Strip draws the time strip, with a horizontal lane for each node. It is also a slider that
// selects a step. It does not handle the arrow keys, because player.js does that for the whole
// page.
export function Strip({ run, step, say, on }) {
  const last = run.steps.length - 1;
  const height = lanesHeight(run.lanes.length);
  const currentLabel = run.labels.findLast(label => label.at <= step);
  const labels = run.labels.map(label => ({ ...label, strong: label === currentLabel }));

  function draw(width) {
    const axis = { from: 0, to: last, width };

    return html`
      <svg
        class="picture"
        width="100%"
        height=${height}
        aria-hidden="true"
        ...${sliding(x => on.go(Math.round(timeAt(x, axis)), false, true))}
      >
        <${Lanes}
          lanes=${run.lanes}
          flights=${run.flights}
          labels=${labels}
          now=${step}
          ...${axis}
        />
        ${run.breaks >= 0 && html`<${Cross} x=${placeOf(run.breaks, axis)} y=${9} r=${5} />`}
      </svg>
    `;
  }

  const slider = {
    role: "slider",
    tabindex: "0",
    "aria-label": say("time"),
    "aria-valuemin": "0",
    "aria-valuemax": last,
    "aria-valuenow": step,
    "aria-valuetext": `${step}: ${run.steps[step].lines[0]}`,
  };
  const style = { height: height + "px" };
  return html`<${Sized} class="strip broad" style=${style} ...${slider}>${draw}<//>`;
}
