// This module runs the game "Lose a write". In each level, a bug removes one of Raft's rules. The
// player makes moves, such as crashing a node, until an acknowledged write to the key x is lost,
// which a final read of x proves. A replay then repeats the moves with the rule restored.
//
// The moves are played by a simulator, which is the Go package game compiled to WebAssembly. The
// result is a run: a list of steps, each with the state of the cluster. One move can take many
// steps. gameview.js draws the page, whose main area is the board. A level goes through these
// phases:
//
//   playing    The player chooses moves.
//   showing    Moves play by themselves: a shared solution, the final read, or the replay.
//   ready      The damage is done, and the player is about to read x.
//   won        The board shows the lost write.
//   stopped    The replay has paused where the rule takes effect.
//   finished   The replay is over, and the rule is explained.
//   ending     The last level is over, and the board sums up the whole game.

import { html, render } from "./vendor/preact-htm.js";
import { labelOf, levels, nodesOf, say, summaryOf, verbOf } from "./gametext.js";
import { Game } from "./gameview.js";
import { move, prefersStill, stopMotion } from "./motion.js";
import { $, recall, remember } from "./page.js";
import { nameOf, prepare } from "./raftrun.js";
import { loadSimulator } from "./simulator.js";

const state = {};

// epoch counts the player's actions. A download or an animation that is in progress gives up when
// epoch changes, because a newer action has replaced it.
let epoch = 0;

// interrupt abandons the download or animation that is under way. It returns a function, known as
// isWanted, that returns true until interrupt is called again.
function interrupt() {
  const mine = ++epoch;
  stopMotion($(".stage"));
  return () => mine === epoch;
}

const bestOf = level => Number(recall("game " + level.ID));

function update(changes) {
  Object.assign(state, changes);
  render(html`<${Game} ...${state} bestOf=${bestOf} on=${on} />`, $("main"));
}

// load returns a simulator whose Raft has the given bug. It returns a falsy value if the simulator
// fails to load, or if isWanted reports that the player has moved on to something else.
async function load(bug, isWanted) {
  const report = changes => isWanted() && update(changes);
  try {
    report({ loading: { phase: "downloading" } });
    const simulator = await loadSimulator(bug, loading => report({ loading }));
    return isWanted() && simulator;
  } catch (error) {
    report({ problem: error.message });
  } finally {
    report({ loading: null });
  }
}

// runOf plays moves in the current level and returns the run. It throws an error if they cannot be
// played. The option "restored" says that the simulator has the rule that the level removed.
function runOf(simulator, moves, options) {
  const query = new URLSearchParams({ level: state.level.ID, moves: moves.join("-"), ...options });
  const run = prepare(simulator(query.toString()), say);

  for (const { nodes, requests = [] } of run.steps) {
    for (const node of nodes) delete node.timer; // Timers only fire when the player says so.
    for (const request of requests) {
      request.stale = run.lost && request.id === run.read.id && request.outcome === "answered";
    }
  }
  // A level's bug may change how many votes count as a majority.
  const majority = (!options?.restored && state.level.Majority) || undefined;
  return { ...run, majority, hasClient: true };
}

// endOf returns the step at which the given number of moves have been played.
const endOf = (run, count) => run.turns[count - 1]?.end ?? run.start;

function sentenceAfter(run, count) {
  if (count === 0) return state.level.Opening;
  if (run.turns[count - 1].impossible) return say("impossible");
  const { move } = run.turns[count - 1];
  if (verbOf(move) === "stall") return say("stalled", nameOf(nodesOf(move)[0]));
  return summaryOf(run, endOf(run, count - 1), endOf(run, count));
}

// ---------- Showing a run ----------

// showBoard scrolls past the goal on a phone. It hides the top bar, which scrolling up brings back.
function showBoard() {
  $(".board").scrollIntoView();
  requestAnimationFrame(() => $(".bar").classList.remove("shown"));
}

// advance animates the steps up to end, and speeds up if there are many of them. It skips over
// steps that have nothing to animate, and calls onArrival after each step that it shows. With
// reduced motion, it shows only the last step.
async function advance(end, isWanted, onArrival) {
  const speed = Math.max(1.5, (end - state.step) / 2);
  while (isWanted() && state.step < end) {
    let step = prefersStill() ? end : state.step + 1;
    const isIdle = () => /^(campaign|heal|fast|slow)/.test(state.run.steps[step].lines[0]);
    while (step < end && isIdle()) step++;
    await move($(".stage"), () => update({ step }), speed);
    if (isWanted()) onArrival?.(step);
  }
}

// showMove animates the steps of the current move, but goes no further than step number "limit".
// The sentence on the board reports each event only after the animation has shown it.
async function showMove(limit, isWanted) {
  const { run, count } = state;
  const end = Math.min(limit, endOf(run, count));
  const narrate = step => update({ sentence: summaryOf(run, endOf(run, count - 1), step) });

  if (state.step < end) {
    update({ sentence: labelOf(run.turns[count - 1].move) + "…", isMoving: true });
    await advance(end, isWanted, narrate);
  }
  if (isWanted()) update({ sentence: sentenceAfter(run, count), isMoving: false });
}

// pause gives the player time to read a sentence.
const pause = () => new Promise(resolve => setTimeout(resolve, prefersStill() ? 0 : 700));

// showMoves animates the moves from the current one onward, but goes no further than step number
// "limit".
async function showMoves(limit, isWanted) {
  const { run } = state;
  for (let count = Math.max(1, state.count); isWanted() && count <= run.turns.length; count++) {
    update({ phase: "showing", count });
    await showMove(limit, isWanted);
    if (state.step >= limit) return;
    await pause();
  }
}

async function showHarm(isWanted) {
  if (!isWanted()) return;

  const { lost, read, steps } = state.run;
  if (state.step < steps.length - 1) {
    update({ phase: "showing", sentence: say("epilogue") });
    await advance(steps.length - 1, isWanted);
  }

  const seen = read.seen ?? say("unset");
  const sentence = say("harm", nameOf(lost.node), lost.new, nameOf(read.node), seen);
  if (isWanted()) update({ phase: "won", sentence });
}

// ---------- The player's actions ----------

// open starts a level. A link may supply the moves of a game in progress, or a solution to watch.
async function open(level, link = new URLSearchParams()) {
  const isWanted = interrupt();
  const blank = { run: null, problem: "", sentence: "", boast: "", isRestored: false };
  update({ ...blank, level, phase: "playing", moves: [], count: 0, hints: 0 });
  scrollTo(0, 0);
  const simulator = await load(level.Bug, isWanted);
  if (!simulator) return;

  state.simulator = simulator;
  play([]);
  followLink(link);

  // Preload the simulator without a bug ("") and the one for the next level. Errors are ignored
  // here, because a simulator that fails to load is tried again when the player needs it.
  const next = levels[levels.indexOf(level) + 1];
  for (const bug of ["", next?.Bug ?? ""]) await loadSimulator(bug, () => {}).catch(() => {});
}

function followLink(link) {
  const moves = (link.get("solution") ?? link.get("moves"))?.split("-").filter(Boolean);
  const isForThisLevel = (link.get("level") ?? state.level.ID) === state.level.ID;
  if (!isForThisLevel) update({ problem: say("badLink") });
  else if (link.has("solution")) watch(moves);
  else if (link.get("moves")) play(moves, true);
}

// attempt plays moves on the level's simulator, in which one of Raft's rules has been removed, and
// returns the run. If the moves cannot be played, it tells the player why and returns undefined.
function attempt(moves) {
  try {
    return runOf(state.simulator, moves);
  } catch (error) {
    update({ problem: error.message, menu: null });
  }
}

// play makes the given list the player's moves so far, and shows the result. If the list is longer
// than the previous one, its last move is animated. Moves from a link may be anyone's, so they do
// not count as a win.
async function play(moves, isFromLink = false) {
  const run = attempt(moves);
  if (!run) return;

  const isWanted = interrupt();
  const { level } = state;
  const count = moves.length;
  history.replaceState(null, "", `?level=${level.ID}&moves=${moves.join("-")}`);
  if (run.lost && !isFromLink)
    remember("game " + level.ID, Math.min(count, bestOf(level) || count));

  update({
    run,
    moves,
    count,
    step: endOf(run, count > state.moves.length ? count - 1 : count),
    phase: run.lost ? "showing" : "playing",
    isRestored: false,
    isWatching: isFromLink && bestOf(level) !== count,
    loading: null,
    menu: null,
    obstacle: "",
    problem: "",
    boast: "",
  });
  if (count > 0) showBoard();
  await showMove(Infinity, isWanted);
  if (!run.lost || !isWanted()) return;

  if (state.step < run.steps.length - 1) update({ phase: "ready" });
  else showHarm(isWanted);
}

const solutionLink = () => `?level=${state.level.ID}&solution=${state.moves.join("-")}`;

async function watch(moves) {
  const run = attempt(moves);
  if (!run?.lost) return update({ problem: say("badLink") });

  const isWanted = interrupt();
  update({ run, moves, phase: "showing", isWatching: true });
  history.replaceState(null, "", solutionLink());
  showBoard();
  await pause();
  await showMoves(Infinity, isWanted);
  showHarm(isWanted);
}

// firstDifference returns the first step of a run in which a node has a different state or sends
// different messages than in another run of the same moves. It returns -1 if there is none.
function firstDifference(run, other) {
  function outcome({ steps, messages, start }, sinceStart) {
    const step = start + sinceStart;
    const nodes = steps[step]?.nodes.map(node => [node.role, node.term, node.commit]);
    const requests = steps[step]?.requests.map(request => request.outcome);
    const sent = messages.filter(message => message.sent === step);
    return JSON.stringify([nodes, requests, sent.map(message => [message.to, message.refusal])]);
  }

  const differs = count => count > 0 && outcome(run, count) !== outcome(other, count);
  return run.steps.findIndex((_, step) => differs(step - run.start));
}

// restore replays the player's moves on the correct code, which has the rule that the level
// removed. It pauses at the first step at which that rule makes a difference.
async function restore() {
  const isWanted = interrupt();
  const simulator = await load("", isWanted);
  if (!simulator) return;

  const { level, moves } = state;
  const run = runOf(simulator, moves, { restored: 1 });
  const stop = firstDifference(run, state.run);
  update({ run, step: run.start, count: 0, phase: "showing", isRestored: true, problem: "" });
  showBoard();
  if (stop < 0 || stop > endOf(run, moves.length)) return finish();

  await showMoves(stop, isWanted);
  const sentence = level.Stopped.replace("{}", nameOf(run.steps[stop].subject));
  if (isWanted()) update({ phase: "stopped", sentence });
}

// finish plays the rest of the replay, and then skips ahead to the final read.
async function finish() {
  const isWanted = interrupt();
  const { read, steps } = state.run;
  await showMoves(Infinity, isWanted);
  if (!isWanted()) return;

  const isAnswer = request => request.id === read?.id && request.outcome === "answered";
  const answer = steps.findIndex(step => step.requests?.some(isAnswer));
  // Every level starts with x=1, so reading "1" means that no write of the player took effect.
  const sentence = answer < 0 ? "" : say(read.seen === "1" ? "unpromised" : "repaired", read.seen);
  move($(".stage"), () =>
    update({ phase: "finished", step: Math.max(answer, state.step), sentence }),
  );
}

// share copies a text with a link to the player's solution to the clipboard. It also displays the
// text, because the browser may deny access to the clipboard.
function share() {
  const boast = say("boast", state.moves.length, new URL(solutionLink(), location.href));
  const report = isCopied => () => update({ isCopied });
  update({ boast, isCopied: false });
  navigator.clipboard?.writeText(boast).then(report(true), report(false));
}

const on = {
  // open leaves the current level as it is, unless its board is not shown. Another level gets its
  // own entry in the browser's history, so that Back returns to the moves made in this one.
  open(level) {
    if (level !== state.level) history.pushState(null, "", `?level=${level.ID}`);
    else if (state.run && state.phase !== "ending") return;
    open(level);
  },
  restore,
  finish,
  share,
  read: () => showHarm(interrupt()),
  move: chosen => play([...state.moves, chosen]),
  undo: () => play(state.moves.slice(0, -1)),
  restart: () => play([]),
  end() {
    interrupt();
    update({
      phase: "ending",
      sentence: say("tally", levels.filter(bestOf).length, levels.length),
    });
  },
  hint: () => update({ hints: state.hints + 1 }),
  explain: obstacle => update({ obstacle }),
  menu: menu => update({ menu }),
};

/** openAddress opens the level in the page's address, or else the first that has not been won. */
function openAddress() {
  const link = new URLSearchParams(location.search);
  const linked = levels.find(level => level.ID === link.get("level"));
  const level = linked ?? levels.find(level => !bestOf(level)) ?? levels[0];
  if (level !== state.level) open(level, link);
}

addEventListener("popstate", openAddress);
$("main").replaceChildren();
openAddress();
