// This drawing shows a request passing through two auth checks, which are drawn as gates: whether
// its auth revision is still current, and whether its user has permission. The request's header
// travels along a track until a gate stops it. Below each gate is the part of the auth store that
// it consults.
//
// A mark names what to highlight: the gate "current" or "permitted", or one of the parts that
// requests.js draws, such as "result".

import { html } from "../vendor/preact-htm.js";
import { Arrow, Cross, horizontal, hue } from "../draw.js";
import { thing } from "../motion.js";
import { Box, Exchange, Glow, Label, Link, Log, Progress, Store } from "../requests.js";
import {
  sidePoint,
  bottomOf,
  boxAt,
  entriesOf,
  layoutLog,
  layoutStage,
  topOf,
  turns,
} from "../requests.js";

/**
 * A RequestState and a LogState, plus the following. See ch07-server/demo/auth_picture.go.
 *
 * @typedef {object} Checks
 * @property {{username: string, auth_revision: number}} [header] Missing in a crash and a replay.
 * @property {string[]} refusals The result that each gate gives to a request that it stops.
 * @property {number} authRevision
 * @property {boolean} hasRole Whether the user has the role.
 * @property {string} permission What the role permits.
 * @property {string} [lacks] What the request needs beyond that.
 * @property {number} consistent The consistent index.
 * @property {number} revision The revision of the v3 store.
 */

const gateNames = ["current", "permitted"];

/** @param {import("../requests.js").RequestProps<Checks & import("../requests.js").LogState>} props */
export function Drawing(props) {
  const { state, states, step } = props;
  const view = layout(props);
  const isRecovery = step > 0 && !state.header;
  const current = view.boxes.find(box =>
    isRecovery ? box.index === state.index : box.step === step,
  );

  // A request that is refused before it is proposed goes around the log.
  const aroundLog = {
    to: sidePoint(view.left, view.trackY),
    from: sidePoint(view.gateXs[1] + 5, view.trackY - 46),
  };
  const route = current ? { to: topOf(current) } : aroundLog;

  return html`
    <${Exchange} ...${{ state, view }} ...${route} />
    ${(view.wide || isRecovery) && html`<${Log} boxes=${view.boxes} ...${{ current, view }} />`}
    <g data-backdrop=${String(isRecovery)}
      >${
        isRecovery
          ? html`<${Recovery} before=${states[step - 1]} ...${{ state, current, view }} />`
          : html`<${Track} ...${{ state, current, view }} />`
      }</g
    >
    <${Accounts} ...${{ state, view }} />
  `;
}

function layout(props) {
  const { state, states } = props;
  const stage = layoutStage(props, "entry");
  const gateXs = (stage.wide ? [0.25, 0.58] : [0.31, 0.68]).map(stage.x);
  const accountsY = stage.y(stage.wide ? 0.88 : 0.86);

  return {
    ...stage,
    ...{ gateXs, accountsY },
    boxes: layoutLog(entriesOf(states), state.index, stage.y(0.02) + (stage.wide ? 32 : 18), stage),
    trackY: stage.y(stage.wide ? 0.54 : 0.35),
    gateHalfHeight: stage.wide ? 46 : 34,
    revisionBox: boxAt(
      stage.wide ? gateXs[0] : 62,
      accountsY,
      `auth revision\n${state.authRevision}`,
    ),
  };
}

function Track({ state, current, view }) {
  const { trackY: y, gateXs, wide } = view;
  const stoppedAt = state.refusals.indexOf(state.result);
  const end = view.right - (wide ? 92 : 0);
  const isForStore = state.header?.username !== "root";

  // The path leads from the entry, if there is one, to the start of the track, and then along it.
  const turnY = view.boxes[0].y + 42;
  const fromLog =
    current && wide
      ? [bottomOf(current), { x: current.x, y: turnY }, { x: view.left, y: turnY }]
      : [];
  const from = [...fromLog, { x: view.left, y }];

  function drawHeader({ username, auth_revision }) {
    const box = boxAt(0, y, `${username}\n${wide ? "auth " : ""}revision ${auth_revision}`);
    box.x = (gateXs[stoppedAt] ?? end - 6) - box.width / 2 - 12;
    const motion = thing(`header ${view.step}`, { from, turn: turns.effect, fleeting: true });
    return html`<${Box} ...${box} look="disk ${hue(current?.term)}" motion=${motion} />`;
  }

  return html`
    <path class="ahead" d="M${view.left} ${y}H${end}" />
    ${gateNames.map(
      (name, i) =>
        html`<${Gate} x=${gateXs[i]} isClosed=${i === stoppedAt} ...${{ name, view }} />`,
    )}
    ${
      state.header &&
      html`
        <${Arrow}
          points=${[...from, { x: gateXs[stoppedAt] ?? end, y }]}
          ...${thing(`way ${view.step}`, { fleeting: true })}
        />
        ${drawHeader(state.header)}
      `
    }
    ${
      wide &&
      isForStore &&
      html`<${Store} x=${view.right - 46} y=${y} revision=${state.revision} view=${view} />`
    }
  `;
}

// Gate draws two doors, which meet in the middle of the track when the gate is closed.
function Gate({ name, x, isClosed, view }) {
  const { trackY: y, gateHalfHeight: half } = view;
  const door = { x: x - 4, width: 8, height: isClosed ? half : half - 24 };

  return html`
    <path class="thin" d="M${x} ${y + half}V${view.accountsY - 20}" />
    <${Glow} ...${{ x, y }} width=${14} height=${2 * half} glow=${view.glow(name)} />
    <rect ...${door} y=${y - half} ...${thing(`${name} upper door`)} />
    <rect ...${door} y=${y + half - door.height} ...${thing(`${name} lower door`)} />
    <text x=${x} y=${y - half - 11} class="mid strong">${view.say(name)}</text>
  `;
}

// Recovery shows what a log entry does to the auth revision around a crash. Either the member
// crashes while applying the entry, or it replays the entry after the restart. A replayed entry is
// skipped, or else takes effect again and changes the auth revision.
function Recovery({ state, before, current, view }) {
  const hasEffect = state.authRevision !== before.authRevision;
  const outcome = state.applied < state.index ? "crash" : hasEffect ? "again" : "skipped";
  const from = bottomOf(current);
  const to = topOf(view.revisionBox);
  const look = state.wrong ? "broken" : hasEffect ? "drawn" : "ahead";

  // A replay uses the consistent index that the member found when it restarted.
  const { consistent } = outcome === "crash" ? state : before;

  return html`
    <${Link} name=${outcome} ...${{ from, to, look }} />
    <${Progress}
      name="consistent"
      text="consistent index ${consistent}"
      index=${consistent}
      y=${from.y + 10}
      boxes=${view.boxes}
      view=${view}
    />
    <${Label}
      x=${(from.x + to.x) / 2}
      y=${(from.y + to.y) / 2 + (view.wide ? 0 : 16)}
      text=${view.say(outcome)}
      glow=${state.wrong && "harmed"}
    />
  `;
}

// Accounts draws the auth revision, and the chain from the user through the role to its permission.
// If the request needs a permission that the role lacks, an extra box names it.
function Accounts({ state, view }) {
  const { accountsY: y, say } = view;
  const pitch = view.wide ? 110 : 76;
  const role = boxAt(view.gateXs[1], y, say("role"));
  const user = boxAt(role.x - pitch, y, say("user"));
  const permission = boxAt(role.x + pitch, y, state.permission);
  const tie = (from, to) => horizontal(y, from.x + from.width / 2, to.x - to.width / 2);
  const grows = thing("has role", { grows: "right", turn: turns.response });

  return html`
    <${Box}
      ...${view.revisionBox}
      look="disk t0"
      glow=${view.glow("authRevision") || view.glow("current")}
    />
    ${[user, role, permission].map(box => html`<${Box} ...${box} look="disk t0" />`)}
    ${
      state.hasRole
        ? html`<${Arrow} points=${tie(user, role)} ...${grows} />`
        : html`<${Cross} x=${role.x - pitch / 2 - 2} y=${y} />`
    }
    <${Arrow} points=${tie(role, permission)} />
    ${
      state.lacks &&
      html`<${Box}
        ...${boxAt(Math.min(permission.x, view.right - 70), y - 38, say("lacks", state.lacks))}
        look="gone"
        glow=${state.wrong && "harmed"}
      />`
    }
  `;
}
