// A picture in motion, beside a walk or as the playground. This module has the state, and all that changes it: the address,
// the keys, the cues of the walk. pane.js draws it, and code.js shows the code.
//
// A place names a run: of Raft (package playground lists its parts), or the frames of a scene. Stepping through it needs no request.

import { $, $$, onKey } from "./page.js";
import { html, render } from "./vendor/preact-htm.js";
import { showCode } from "./code.js";
import { Pane } from "./pane.js";
import { actsOf, prepare } from "./raftrun.js";
import { request, top } from "./server.js";

const main = $("main"), pane = $("#pane"), cues = $$(".cue");
const { words, scenes, first, bugs } = JSON.parse($("#given").dataset.given);
const say = (key, ...values) => (state.run?.words?.[key] ?? words[key])?.replace(/{}/g, () => values.shift());

let state = {
  place: {}, run: null, step: 0,
  motion: "still",  // or "arrives": the step's message is still travelling; "leaves": the same, backwards; "moves"
  playing: false,
  chosen: null,     // the cue that was read last
  section: null,    // that was reached since the picture last moved
  menu: null,       // {node or message, box}
  problem: "",
  presenting: new URLSearchParams(location.search).has("present"), // the picture alone, large, for a lecture
};

const without = bugs.find(bug => bug.main), planted = () => bugs.find(bug => bug.scene === state.place.scene);

function set(change) {
  state = { ...state, ...change };
  const fits = cue => cue && !state.place.do && cue.dataset.scene === state.place.scene && +cue.dataset.step === state.step;
  const cue = [state.chosen, ...cues].find(fits);
  for (const c of cues) c.ariaCurrent = c === cue ? "step" : null;
  document.body.classList.toggle("presenting", state.presenting);
  const props = { ...state, cue, scenes, without, say, on, planted: planted(), isPlayground: !first };
  render(html`<${Pane} ...${props} />`, pane);
  if (state.run) showCode(props);
}

// ---------- The address ----------

const parts = ["scene", "engine", "nodes", "prevote", "checkquorum", "do"];
const query = place => new URLSearchParams(parts.filter(p => place[p]).map(p => [p, place[p]])).toString();
const address = () => `?${query(state.place)}&step=${state.step}${state.presenting ? "&present" : ""}`.replace("?&", "?") + location.hash;

let writing;
function writeAddress() { // a little later: browsers limit how often it may change
  clearTimeout(writing);
  writing = setTimeout(() => history.replaceState(null, "", address()), 80);
}

function readAddress() {
  const { step, present, ...place } = Object.fromEntries(new URLSearchParams(location.search));
  pinned = !!place.scene;
  if (first && !pinned) open({ scene: first.scene }, first.step, "stay");
  else open(place, step && (Math.trunc(step) || 0), "stay");
}

// open shows a step of a run; without a step, that of its last act or of its failure. The browser's Back leads to a branch that was left.
let opening = 0;
async function open(place, step, stay) {
  const ticket = ++opening, isOther = !state.run || query(place) !== query(state.place);
  let run = state.run;
  clearTimeout(timer);
  if (isOther) {
    const { problem, recording } = await ask(place);
    if (ticket !== opening) return;
    if (problem === words.lost) setTimeout(() => ticket === opening && open(place, step, stay), 2000);
    if (problem) return set({ problem, playing: false, menu: null });
    run = recording.drawing ? { ...recording, fixed: true, start: 0, labels: [] } : prepare(recording, say);
    clearTimeout(writing);
    if (!stay && (place.do || state.place.do)) {
      history.replaceState(null, "", address());
      history.pushState(null, "");
    }
  }
  set({ place, run, step: within(run, step ?? run.start), motion: "still", playing: false, menu: null, section: stay && state.section, problem: "" });
  writeAddress();
}

async function ask(place) {
  try {
    const response = await request(top + "run.json", query(place));
    if (!response.ok) return { problem: say(response.status === 501 ? "noWasm" : "bad", await response.text()) };
    const recording = await response.json();
    return { recording: { ...recording, ...recording.drawing && await import(`./drawings/${recording.drawing}.js`) } };
  } catch {
    return { problem: words.lost };
  }
}

// ---------- Time ----------

const within = (run, step) => Math.max(0, Math.min(run.steps.length - 1, step));
const duration = name => parseFloat(getComputedStyle(pane).getPropertyValue(name)); // milliseconds; 0 with reduced motion

// go shows a step. To a neighbour it moves: the message travels, and then its receiver changes. Other steps are immediate.
let timer;
function go(to, playing = false, dragged = false) {
  if (!state.run) return;
  const { run } = state, step = within(run, to), way = step - state.step;
  const hurries = playing && run.steps[step].routine; // heartbeats are not worth the wait
  const motion = Math.abs(way) !== 1 || hurries || dragged || !duration("--trip") ? "still"
    : !run.steps[Math.max(step, state.step)].arrival ? "moves" : way > 0 ? "arrives" : "leaves";
  const rest = () => {
    if (motion !== "still") set({ motion: "moves" });
    if (state.playing) timer = setTimeout(() => go(step + 1, true), hurries ? 140 : !run.drawing ? 1000 : Math.min(2500, 40_000 / run.steps.length));
  };
  clearTimeout(timer);
  set({ step, motion, playing: playing && step < run.steps.length - 1, section: null, problem: "" });
  timer = setTimeout(rest, { arrives: duration("--trip"), leaves: 40 }[motion] ?? 0);
  writeAddress();
}

// leap goes to where the next or the previous paragraph or act begins, and past the ends to another scene.
function leap(way) {
  if (!state.run) return;
  const marks = [...state.run.labels.map(l => l.at), state.run.steps.length - 1];
  const mark = way > 0 ? marks.find(at => at > state.step) : marks.findLast(at => at < state.step);
  const at = scenes.findIndex(s => s.name === state.place.scene), scene = at >= 0 && scenes[at + way];
  if (mark !== undefined) go(mark);
  else if (scene) open({ scene: scene.name }, 0);
}

const atEnd = () => state.step === state.run?.steps.length - 1;
const isEndless = () => (state.place.do || !state.place.scene) && !state.run.full; // no script says how it ends

// ---------- What the reader does ----------

const withActs = acts => ({ ...state.place, do: acts.map(a => `${a.after} ${a.command}`).join() });

const on = {
  go, open,
  previous: () => go(state.step - 1),
  next: () => atEnd() && isEndless() ? on.act("deliver", state.step + 1) : go(state.step + 1),
  async play() {
    if (state.playing) return go(state.step);
    if (atEnd() && isEndless()) await on.act("deliver", state.step);
    if (!state.problem) go(atEnd() ? 0 : state.step + 1, true);
  },
  without() { // the text comes along, since it names the rule
    if (planted()) return open({ scene: planted().with }, planted().step);
    if (!without) return;
    open({ scene: without.scene }, without.step);
    pinned = true;
    if (!$("#without.here")) $(".stops [href='#without']").click();
  },
  present(presenting = !state.presenting) {
    set({ presenting });
    writeAddress();
  },
  menu(menu) {
    if (menu) go(state.step); // the picture stands still meanwhile
    set({ menu });
  },
  // act begins a branch: the acts that came later than this step are forgotten.
  act(command, step) {
    const after = state.run.steps[state.step].moves;
    return open(withActs([...actsOf(state.place).filter(a => a.after < after), { after, command }]), step);
  },
  undo() {
    const acts = actsOf(state.place), { after } = acts.pop();
    open(withActs(acts), state.run.steps.findLastIndex(s => s.moves <= after));
  },
  reset: () => first ? open({ scene: first.scene }, first.step) : open({}, 0),
};

onKey("ArrowRight", event => event.shiftKey ? leap(1) : on.next());
onKey("ArrowLeft", event => event.shiftKey ? leap(-1) : on.previous());
onKey(" ", on.play);
onKey("w", on.without);
onKey("p", () => on.present());
onKey("Escape", () => on.present(false));
onKey("Home", () => go(0));
onKey("End", () => go(Infinity));
for (let n = 1; n <= 9; n++) onKey(String(n), () => $(`[data-node=S${n}]`)?.focus());

// ---------- The walk ----------

// What the address names stays until the reader does something: the browser scrolls by itself when it opens a page.
let pinned = false;
for (const kind of ["wheel", "touchstart", "pointerdown", "keydown"]) addEventListener(kind, () => { pinned = false; }, { capture: true, passive: true });

function follow(cue) {
  state.chosen = cue;
  open({ scene: cue.dataset.scene }, +cue.dataset.step);
}
main.addEventListener("section", event => set({ section: pinned ? null : event.detail }));
main.addEventListener("cue", event => pinned ? set({ chosen: event.detail }) : follow(event.detail));
for (const cue of cues) cue.onclick = event => { event.preventDefault(); follow(cue); };

// A lecturer's remote control sends these keys. They lead from cue to cue.
addEventListener("keydown", event => {
  const way = { PageDown: 1, PageUp: -1 }[event.key], cue = cues[cues.indexOf(state.chosen) + way];
  if (state.presenting && cue) follow(cue);
});

addEventListener("popstate", () => location.search !== address().split("#")[0] && readAddress());
pane.replaceChildren();
readAddress();
