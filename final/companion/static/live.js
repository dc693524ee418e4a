// This module runs the live page, which shows the running cluster either now or at some moment in
// the last minute. It owns the state. The parts of the page are drawn by live-members.js,
// live-way.js, live-keys.js and live-strip.js. All times are in milliseconds since 1970.

import { html, render, useEffect, useReducer } from "./vendor/preact-htm.js";
import { $, onKey } from "./page.js";
import { ask, poll, Refusal } from "./live-ask.js";
import { hasSources, say, Walk } from "./live-parts.js";
import { Members } from "./live-members.js";
import { Way } from "./live-way.js";
import { Keys } from "./live-keys.js";
import { Strip } from "./live-strip.js";
import { isSite } from "./server.js";

// ---------- The state ----------

// choiceTypes lists the parts of the state that are kept in the URL, with the function that parses
// each. A part is null until the reader chooses something.
const choiceTypes = {
  at: Number, // The moment to show instead of the present.
  way: Number, // The request to follow, identified by the time at which it was sent.
  hop: Number, // The hop of that request to explain.
  revision: Number, // The revision of the value to explain.
  key: String, // The key of that value.
  member: String, // The member whose keys are shown, and whose buttons Enter moves to.
};

function initialState() {
  const state = {
    view: null, // The latest view of the cluster. See view in final/cmd/cluster/web.go.
    waterfall: null, // The timeline of the request that is being followed.
    gone: false, // Whether the server has stopped responding.
    sending: false,
    problem: "", // Why something failed or cannot be shown.
  };

  const query = new URLSearchParams(location.search);
  for (const [name, parse] of Object.entries(choiceTypes)) {
    state[name] = query.has(name) ? parse(query.get(name)) : null;
  }
  if (isSite) state.way = 1; // The recording on a static site has exactly one request.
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

// receiveView takes the result of a poll.
function receiveView(state, view) {
  if (!view) return { gone: true };

  const isRemembered = view.strip.from <= state.at && state.at <= view.strip.to;
  if (!state.at || isRemembered) return { view, gone: false };

  // The server has forgotten the chosen moment. Keep showing it if it is already on the screen.
  if (state.view && !state.gone) return { view: { ...state.view, strip: view.strip } };
  return { gone: false, at: null, problem: say("forgotten") };
}

// goTo shows the cluster at a time. The right end of the strip means the present.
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

function requestFailed(error) {
  return { sending: false, problem: error instanceof Refusal ? error.message : say("gone") };
}

// currentHop returns the hop that the reader chose, or else the one that decides the request.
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

// loadWaterfall fetches the timeline of a request.
async function loadWaterfall(way, change) {
  let result;
  try {
    const response = await ask("way", { way });
    result = { waterfall: await response.json() };
  } catch (error) {
    result =
      error instanceof Refusal
        ? { problem: error.message, way: null, hop: null, waterfall: null }
        : { gone: true };
  }
  // Discard the result if the reader has moved on to another request in the meantime.
  change(state => (state.way === way ? result : {}));
}

// sendRequest sends what the reader has typed to the cluster, and follows it.
async function sendRequest(text, change) {
  change({
    sending: true,
    problem: "",
    at: null,
    way: null,
    hop: null,
    waterfall: null,
    key: null,
    revision: null,
  });
  try {
    const response = await ask("console", {}, { method: "POST", body: text });
    change({ way: (await response.json()).way, sending: false });
  } catch (error) {
    change(requestFailed(error));
  }
}

// actOnMember performs an action such as "kill" or "heal".
async function actOnMember(member, action, change) {
  // Move the focus off the button. Start turns into Kill, which the next Space must not press.
  $(`[data-member=${member}]`).focus();
  try {
    await ask(`${member}/${action}`, {}, { method: "POST" });
    change({ problem: "" });
  } catch (error) {
    change(requestFailed(error));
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
  onKey("Enter", () => $("[data-member][aria-current] button")?.focus());
}

// ---------- The page ----------

function Live() {
  const [state, change] = useReducer(applyChange, undefined, initialState);
  const { view, gone, at, way, problem } = state;
  const search = searchOf(state);

  useEffect(() => {
    const stopPolling = poll({ at, way }, polled => change(latest => receiveView(latest, polled)));
    return stopPolling;
  }, [at, way]);

  // Load the timeline again when the server comes back, because it may have a different cluster.
  useEffect(() => {
    if (way && !gone) loadWaterfall(way, change);
  }, [way, gone]);

  // Wait for a pause in the changes, because browsers limit how often a page may change its URL.
  useEffect(() => {
    const timer = setTimeout(() => history.replaceState(null, "", location.pathname + search), 80);
    return () => clearTimeout(timer);
  }, [search]);

  useEffect(() => bindKeys(change), []);

  return html`
    <header>
      <${Sentence} view=${view} gone=${gone} />
      ${isSite
        ? html`<p class="quiet">${say("recorded")}</p>`
        : html`<${RequestForm} state=${state} change=${change} />`}
      ${problem && html`<p class="fault" role="alert">${problem}</p>`}
    </header>
    ${view && html`<${Cluster} state=${state} change=${change} />`}
  `;
}

function Sentence({ view, gone }) {
  let sentence = view?.sentence ?? { lead: say("title") };
  if (gone) sentence = { lead: say("gone"), why: say("goneWhy") };

  return html`
    <div class=${gone && "lost"}>
      <h1 class="sentence" aria-live="polite">${sentence.lead}${sentence.trouble}</h1>
      <p>${sentence.why} <${Walk} id=${sentence.walk} /></p>
      ${!hasSources && html`<p class="quiet">${say("noSources")}</p>`}
    </div>
  `;
}

function RequestForm({ state, change }) {
  function submit(event) {
    event.preventDefault();
    if (!state.sending) sendRequest($("input", event.target).value, change);
  }

  // The field accepts one character more than the server does. If the browser truncates a long
  // request, the server therefore refuses it instead of running part of it.
  return html`
    <form onsubmit=${submit}>
      <input
        aria-label=${say("request")}
        title=${say("request")}
        defaultValue="put /config/color red"
        maxlength="1001"
        required
        spellcheck=${false}
        autocomplete="off"
        autocapitalize="off"
      />
      <button disabled=${state.gone}>${say("send")}</button>
    </form>
  `;
}

function Cluster({ state, change }) {
  const { view, at, waterfall } = state;
  const canAct = !state.gone && !at && !isSite;

  return html`
    <${Members}
      view=${view}
      index=${waterfall?.index}
      chosen=${state.member}
      onChoose=${member => chooseMember(member, change)}
      onAct=${canAct && ((member, action) => actOnMember(member, action, change))}
    />
    <div class="lower">
      <${Way}
        way=${waterfall}
        hop=${waterfall && currentHop(state)}
        sending=${state.sending || state.way}
        onHop=${hop => change({ hop })}
        onStep=${by => change(latest => stepHop(latest, by))}
      />
      <${Keys}
        view=${view}
        isPast=${Boolean(at)}
        chosen=${state}
        made=${waterfall?.revision}
        onChoose=${change}
      />
    </div>
    <${Strip}
      strip=${view.strip}
      at=${at}
      way=${waterfall}
      onTime=${time => change(latest => goTo(latest, time))}
      onPause=${() => change(togglePause)}
    />
  `;
}

$("main").replaceChildren();
render(html`<${Live} />`, $("main"));
