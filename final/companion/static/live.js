// The live page: the running cluster, now or at a moment of the last minute. This module has the state; live-members.js,
// live-way.js, live-keys.js and live-strip.js draw one part each.

import { html, render, useEffect, useReducer } from "./vendor/preact-htm.js";
import { $, onKey } from "./page.js";
import { ask, poll, Refusal } from "./live-ask.js";
import { hasSources, say, Walk } from "./live-parts.js";
import { Members } from "./live-members.js";
import { Way } from "./live-way.js";
import { Keys } from "./live-keys.js";
import { Strip } from "./live-strip.js";
import { isSite } from "./server.js";

// The address holds these parts of the state. Each is null until the reader chooses.
const kept = {
  at: Number,       // the time that is shown instead of now
  way: Number,      // the request that is followed, by the time when it was sent
  hop: Number,      // of that request, which is explained
  revision: Number, // of the value that is explained
  key: String,      // of that value
  member: String,   // whose keys are shown, and whose buttons Enter leads to
};
const address = new URLSearchParams(location.search);
const beginning = {
  ...Object.fromEntries(Object.entries(kept).map(([name, type]) => [name, address.has(name) ? type(address.get(name)) : null])),
  ...isSite && { way: 1 }, // a recording has one
  view: null,      // the cluster, as the server told it last
  waterfall: null, // of the request that is followed
  gone: false,     // the server does not answer
  sending: false,
  problem: "",     // why something has failed, or cannot be shown
};
const addressOf = state => String(new URLSearchParams(Object.keys(kept).filter(name => state[name] || state[name] === 0).map(name => [name, state[name]])));

// A change is a part of the state, or a function from the state to such a part.
const changed = (state, change) => ({ ...state, ...(typeof change === "function" ? change(state) : change) });

// seen takes a new view. A moment that the server has forgotten stays on the screen, if it is there already.
const seen = view => state => {
  if (!view) return { gone: true };
  if (!state.at || view.strip.from <= state.at && state.at <= view.strip.to) return { view, gone: false };
  if (state.view && !state.gone) return { view: { ...state.view, strip: view.strip } };
  return { gone: false, at: null, problem: say("forgotten") };
};

const goTo = time => ({ view }) => view && { at: time >= view.strip.to ? null : Math.round(Math.max(time, view.strip.from + 1000)) };
const goBy = millis => state => state.view && goTo((state.at || state.view.at) + millis)(state);
const pause = ({ at, view }) => ({ at: at || !view ? null : view.at });
const refused = error => ({ sending: false, problem: error instanceof Refusal ? error.message : say("gone") });

// hopOf is the hop that was chosen, or else the one that decides.
const hopOf = ({ waterfall: { hops }, hop }) => hops[hop] ? hop : Math.max(0, hops.findIndex(h => h.step === "committed" || h.step === "confirmed"));
const stepHop = by => state => state.waterfall?.hops[hopOf(state) + by] && { hop: hopOf(state) + by };

function Live() {
  const [state, change] = useReducer(changed, beginning), { view, gone, at, way, waterfall } = state;
  useEffect(() => poll({ at, way }, view => change(seen(view))), [at, way]);
  useEffect(() => { // also when the server is back: it may have another cluster
    if (way && !gone) ask("way", { way }).then(response => response.json()).then(
      waterfall => change(state => state.way === way && { waterfall }),
      error => change(state => state.way === way && (error instanceof Refusal ? { problem: error.message, way: null, hop: null, waterfall: null } : { gone: true })));
  }, [way, gone]);
  useEffect(() => { // a little later: browsers limit how often it may change
    const timer = setTimeout(() => history.replaceState(null, "", location.pathname + addressOf(state).replace(/^./, "?$&")), 80);
    return () => clearTimeout(timer);
  }, [addressOf(state)]);
  useEffect(() => {
    const keys = { " ": pause, End: { at: null }, Home: goTo(0), ArrowLeft: goBy(-250), ArrowRight: goBy(250), j: stepHop(1), k: stepHop(-1),
      Escape: { member: null, key: null, revision: null, problem: "" } };
    for (const [key, what] of Object.entries(keys)) onKey(key, () => change(what));
    for (let n = 1; n <= 9; n++) onKey(String(n), () => choose("m" + n));
    onKey("Enter", () => $("[data-member][aria-current] button")?.focus());
  }, []);

  function choose(member) {
    const row = $(`[data-member=${member}]`);
    row?.focus();
    if (row) change({ member });
  }
  function act(member, action) {
    $(`[data-member=${member}]`).focus(); // Start turns into Kill, which the next Space must not press
    ask(`${member}/${action}`, {}, { method: "POST" }).then(() => ({ problem: "" }), refused).then(change);
  }
  function send(event) {
    event.preventDefault();
    if (state.sending) return;
    change({ sending: true, problem: "", at: null, way: null, hop: null, waterfall: null, key: null, revision: null });
    ask("follow", {}, { method: "POST", body: $("input", event.target).value }).then(response => response.json())
      .then(way => ({ way, sending: false }), refused).then(change);
  }

  // The field takes one letter more than the server does, so a request that it has cut short is refused.
  return html`
    <header>
      <${Sentence} ...${state} />
      ${isSite ? html`<p class="quiet">${say("recorded")}</p>` : html`<form onsubmit=${send}>
        <input aria-label=${say("request")} title=${say("request")} defaultValue="put /config/color red" maxlength="1001" required spellcheck=${false} autocomplete="off" autocapitalize="off" />
        <button disabled=${gone}>${say("send")}</button>
      </form>`}
      ${state.problem && html`<p class="fault" role="alert">${state.problem}</p>`}
    </header>
    ${view && html`
      <${Members} view=${view} index=${waterfall?.index} chosen=${state.member} onChoose=${choose} onAct=${!gone && !at && !isSite && act} />
      <div class="lower">
        <${Way} way=${waterfall} hop=${waterfall && hopOf(state)} sending=${state.sending || way} onHop=${hop => change({ hop })} onStep=${by => change(stepHop(by))} />
        <${Keys} view=${view} isPast=${!!at} chosen=${state} made=${waterfall?.revision} onChoose=${change} />
      </div>
      <${Strip} strip=${view.strip} at=${at} way=${waterfall} onTime=${time => change(goTo(time))} onPause=${() => change(pause)} />`}`;
}

function Sentence({ view, gone }) {
  const sentence = gone ? { lead: say("gone"), why: say("goneWhy") } : view?.sentence ?? { lead: say("title") };
  return html`<div class=${gone && "lost"}>
    <h1 class="sentence" aria-live="polite">${sentence.lead}${sentence.trouble}</h1>
    <p>${sentence.why} <${Walk} id=${sentence.walk} /></p>
    ${!hasSources && html`<p class="quiet">${say("noSources")}</p>`}
  </div>`;
}

$("main").replaceChildren();
render(html`<${Live} />`, $("main"));
