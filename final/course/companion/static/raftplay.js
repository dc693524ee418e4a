// This module draws the parts that only the playground has. The playground is the page on which the
// reader experiments with a simulated Raft cluster. Its own parts are buttons for the most common
// actions, a summary of the running cluster, and the wall: a line that the reader drags between the
// nodes to partition the network.
//
// Each export takes the props of Pane in pane.js. Among them, "run" holds the steps of the
// simulation, "step" is the number of the current one, and "on" holds the actions of player.js.

import { html, useLayoutEffect, useState } from "./vendor/preact-htm.js";
import { pathThrough, range } from "./draw.js";
import { pressedOnce } from "./live-guards.js";
import { scaleOf } from "./motion.js";
import { $, $$ } from "./page.js";
import { freshWrite } from "./raftmenu.js";
import { cutsAt, majorityOf, nameOf } from "./raftrun.js";
import { sidesOf } from "./walls.js";

// nodesAt returns the nodes at a step with their IDs, sorted by descending term.
function nodesAt(run, step) {
  const nodes = run.steps[step].nodes.map((node, i) => ({ ...node, id: i + 1 }));
  return nodes.sort((a, b) => b.term - a.term);
}

const isUp = node => node.role !== "down";
const isLeader = node => node.role === "leader";

// summary returns the sentence to show while the cluster is running, when the steps pass too
// quickly for their own sentences to be read. If the reader has just given a command, such as
// crashing a node, the sentence describes that command. Otherwise it says who leads.
export function summary({ run, step, say }) {
  const recentSteps = run.steps.slice(Math.max(0, step - 12), step + 1);
  const act = recentSteps.findLast(({ title }) => title); // A command gives its step a title.
  if (act) return act.sentence;

  const nodes = nodesAt(run, step);
  const needed = majorityOf(nodes.length);
  const majority = sidesOf(nodes.length, cutsAt(run, step))
    .map(side => nodes.filter(node => isUp(node) && side.includes(node.id - 1)))
    .find(side => side.length >= needed);
  if (!majority) return say("noMajority");

  // A node that has entered a later term rejects the leader, even if the leader does not know yet.
  const isObeyed = ({ term }) => majority.filter(node => node.term <= term).length >= needed;
  const leader = majority.filter(isLeader).find(isObeyed);
  if (leader) return say("leads", nameOf(leader.id), needed, nodes.length);

  const candidates = majority.filter(node => node.role.includes("candidate"));
  if (candidates.length === 0) return say("leaderless");
  return say("electing", candidates.map(node => nameOf(node.id)).join(", "));
}

// Actions draws the buttons above the picture. The buttons that write, crash and partition apply to
// the leader or, if there is none, to the running node with the highest term.
export function Actions({ run, step, place, playing, say, on }) {
  const nodes = nodesAt(run, step);
  const target = (nodes.find(isLeader) ?? nodes.find(isUp))?.id;
  const crashed = nodes.find(node => !isUp(node))?.id;
  const write = freshWrite(run);

  // The button "wall" partitions the network, and leaves the leader in the largest possible
  // minority.
  const minority = range(target - 1, Math.floor(nodes.length / 2)).map(i => (i % nodes.length) + 1);
  const partition = target && nodes.length > 1 && `partition ${minority.join(" ")}`;

  const naming = (key, id) => say(key, id ? nameOf(id) : "");
  const button = (id, text, command, look) => html`
    <button id=${id} class=${look} disabled=${!command} onclick=${() => on.act(command)}>
      ${text}
    </button>
  `;

  return html`
    <div class="actions" onkeydown=${pressedOnce.onkeydown}>
      ${button("write", say("propose", write), target && `propose ${target} ${write}`, "primary")}
      ${button("crash", naming("crashNode", target), target && `crash ${target}`, "harm")}
      ${button("restart", naming("restartNode", crashed), crashed && `restart ${crashed}`)}
      ${
        run.steps[step].cuts
          ? button("wall", say("noWall"), "heal")
          : button("wall", say("wall"), partition, "harm")
      }
      <button id="undo" disabled=${!place.do} onclick=${on.undo}>${say("undoLast")}</button>
      <button id="reset" onclick=${on.reset}>${say("reset")}</button>
      <span class="quiet">${say(playing ? "gestures" : "paused")}</span>
    </div>
  `;
}

export function Speed({ speed, say, on }) {
  return html`
    <label class="choices">
      <span class="broad">${say("speed")}</span>
      <select
        name="speed"
        aria-label=${say("speed")}
        value=${speed}
        onchange=${event => on.speed(Number(event.target.value))}
      >
        ${[0.25, 0.5, 1, 2, 4].map(value => html`<option value=${value}>${value}×</option>`)}
      </select>
    </label>
  `;
}

// partitionAlong returns the command that separates the nodes on the two sides of a line on the
// screen. It returns nothing if the line does not pass between the nodes, or is so short that it
// was probably drawn by accident.
function partitionAlong(from, to) {
  const minLength = 40;
  if (Math.hypot(to.x - from.x, to.y - from.y) < minLength) return undefined;

  const centers = $$(".stage > svg [data-node] > .anchor").map(e => e.getBoundingClientRect());
  const isBeyond = axis => centers.every(center => center[axis] < Math.min(from[axis], to[axis]));
  if (isBeyond("x") || isBeyond("y")) return undefined;

  const isLeft = ({ x, y }) => (to.x - from.x) * (y - from.y) < (to.y - from.y) * (x - from.x);
  const side = range(1, centers.length).filter(id => isLeft(centers[id - 1]));
  if (side.length === 0 || side.length === centers.length) return undefined;
  return `partition ${side.join(" ")}`;
}

// Gestures handles the pointer on the stage, the element that holds the picture. Dragging draws a
// wall. Pressing a message pauses the simulation, because the message would otherwise be gone
// before the click is complete.
export function Gestures({ on }) {
  const [wall, setWall] = useState(null);

  useLayoutEffect(() => {
    const stage = $(".stage");
    stage.onpointerdown = from => {
      if (from.button !== 0 || !from.isPrimary) return;
      if (from.target.closest("[data-message]")) on.hold(true);

      const gesture = new AbortController();
      const listen = (type, action) => addEventListener(type, action, { signal: gesture.signal });

      function finish(command) {
        gesture.abort();
        setWall(null);
        on.hold(false);
        if (command) on.act(command);
      }

      listen("pointermove", to => setWall([from, to]));
      listen("pointerup", to => finish(partitionAlong(from, to)));
      listen("pointercancel", () => finish());
    };
    return () => (stage.onpointerdown = null);
  }, []);

  if (!wall) return null;
  const zoom = scaleOf($("#pane"));
  return html`
    <svg class="dragged" aria-hidden="true">
      <path class="wall" d=${pathThrough(wall)} transform="scale(${1 / zoom})" />
    </svg>
  `;
}
