// This module is the console of the live page, which shows the running cluster either now or at a
// past moment. The console sends each line to the cluster as it was typed; the parser is in
// final/cmd/cluster/request.go.
//
// The function "change" updates the page's state. Its argument, also called a change, is either an
// object with the fields to replace, or a function that computes that object from the current
// state.

import { html, useLayoutEffect, useRef } from "./vendor/preact-htm.js";
import { clamp } from "./draw.js";
import { ask, Refusal } from "./live-ask.js";
import { leaveToInputMethod } from "./live-guards.js";
import { messageOf, say } from "./live-parts.js";
import { passFocus } from "./page.js";

/**
 * @typedef {object} Line An item of the scrollback.
 * @property {"typed"|"output"|"event"|"error"} kind
 * @property {string} text
 * @property {string} [member] The member that was asked, or that responded.
 * @property {number} [revision]
 */

const maxLines = 300;
const examples = [
  "put /config/color red",
  "get /config/ --prefix",
  "get /config/color --consistency=s",
  "watch /config/ --prefix",
  "del /config/color",
  "lease grant 60",
  "help",
];

// ---------- Running a command ----------

// noRequest is a change that makes the page show the present again, and deselects the request and
// the stored value that the reader was examining.
export const noRequest = {
  at: null,
  traceID: null,
  hop: null,
  waterfall: null,
  key: null,
  revision: null,
};

// printed returns a change that adds a line to the console's scrollback.
function printed(line) {
  return ({ lines }) => {
    const id = (lines.at(-1)?.id ?? 0) + 1;
    return { lines: [...lines, { ...line, id }].slice(-maxLines) };
  };
}

// repliesOf yields each line of JSON in a response as soon as it has arrived.
async function* repliesOf(response) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let incomplete = "";
  for (;;) {
    const { value, done } = await reader.read();
    if (done) return;

    const lines = (incomplete + value).split("\n");
    incomplete = lines.pop();
    yield* lines.map(line => JSON.parse(line));
  }
}

// runCommand sends a command to a member, or to the leader if member is null. It prints the result,
// and makes the page show the request's path through the cluster. It returns the command's output,
// or null if the command has failed.
export async function runCommand(text, member, change) {
  change({ sending: true, problem: "", at: null });
  change(printed({ kind: "typed", text, member }));

  const connection = new AbortController();
  const options = { method: "POST", body: text, signal: connection.signal };
  try {
    const replies = repliesOf(await ask("console", { member: member ?? "" }, options));
    const { value: reply } = await replies.next();
    change(printed({ ...reply, kind: "output", text: reply.output || say("notFound") }));
    change({ ...noRequest, traceID: reply.traceID, sending: false });

    if (reply.watching) printEvents(replies, { text, stop: () => connection.abort() }, change);
    return reply.output;
  } catch (error) {
    change(printed({ kind: "error", text: messageOf(error) }));
    change({ ...noRequest, sending: false });
    return null;
  }
}

// printEvents prints the events of a watch as they arrive. Until the watch ends, it appears in the
// console's list of running watches.
async function printEvents(replies, watch, change) {
  change(({ watches }) => ({ watches: [...watches, watch] }));

  // A browser may keep the connections of a page that the reader has left.
  addEventListener("pagehide", watch.stop);
  try {
    for await (const reply of replies) {
      if (reply.error) throw new Refusal(reply.error);
      change(printed({ ...reply, kind: "event", text: reply.output }));
    }
  } catch (error) {
    if (error.name !== "AbortError") change(printed({ kind: "error", text: messageOf(error) }));
  }
  removeEventListener("pagehide", watch.stop);

  change(({ watches }) => ({ watches: watches.filter(other => other !== watch) }));
}

// ---------- Drawing ----------

export function Console({ state, change }) {
  const { lines, watches } = state;
  const scrollback = useRef();
  const input = useRef();

  useLayoutEffect(() => {
    if (lines.length > 0) scrollback.current.scrollTop = scrollback.current.scrollHeight;
  }, [lines, watches]);

  function fillIn(text) {
    input.current.value = text;
    input.current.focus();
  }

  return html`
    <section class="console" aria-label=${say("console")}>
      <div role="log" tabindex="0" ref=${scrollback}>
        <p>${say("welcome")}</p>
        ${examples.map(text => html`<button onclick=${() => fillIn(text)}>${text}</button>`)}
        ${lines.map(line => html`<${Line} key=${line.id} ...${line} />`)}
      </div>
      ${watches.map(watch => html`<${Watch} ...${watch} />`)}
      <${Prompt} ...${{ input, state, change }} />
    </section>
  `;
}

function Line({ kind, text, member, revision }) {
  return html`
    <div data-line=${kind}>
      ${revision > 0 && html`<small>${member}, revision ${revision}</small>`}
      <samp>${kind === "typed" && `${member ?? ""}> `}${text}</samp>
    </div>
  `;
}

function Watch({ text, stop }) {
  return html`
    <p class="watching"><code>${text}</code><button onclick=${stop}>${say("unwatch")}</button></p>
  `;
}

// Prompt is the line in which the reader chooses a member and types a command.
function Prompt({ input, state, change }) {
  const { view, lines, member, sending, gone } = state;

  // The arrow keys move through the earlier commands. Position 0 is the line that was being typed.
  const recall = useRef({ position: 0, draft: "" }).current;

  // Send is disabled while a command runs. After a tap, the focus does not move, because a phone
  // would cover the response with its keyboard.
  useLayoutEffect(() => passFocus(".console :disabled:focus-visible", input.current));

  function browseHistory(event) {
    const step = { ArrowUp: 1, ArrowDown: -1 }[event.key];
    if (!step || event.isComposing) return;
    event.preventDefault();

    if (recall.position === 0) recall.draft = input.current.value;
    const typed = lines.filter(line => line.kind === "typed").map(line => line.text);
    const history = [recall.draft, ...typed.reverse()];
    recall.position = clamp(recall.position + step, 0, typed.length);
    input.current.value = history[recall.position];
  }

  function submit(event) {
    event.preventDefault();
    if (sending || !input.current.value.trim()) return;
    runCommand(input.current.value, member, change);
    input.current.value = "";
    recall.position = 0;
  }

  return html`
    <form onsubmit=${submit} onKeyDownCapture=${leaveToInputMethod} aria-busy=${sending}>
      <select
        aria-label=${say("target")}
        title=${say("target")}
        onchange=${event => change({ member: event.target.value || null })}
      >
        <option value="" selected=${!member}>${say("leader")}</option>
        ${view.members.map(
          ({ name }) => html`<option value=${name} selected=${name === member}>${name}</option>`,
        )}
      </select>
      <input
        ref=${input}
        aria-label=${say("command")}
        placeholder=${say(sending ? "sending" : "command")}
        defaultValue=${examples[0]}
        onkeydown=${browseHistory}
        spellcheck=${false}
        autocomplete="off"
        autocapitalize="off"
      />
      <button class="primary" disabled=${gone || sending}>${say("send")}</button>
    </form>
  `;
}
