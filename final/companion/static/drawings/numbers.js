// The numbers of the data model along a timeline of requests. The state is Sheet in ch01-intro/demo/numbers_picture.go.
// A mark names rows, such as "v3 revision, size version"; they are yellow at the handle.

import { html } from "../vendor/preact-htm.js";
import { Cross, Handle, fit, hue } from "../draw.js";

const named = ["raft", "v3", "v2", "watch", "m1", "m2"]; // the other owners are keys

export function Drawing({ state, frames, step, width, height, mark, say, go }) {
  const { rows, at } = state,
    wide = width >= 600,
    left = wide ? 204 : 112,
    kind = frames[step].name.split(" ")[0];
  const all = frames.findLast(f => f.state.name === state.name).state.columns; // each request keeps its column

  // A phone has room for the columns around the handle.
  const count = Math.min(all.length, Math.floor((width - left) / 58)),
    first = Math.max(0, Math.min(at - count + 2, all.length - count));
  const shown = all.map((_, i) => i).slice(first, first + count),
    pitch = Math.min((width - left) / count, 170),
    x = i => left + (i - first) * pitch;
  const top = wide ? 78 : 60,
    gap = wide ? 12 : 2,
    begins = i => rows[i].owner !== rows[i - 1]?.owner,
    groups = n => rows.filter((_, i) => i <= n && begins(i)).length;
  const line = Math.min(42, (height - top - gap * groups(rows.length)) / rows.length),
    y = i => top + i * line + (groups(i) - 0.5) * gap;

  const damaged = rows.some(row => row.broken); // then what has changed is not yellow: it would compete with the red
  const names = mark?.split(/, (?![^[]*\))/); // an interval has a comma, too
  const isMarked = (row, i) =>
    mark
      ? names.includes(`${row.owner} ${row.name}`.trim()) &&
        (i === at || at < 0 || row.owner === "watch")
      : !damaged &&
        i === at &&
        kind === state.name &&
        row.cells[i] !== (row.cells[i - 1] ?? row.cells[i]);
  const stops = frames.flatMap((f, i) =>
    f.name.startsWith(kind === "read" ? kind : state.name + " ")
      ? { step: i, x: x(f.state.at + 1) - 2 }
      : [],
  );
  const label =
    kind === "read" ? say("read", rows[0].cells[at]) : say(kind === "watch" ? "from" : "now");

  return html` ${shown.map(i =>
    all[i].map(
      (text, n) =>
        html`<text
          x=${x(i + 0.5)}
          y=${top - (wide ? 30 : 20) + n * (wide ? 18 : 16)}
          class="mid ${i >= state.columns.length
            ? "faint"
            : i === at || at < 0
              ? "strong"
              : "soft"}"
          >${wide || at >= 0 ? text : fit(text, pitch)}</text
        >`,
    ),
  )}
  ${wide &&
  state.compacted &&
  html`<text x=${left + 4} y="18" class="faint">${say("refused")}</text>`}
  ${rows.map(
    (row, i) =>
      html`<g transform="translate(0 ${y(i)})" data-row="${row.owner} ${row.name}">
        ${begins(i) && html`<path class="grid" d="M0 ${-gap / 2}H${width}" />`}
        <${Name}
          row=${row}
          begins=${begins(i)}
          x=${left - 8}
          y=${line / 2 + 4.5}
          ...${{ wide, say }} />
        <${Bars}
          row=${row}
          height=${line}
          terms=${row.owner === "raft" && rows[0].cells}
          compacted=${state.compacted}
          ...${{ shown, x, isMarked, wide }}
      /></g>`,
  )}
  ${at >= 0 &&
  html`<${Handle}
    x=${kind === "watch" ? x(at) : x(at + 1)}
    y=${14}
    bottom=${y(rows.length - 1) + line}
    ...${{ label, stops, width, step, go }}
  />`}`;
}

// Name has the owner of a group in its first row. On a phone that row has one label: a key stands for its value.
function Name({ row: { owner, name }, begins, x, y, wide, say }) {
  const isKey = !named.includes(owner),
    key = `"${owner}"`;
  const short = owner.includes(" ")
    ? owner
    : !isKey
      ? `${owner} ${name}`
      : name === "value"
        ? key
        : `${key} ${name.replace("_revision", "_rev")}`;
  if (!wide)
    return html`<text x=${x} y=${y} class="end ${begins ? "strong" : "soft"}"
      >${begins || !isKey ? short : name}</text
    >`;
  return html`${begins &&
    html`<text y=${y} class="strong"
      >${!isKey ? say(owner) : owner.includes(" ") ? owner : say("key", key)}</text
    >`} <text x=${x} y=${y} class="end soft">${name}</text>`;
}

// Bars draws a bar for as long as a row keeps its value. The entries of the log have the colour of their term.
function Bars({ row, shown, x, height, terms, compacted, isMarked, wide }) {
  const { cells, broken = [] } = row,
    pad = height > 26 ? 3 : 1,
    side = wide ? 3 : 1,
    filled = shown.filter(i => cells[i]);
  const box = (from, to, look) =>
    html`<rect
      class=${look}
      x=${x(from) + side}
      y=${pad}
      width=${x(to) - x(from) - 2 * side}
      height=${height - 2 * pad}
      rx="5"
    />`;
  const begins = i => cells[i] !== cells[i - 1],
    starts = filled.filter(i => begins(i) || i === shown[0] || i === compacted);
  return html` ${starts.map(from => {
    const own = filled.filter(i => i >= from && !starts.some(next => next > from && next <= i)),
      isEntry = terms && row.name === "index";
    return html`<g
      class="${from < compacted ? "gone" : isEntry ? "committed" : terms ? "disk" : "value"} ${hue(
        terms && +terms[from],
      )}"
    >
      ${box(from, own.at(-1) + 1)}
      ${own
        .filter(i => !isMarked(row, i) || broken.includes(i))
        .map(
          i =>
            html`<text
              x=${x(i + 0.5)}
              y=${height / 2 + 4.5}
              class="mid ${broken.includes(i)
                ? "strong bad"
                : begins(i)
                  ? "strong"
                  : terms
                    ? ""
                    : "faint"}"
              >${cells[i]}</text
            >`,
        )}</g
    >`;
  })}
  ${shown
    .filter(
      i =>
        isMarked(row, i) &&
        !broken.includes(i) &&
        (cells[i] || (row.owner !== "watch" && !row.owner.includes(" "))),
    )
    .map(
      i =>
        html`${box(i, i + 1, "marked")}
          <text x=${x(i + 0.5)} y=${height / 2 + 4.5} class="mid strong">${cells[i] || "–"}</text>`,
    )}
  ${shown
    .filter(i => broken.includes(i))
    .map(
      i =>
        html`${box(i, i + 1, "broken")}${!cells[i] &&
        html`<${Cross} x=${x(i + 0.5)} y=${height / 2} />`}`,
    )}`;
}
