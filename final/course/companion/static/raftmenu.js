// This module draws the menu of things that the reader can do to a node or a message. Each choice
// is a command of the script language, which package scenario describes.

import { html, useLayoutEffect, useRef } from "./vendor/preact-htm.js";
import { range } from "./draw.js";
import { passFocus } from "./page.js";
import { nameOf, ringAt } from "./raftrun.js";

/**
 * An item has either a single command, or a choice of nodes with a command for each. A node's items
 * change while the clock runs, so each has a key, which keeps its button from becoming another's.
 *
 * @typedef {object} Item
 * @property {string} [key]
 * @property {string} text
 * @property {string} [command]
 * @property {{id: number, command: string}[]} [choices]
 */

// freshWrite returns a write such as "x=3", with a value that appears in no log of the run.
export function freshWrite(run) {
  const valueOf = entry => Number(entry.text?.slice("x=".length)) || 0;
  const highest = run.logs.flat().reduce((max, entry) => Math.max(max, valueOf(entry)), 0);
  return `x=${highest + 1}`;
}

// nodeItems returns the menu items for a node: the commands that apply to it at the given step.
function nodeItems({ id, role, writing }, run, step, say) {
  const { nodes, cuts } = run.steps[step];
  const others = range(1, nodes.length).filter(other => other !== id);

  const items = [];
  const add = (key, command, value) => items.push({ key, text: say(key, value), command });
  const addChoice = (key, commandFor) => {
    const choices = others.map(other => ({ id: other, command: commandFor(other) }));
    items.push({ key, text: say(key), choices });
  };

  if (role === "down") {
    add("restart", `restart ${id}`);
    if (cuts) add("heal", "heal");
    return items;
  }

  const write = freshWrite(run);
  add("propose", `propose ${id} ${write}`, write);
  add("read", `read ${id} x`);
  add("readLocal", `read ${id} x local`);
  if (role !== "leader") add("campaign", `campaign ${id}`);
  else if (others.length > 0) addChoice("transfer", to => `transfer ${id} ${to}`);
  add("compact", `compact ${id}`);
  if (writing) add("fast", `fast ${id}`);

  add("crash", `crash ${id}`);
  if (others.length > 0) add("isolate", `isolate ${id}`);
  if (others.length > 2) {
    addChoice("partition", partner => {
      const rest = others.filter(other => other !== partner);
      return `partition ${id} ${partner} | ${rest.join(" ")}`;
    });
  }
  if (cuts) add("heal", "heal");
  return items;
}

function messageItems(message, say) {
  return [
    { text: say("drop"), command: `drop seq=${message.key}` },
    { text: say("delay"), command: `delay seq=${message.key}` },
    { text: say("deliver"), command: `deliver seq=${message.key}` },
  ];
}

function NodeState({ node, run, say }) {
  const facts = {
    ownTerm: node.term,
    ownVote: node.vote && nameOf(node.vote),
    ownLast: run.logs[node.log].at(-1)?.index ?? node.snapshot,
    ownCommit: node.commit,
    ownState: run.texts[node.state],
  };
  const drawFact = ([key, value]) =>
    html`<dt>${say(key)}</dt>
      <dd>${value ?? "–"}</dd>`;
  return html`<dl>${Object.entries(facts).map(drawFact)}</dl>`;
}

// showNextTo opens a dialog to the right of a box, but keeps it inside the window.
function showNextTo(dialog, box) {
  const margin = 8;
  dialog.showModal();

  const { width, height } = dialog.getBoundingClientRect();
  const toCSS = position => Math.max(margin, position) + "px";
  dialog.style.left = toCSS(Math.min(box.right + margin, innerWidth - width - margin));
  dialog.style.top = toCSS(Math.min(box.top, innerHeight - height - margin));
}

const arrowDirections = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1 };

// Menu offers the commands for the node or the message that was pressed. It is a <dialog>, so the
// browser keeps the focus inside it, closes it on Escape, and then restores the focus.
export function Menu({ menu, run, step, say, on }) {
  // The clock may be running, so look up the node's current state.
  const node = menu.node && ringAt(run, step, "", false, say).nodes[menu.node.id - 1];
  const { message, box } = menu;

  const ref = useRef();
  useLayoutEffect(() => showNextTo(ref.current, box), []);
  useLayoutEffect(() => passFocus("body", ref.current)); // The focused item may have gone.

  function handleKey(event) {
    // A lecturer's remote control has no other keys, so these close the menu, and turn the slide.
    if (event.key.startsWith("Page")) ref.current.close();

    const direction = arrowDirections[event.key];
    if (!direction) return;
    const buttons = [...ref.current.querySelectorAll("button")];
    const next = Math.max(-1, buttons.indexOf(document.activeElement) + direction);
    buttons.at(next % buttons.length).focus();
  }

  function closeOnBackdrop(event) {
    if (event.target === ref.current) ref.current.close();
  }

  function drawButton(text, command, key) {
    const choose = () => {
      ref.current.close();
      on.act(command);
    };
    return html`<button key=${key} class="bare" data-act=${command} onclick=${choose}>
      ${text}
    </button>`;
  }

  function drawItem({ key, text, command, choices }) {
    if (!choices) return drawButton(text, command, key);
    return html`
      <div key=${key} role="group" aria-label=${text}>
        <span>${text}</span>
        ${choices.map(choice => drawButton(nameOf(choice.id), choice.command))}
      </div>
    `;
  }

  const { label } = node ?? message;
  const items = node ? nodeItems(node, run, step, say) : messageItems(message, say);
  return html`
    <dialog
      class="acts"
      ref=${ref}
      aria-label=${label}
      onclose=${() => on.menu(null)}
      onkeydown=${handleKey}
      onclick=${closeOnBackdrop}
    >
      <h3>${label}</h3>
      ${node && html`<${NodeState} ...${{ node, run, say }} />`} ${items.map(drawItem)}
    </dialog>
  `;
}
