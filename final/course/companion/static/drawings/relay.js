// This drawing follows one HTTP request through three members, with time running to the right. Each
// member has a horizontal lane that shows its own value of the key x. Each kind of Raft message has
// a column of arrows between the lanes. The data comes from the type exchange in
// ch03-etcdraft/demo/http_picture.go.
//
// A lesson can highlight a member by naming it in a mark, such as "S2". Without a mark, the
// response is highlighted.

import { html } from "../vendor/preact-htm.js";
import { Arrow, Cross, Part, classes, vertical } from "../draw.js";
import { thing } from "../motion.js";
import { Box, boxAt } from "../requests.js";

/**
 * @typedef {object} Exchange
 * @property {number} asked The ID of the member that got the request.
 * @property {string} request
 * @property {string} response
 * @property {boolean} wrong Whether the response is wrong.
 * @property {number} lead
 * @property {number} cutOff The ID of the member that is cut off, or 0.
 * @property {number[]} applied The applied index of each member.
 * @property {Object<number, string>} writes The values of x, by the index of their entry.
 * @property {Object<string, Object<string, boolean>>} messages The routes of each kind of message.
 */

// The lanes are in this order. The leader, S1, is in the middle, so that its messages do not cross
// another lane.
const members = ["S3", "S1", "S2"];

// Each kind of message that was sent gets a column, in this order. The kind "commit" is a MsgApp
// without entries, which announces the commit index.
const writeKinds = ["MsgProp", "MsgApp", "MsgAppResp", "commit"];
const readKinds = ["MsgReadIndex", "MsgHeartbeat", "MsgHeartbeatResp", "MsgReadIndexResp"];

/** @param {import("../pane.js").DrawingProps<Exchange>} props */
export function Drawing({ state, step, width, height, mark, say }) {
  const view = layout(state, width, height);
  /** @param {import("../motion.js").Direction} grows */
  const moves = (name, turn, grows = "right") => thing(`${step} ${name}`, { grows, turn });
  const shared = { state, view, moves, mark, say };

  return html`
    <g data-backdrop=${step}>
      ${members.map(name => html`<${Lane} name=${name} ...${shared} />`)}
      ${view.kinds.map((kind, column) => html`<${Messages} ...${{ kind, column }} ...${shared} />`)}
      <${Client} ...${shared} />
    </g>
  `;
}

function layout(state, width, height) {
  const wide = width >= 600;
  const left = wide ? 76 : 24;
  const start = left + (wide ? 30 : 14);
  const pitch = (width - start - (wide ? 150 : 56)) / writeKinds.length;
  const top = wide ? 92 : 62;
  const gap = (height - top - (wide ? 66 : 36)) / 2;

  return {
    ...{ wide, width, height, left, pitch, gap },
    kinds: [...writeKinds, ...readKinds].filter(kind => state.messages[kind]),
    halfLane: wide ? 15 : 11,
    x: column => start + column * pitch,
    y: name => top + members.indexOf(name) * gap,
  };
}

// Lane draws a member's value of x. If the member applies the request's entry, the lane shows the
// old value up to that moment, and the new value after it.
function Lane({ name, state, view, moves, mark, say }) {
  const { wide, left, width, halfLane } = view;
  const id = Number(name.slice(1));
  const y = view.y(name);
  const applied = state.applied[id - 1];
  const isCutOff = id === state.cutOff;
  const leads = id === state.lead;
  const applies = state.messages.commit && !isCutOff;
  const column = view.kinds.indexOf("commit") + (leads ? 0 : 1);
  const glow = isCutOff && state.wrong ? "harmed" : mark === name && "marked";

  function drawValue(index, from, to, props) {
    const write = Object.keys(state.writes).findLast(written => written <= index);
    const value = write ? `x=${state.writes[write]}` : "x=∅";
    const text = wide ? `${value} · applied ${index}` : value;
    const isLatest = write && write === Object.keys(state.writes).at(-1);
    const box = { x: (from + to) / 2, y, width: to - from, height: 2 * halfLane, text };
    return html`<${Box} ...${box} look=${isLatest ? "disk t2" : "value"} ...${props} />`;
  }

  const note = isCutOff ? say("cut") : leads && "Leader";
  return html`
    <${Part} y=${y + 5} name=${name} note=${wide && note} />
    ${applies && drawValue(applied - 1, left, view.x(column))}
    ${drawValue(applied, applies ? view.x(column) : left, width - 6, {
      glow,
      motion: applies && moves(name, column),
    })}
    ${isCutOff && html`<path class="wall low" d="M${left} ${y + view.gap / 2}H${width}" />`}
  `;
}

// Messages draws the arrows of one column. Those to or from a member that is cut off end halfway.
function Messages({ kind, column, state, view, moves, say }) {
  const middle = view.x(column + 0.5);

  function drawRoute(route) {
    const [fromY, toY] = route.split(" ").map(view.y);
    const edge = Math.sign(toY - fromY) * view.halfLane;
    const isLost = route.includes(`S${state.cutOff}`);
    const start = { x: view.x(column) + 4, y: fromY + edge };
    const end = isLost
      ? { x: middle, y: (fromY + toY) / 2 }
      : { x: view.x(column + 1) - 4, y: toY - edge };
    return html`
      <${Arrow} points=${[start, end]} look="t2" reply=${kind.endsWith("Resp")} />
      ${isLost && html`<${Cross} ...${end} r=${7} />`}
    `;
  }

  const labelY = view.height - (view.wide ? 24 : 4);
  return html`
    <g ...${moves(kind, column)}>
      ${Object.keys(state.messages[kind]).map(drawRoute)}
      <text x=${middle} y=${labelY} class="mid strong">${say(kind, state.applied[0])}</text>
      ${
        view.wide &&
        html`<text x=${middle} y=${labelY + 18} class="mid axis"
          >${kind === "commit" ? "MsgApp" : kind}</text
        >`
      }
    </g>
  `;
}

function Client({ state, view, moves, mark, say }) {
  const { wide, width, left, kinds } = view;
  const request = boxAt(0, 20, state.request.trim());
  const response = boxAt(0, 20, state.response);
  const laneY = view.y(`S${state.asked}`) - view.halfLane;
  const wayAt = x => vertical(x, 38, laneY);

  // A response that needed no messages follows its request as closely as the labels allow.
  const isLocal = kinds.length === 0;
  const responseRight = isLocal ? left + request.width + response.width + 14 : width - 6;
  const glow = state.wrong ? "harmed" : !mark && "marked";

  return html`
    ${wide && html`<${Part} y=${25} name=${say("client")} />`}
    <${Box} ...${request} x=${left + request.width / 2} />
    <${Arrow} points=${wayAt(left + 10)} ...${moves("request", -1, "down")} />
    <g ...${moves("response", kinds.length + 1, "up")}>
      <${Arrow}
        points=${wayAt(isLocal ? responseRight - response.width + 8 : responseRight - 5).reverse()}
        reply
      />
      <${Box} ...${response} x=${responseRight - response.width / 2} glow=${glow} />
    </g>
    ${
      isLocal &&
      html`<text
        x=${left}
        y=${view.height - (wide ? 24 : 4)}
        class=${classes("strong", state.wrong && "bad")}
        >${say("alone")}</text
      >`
    }
  `;
}
