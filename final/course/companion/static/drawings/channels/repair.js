// This view shows the logs of three members, and the entries that were lost before they reached a
// follower. state.details lists the logs, starting with the leader's; see memberLog in
// ch04-rafthttp/demo/raft_picture.go. A lesson highlights an entry by giving its index as a mark.

import { html } from "../../vendor/preact-htm.js";
import { Arrow, around, grown, hue, pathThrough, point } from "../../draw.js";
import { thing } from "../../motion.js";
import { Chip, Label } from "./parts.js";

export function Repair(props) {
  const view = layout(props);
  return props.state.details.map(
    (log, row) => html`<${Log} ...${props} ...${{ log, row, view }} />`,
  );
}

// layout puts the leader between its followers, so that its messages cross no other log.
function layout({ states, width, height, wide }) {
  const last = states.findLast(state => state.view === "repair");
  const left = 76;
  const pitch = (width - left) / last.details[0].entries.length;
  const size = { width: pitch - (wide ? 12 : 4), height: wide ? 44 : 26 };
  return {
    size,
    x: index => left + (index - 0.5) * pitch,
    rowY: [height * 0.44, height * 0.8, height * 0.1],
  };
}

function Log({ state, history, log, row, view, width, wide, isMarked, say }) {
  const { x, size } = view;
  const y = view.rowY[row];
  const leaderY = view.rowY[0];
  const isLeader = row === 0;
  const isBehind = row === 1;
  const oldLength = (history.at(-2) ?? state).details[row].entries.length;
  const edge = Math.sign(y - leaderY) * (size.height / 2 + 3);

  function drawEntry({ index, term, text }) {
    const box = around(x(index), y, size.width, size.height);
    const start = point(x(index), leaderY + edge);
    const halfway = point(x(index), (leaderY + y) / 2);
    const isHighlighted = isMarked(String(index)) && isBehind;
    const highlight = isHighlighted && html`<rect class="marked" ...${grown(box, 5)} rx="8" />`;

    if (index > log.entries.length) {
      return html`
        ${highlight}
        <rect class="ahead" rx="5" ...${box} />
        <path class="message failing" d=${pathThrough([start, halfway])} />
        <${Chip}
          name="lost ${index}"
          route=${[start, halfway]}
          text=${wide ? `✕ ${say("lost")}` : "✕"}
          look="disk failing"
          turn=${1}
        />
      `;
    }

    const arrival = { from: [point(x(index), leaderY)], turn: 1 };
    const motion = thing(`entry ${index} of ${log.name}`, isLeader ? { grows: "right" } : arrival);
    return html`
      ${highlight}
      ${
        !isLeader &&
        index > oldLength &&
        html`<${Arrow} points=${[start, point(x(index), y - edge)]} look=${hue(term)} />`
      }
      <g class="${index <= log.commit ? "committed" : "disk"} ${hue(term)}" ...${motion}>
        <rect rx="5" ...${box} />
        <${Label} x=${x(index)} y=${wide ? y - 8 : y} look="mid strong" text="${index}/t${term}" />
        <${Label} x=${x(index)} y=${y + 10} look="mid entry-text" text=${wide && text} />
      </g>
    `;
  }

  return html`
    <${Label} y=${y} look="strong" text="S${log.name}" />
    <${Label} y=${y + 17} look="soft" text=${isLeader && say("leader")} />
    ${state.details[0].entries.map(drawEntry)}
    ${
      isBehind &&
      html`<${Label}
        x=${width - 6}
        y=${y + size.height / 2 + 20}
        look="end"
        text=${say("progress", log.sent, log.match)}
      />`
    }
  `;
}
