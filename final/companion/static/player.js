// This module plays a picture, either next to a walk or as the playground. It owns the state and
// everything that changes it: the URL, the keyboard, and the cues of the walk. After each change,
// pane.js draws the state and code.js shows the matching code.
//
// A place identifies a run, which is either a simulation of Raft or the recorded frames of a scene.
// Package playground lists the parts of a place. A run is loaded whole, so stepping through it
// needs no further requests.

import { $, $$, onKey } from "./page.js";
import { html, render } from "./vendor/preact-htm.js";
import { showCode } from "./code.js";
import { Pane } from "./pane.js";
import { actsOf, prepare } from "./raftrun.js";
import { request, top } from "./server.js";

const main = $("main");
const pane = $("#pane");
const cues = $$(".cue");

// See pane in cues.go. The playground has no first cue.
const { words, scenes, first: firstCue, bugs } = JSON.parse($("#given").dataset.given);

// mainBug is the planted bug that shows what happens without the walk's rule.
const mainBug = bugs.find(bug => bug.main);

let state = {
  place: {},
  run: null,
  step: 0,
  // motion is "still" if the step appears without animation, and "moves" if it is animated. Before
  // that, it is "arrives" while the step's message is traveling, or "leaves" when going backward.
  motion: "still",
  playing: false,
  // chosen is the cue that was read last.
  chosen: null,
  // section is the section that the reader has reached since the picture last moved, if any.
  section: null,
  // menu is the open menu, if any: a node or a message, and its box on the screen.
  menu: null,
  problem: "",
  // presenting shows only the picture, enlarged for a lecture.
  presenting: new URLSearchParams(location.search).has("present"),
};

// While pinned is set, scrolling does not move the picture. This keeps the scene that the URL names
// until the reader does something, because the browser scrolls by itself when it opens a page.
let pinned = false;

// stepTimer is the pending timeout of the animation or of playback.
let stepTimer;

// say returns the text for a key, with each {} replaced by the next value.
function say(key, ...values) {
  const text = state.run?.words?.[key] ?? words[key];
  return text?.replace(/{}/g, () => values.shift());
}

// plantedBug returns the bug that is planted in the current scene, if there is one.
const plantedBug = () => bugs.find(bug => bug.scene === state.place.scene);

// isShowing reports whether the picture is at the scene and step of a cue.
function isShowing(cue) {
  if (!cue || state.place.do) return false;
  return cue.dataset.scene === state.place.scene && Number(cue.dataset.step) === state.step;
}

// set changes the state and redraws everything.
function set(change) {
  state = { ...state, ...change };

  const cue = [state.chosen, ...cues].find(isShowing);
  for (const other of cues) other.ariaCurrent = other === cue ? "step" : null;
  document.body.classList.toggle("presenting", state.presenting);

  const props = {
    ...state,
    cue,
    scenes,
    without: mainBug,
    say,
    on,
    planted: plantedBug(),
    isPlayground: !firstCue,
  };
  render(html`<${Pane} ...${props} />`, pane);
  if (state.run) showCode(props);
}

// ---------- The URL ----------

const placeParts = ["scene", "engine", "nodes", "prevote", "checkquorum", "do"];

function queryOf(place) {
  const pairs = placeParts.filter(part => place[part]).map(part => [part, place[part]]);
  return new URLSearchParams(pairs).toString();
}

// currentSearch returns the query string that describes the state.
function currentSearch() {
  const parts = [queryOf(state.place), `step=${state.step}`, state.presenting && "present"];
  return "?" + parts.filter(Boolean).join("&");
}

function writeAddress() {
  history.replaceState(null, "", currentSearch() + location.hash);
}

let addressTimer;

// writeAddressSoon waits for a pause in the changes, because browsers limit how often a page may
// change its URL.
function writeAddressSoon() {
  clearTimeout(addressTimer);
  addressTimer = setTimeout(writeAddress, 80);
}

function readAddress() {
  const { step, present, ...place } = Object.fromEntries(new URLSearchParams(location.search));
  pinned = Boolean(place.scene);
  if (firstCue && !place.scene) {
    open({ scene: firstCue.scene }, firstCue.step, { fromAddress: true });
  } else {
    open(place, step && (Math.trunc(step) || 0), { fromAddress: true });
  }
}

// ---------- Loading a run ----------

const retryMillis = 2000;

// openCount numbers the calls to open, so that a slow response cannot override a later call.
let openCount = 0;

// open shows a step of the run at a place, and loads the run if necessary. The default step is that
// of the run's last act or of its failure.
async function open(place, step, { fromAddress = false } = {}) {
  openCount++;
  const ticket = openCount;
  const isLatest = () => ticket === openCount;
  clearTimeout(stepTimer);

  let { run } = state;
  if (!run || queryOf(place) !== queryOf(state.place)) {
    const { problem, recording } = await load(place);
    if (!isLatest()) return;
    if (problem === words.lost) {
      setTimeout(() => isLatest() && open(place, step, { fromAddress }), retryMillis);
    }
    if (problem) {
      set({ problem, playing: false, menu: null });
      return;
    }

    if (recording.drawing) run = { ...recording, fixed: true, start: 0, labels: [] };
    else run = prepare(recording, say);

    // Entering or leaving a branch adds to the history, so that the Back button undoes it.
    clearTimeout(addressTimer);
    if (!fromAddress && (place.do || state.place.do)) {
      writeAddress();
      history.pushState(null, "");
    }
  }

  set({
    place,
    run,
    step: clampStep(run, step ?? run.start),
    motion: "still",
    playing: false,
    menu: null,
    section: fromAddress ? state.section : null,
    problem: "",
  });
  writeAddressSoon();
}

// load fetches the recording at a place, along with its Drawing if it has one. It returns either
// {recording} or {problem}.
async function load(place) {
  try {
    const response = await request(top + "run.json", queryOf(place));
    if (!response.ok) {
      const key = response.status === 501 ? "noWasm" : "bad";
      return { problem: say(key, await response.text()) };
    }

    const recording = await response.json();
    if (!recording.drawing) return { recording };
    const { Drawing } = await import(`./drawings/${recording.drawing}.js`);
    return { recording: { ...recording, Drawing } };
  } catch {
    return { problem: words.lost };
  }
}

// ---------- Moving through a run ----------

const clampStep = (run, step) => Math.max(0, Math.min(run.steps.length - 1, step));
const isAtEnd = () => state.step === state.run?.steps.length - 1;

// isEndless reports whether the simulation can continue, because no script says how it ends.
const isEndless = () => (state.place.do || !state.place.scene) && !state.run.full;

// tripMillis returns how long a message travels. It is 0 if the reader prefers reduced motion.
const tripMillis = () => parseFloat(getComputedStyle(pane).getPropertyValue("--trip"));

// motionTo returns the motion with which the picture changes to a step. Only adjacent steps are
// animated.
function motionTo(step) {
  if (Math.abs(step - state.step) !== 1 || !tripMillis()) return "still";
  const laterStep = state.run.steps[Math.max(step, state.step)];
  if (!laterStep.arrival) return "moves";
  return step > state.step ? "arrives" : "leaves";
}

// pauseMillis returns how long playback stays at a step.
function pauseMillis(run, step) {
  if (run.steps[step].routine) return 140; // Heartbeats are not worth waiting for.
  if (!run.drawing) return 1000;
  return Math.min(2500, 40_000 / run.steps.length);
}

// go shows a step of the current run. If the step delivers a message, the message travels first and
// its receiver changes afterward. If playing is set, playback continues from there.
function go(to, playing = false, dragged = false) {
  const { run } = state;
  if (!run) return;

  const step = clampStep(run, to);
  const skipsAnimation = dragged || (playing && run.steps[step].routine);
  const motion = skipsAnimation ? "still" : motionTo(step);
  const isLast = step === run.steps.length - 1;
  clearTimeout(stepTimer);
  set({ step, motion, playing: playing && !isLast, section: null, problem: "" });

  function finishStep() {
    if (motion !== "still") set({ motion: "moves" });
    if (state.playing) stepTimer = setTimeout(() => go(step + 1, true), pauseMillis(run, step));
  }

  let delay = 0;
  if (motion === "arrives") delay = tripMillis();
  if (motion === "leaves") delay = 40;
  stepTimer = setTimeout(finishStep, delay);
  writeAddressSoon();
}

// leap goes to the start of the next (1) or previous (-1) paragraph or act. Beyond either end of
// the run, it opens the adjacent scene.
function leap(direction) {
  if (!state.run) return;

  const starts = [...state.run.labels.map(label => label.at), state.run.steps.length - 1];
  const target =
    direction > 0
      ? starts.find(step => step > state.step)
      : starts.findLast(step => step < state.step);
  if (target !== undefined) {
    go(target);
    return;
  }

  const current = scenes.findIndex(scene => scene.name === state.place.scene);
  const adjacent = current >= 0 && scenes[current + direction];
  if (adjacent) open({ scene: adjacent.name }, 0);
}

// ---------- What the reader does ----------

// placeWith returns the current place with its acts replaced.
function placeWith(acts) {
  return { ...state.place, do: acts.map(act => `${act.after} ${act.command}`).join(",") };
}

// on holds the actions that the keys and the pane's controls call.
const on = {
  go,
  open,

  previous() {
    go(state.step - 1);
  },

  next() {
    if (isAtEnd() && isEndless()) on.act("deliver", state.step + 1);
    else go(state.step + 1);
  },

  // play starts or pauses playback.
  async play() {
    if (state.playing) {
      go(state.step);
      return;
    }
    if (isAtEnd() && isEndless()) await on.act("deliver", state.step);
    if (!state.problem) go(isAtEnd() ? 0 : state.step + 1, true);
  },

  // without switches between the scene with the walk's rule and the scene without it.
  without() {
    const planted = plantedBug();
    if (planted) {
      open({ scene: planted.with }, planted.step);
      return;
    }
    if (!mainBug) return;

    // Also jump to the section that names the rule, without letting its cues move the picture.
    open({ scene: mainBug.scene }, mainBug.step);
    pinned = true;
    if (!$("#without.here")) $(".stops [href='#without']").click();
  },

  present(presenting = !state.presenting) {
    set({ presenting });
    writeAddressSoon();
  },

  // menu opens a menu and pauses playback, or closes the menu if it is given null.
  menu(menu) {
    if (menu) go(state.step);
    set({ menu });
  },

  // act runs a command at the current step. This starts a branch, so any later acts are dropped.
  act(command, step) {
    const after = state.run.steps[state.step].moves;
    const earlierActs = actsOf(state.place).filter(act => act.after < after);
    return open(placeWith([...earlierActs, { after, command }]), step);
  },

  // undo drops the last act, and returns to the step at which it was made.
  undo() {
    const acts = actsOf(state.place);
    const undone = acts.pop();
    const step = state.run.steps.findLastIndex(({ moves }) => moves <= undone.after);
    open(placeWith(acts), step);
  },

  reset() {
    if (firstCue) open({ scene: firstCue.scene }, firstCue.step);
    else open({}, 0);
  },
};

onKey("ArrowRight", event => (event.shiftKey ? leap(1) : on.next()));
onKey("ArrowLeft", event => (event.shiftKey ? leap(-1) : on.previous()));
onKey(" ", on.play);
onKey("w", on.without);
onKey("p", () => on.present());
onKey("Escape", () => on.present(false));
onKey("Home", () => go(0));
onKey("End", () => go(Infinity));
for (let n = 1; n <= 9; n++) {
  onKey(String(n), () => $(`[data-node=S${n}]`)?.focus());
}

// ---------- Following the walk ----------

function unpin() {
  pinned = false;
}
for (const type of ["wheel", "touchstart", "pointerdown", "keydown"]) {
  addEventListener(type, unpin, { capture: true, passive: true });
}

// follow moves the picture to the scene and step of a cue.
function follow(cue) {
  state.chosen = cue;
  open({ scene: cue.dataset.scene }, Number(cue.dataset.step));
}

// read.js sends these two events as the reader scrolls.
main.addEventListener("section", event => set({ section: pinned ? null : event.detail }));
main.addEventListener("cue", event => {
  if (pinned) set({ chosen: event.detail });
  else follow(event.detail);
});

for (const cue of cues) {
  cue.onclick = event => {
    event.preventDefault();
    follow(cue);
  };
}

// A lecturer's remote control sends PageDown and PageUp, which move from cue to cue.
addEventListener("keydown", event => {
  const direction = { PageDown: 1, PageUp: -1 }[event.key];
  if (!direction || !state.presenting) return;
  const cue = cues[cues.indexOf(state.chosen) + direction];
  if (cue) follow(cue);
});

addEventListener("popstate", () => {
  if (location.search !== currentSearch()) readAddress();
});

pane.replaceChildren();
readAddress();
