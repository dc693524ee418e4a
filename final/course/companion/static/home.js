// This module runs the home page, on which the reader sends a put, watches it in slow motion, kills
// the leader, and reads the key back. A sentence above the map says what is happening.
//
// This module owns the state. home-cluster.js talks to the cluster, home-map.js draws the state,
// and motion.js animates each change.

import { html, render } from "./vendor/preact-htm.js";
import { $, passFocus, recall } from "./page.js";
import { Sized } from "./draw.js";
import { recordedCluster, runningCluster } from "./home-cluster.js";
import { layout } from "./home-layout.js";
import { TheMap, includesWrite, stations, valueIn } from "./home-map.js";
import { Refusal } from "./live-ask.js";
import { leaveToInputMethod, pressedOnce } from "./live-guards.js";
import { move, prefersStill, stopMotion } from "./motion.js";
import { linkTo } from "./server.js";

// The server embeds these values in the page. See frontDoor in home.go.
const { words, pages, hasCluster } = JSON.parse($("main").dataset.given);
const cluster = hasCluster ? runningCluster : await recordedCluster();

const suggestedLine = "put greeting hello";

const beginning = {
  // sentence is the key of the sentence above the map. It also says how far the reader has come.
  sentence: "invite",
  // write is the put that the map shows, and station is how far that put has traveled.
  write: null,
  station: "client",
  // host names the leader that the map is about.
  host: "",
  // killed is the member that the reader has killed.
  killed: null,
  // read is the get, once it has been sent. It has a station of its own, and gains an output when
  // the response arrives.
  read: null,
  // reply is the response to a get that the reader has typed.
  reply: "",
  problem: "",
};

// While busy is set, an action decides what the map shows. The status in the state may then be
// older than latestStatus, because slow motion lags behind the real cluster.
let state = { ...beginning, status: { leader: "", members: [] }, busy: false, skipping: false };
let latestStatus;
let clusterPID;

// say returns the text for a key, with each {name} replaced by the value of that name.
const say = (key, values) => words[key].replace(/{(\w+)}/g, (_, name) => values[name]);

function linkToLesson(number) {
  const lesson = pages.find(page => page.id === String(number));
  return lesson && linkTo(lesson.url);
}

// set changes the state and redraws everything. If the focused control is lost, the focus moves to
// the next one, or waits for it on the sentence.
function set(change) {
  const focused = document.activeElement.closest(".narration *");
  state = { ...state, ...change };
  render(html`<${Welcome} />`, $("#welcome"));
  if (!focused) return;

  const next = $(".stepper :enabled") ?? $(".narration :is(a, button)") ?? $(".sentence");
  passFocus(change.sentence ? "body, :disabled, h2" : "body, :disabled", next);
}

// show animates a change of the state, and then pauses so that the reader can read the new
// sentence. If the reader is skipping the animation, it only applies the change.
async function show(change, pauseMillis = 550) {
  if (state.skipping) return set(change);

  await move($(".stage"), () => {
    set(change);
    if (state.busy) scrollToMarked();
  });
  if (prefersStill() || state.skipping) return;
  await new Promise(resolve => {
    endPause = resolve;
    setTimeout(resolve, pauseMillis);
  });
}

let endPause;

/** @type {() => void} */
const scrollToMarked = () => $(".stage .marked")?.scrollIntoView({ block: "nearest" });

// skip jumps to the end of the action that is being shown.
function skip() {
  set({ skipping: true });
  stopMotion($(".stage"));
  endPause?.();
}

/**
 * outlineOf returns a string that changes only if the map does. The commit indexes grow with every
 * write of any client, which must not start an animation.
 *
 * @param {Partial<import("./home-cluster.js").Status>} status
 */
const outlineOf = status =>
  JSON.stringify(status, (key, value) =>
    key === "commit" ? includesWrite(value, state.write) : value,
  );

// ended keeps a leader's requests from appearing inside its successor.
const ended = { station: "result", read: null };

// catchUp brings the map up to date with the cluster, unless an action is under way.
function catchUp() {
  if (state.busy) return;

  const status = latestStatus ?? state.status;
  const isFirst = state.status.members.length === 0;
  const elected = { ...ended, status, host: status.leader, sentence: "elected" };
  if (isFirst || outlineOf(status) === outlineOf(state.status)) {
    set({ status });
  } else if (state.sentence !== "electing") {
    if (status.members.some(m => m.name === state.host && m.down)) perform(showCrash);
    else show(state.write && status.leader && status.leader !== state.host ? elected : { status });
  } else if (!status.leader) {
    show({ status });
  } else if (status.term > state.killed.term) {
    // A status with an older term is ignored, because it was taken before the kill.
    show(elected);
  }
}

// ---------- What the reader does ----------

// perform runs an action that the reader has asked for, such as killing the leader, and displays
// the error if it fails. It does nothing while another action is under way.
async function perform(action) {
  if (state.busy) return;

  set({ busy: true, reply: "", problem: "" });
  try {
    await action();
  } catch (error) {
    set({ problem: error instanceof Refusal ? error.message : say("gone") });
  }
  set({ busy: false, skipping: false });
  catchUp();
}

// send runs the command that the reader has typed. Only put and get are allowed. Any kind of space
// may follow them, because the server explains what is wrong with one that is not ASCII.
async function send() {
  const line = ($("#welcome input")?.value ?? suggestedLine).trim().replace(/^etcdctl\s+/, "");
  const [verb] = line.split(/\s/);
  if (verb === "put") return put(line);
  if (verb !== "get") throw new Refusal(say("onlyPut"));

  const output = await cluster.get(line, state.status.leader);
  set({ reply: `${line} → ${valueIn(output, say)}` });
}

// route returns the stations that a write passes. A lone member has no use for the network.
function route() {
  const isAlone = state.status.members.length === 1;
  return Object.keys(stations).filter(station => station !== "network" || !isAlone);
}

async function put(line) {
  const write = await cluster.put(line, state.status.leader);
  const host = write.member;
  const status = { ...(latestStatus ?? state.status), leader: host };

  for (const station of route()) {
    await show({ ...beginning, write, host, status, station, sentence: station + "Now" });
  }
}

async function killLeader() {
  await cluster.act(state.host, "kill");
  await showCrash();
}

function showCrash() {
  const killed = state.status.members.find(({ name }) => name === state.host);
  const members = state.status.members.map(m => (m === killed ? { ...m, down: true } : m));
  return show({ ...ended, killed, status: { leader: "", members }, sentence: "electing" }, 1800);
}

async function readBack() {
  const { write, status, killed } = state;
  const output = await cluster.get(`get -- ${write.quotedKey}`, status.leader);
  const isIntact = output.endsWith(`\n${write.value}\n`);

  // Leave the cluster whole for whatever the reader tries next.
  const isStillDown = absentMembers().some(({ name }) => name === killed.name);
  if (isStillDown) await cluster.act(killed.name, "restart");

  await show({ read: { station: "server" }, sentence: "reading" });
  await show({ read: { station: "majority" }, sentence: "checking" }, 1800);
  await show({ read: { station: "result", output }, sentence: isIntact ? "survived" : "changed" });
}

const absentMembers = () => state.status.members.filter(member => member.down || member.cut);

// nextAction returns the label and the action of the button next to the sentence, if there is one.
function nextAction() {
  const { sentence, status, killed } = state;
  const absent = absentMembers();
  const wouldKill = state.station === "result" && !killed && status.leader;

  // First offer to bring a member back if there is no majority, or would be none after the kill.
  const remaining = status.members.length - absent.length - (wouldKill ? 1 : 0);
  if (absent.length > 0 && remaining <= status.members.length / 2) {
    const { name, down } = absent[0];
    const action = () => cluster.act(name, down ? "restart" : "heal");
    return { id: "revive", label: say("revive", { name }), action };
  }

  if (wouldKill) return { id: "kill", label: say("kill"), action: killLeader };
  if (sentence === "elected" && killed) return { id: "read", label: say("read"), action: readBack };
  return null;
}

// ---------- The page ----------

function currentSentence() {
  const { sentence, status, busy, problem } = state;
  if (!latestStatus) return say("waiting");

  const expectsLeader = sentence !== "electing" || nextAction();
  if (!status.leader && !busy && expectsLeader) return say("noLeader");
  if (problem) return say("failed");
  if (state.reply) return state.reply;
  return say(sentence === "invite" && busy ? "waiting" : sentence, { ...status, ...state.write });
}

function Note() {
  const { write, killed, status } = state;
  const problem = latestStatus === null ? say("gone") : state.problem;
  if (problem) return html`<p class="fault" role="alert">${problem}</p>`;

  const isBack = status.members.some(({ name, down }) => name === killed?.name && !down);
  let note = say("yours");
  if (!hasCluster) note = say("recorded");
  else if (isBack) note = say("restarted");
  else if (state.sentence === "elected") note = say("newColor");
  else if (write?.untraced.length) note = say("untraced", { names: write.untraced.join(", ") });
  return html`<p>${note}</p>`;
}

function Prompt() {
  if (state.busy) {
    return html`<button id="skip" onclick=${skip} ...${pressedOnce}>${say("skip")}</button>`;
  }

  const next = nextAction();
  if (next) {
    const press = () => perform(next.action);
    return html`<button id=${next.id} class="primary" onclick=${press} ...${pressedOnce}>
      ${next.label}
    </button>`;
  }

  const href = state.read && linkToLesson(1);
  const link = { href, ...pressedOnce };
  return href && html`<a id="begin" class="button primary" ...${link}>${say("begin")}</a>`;
}

// Stepper lets readers go through the write again at their own pace.
function Stepper() {
  if (state.busy || !state.sentence.endsWith("Now")) return null;

  function drawButton(id, direction) {
    const station = route()[route().indexOf(state.station) + direction];
    const change = { station, sentence: station + "Now", reply: "", problem: "" };
    const update = () => {
      set(change);
      scrollToMarked();
    };
    const press = () => move($(".stage"), update, direction);
    const props = { id, disabled: !station, onclick: press, onkeydown: pressedOnce.onkeydown };
    return html`<button ...${props}>${say(id)}</button>`;
  }
  return html`<div class="stepper push">${drawButton("back", -1)}${drawButton("forward", 1)}</div>`;
}

function Terminal({ box }) {
  function submit(event) {
    event.preventDefault();
    perform(send);
  }

  const [left, top, width, height] = [box.left, box.top, box.width, box.height].map(n => n + "px");
  const isReading = state.sentence === "reading" || state.sentence === "checking";
  return html`
    <form
      style=${{ left, top, width, height }}
      hidden=${isReading}
      onsubmit=${submit}
      onKeyDownCapture=${leaveToInputMethod}
    >
      <span>$ etcdctl</span>
      <input
        aria-label=${say("command")}
        defaultValue=${suggestedLine}
        readonly=${!hasCluster}
        spellcheck=${false}
        autocomplete="off"
        autocapitalize="off"
      />
      <button class=${state.write ? "" : "primary"} aria-disabled=${state.busy}>
        ${say(hasCluster ? "send" : "replay")}
      </button>
    </form>
  `;
}

function Welcome() {
  const sentence = currentSentence();

  function draw(width, height) {
    const view = layout(width, height, state.status.members.length - 1);
    return html`
      <${Terminal} box=${view.boxes.client} />
      <svg class="picture" role="group" aria-label=${sentence} ...${{ width, height }}>
        <${TheMap} ...${{ state, view, say, linkToLesson }} />
      </svg>
    `;
  }

  return html`
    <div class="narration">
      <div>
        <h2 class="sentence" tabindex="-1" aria-live="polite">${sentence}</h2>
        <${Note} />
      </div>
      <${Prompt} />
      <${Stepper} />
    </div>
    <${Sized} class="stage">${draw}<//>
  `;
}

// offerToContinue shows a link to the section at which the reader last stopped reading. The guided
// readings of the code end with a section whose ID is "think". If the reader stopped there, the
// link leads to the next page instead.
function offerToContinue() {
  const [id, section] = recall("last")?.split("#") ?? [];
  const last = pages.findIndex(page => page.id === id);
  if (last < 0) return;

  const next = section === "think" && pages[last + 1];
  const link = $(".resume");
  link.href = linkTo(next ? next.url : `${pages[last].url}#${section}`);
  link.textContent = say("continue", next || pages[last]);
  link.hidden = false;
}

offerToContinue();
$("#welcome").replaceChildren();
set({});
cluster.watch((status, pid) => {
  // A restarted cluster may be empty, so what the map says about the write may not hold for it.
  clusterPID ??= pid;
  if (pid && pid !== clusterPID && !state.busy) {
    clusterPID = pid;
    set(beginning);
  }
  latestStatus = status;
  catchUp();
});
if (!hasCluster) perform(send);
