// This module runs the live page, which shows the running cluster either now or at some moment in
// the last minute. It owns the state. The parts of the page are drawn by live-members.js,
// live-console.js, live-experiments.js, live-timeline.js, live-keys.js and live-strip.js. All times
// are in milliseconds since 1970.
//
// The page polls the server for a view, which describes the cluster at one moment. A view includes
// the strip, a chart of the last minute that also serves as a slider. The page can also follow one
// request. It then shows a waterfall, which is a timeline of the request's hops: the points in the
// code that the request passed.

import { html, render, useEffect, useLayoutEffect, useReducer } from "./vendor/preact-htm.js";
import { $, onKey, passFocus } from "./page.js";
import { ask, poll, Refusal } from "./live-ask.js";
import { canRecord, hasSources, isBook, messageOf, say, Walk } from "./live-parts.js";
import { Console } from "./live-console.js";
import { Experiments, Guide, showExperiments } from "./live-experiments.js";
import { Members } from "./live-members.js";
import { RequestPath } from "./live-timeline.js";
import { Keys } from "./live-keys.js";
import { Strip } from "./live-strip.js";
import { isSite, top } from "./server.js";

// ---------- The state ----------

// choiceTypes lists the parts of the state that are kept in the URL, with the function that parses
// each. A part is null until the reader chooses something.
const choiceTypes = {
  at: Number, // The moment to show instead of the present.
  traceID: Number, // The request to follow, identified by the time at which it was sent.
  hop: Number, // The hop of that request to explain.
  revision: Number, // The revision of the value to explain.
  key: String, // The key of that value.
  member: String, // The member that the console asks, and whose keys are shown.
};

function initialState() {
  const state = {
    view: null, // The latest view of the cluster. See view in final/cmd/cluster/web.go.
    waterfall: null, // The timeline of the request that is being followed.
    gone: false, // Whether the server has stopped responding.
    sending: false, // Whether the console is waiting for a response.
    lines: [], // The console's scrollback.
    watches: [], // The console's running watches.
    experiment: null, // The running experiment, and the reader's position in it.
    problem: "", // Why something failed or cannot be shown.
  };

  const query = new URLSearchParams(location.search);
  for (const [name, parse] of Object.entries(choiceTypes)) {
    state[name] = query.has(name) ? parse(query.get(name)) : null;
  }
  if (isSite) state.traceID = 1; // The recording on a static site has exactly one request.
  return state;
}

// searchOf returns the query string that describes the reader's choices.
function searchOf(state) {
  const chosen = Object.keys(choiceTypes).filter(name => state[name] || state[name] === 0);
  if (chosen.length === 0) return "";
  return "?" + new URLSearchParams(chosen.map(name => [name, state[name]]));
}

// applyChange is the reducer. A change is either an object with the parts of the state to replace,
// or a function that computes such an object from the current state.
function applyChange(state, change) {
  const parts = typeof change === "function" ? change(state) : change;
  return { ...state, ...parts };
}

// ---------- Changes ----------

// receiveView returns the change of state for the result of a poll. The view is null if the server
// did not respond.
function receiveView(state, view) {
  if (!view) return { gone: true };

  const isRemembered = view.strip.from <= state.at && state.at <= view.strip.to;
  if (!state.at || isRemembered) return { view, gone: false };

  // The server has forgotten the chosen moment. Keep showing it if it is already on the screen.
  if (state.view && !state.gone) return { view: { ...state.view, strip: view.strip } };
  return { gone: false, at: null, problem: say("forgotten") };
}

// goTo returns the change of state that shows the cluster at a time, in milliseconds. The right end
// of the strip means the present. The earliest time allowed is one second after the strip's left
// end.
function goTo({ view }, time) {
  if (!view) return {};
  if (time >= view.strip.to) return { at: null };
  return { at: Math.round(Math.max(time, view.strip.from + 1000)) };
}

function goBy(state, millis) {
  if (!state.view) return {};
  return goTo(state, (state.at || state.view.at) + millis);
}

function togglePause({ at, view }) {
  return { at: at || !view ? null : view.at };
}

// currentHop returns the position of the hop that the reader chose. The default is the hop at which
// a write is committed or a read is confirmed, or else the first hop.
function currentHop({ waterfall: { hops }, hop }) {
  if (hops[hop]) return hop;
  const deciding = hops.findIndex(({ step }) => step === "committed" || step === "confirmed");
  return Math.max(0, deciding);
}

function stepHop(state, by) {
  if (!state.waterfall) return {};
  const hop = currentHop(state) + by;
  return state.waterfall.hops[hop] ? { hop } : {};
}

// ---------- Actions ----------

// loadWaterfall fetches the waterfall of a request, and stores it in the state.
async function loadWaterfall(traceID, change) {
  let result;
  try {
    const response = await ask("timeline", { traceID });
    result = { waterfall: await response.json() };
  } catch (error) {
    result =
      error instanceof Refusal
        ? { problem: error.message, traceID: null, hop: null, waterfall: null }
        : { gone: true };
  }
  // Discard the result if the reader has moved on to another request in the meantime.
  change(state => (state.traceID === traceID ? result : {}));
}

// actOnMember performs an action such as "kill" or "heal".
async function actOnMember(member, action, change) {
  try {
    await ask(`${member}/${action}`, {}, { method: "POST" });
    change({ problem: "" });
  } catch (error) {
    change({ problem: messageOf(error) });
  }
}

// toggleRecording starts recording which lines of code the members execute. If a recording is
// already under way, toggleRecording ends it and opens the page that shows those lines.
async function toggleRecording(isRecording, change) {
  try {
    await ask("record", isRecording ? { stop: "" } : {}, { method: "POST" });
    if (isRecording) location.assign(top + "lines/yours");
  } catch (error) {
    change({ problem: messageOf(error) });
  }
}

function chooseMember(member, change) {
  const row = $(`[data-member=${member}]`);
  if (!row) return;
  row.focus();
  change({ member });
}

function bindKeys(change) {
  const changes = {
    " ": togglePause,
    End: { at: null },
    Home: state => goTo(state, 0),
    ArrowLeft: state => goBy(state, -250),
    ArrowRight: state => goBy(state, 250),
    j: state => stepHop(state, 1),
    k: state => stepHop(state, -1),
    Escape: { member: null, key: null, revision: null, problem: "" },
  };
  for (const key of Object.keys(changes)) onKey(key, () => change(changes[key]));
  for (let n = 1; n <= 9; n++) onKey(String(n), () => chooseMember("m" + n, change));

  // The row must still have the focus. Otherwise two Enters anywhere would kill a member that the
  // reader chose long ago.
  onKey("Enter", () => $("[data-member][aria-current]:focus button")?.focus());
}

// ---------- The page ----------

function Live() {
  const [state, change] = useReducer(applyChange, undefined, initialState);
  const { view, gone, at, traceID, problem, experiment } = state;
  const onAct = (member, action) => actOnMember(member, action, change);
  const search = searchOf(state);

  useEffect(() => {
    const stopPolling = poll({ at, traceID }, polled =>
      change(latest => receiveView(latest, polled)),
    );
    return stopPolling;
  }, [at, traceID]);

  // Load the timeline again when the server comes back, because it may have a different cluster.
  useEffect(() => {
    if (traceID && !gone) loadWaterfall(traceID, change);
  }, [traceID, gone]);

  // Wait for a pause in the changes, because browsers limit how often a page may change its URL.
  useEffect(() => {
    const timer = setTimeout(() => history.replaceState(null, "", location.pathname + search), 80);
    return () => clearTimeout(timer);
  }, [search]);

  useEffect(() => bindKeys(change), []);

  // A lost focus moves to the start of its part of the page.
  const part = document.activeElement.closest(".lower > *, main");
  useLayoutEffect(() => {
    if (part) passFocus("body, :disabled", $("[tabindex]", part.isConnected ? part : $("main")));
  });

  return html`
    <header>
      <${Sentence} view=${view} gone=${gone} />
      ${isSite && html`<p class="quiet">${say("recorded")}</p>`}
      ${isBook && html`<p id="book">${say("book")}</p>`}
      ${view?.program && html`<p>${view.program}</p>`}
      ${
        !isSite &&
        !isBook &&
        traceID &&
        !experiment &&
        html`<button onclick=${() => showExperiments(change)}>${say("experiments")}</button>`
      }
      ${canRecord && view && html`<${RecordButton} view=${view} change=${change} />`}
      ${problem && html`<p class="fault" role="alert">${problem}</p>`}
    </header>
    ${experiment && html`<${Guide} ...${{ state, change, onAct }} />`}
    ${view && html`<${Cluster} ...${{ state, change, onAct }} />`}
  `;
}

function RecordButton({ view: { isRecording }, change }) {
  const toggle = () => toggleRecording(isRecording, change);
  return html`
    <button id="record" class=${isRecording && "primary"} onclick=${toggle}>
      ${isRecording ? "■ " + say("stopRecording") : "● " + say("record")}
    </button>
  `;
}

function Sentence({ view, gone }) {
  let sentence = view?.sentence ?? { lead: say("title") };
  if (gone) sentence = { lead: say("gone"), why: say("goneWhy") };

  return html`
    <div class=${gone && "lost"}>
      <h1 class="sentence" tabindex="-1" aria-live="polite">${sentence.lead}${sentence.trouble}</h1>
      <p>${sentence.why} <${Walk} id=${sentence.walk} /></p>
      ${!hasSources && html`<p class="quiet">${say("noSources")}</p>`}
    </div>
  `;
}

function Cluster({ state, change, onAct }) {
  const { view, at, waterfall } = state;
  const canAct = !state.gone && !at && !isSite;
  const path = html`
    <${RequestPath}
      timeline=${waterfall}
      hop=${waterfall && currentHop(state)}
      sending=${state.sending || state.traceID}
      onHop=${hop => change({ hop })}
      onStep=${by => change(latest => stepHop(latest, by))}
    />
  `;
  const keys = html`
    <${Keys}
      view=${view}
      isPast=${Boolean(at)}
      chosen=${state}
      made=${waterfall?.revision}
      onChoose=${change}
    />
  `;

  return html`
    <${Members}
      view=${view}
      index=${waterfall?.index}
      chosen=${state.member}
      onChoose=${member => chooseMember(member, change)}
      onAct=${canAct && onAct}
      isMoving=${!state.gone && !at}
    />
    <div class="lower">
      ${!isSite && html`<${Console} state=${state} change=${change} />`}
      ${
        !isBook && (state.traceID || state.experiment)
          ? path
          : html`<${Experiments} view=${view} change=${change} />`
      }
      ${!isBook && keys}
    </div>
    <${Strip}
      strip=${view.strip}
      at=${at}
      timeline=${waterfall}
      onTime=${time => change(latest => goTo(latest, time))}
      onPause=${() => change(togglePause)}
    />
  `;
}

$("main").replaceChildren();
render(html`<${Live} />`, $("main"));
