// This view shows how a stream's reader sorts messages into two queues, so that a proposal that
// waits in raft does not hold up the other messages.

import { html } from "../../vendor/preact-htm.js";
import { Arrow, point } from "../../draw.js";
import { Chip, Label, Member, Message, Pipe } from "./parts.js";

export function Inbox(props) {
  const { state, messages, width, height, wide, say } = props;
  const { entrance, reader, queue, raft, memberX, proposalY, otherY } = layout(props);
  const raftX = raft.x + raft.width / 2;
  const queueX = (queue.left + queue.right) / 2;

  const drawQueue = (name, y) => html`
    <${Arrow} points=${[reader, point(queue.left, y), point(raft.x, y)]} />
    <${Pipe} ...${queue} y=${y} height=${36} />
    <${Label} x=${queueX} y=${y - 30} look="mid mono strong" text=${name} />
  `;

  function drawMessage(message, turn) {
    const isProposal = message.type === "MsgProp";
    const y = isProposal ? proposalY : otherY;
    const end = point(message.fate === "arrived" ? raftX : queueX, y);
    const route = [entrance, reader, point(queue.left, y), end];
    const text = `${turn + 1}. ${wide ? message.type : message.type.replace("Msg", "")}`;
    return html`<${Message} marked=${!isProposal} ...${{ message, text, route, turn }} />`;
  }

  return html`
    <${Member} id=${state.to.id} x=${memberX} width=${width - memberX} height=${height} />
    <${Pipe} left=${0} right=${reader.x} y=${reader.y} />
    <${Label} y=${reader.y - 20} text=${wide && messages[0].channel} />
    <rect class="behind" rx="8" ...${raft} />
    <${Label} x=${raftX} y=${raft.y + 16} look="mid strong" text="raft" />
    ${drawQueue("propc", proposalY)} ${drawQueue("recvc", otherY)}
    <${Chip} route=${[reader]} text="reader" look="committed t0" />
    <${Label} x=${raftX} y=${proposalY + 26} look="mid soft" text=${say("blocked")} />
    <${Label} x=${raftX} y=${otherY + 26} look="mid soft" text=${say("arrived")} />
    ${messages.map(drawMessage)}
  `;
}

function layout({ width, height, wide }) {
  const memberX = wide ? 120 : 16;
  return {
    memberX,
    entrance: point(20, height * 0.56),
    reader: point(memberX + (wide ? 60 : 36), height * 0.56),
    queue: { left: width * 0.37, right: width * 0.59 },
    raft: { x: width * 0.65, y: 34, width: width * 0.35 - 6, height: height - 44 },
    proposalY: height * 0.37,
    otherY: height * 0.75,
  };
}
