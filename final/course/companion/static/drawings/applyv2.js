// This drawing shows log entries changing the v2 tree. A key that expires also has a time line. Its
// clock advances only when a log entry carries a later time.
//
// The lesson's text can highlight a part of the drawing by naming it in a "mark". The marks are the
// path of a key, "expiry", "now", "revision", and those of requests.js.

import { html } from "../vendor/preact-htm.js";
import { ascending, unique } from "../draw.js";
import { thing } from "../motion.js";
import { Box, Exchange, Label, Log, Store } from "../requests.js";
import { boxAt, entriesOf, layoutLog, layoutStage, topOf, turns } from "../requests.js";

/**
 * A RequestState and a LogState, plus the following, plus the value of each key under its path. See
 * ch07-server/demo/apply_picture.go. Times are in Unix milliseconds.
 *
 * @typedef {object} AppliedV2
 * @property {number} revision The revision of the v3 store.
 * @property {number} now The time in the current entry, or 0 if it has none.
 * @property {{path: string, millis: number}} [expiry]
 */

const pathsIn = state => Object.keys(state).filter(name => name.startsWith("/"));

/** @param {import("../requests.js").RequestProps<AppliedV2 & import("../requests.js").LogState>} props */
export function Drawing(props) {
  const { state, past, step } = props;
  const view = layout(props);
  const current = view.boxes.find(box => box.step === step);

  return html`
    <${Exchange} ...${{ state, view }} to=${current && topOf(current)} />
    <${Log} boxes=${view.boxes} ...${{ current, view }} />
    <${Node} node=${view.root} ...${{ past, view }} />
    <${Clock} ...${{ past, view }} />
    ${
      view.wide &&
      html`<${Store}
        x=${view.right - 50}
        y=${view.y(0.42)}
        revision=${state.revision}
        view=${view}
      />`
    }
  `;
}

// layout gives a row to every key that ever exists, so that no key changes its place.
function layout(props) {
  const { state, states } = props;
  const stage = layoutStage(props, "entry");
  const paths = unique(states.flatMap(pathsIn));
  const topDirectory = path => path.split("/")[1];
  paths.sort(ascending(topDirectory));

  const firstRow = stage.wide ? 0.35 : 0.39;
  const lastRow = stage.wide ? 0.87 : 0.82;
  const rowY = path =>
    stage.y(firstRow + ((lastRow - firstRow) * paths.indexOf(path)) / (paths.length - 1));
  const columns = stage.wide ? [0.05, 0.2, 0.4, 0.62] : [0.03, 0.15, 0.41, 0.8];

  function nodeAt(path, depth) {
    const leaves = paths.filter(leaf => (leaf + "/").startsWith(path + "/"));
    const below = new Set(leaves.map(leaf => leaf.split("/", depth + 2).join("/")));
    below.delete(path);

    const children = [...below].map(child => nodeAt(child, depth + 1));
    const y = (rowY(leaves[0]) + rowY(leaves.at(-1))) / 2;
    return { path, leaves, children, depth, x: stage.x(columns[depth]), y };
  }

  const boxes = layoutLog(entriesOf(states), state.index, stage.y(0.02) + 30, stage);
  return { ...stage, boxes, rowY, root: nodeAt("", 0) };
}

// Node draws a key, or a directory with everything in it. A key that has been removed is hatched.
function Node({ node, past, view }) {
  const { path, x, y } = node;
  const state = past.at(-1);
  const name = path
    .split("/")
    .at(-1)
    .replace(/^0{4,}/, "00…0");

  if (node.children.length === 0) {
    const text = state[path] ? `${name} = ${state[path]}` : view.say("removed", name);
    const look = state[path] ? "memory t0" : "gone";
    const motion = state[path] && thing(text, { from: `entry ${state.index}`, turn: turns.effect });
    return html`<${Box}
      ...${boxAt(x, y, text)}
      height=${view.wide ? 34 : 22}
      glow=${view.glow(path)}
      ...${{ look, motion }}
    />`;
  }

  const hasExisted = leaf => past.some(earlier => earlier[leaf]);
  const children = node.children.filter(
    child => child.depth === 1 || child.leaves.some(hasExisted),
  );
  const branches = children.map(
    child =>
      `M${x} ${y}Q${x} ${child.y} ${child.x - 30} ${child.y}h${child.children.length ? 30 : 0}`,
  );

  return html`
    <path class="thin" d=${branches.join("")} />
    ${children.map(child => html`<${Node} node=${child} ...${{ past, view }} />`)}
    <${Box} ...${boxAt(x, y, path || (view.wide ? view.say("tree") : "/"))} />
  `;
}

// Clock draws the last ten seconds before a key expires, filled up to the latest time in the log.
function Clock({ past, view }) {
  const expiry = past.find(state => state.expiry)?.expiry;
  if (!expiry) return null;

  const spanMillis = 10_000;
  const now = past.findLast(state => state.now)?.now;
  const share = now ? 1 - (expiry.millis - now) / spanMillis : 0;
  const x = view.x(0.54);
  const y = view.rowY(expiry.path);
  const width = view.right - x;

  const timeOf = millis => new Date(millis).toISOString().slice(11, 19);
  const end = { x: view.right - 92, y: y + 20, text: view.say("expires", timeOf(expiry.millis)) };
  const nowX = Math.min(x + share * width, end.x);
  const moves = name => thing(name, { from: `entry ${past.at(-1).index}`, turn: turns.effect });

  return html`
    <rect class="record" x=${x} y=${y - 6} width=${width} height="12" />
    <rect
      x=${x}
      y=${y - 6}
      width=${share * width + 1}
      height="12"
      ...${thing("elapsed", { turn: turns.effect })}
    />
    <path class="commit" d="M${view.right} ${y - 9}v18" />
    <${Label} ...${end} glow=${view.glow("expiry")} />
    ${
      view.wide &&
      now &&
      html`
        <g ...${moves(`time ${now}`)}>
          <${Label}
            x=${nowX}
            y=${y - 22}
            text=${view.say("clock", timeOf(now))}
            look="strong"
            glow=${view.glow("now")}
          />
        </g>
      `
    }
  `;
}
