// This module plays a picture, either next to a walk (a guided reading of the code) or on the
// playground, a page where the reader experiments with Raft. It owns the state and everything that
// changes it: the URL, the keyboard, and the cues of the walk. After each change, pane.js draws the
// state, motion.js animates the difference, and code.js shows the matching code.
//
// The picture shows one step of a run. A run is either a simulation of Raft or a fixed recording. A
// demo is a prepared run with a name; if it is a simulation, a script drives it. Some demos have
// a planted bug, which breaks a rule on purpose to show why the rule is needed. A cue is a link in
// the walk's text that names a demo and a step. The picture goes there when the reader scrolls to
// the cue or clicks it.
//
// In this module, a place is the set of URL parameters that identifies a run; package playground
// lists them. An act is a command that the reader adds to a simulation, such as crashing a node.
// The acts are kept in place.do.
//
// A simulation advances in moves, such as a clock tick or the delivery of a message, and records a
// step for each. A demo is loaded whole. A cluster that runs on its own has no end, so only a
// window of its steps is loaded, which follows the reader. Steps are numbered from the start of
// that window, whereas moves are counted from the start of the simulation.

import { $, $$, onKey, passFocus } from "./page.js";
import { html, render } from "./vendor/preact-htm.js";
import { showCode } from "./code.js";
import { clamp, range } from "./draw.js";
import { request } from "./fetch.js";
import { animationsOn, glide, move, prefersStill, stopGliding, stopMotion } from "./motion.js";
import { Pane, skippedSteps } from "./pane.js";
import { goTo, restorePlace } from "./place.js";
import { actsOf, nextTick, prepare } from "./raftrun.js";
import { viewOf } from "./raftstage.js";
import { top } from "./server.js";

const main = $("main");
const pane = $("#pane");
const cues = $$(".cue");
const isLesson = main.matches(".lesson");

// The server embeds these values in the page; see the Go type "pane" in cues.go. On the playground,
// firstCue is not set.
const { words, demos, first: firstCue, bugs } = JSON.parse($("#given").dataset.given);

// mainBug is the planted bug that the walk's section "Without this rule" is about, if any.
const mainBug = bugs.find(bug => bug.main);

let state = {
  place: {},
  run: null,
  step: 0,
  // furthest is the most moves that have been loaded of this simulation, in any window. It
  // includes the last act, which may lie beyond the only window that is known after a reload.
  furthest: 0,
  playing: false,
  speed: 1,
  // pending is the command whose outcome is being loaded, if any.
  pending: null,
  // chosen is the cue that was read last.
  chosen: null,
  // reached is the cue that the reader has scrolled to. It differs after a click on another cue.
  reached: null,
  // exploring is set if the reader has moved the picture since the last cue.
  exploring: false,
  // heading is the cue toward which the picture is moving, if any.
  heading: null,
  // section is the section that the reader has reached since the picture last moved, if any.
  section: null,
  // menu is the open menu, if any: a node or a message, and its box on the screen.
  menu: null,
  problem: "",
  // folded hides the picture, to leave a small screen to the text or the code.
  folded: false,
  // presenting shows only the picture, enlarged for a lecture.
  presenting: false,
};

// While pinned is set, scrolling does not move the picture. This keeps the demo that the URL names
// until the reader does something, because a page scrolls to the reader's place when it opens.
let pinned = false;

// moveCount numbers the changes of the picture, so that a response or an animation that is still
// under way can tell that it has been superseded.
let moveCount = 0;

// beginMove begins a change of the picture (not a move of the simulation), and stops any animation.
// It returns a function that reports whether this change is still the latest.
function beginMove() {
  moveCount++;
  const ticket = moveCount;
  stopMotion($(".stage"));
  return () => ticket === moveCount;
}

// say returns the text with the given name, with each {} replaced by the next value. The current
// run's own texts take precedence over the page's.
function say(key, ...values) {
  const text = state.run?.words?.[key] ?? words[key];
  return text?.replace(/{}/g, () => values.shift());
}

// plantedBug returns the bug that is planted in the current demo, if there is one.
const plantedBug = () => bugs.find(bug => bug.demo === state.place.demo);

// isShowing reports whether the picture is at the demo and step of a cue.
function isShowing(cue) {
  if (!cue || state.place.do) return false;
  return cue.dataset.demo === state.place.demo && Number(cue.dataset.step) === state.step;
}

const hiddenParts = new CSSStyleSheet();
document.adoptedStyleSheets = [hiddenParts];

// hideParts hides the parts of the picture that the text has not introduced yet. It hides nothing
// while the reader is moving the picture by hand (state.exploring). A cue names parts by their CSS
// classes: "+term" is hidden until the reader gets to that cue, and "-match" is hidden on the whole
// page. See the field Parts of walk.Cue.
function hideParts() {
  const reached = cues.indexOf(state.chosen);
  const hiddenBy = (cue, i) =>
    cue.dataset.parts?.split(" ").filter(part => i > reached || part[0] === "-") ?? [];
  const rules = cues.flatMap(hiddenBy).map(part => `#pane .${part.slice(1)} { display: none }`);
  hiddenParts.replaceSync(state.exploring ? "" : rules.join("\n"));
}

// set changes the state and redraws everything.
function set(change) {
  state = { ...state, ...change };
  if (!state.playing && clock) stopClock();

  const candidates = [state.chosen, ...(state.exploring ? cues : [])];
  const cue = (state.heading ? [state.heading] : candidates).find(isShowing);
  for (const other of cues) other.ariaCurrent = other === (state.heading ?? cue) ? "step" : null;
  if (cues.length > 0) hideParts();
  main.classList.toggle("folded", state.folded);
  document.body.classList.toggle("presenting", state.presenting);

  const props = {
    ...state,
    cue,
    demos,
    without: mainBug,
    say,
    on,
    planted: plantedBug(),
    hasBugVariant: bugs.some(bug => state.place.demo?.startsWith(bug.with)),
    isPlayground: !firstCue,
    slide: firstCue && `${cues.indexOf(state.chosen) + 1} / ${cues.length}`,
    running: state.playing && runsOnItsOwn(state.step),
  };
  const hadFocus = pane.contains(document.activeElement);
  render(html`<${Pane} ...${props} />`, pane);
  if (hadFocus) passFocus("body, :disabled", pane);
  if (state.run) showCode(props);
}

// ---------- The URL ----------

const placeParts = ["demo", "engine", "nodes", "prevote", "checkquorum", "do", "until"];

function queryOf(place) {
  const pairs = placeParts.filter(part => place[part]).map(part => [part, place[part]]);
  return new URLSearchParams(pairs).toString();
}

// currentSearch returns the query string that describes the state. It leaves out a picture that
// follows from the reader's place in the text.
function currentSearch() {
  const { place, step, playing, exploring, chosen, reached, presenting } = state;
  const isImplied = firstCue && !exploring && !place.do && chosen === reached;
  const picture = isImplied ? [] : [queryOf(place), `step=${step}`, !firstCue && playing && "play"];
  const query = [...picture, presenting && "present"].filter(Boolean).join("&");
  return query && "?" + query;
}

let knownSearch; // the query string that was last read or written
let addressTimer;

function writeAddress() {
  clearTimeout(addressTimer);
  addressTimer = undefined;
  knownSearch = currentSearch();
  if (knownSearch === location.search) return;
  history.replaceState(history.state, "", location.pathname + knownSearch + location.hash);
}

// writeAddressSoon writes the state to the URL after a delay, because browsers limit how often a
// page may change its URL.
function writeAddressSoon() {
  addressTimer ??= setTimeout(writeAddress, state.playing ? 400 : 150);
}

const playsUnasked = () => !firstCue && !prefersStill();

function readAddress() {
  knownSearch = location.search;
  clearTimeout(addressTimer);
  addressTimer = undefined;

  const { step, play, present, ...place } = Object.fromEntries(new URLSearchParams(knownSearch));
  pinned = Boolean(place.demo);
  state = { ...state, exploring: pinned, presenting: present !== undefined };

  // Without a demo in the address, read.js announces the cue to show.
  if (firstCue && !pinned) return;
  open(place, step && (Math.trunc(Number(step)) || 0), {
    fromAddress: true,
    playing: (!step || play !== undefined) && playsUnasked(),
  });
}

// ---------- Loading a run ----------

const retryMillis = 2000;

// open loads the run that the given place identifies, if necessary, and shows the given step. If no
// step is given, it shows the one that the recording suggests (run.start), such as the step of the
// reader's last act. It reports whether the run could be shown. The options are:
//
//   moves        Choose the step by its number of moves instead.
//   playing      Continue playback from that step.
//   keepsCode    Leave the code of the current section on display.
//   fromAddress  The place comes from the URL, so do not add it to the browser's history.
async function open(place, step, options = {}) {
  const { fromAddress, moves } = options;
  const isLatest = beginMove();

  let { run } = state;
  if (!run || queryOf(place) !== queryOf(state.place)) {
    const { problem, recording } = await load(place);
    if (!isLatest()) return false;
    if (problem === words.lost) {
      setTimeout(() => isLatest() && open(place, step, options), retryMillis);
    }
    if (problem) {
      set({ problem, playing: false, heading: null, menu: null });
      return false;
    }

    if (recording.drawing) run = { ...recording, fixed: true, start: 0, labels: [] };
    else run = prepare(recording, say);

    // A change to the acts adds to the browser's history, so that the Back button undoes it.
    if (!fromAddress && (place.do || "") !== (state.place.do || "")) {
      writeAddress();
      history.pushState(null, "");
    }
  }

  const wanted = moves ? run.steps.findLastIndex(step => step.moves <= moves) : step;
  const playing = Boolean(options.playing) && !run.fixed;
  const isSameRun = queryOf({ ...place, until: state.place.until }) === queryOf(state.place);
  const reached = isSameRun && moves ? state.furthest : 0;
  const actMoves = actsOf(place).map(act => act.after + 1);
  state = {
    ...state,
    furthest: Math.max(run.steps.at(-1).moves ?? 0, reached, ...actMoves),
    pending: null,
    place,
    run,
    step: clampStep(run, wanted ?? run.start),
    playing,
    heading: null,
    menu: moves && state.menu?.node ? state.menu : null,
    section: fromAddress || options.keepsCode ? state.section : null,
    problem: "",
  };

  // If the clock is running, go does the drawing, so that it can tell which messages are new.
  if (!playing || !clock) set({});
  writeAddressSoon();
  if (playing) go(state.step, true);
  return true;
}

// load fetches the recording at a place. If the recording names a module in drawings/, load also
// imports the component that draws it. It returns either {recording} or {problem}.
async function load(place) {
  try {
    const response = await request(top + "run.json", queryOf(place));
    if (!response.ok) return { problem: say("bad", await response.text()) };

    const recording = await response.json();
    if (!recording.drawing) return { recording };
    const { Drawing } = await import(`./drawings/${recording.drawing}.js`);
    return { recording: { ...recording, Drawing } };
  } catch {
    return { problem: words.lost };
  }
}

// ---------- Moving through a run ----------

const clampStep = (run, step) => clamp(step, 0, run.steps.length - 1);
const isAtEnd = () => state.step === state.run?.steps.length - 1;

// isEndless reports whether more steps can be simulated. A scripted demo ends with its script,
// unless the reader has added an act. Any other run continues until it reaches its size limit.
const isEndless = () => (state.place.do || !state.place.demo) && !state.run.full;

// runsOnItsOwn reports whether a step comes from a freely running simulation, as opposed to a
// demo's script or a fixed recording.
const runsOnItsOwn = step => !state.run.fixed && !state.run.steps[step].paragraph;

const currentMoves = () => state.run.steps[state.step].moves;

// around returns a copy of place that asks for a window of steps around the given number of moves;
// see scenario.RecordUntil. A demo without acts needs no window, because it is loaded whole.
function around(place, moves) {
  const halfWindow = 120;
  const isScripted = place.demo && !place.do;
  return { ...place, until: isScripted ? "" : moves + halfWindow };
}

// seek shows the step after a number of moves, which may be outside the current window.
function seek(moves, playing = false, place = state.place) {
  return open(around(place, moves), undefined, { moves, playing });
}

// tickMillis says how long playback takes for one tick of the simulated clock. A busy tick is slow
// enough for the reader to follow its messages. An idle tick has no messages, and passes quickly.
const tickMillis = { busy: 800, idle: 110 };

// clock is the Animation that times the current tick. Like all animations, it pauses while the page
// is hidden.
let clock = null;

function stopClock() {
  stopGliding($(".stage"));
  clock = null;
}

// playTick plays one tick of the simulated clock. It shows the given step, and lets all the
// messages in flight travel at the same time. It then continues at the next tick, or at the
// reader's next act if that comes first. Playback pauses at a step that violates an invariant.
function playTick(step) {
  const { run } = state;
  const isLatest = beginMove();
  const tick = nextTick(run, step);
  if (tick < 0) {
    const { moves } = run.steps[step];
    const canExtend = isEndless() && around(state.place, moves).until !== state.place.until;
    if (canExtend) seek(moves, true);
    else go(Infinity, isEndless() && step < run.steps.length - 1);
    return;
  }

  const next = Math.min(tick, run.labels.find(label => label.at > step)?.at ?? tick);
  const breaks = step < run.breaks && run.breaks <= next;
  let millis = (tick > step + 1 ? tickMillis.busy : tickMillis.idle) / state.speed;

  // Only the first act in a tick prolongs it. Otherwise, rapid clicks would stop the clock.
  if (clock && run.steps[step].title && run.steps[step - 1]?.title) {
    millis = Math.max(1, clock.effect.getTiming().duration - clock.currentTime);
  }

  clock = glide(
    $(".stage"),
    () => set({ step, playing: true, heading: null, problem: "" }),
    millis,
  );
  clock.onfinish = () => isLatest() && go(breaks ? run.breaks : next, !breaks);
  writeAddressSoon();
}

// pauseMillis returns how long playback stays at a step.
function pauseMillis(run, step) {
  if (run.steps[step].routine) return 140; // Nothing of interest happens in this step.
  if (!run.drawing) return 1000;
  return Math.min(2500, 40_000 / run.steps.length);
}

// moveTo changes the state, including its step, and animates the change; see move in motion.js.
function moveTo(change, speed = 1, maxMillis = Infinity) {
  const direction = change.step < state.step ? -1 : 1;
  writeAddressSoon();
  return move($(".stage"), () => set(change), direction * speed, maxMillis);
}

// go shows a step of the current run. If playing is set, playback continues from there. The change
// is animated only if the step is adjacent and the reader has not dragged a slider to it.
async function go(to, playing = false, dragged = false) {
  const { run } = state;
  if (!run) return;

  state.exploring = true;
  const step = clampStep(run, to);
  if (playing && runsOnItsOwn(step)) {
    playTick(step);
    return;
  }

  const isLatest = beginMove();
  stopClock();
  const playsOn = playing && step < run.steps.length - 1;
  const change = { step, playing: playsOn, heading: null, section: null, problem: "" };

  const skipsMotion = dragged || (playing && run.steps[step].routine);
  if (skipsMotion || Math.abs(step - state.step) !== 1) {
    set(change);
    writeAddressSoon();
  } else {
    await moveTo(change, state.speed);
  }

  if (playsOn)
    setTimeout(() => isLatest() && go(step + 1, true), pauseMillis(run, step) / state.speed);
}

// leap goes to the next (1) or previous (-1) label on the run's timeline. A label marks an act, or
// the start of a section of the demo's script. If there is nowhere left to go in that direction,
// leap opens the next or previous demo.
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

  const current = demos.findIndex(demo => demo.name === state.place.demo);
  const adjacent = current >= 0 && !isLesson && demos[current + direction];
  if (adjacent) open({ demo: adjacent.name }, 0);
}

// ---------- What the reader does ----------

// placeWith returns the current place with its acts replaced.
function placeWith(acts) {
  return { ...state.place, do: acts.map(act => `${act.after} ${act.command}`).join(",") };
}

// maxActs is the most acts that package scenario accepts in one run.
const maxActs = 100;

// Each new act replays the run from its start. If the run has more than quickReplayMoves moves, the
// replay takes long enough that the page shows the act as pending.
const quickReplayMoves = 300;

// act runs a command at the current step. That changes the rest of the run, so any later acts are
// dropped.
async function act(command) {
  const after = currentMoves();
  const earlierActs = actsOf(state.place).filter(act => act.after < after);
  if (earlierActs.length >= maxActs) {
    go(state.step);
    set({ problem: say("tooManyActs", maxActs) });
    return;
  }

  const place = placeWith([...earlierActs, { after, command }]);

  // A long run takes a moment to replay, and WebAssembly blocks the page, so paint the act first.
  beginMove();
  if (after > quickReplayMoves) {
    set({ pending: command });
    await new Promise(resolve => requestAnimationFrame(() => setTimeout(resolve)));
  }

  const isOpen = await open(around(place, after), undefined, { playing: state.playing });
  if (!isOpen) set({ pending: null });
  else if (state.step === state.run.breaks) go(state.step);
}

// Each act waits for the previous one, so that none is lost when the reader clicks quickly.
let lastAct = Promise.resolve();

// on holds the actions that the keys and the pane's controls call.
const on = {
  go,

  // begin shows a run from its start.
  begin(place) {
    state.exploring = true;
    open(place, 0, { playing: playsUnasked() });
  },

  speed(speed) {
    set({ speed });
  },

  // hold freezes the clock and the messages where they are, or releases them.
  hold(isHeld) {
    for (const animation of animationsOn($(".stage"))) animation.playbackRate = isHeld ? 0 : 1;
  },

  // slideTo shows a step that is counted from the start of the run, and not of the window.
  slideTo(number) {
    const step = number - skippedSteps(state);
    if (step === clampStep(state.run, step)) go(step, false, true);
    else seek(number + 1);
  },

  previous() {
    if (state.step === 0 && state.place.until) seek(Math.max(1, currentMoves() - 1));
    else go(state.step - 1);
  },

  next() {
    if (isAtEnd() && isEndless()) seek(currentMoves() + 1);
    else go(state.step + 1);
  },

  // play starts or pauses playback.
  play() {
    if (!state.run) return;
    if (state.playing) go(state.step);
    else if (runsOnItsOwn(state.step)) go(state.step, true);
    else go(isAtEnd() ? 0 : state.step + 1, true);
  },

  // without switches between the demo with the walk's rule and the demo without it.
  without() {
    state.exploring = true;
    const planted = plantedBug();
    if (planted) {
      open({ demo: planted.with }, planted.step);
      return;
    }
    const bug = mainBug ?? bugs.find(bug => bug.with === state.place.demo);
    if (!bug) return;

    // Also jump to the section that names the rule, without letting its cues move the picture.
    open({ demo: bug.demo }, bug.step);
    pinned = true;
    if (!$("#without.here")) goTo($("#without"));
  },

  present(presenting = !state.presenting) {
    set({ presenting });
    writeAddress();
    (presenting ? pane : $(".walk article"))?.focus({ preventScroll: true });
    if (presenting) return;

    // The text has stayed at its slide, even if the lecturer has moved the picture elsewhere.
    restorePlace();
    if (!firstCue || !state.exploring) return;
    state.exploring = false;
    if (state.chosen) showStill(state.chosen.dataset.demo, state.chosen.dataset.step);
    else showStart(cues[0]);
  },

  fold() {
    set({ folded: !state.folded });
  },

  // menu opens a menu, or closes it if it is given null. A script pauses for any menu. A running
  // cluster only waits while the reader decides about a message.
  menu(menu) {
    if (clock) on.hold(Boolean(menu?.message));
    else if (menu) go(state.step);
    set({ menu });
  },

  act(command) {
    lastAct = lastAct.then(() => act(command));
  },

  // undo drops the last act, and returns to the step at which it was made.
  undo() {
    const acts = actsOf(state.place);
    const undone = acts.pop();
    seek(undone.after, state.playing, placeWith(acts));
  },

  reset() {
    if (firstCue) open({ demo: firstCue.demo }, firstCue.step);
    else on.begin(state.run ? { ...state.place, do: "", until: "" } : {});
  },
};

// A sketch has no steps, and a hidden picture must not move. Both hide the playback controls.
const hasSteps = () => $("#next")?.checkVisibility({ visibilityProperty: true });

// Next to a text, the keys that scroll belong to that text, unless the picture has the focus.
const ownsScrollKeys = () =>
  hasSteps() && (!firstCue || state.presenting || pane.contains(document.activeElement));

const isPresenting = () => state.presenting;

// A lecturer's remote control sends PageDown and PageUp. Each cue is a slide, and the text scrolls
// along behind the picture.
const turnSlide = direction => goTo(cues[cues.indexOf(state.chosen) + direction]);

onKey("ArrowRight", event => (event.shiftKey ? leap(1) : on.next()), hasSteps);
onKey("ArrowLeft", event => (event.shiftKey ? leap(-1) : on.previous()), hasSteps);
onKey(" ", on.play, ownsScrollKeys);
onKey("Home", () => (state.place.until ? seek(1) : go(0)), ownsScrollKeys);
onKey("End", () => go(Infinity), ownsScrollKeys);
onKey("w", on.without);
onKey("p", () => on.present());
onKey("Escape", () => on.present(false), isPresenting);
onKey("PageDown", () => turnSlide(1), isPresenting);
onKey("PageUp", () => turnSlide(-1), isPresenting);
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

// maxWaypoints is the most steps that the picture shows on its way to the step of a cue.
const maxWaypoints = 8;

// unhurriedWaypoints is the most steps that are shown at normal speed on the way to a cue. If there
// are more, each is shown faster, so that the whole way never takes much more than three seconds.
const unhurriedWaypoints = 3;

// waypoints returns the steps to show on the way from one step to a later one. It leaves out
// uneventful steps, and thins out the rest so that at most maxWaypoints remain. The last one is
// always "to".
function waypoints(run, from, to) {
  const between = range(from + 1, Math.max(0, to - from - 1));
  const eventful = between.filter(step => !run.steps[step].routine);
  const stride = Math.ceil((eventful.length + 1) / maxWaypoints);
  return [...eventful.filter((_, i) => (i + 1) % stride === 0), to];
}

// previousStep finds the cue that precedes the given cue in the text, and returns its step. It
// returns undefined if the preceding cue names another demo, or a later step than the given cue.
function previousStep(cue) {
  const previous = cues[cues.indexOf(cue) - 1]?.dataset;
  const step = Number(previous?.step);
  return previous?.demo === cue.dataset.demo && step <= cue.dataset.step ? step : undefined;
}

// startOf returns the step at which the animation toward a cue begins. If the picture shows another
// step of the cue's demo, it begins there. The second choice is the previous cue's step. Failing
// that, it begins one step before the cue's step, or at step 0 if that is only a few steps away.
function startOf(cue) {
  const step = Number(cue.dataset.step);
  if (prefersStill()) return step;
  if (state.place.demo === cue.dataset.demo && !state.place.do && !isShowing(cue)) {
    return state.step;
  }
  if (previousStep(cue) < step) return previousStep(cue);
  return step <= unhurriedWaypoints ? 0 : step - 1;
}

// showStill jumps to a step of a demo without animation. It is used while the reader is in a
// passage of the text that has no cue of its own.
function showStill(demo, step) {
  open({ demo }, Number(step), { keepsCode: true });
}

// showStart shows the demo of a cue that is still ahead of the reader, at the step of the previous
// cue. If there is no such step, it shows step 0. In that case it replaces a demo that has a
// planted bug with the version without the bug, so as not to give away what is coming.
function showStart(cue) {
  const { demo } = cue.dataset;
  const step = previousStep(cue);
  if (step !== undefined) showStill(demo, step);
  else showStill(bugs.find(bug => bug.demo === demo)?.with ?? demo, 0);
}

// cueMillis is the longest that a lesson takes to reach a cue, unless Raft's messages travel.
const cueMillis = 700;

/**
 * showsMessagesUpTo reports whether the reader sees any of Raft's messages on the way to a step.
 *
 * @param {number} target
 */
function showsMessagesUpTo(target) {
  const isOnTheWay = ({ sent, ended = Infinity }) => sent <= target && ended > state.step;
  return !viewOf({ ...state, cue: null }).isAlone && state.run.messages.some(isOnTheWay);
}

/**
 * showFrame takes a drawing straight to the frame of a cue. It animates the change only if that
 * frame is a little ahead of the one on the screen.
 *
 * @param {HTMLElement} cue
 */
function showFrame(cue) {
  const { demo, step } = cue.dataset;
  const distance = Number(step) - state.step;
  const isNear = demo === state.place.demo && distance > 0 && distance <= unhurriedWaypoints;

  // If the demo is already loaded, open draws it synchronously, as move requires.
  const show = () => open({ demo }, Number(step));
  if (isNear) move($(".stage"), show, 1, cueMillis);
  else show();
}

// follow opens the demo of a cue, and moves the picture to the cue's step.
async function follow(cue) {
  state = { ...state, chosen: cue, exploring: false };

  // A lesson picks the frames of a drawing to suit its story, so those in between may contradict
  // the cue's sentence. Only the demos that have a drawing are named "chapter/demo".
  if (isLesson && cue.dataset.demo.includes("/")) {
    showFrame(cue);
    return;
  }

  const isOpen = await open({ demo: cue.dataset.demo }, startOf(cue));
  if (!isOpen || state.chosen !== cue || isShowing(cue)) return;

  // Raft's messages lead up to the cue, but the distant frames of a drawing show something else.
  const target = Number(cue.dataset.step);
  const isFarAhead = state.run.drawing && target - state.step > unhurriedWaypoints;
  if (target < state.step || isFarAhead) {
    open(state.place, target);
    return;
  }

  const isLatest = beginMove();
  set({ heading: cue });

  // The stage may be new, or the cue's code may have resized it. Measuring it takes one frame, and
  // drawing it takes another.
  await new Promise(requestAnimationFrame);
  await new Promise(requestAnimationFrame);
  if (!isLatest()) return;

  const isDirect = isLesson && !showsMessagesUpTo(target);
  const steps = isDirect ? [target] : waypoints(state.run, state.step, target);
  const speed = Math.max(1, steps.length / unhurriedWaypoints);
  for (const step of steps) {
    await moveTo({ step }, speed, isDirect ? cueMillis : Infinity);
    if (!isLatest()) return;
  }
  set({ heading: null });
}

// read.js sends these two events as the reader scrolls.
main.addEventListener("section", event => {
  // The demo in the URL selects the code, unless the section does not show that demo.
  const followsDemo = pinned && $(".here .cue");
  set({ section: followsDemo ? null : event.detail });
});
main.addEventListener("cue", ({ detail: { reached, ahead } }) => {
  state = { ...state, reached, chosen: reached, exploring: pinned };
  if (pinned) set({});
  else if (ahead) showStart(ahead);
  else if (!reached.closest(".here")) showStill(reached.dataset.demo, reached.dataset.step);
  else if (isShowing(reached)) open(state.place, state.step);
  else follow(reached);
});

for (const cue of cues) {
  cue.onclick = event => {
    event.preventDefault();
    cue.dispatchEvent(new CustomEvent("visit", { bubbles: true }));
    state.folded = false;
    main.classList.remove("unpictured");
    follow(cue);
  };
}

addEventListener("popstate", () => {
  if (location.search !== knownSearch) readAddress();
});

pane.replaceChildren();

readAddress();
