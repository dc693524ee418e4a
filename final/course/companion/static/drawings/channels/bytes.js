// This view of channels.js draws the size of each write to a stream. Below are the bytes of the
// latest write, grouped into the fields of its encoding. state.details is {stream, hex, fields}.
//
// The lesson's text can highlight a field by its name, or the decoded message by "calls 2".

import { html } from "../../vendor/preact-htm.js";
import { Arrow, hue, pathThrough, point, sum, vertical } from "../../draw.js";
import { thing } from "../../motion.js";
import { Chip, Label, Pipe } from "./parts.js";

const sizeOf = write => sum(write.details.fields.map(field => field.size));

export function Bytes(props) {
  const { state, messages, width, wide, isMarked, say } = props;
  const view = layout(props);
  const sent = messages[0]?.text ?? say("link");
  const decoded = state.to.calls[0]?.slice("Process(".length, -1) ?? say("nothing");
  const x = wide ? width / 2 : width * 0.65;

  return html`
    <g data-backdrop=${state.details.stream} />
    <${Stream} ...${props} view=${view} />
    <${Label} x=${wide ? 12 : 0} y=${view.sentY} look="soft" text=${say("encodes")} />
    <${Chip} route=${[point(x, view.sentY)]} text=${sent} />
    ${wide && view.arrows.map(([from, to]) => html`<${Arrow} points=${vertical(x, from, to)} />`)}
    ${view.fields.map(field => html`<${Field} ...${props} ...${{ field, view }} />`)}
    <${Label}
      x=${wide ? 12 : 0}
      y=${view.decodedY}
      look=${state.broken ? "strong bad" : "soft"}
      text=${say("decodes")}
    />
    <${Chip}
      route=${[point(x, view.decodedY)]}
      text=${decoded}
      look=${state.broken ? "disk failing" : "value"}
      marked=${isMarked("calls 2")}
    />
  `;
}

// layout wraps the fields like the words of a centered paragraph.
function layout({ state, width, height, wide }) {
  const pitch = wide ? width / 34 : width / 19;
  const gap = wide ? 10 : 5;
  const bytes = state.details.hex.split(" ");
  const lengthOf = line => sum(line.map(field => field.size * pitch + gap)) - gap;

  const lines = [[]];
  for (const field of state.details.fields) {
    if (lengthOf([...lines.at(-1), field]) > width) lines.push([]);
    lines.at(-1).push({ ...field, bytes: bytes.splice(0, field.size) });
  }

  const panelTop = wide ? height * 0.32 : 0;
  const sentY = panelTop + (wide ? 26 : 12);
  const decodedY = height - (wide ? 26 : 12);
  const lineHeight = Math.min(62, (decodedY - sentY - 30) / lines.length);
  const top = (sentY + decodedY - lines.length * lineHeight) / 2 + 4;
  const fields = lines.flatMap((line, row) =>
    line.map((field, i) => ({
      ...field,
      x: (width - lengthOf(line)) / 2 + lengthOf(line.slice(0, i)) + gap,
      y: top + row * lineHeight,
    })),
  );
  const arrows = [
    [sentY + 14, top - 5],
    [top + lines.length * lineHeight - 8, decodedY - 15],
  ];
  return {
    pitch,
    fields,
    arrows,
    panelTop,
    sentY,
    decodedY,
    boxHeight: Math.min(30, lineHeight - 21),
  };
}

// Stream draws the stream as a pipe that holds the writes so far, with the oldest closest to the
// reading end. It draws nothing on a narrow screen.
function Stream({ state, history, view, width, height, wide }) {
  if (!wide) return null;

  const { stream } = state.details;
  const writes = history.filter(write => write.details.stream === stream);
  const pipe = { left: 64, right: width - 64, y: view.panelTop * 0.48 };
  const visibleBytes = 140;
  const scale = (pipe.right - pipe.left) / visibleBytes;
  const leftOf = i =>
    pipe.right - sum(writes.slice(0, i + 1).map(write => sizeOf(write) * scale + 6));

  function drawWrite(write, i) {
    const box = { x: leftOf(i), y: pipe.y - 14, width: sizeOf(write) * scale, height: 28 };
    const message = write.messages?.[0];
    const x = box.x + box.width / 2;
    const from = [point(pipe.left, pipe.y)];
    return html`
      <g
        class="disk ${write.broken ? "failing" : hue(message?.term)}"
        ...${thing(`${stream} ${i}`, { from })}
      >
        <rect rx="3" ...${box} />
        <${Label}
          x=${x}
          y=${pipe.y}
          look="mid"
          text=${message && `${message.type} ${message.entry ?? ""}`}
        />
        <${Label} x=${x} y=${pipe.y - 31} look="mid strong" text="${sizeOf(write)} B" />
      </g>
    `;
  }

  const left = leftOf(writes.length - 1);
  const zoom = [
    point(0, view.panelTop),
    point(left, pipe.y + 20),
    point(left + sizeOf(state) * scale, pipe.y + 20),
    point(width, view.panelTop),
  ];
  return html`
    <path class="behind" d=${pathThrough(zoom)} />
    <rect class="member" y=${view.panelTop} width=${width} height=${height - view.panelTop} />
    <${Pipe} ...${pipe} height=${40} />
    <${Label} y=${8} look="strong" text="stream ${stream}" />
    <${Label} y=${pipe.y} text="writer →" />
    <${Label} x=${width} y=${pipe.y} look="end" text="→ reader" />
    ${writes.map(drawWrite)}
  `;
}

function Field({ state, messages, field, view, isMarked, say }) {
  const { name, bytes, x, y } = field;
  const { pitch, boxHeight } = view;
  const width = bytes.length * pitch;
  const looks = { entry: `disk ${hue(messages[0]?.term)}`, form: state.broken && "disk failing" };

  return html`
    <g class=${looks[name] || ""}>
      <rect
        class=${isMarked(name) ? "marked" : "record"}
        height=${boxHeight}
        rx="4"
        ...${{ x, y, width }}
      />
    </g>
    ${bytes.map(
      (byte, i) =>
        html`<${Label}
          x=${x + (i + 0.5) * pitch}
          y=${y + boxHeight / 2}
          look=${byte === "00" ? "mid mono soft" : "mid mono strong"}
          text=${byte}
        />`,
    )}
    <${Label} x=${x + width / 2} y=${y + boxHeight + 10} look="mid soft" text=${say(name)} />
  `;
}
