// This module offers three experiments on the live page, and guides the reader through them. An
// experiment does only what the reader could do by hand, with the console and the members' buttons.
// Each experiment is a series of steps that concern one member, its subject.

import { html, useEffect, useRef } from "./vendor/preact-htm.js";
import { $, passFocus } from "./page.js";
import { Ring } from "./ring.js";
import { noRequest, runCommand } from "./live-console.js";
import { pressedOnce } from "./live-guards.js";
import { say, Walk } from "./live-parts.js";

/**
 * The texts of an experiment are in live.go, and are named after it: the text "stale0" comes before
 * the first step of "stale", and one more text follows the last step.
 *
 * @typedef {object} Step
 * @property {string} [action] What to do to the subject first.
 * @property {string} [command] A command to send to the subject. Each # in it stands for a number
 *   that differs from run to run, so that a key can be one that does not exist yet.
 * @property {boolean} [toLeader] Whether to send the command to the leader instead.
 * @property {?string} [output] The output that the next text relies on, or null for a failure.
 */
const experiments = {
  forward: {
    role: "follower",
    walk: "2.2",
    steps: [{ command: "put hello world", output: "OK\n" }],
  },
  isolate: {
    role: "leader",
    walk: "2.3",
    steps: [
      // These are one step because a leader steps down within two seconds of being cut off.
      { action: "partition", command: "put doomed# 1", output: null },
      { action: "heal" },
      { command: "get doomed#", output: "" },
    ],
  },
  stale: {
    role: "follower",
    walk: "2.5.2",
    steps: [
      { command: "put news old", output: "OK\n" },
      { action: "partition", command: "put news new", toLeader: true, output: "OK\n" },
      { command: "get news --consistency=s", output: "news\nold\n" },
      { command: "get news", output: null },
      { action: "heal" },
    ],
  },
};

// isReady reports whether the cluster is healthy, and large enough to do without one member.
function isReady({ members, leader, locked }) {
  const current = members.filter(member => member.state !== "removed");
  const isHealthy = member => !member.cut && member.follows === leader;
  return Boolean(leader) && !locked && current.length >= 3 && current.every(isHealthy);
}

// subjectOf picks the subject for the named experiment, and returns that member's name. It picks
// the leader or a follower, whichever the experiment needs.
function subjectOf(name, { members, leader }) {
  if (experiments[name].role === "leader") return leader;
  return members.findLast(member => member.name !== leader && member.follows === leader).name;
}

// showExperiments brings back the list of experiments, and moves a lost focus there.
export function showExperiments(change) {
  change(noRequest);
  requestAnimationFrame(() => {
    passFocus("h1", $(".experiments h2"));
    $(".experiments")?.scrollIntoView({ block: "nearest" });
  });
}

// Experiments lists the experiments, each with a sketch and a button that starts it.
export function Experiments({ view, change }) {
  function start(name) {
    const number = Math.max(...view.members.map(member => member.commit));
    change({ experiment: { name, number, position: 0 }, member: subjectOf(name, view), at: null });
  }

  const drawChoice = name => html`
    <li data-experiment=${name}>
      <${Sketch} ...${experiments[name]} />
      <p>${say(name + "Question")}</p>
      <button disabled=${!isReady(view)} onclick=${() => start(name)}>${say(name)}</button>
    </li>
  `;

  return html`
    <figure class="experiments">
      <h2 tabindex="-1">${say("experiments")} <span>${!isReady(view) && say("notReady")}</span></h2>
      <ul>
        ${Object.keys(experiments).map(drawChoice)}
      </ul>
    </figure>
  `;
}

// Sketch draws the setup of an experiment, in which the subject is highlighted.
function Sketch({ role, steps }) {
  const size = { width: 180, height: 146 };
  const subject = role === "leader" ? 0 : 1;
  const nodes = ["A", "B", "C"].map((name, i) => ({
    name,
    term: 2,
    role: i === 0 ? "leader" : "follower",
    marked: i === subject,
  }));

  const isCut = steps.some(step => step.action === "partition");
  const others = [0, 1, 2].filter(i => i !== subject);
  const cuts = isCut ? [...others.map(i => [subject, i]), ...others.map(i => [i, subject])] : [];
  const messages = isCut
    ? []
    : [{ key: "put", from: subject, to: 0, term: 2, at: 1, label: "put" }];

  return html`
    <svg class="picture" ...${size} aria-hidden="true">
      <${Ring} ...${{ nodes, cuts, messages }} ...${size} />
    </svg>
  `;
}

// Guide explains the current step of the running experiment, and has a button that performs it. If
// the step's command does not print the expected output, Guide says so and stays at that step.
export function Guide({ state, change, onAct }) {
  const { experiment, view } = state;
  const { name, number, position, isRunning, isUnexpected } = experiment;
  const { steps, walk } = experiments[name];
  const step = steps[position];
  const command = step?.command?.replace("#", number);

  // Until the first step is taken, the members can still fail or change their roles.
  const subject = experiment.subject ?? (isReady(view) && subjectOf(name, view));
  const isBusy = Boolean(isRunning || state.sending || !subject);
  const text = isUnexpected ? "unexpected" : name + position;
  const guide = useRef();

  useEffect(() => {
    guide.current.focus();
    $("main").scrollTo(0, 0); // On a phone, the list of experiments is far below the members.
  }, []);

  async function perform() {
    // Move the focus off the button, so that holding a key down cannot perform the next step too.
    guide.current.focus();
    const running = { ...experiment, subject, isRunning: true };
    change({ ...noRequest, experiment: running, member: subject });

    if (step.action) await onAct(subject, step.action);
    const member = step.toLeader ? null : subject;
    const output = command && (await runCommand(command, member, change));

    const next =
      output === step.output
        ? { name, number, subject, position: position + 1 }
        : { ...experiment, isUnexpected: true };
    // The reader may have closed the experiment in the meantime.
    change(latest => (latest.experiment === running ? { experiment: next } : {}));
  }

  function close() {
    change({ experiment: null, member: null });
    showExperiments(change);
  }

  const action = subject && step?.action && `${say(step.action)} ${subject}`;

  return html`
    <div class="guide" data-position=${position} ...${pressedOnce}>
      <p tabindex="-1" ref=${guide} aria-live="polite">
        ${say(subject ? text : "notReady", subject)}${" "} ${!step && html`<${Walk} id=${walk} />`}
      </p>
      ${
        step &&
        html`
          <button class="primary" disabled=${isBusy} onclick=${perform}>
            ${[action, command].filter(Boolean).join(" → ")}
          </button>
        `
      }
      <button onclick=${close}>${say("close")}</button>
    </div>
  `;
}
