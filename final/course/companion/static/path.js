// This module draws the diagram on the page of a path, from the data attributes of its steps (see
// pages/path.html). Each goroutine has a row, and each step a column. An arrow shows the channel or
// the message through which the event gets from one goroutine to another. A row at the top names the
// phases. The whole path is always in view, which is why this does not use drawings/sequence.js,
// whose columns scroll.

import { html, render } from "./vendor/preact-htm.js";
import { Arrow, Sized, Tile, around, point, unique, widthOf } from "./draw.js";
import { $, $$ } from "./page.js";

const rowHeight = 19;
const namesWidth = 150;
const minColumnWidth = 17; // A column has room for two digits.
const narrowest = 700; // look.css shrinks the diagram to this width, and then lets it scroll.

const steps = $$("section[data-goroutine]").map((section, i) => ({
  ...section.dataset,
  section,
  number: i + 1,
}));

// Each member has a row with its name, followed by a row for each of its goroutines.
const rows = [...Map.groupBy(steps, step => step.member)].flatMap(([member, own]) =>
  ["", ...unique(own.map(step => step.goroutine))].map(goroutine => ({ member, goroutine })),
);
const height = (rows.length + 1) * rowHeight; // The phases take one more row.

// yOf returns the middle of a row, or of the row that a step is in.
function yOf({ member, goroutine }) {
  const index = rows.findIndex(row => row.member === member && row.goroutine === goroutine);
  return (index + 1.5) * rowHeight;
}

function Row({ row, width }) {
  const y = yOf(row);
  if (row.goroutine) {
    return html`
      <path class="grid" d="M${namesWidth} ${y}H${width}" />
      <text x="4" y=${y + 4.5}>${row.goroutine}</text>
    `;
  }
  return html`
    <rect class="band" ...${around(width / 2, y, width, rowHeight - 2)} />
    <text x="4" y=${y + 4.5} class="strong">${row.member}</text>
  `;
}

// Phase draws a bracket and a name above the steps of the phase that begins with step, if any does.
function Phase({ step, xOf, columnWidth }) {
  if (!step.phase) return null;

  const nextPhase = steps.slice(step.number).find(other => other.phase);
  const last = steps.at(nextPhase ? nextPhase.number - 2 : -1);
  const overhang = columnWidth / 2 - 1.5;
  const left = xOf(step) - overhang;
  const right = xOf(last) + overhang;

  return html`
    <g class="phase">
      <path class="thin" d="M${left} ${rowHeight}v-4H${right}v4" />
      <text x=${(left + right) / 2} y="10" class="mid">${step.phase}</text>
    </g>
  `;
}

// labelPlace returns the attributes that put the name of a channel or a message next to its arrow.
function labelPlace(sender, step, corner, xOf) {
  // A message has a long name, which goes in the empty row between the two members. It follows
  // its arrow, unless the arrow of the next message is in the way.
  if (sender.member !== step.member) {
    const y = yOf(rows.findLast(row => !row.goroutine)) + 4.5;
    const next = steps.slice(step.number).find(other => other.member !== step.member);
    const isCrowded = next && xOf(next) - xOf(step) < widthOf(step.via);
    return isCrowded ? { x: corner.x - 4, y, class: "end" } : { x: corner.x + 4, y };
  }

  // A channel's name goes in front of the corner, or above it if a recent step is in the way.
  const recentSteps = steps.slice(0, sender.number).slice(-3);
  if (recentSteps.some(other => yOf(other) === corner.y)) {
    return { x: corner.x, y: corner.y - rowHeight + 4.5, class: "mid clear" };
  }
  return { x: corner.x - 4, y: corner.y + 4.5, class: "end clear" };
}

// Handoff draws the arrow that leads to a step, if there is one.
function Handoff({ step, xOf, columnWidth }) {
  const sender = steps[step.from - 1];
  if (!sender) return null;

  const corner = point(xOf(sender), yOf(step));
  const tip = point(xOf(step) - columnWidth / 2, corner.y);
  const points = [point(corner.x, yOf(sender)), corner, tip];

  return html`
    <${Arrow} points=${points} reply=${step.via.endsWith("Resp")} />
    <text ...${labelPlace(sender, step, corner, xOf)}>${step.via}</text>
  `;
}

// Step draws a step as a link. The keyboard skips it, because j and k already move between steps.
function Step({ step, xOf, columnWidth }) {
  const { section, number } = step;
  const box = around(xOf(step), yOf(step), columnWidth, rowHeight - 2);
  const outline = section.matches(".here") ? "marked" : "thing";

  return html`
    <a href="#${section.id}" tabindex="-1">
      <title>${$("h2 code", section).textContent}</title>
      <${Tile} ...${box} rx="3" text=${number} outline=${outline} />
    </a>
  `;
}

function diagram(availableWidth) {
  const columnWidth = Math.max(minColumnWidth, (availableWidth - namesWidth) / steps.length);
  const width = Math.round(namesWidth + steps.length * columnWidth);
  const xOf = step => namesWidth + (step.number - 0.5) * columnWidth;

  const drawRows = () => rows.map(row => html`<${Row} ...${{ row, width }} />`);
  const drawSteps = Part => steps.map(step => html`<${Part} ...${{ step, xOf, columnWidth }} />`);
  const picture = html`
    <svg class="picture" viewBox="0 0 ${width} ${height}" ...${{ width, height }}>
      ${[drawRows(), drawSteps(Phase), drawSteps(Handoff), drawSteps(Step)]}
    </svg>
  `;

  const shownWidth = Math.min(width, narrowest);
  if (shownWidth <= availableWidth) return picture;

  // The diagram scrolls sideways, so a copy of the rows' names stays in view.
  const names = {
    viewBox: `0 0 ${namesWidth} ${height}`,
    width: (namesWidth * shownWidth) / width,
  };
  return html`
    <div class="scrolling" style=${{ width: shownWidth + "px" }}>
      ${picture}
      <svg class="picture names" aria-hidden="true" height=${height} ...${names}>${drawRows()}</svg>
    </div>
  `;
}

// Next to the text, the code has a column of its own, and the lines around a step need not be folded.
for (const unfold of $$(".unfold input")) unfold.checked = innerWidth >= 1100;

$("main").addEventListener("section", () => {
  const { href, text } = $(".here h2 ~ .quiet a") ?? {};
  if (href) Object.assign($("#absent a") ?? {}, { href, text });
});

const draw = () => render(html`<${Sized}>${diagram}<//>`, $("#pane"));
$("main").style.setProperty("--diagram", height + "px");
$("main").addEventListener("section", draw);
draw();
