// This module fills the pane that shows code below an animated picture. It makes no requests,
// because the page already holds all the code that it may show:
//   - The code of each stop. A stop is a section of a walk, which is a guided reading of the code.
//   - The code of each rule of the Raft paper. A rule "fires" when a simulated node follows it.
//   - The planted bug, which is a deliberate change that shows what can go wrong.

import { $, $$, element } from "./page.js";

const code = $("#code");
const ours = ".source:not([data-tag])"; // etcd.js takes care of etcd's code.
const ruleTemplates = new Map(
  $$("template[data-rule]").map(template => [template.dataset.rule, template]),
);

/**
 * @typedef {object} Listing
 * @property {Node} [source] The code to show, if there is any.
 * @property {{first: string, last: string}} [lines] The line numbers to highlight.
 * @property {{node: number, values?: Object<string, string>}} [rule] The rule whose values to show.
 * @property {string} [when] A note saying that the rule fires at another step.
 */

// chooseListing returns the Listing to show, which is the first of the following that exists:
//   - the code of the stop that the reader has scrolled to, if the picture has not moved since
//   - the planted bug
//   - the code named by the cue, which is the sentence that last moved the picture
//   - the rule that fired last, or else the first one that will fire
//   - the code of that stop after all, although the picture has moved
function chooseListing({ run, step, section, cue: reached, heading, chosen, planted, say }) {
  // While the picture moves toward a cue, the code of that cue is already shown.
  const cue = heading ?? reached;
  const stopSource = section && $(ours, section);
  if (stopSource) return { source: stopSource };

  const bugTemplate = planted && $(`template[data-bug="${planted.demo}"]`);
  if (bugTemplate) return { source: bugTemplate.content };

  const firedAt = run.steps.findLastIndex(
    ({ rule }, i) => i <= step && ruleTemplates.has(rule?.name),
  );
  const rule = run.steps[firedAt]?.rule;

  const cueSource = cue?.dataset.code && $(`#${cue.dataset.code} ${ours}`);
  if (cueSource) {
    // An "exact" cue names an event, so the values recorded at its step apply to its code.
    const showsValues = reached && "exact" in cue.dataset && firedAt === step;
    return { source: cueSource, lines: cue.dataset, rule: showsValues && rule };
  }

  if (rule) {
    const template = ruleTemplates.get(rule.name);
    const when = firedAt < step && say("earlier", firedAt);
    return { source: template.content, lines: template.dataset, rule, when };
  }

  // Until a rule has fired, show the first one that will. An empty pane takes no room, so the
  // picture would otherwise change its size in the middle of the run.
  const firesAt = run.steps.findIndex(({ rule }) => ruleTemplates.has(rule?.name));
  if (firesAt >= 0) {
    const template = ruleTemplates.get(run.steps[firesAt].rule.name);
    return { source: template.content, lines: template.dataset, when: say("later", firesAt) };
  }

  if (!run.drawing) return {};
  return {
    source: $(`.walk .here ${ours}`) ?? (cue ?? chosen)?.closest("section").querySelector(ours),
  };
}

let shown = {};

// showCode fills the pane with the code that chooseListing selects. It does nothing if that code is
// already shown in the same way.
export function showCode(props) {
  const listing = chooseListing(props);
  if (["source", "lines", "rule", "when"].every(part => listing[part] === shown[part])) return;
  shown = listing;
  const { source, lines, rule, when } = listing;

  // The single-column layout shows the code within the page's text, so highlight the lines there
  // too.
  for (const stop of $$(`.walk ${ours}`)) highlight(stop, stop === source ? lines : null);

  code.classList.toggle("other-step", Boolean(when));
  code.replaceChildren(source?.cloneNode(true) ?? ""); // look.css hides the pane if it is empty.
  if (when) $(".rule", code).prepend(when, " ");
  if (lines) highlight(code, lines);
  if (rule) annotate(rule, props.say);
  scrollToHighlight();
}

// highlight marks a range of lines within a container, or none if lines is null.
function highlight(container, lines) {
  for (const line of $$(".lines > div", container)) {
    const n = Number(line.dataset.n);
    const isInRange = Boolean(lines) && Number(lines.first) <= n && n <= Number(lines.last);
    line.classList.toggle("now", isInRange);
  }
}

// scrollToHighlight shows the highlighted lines, along with as much as fits of the code that leads
// up to them. It skips the function's doc comment.
function scrollToHighlight() {
  const highlighted = $$(".now", code);
  const box = highlighted[0]?.parentElement;
  if (!box?.clientHeight) return;

  const lineHeight = parseFloat(getComputedStyle(box).lineHeight);
  const visibleLines = Math.floor(box.clientHeight / lineHeight);
  const topOf = line => line.offsetTop - box.offsetTop;
  const isCode = line => line.offsetHeight && !line.textContent.startsWith("//");

  // These are the scroll positions that would show each of three lines.
  const last = highlighted.at(-1);
  const functionAtTop = topOf([...box.children].find(isCode));
  const firstAtTop = topOf(highlighted[0]);
  const lastNearBottom = topOf(last) + last.offsetHeight - (visibleLines - 1) * lineHeight;
  box.scrollTop = Math.min(firstAtTop, Math.max(functionAtTop, lastNearBottom));
}

// reads reports whether a line of code reads an expression. A line that assigns to the expression
// does not count, because the recorded value is the one from before the assignment.
const reads = (text, expression) => text.includes(expression) && !text.includes(expression + " = ");

// annotate shows the values that were recorded when a rule fired. It writes the value of each
// expression next to the first line that reads the expression, and next to every highlighted line
// that reads it.
function annotate({ node, values = {} }, say) {
  const annotated = new Set();
  for (const line of $$(".lines > div", code)) {
    const [text] = line.textContent.split("//");
    const expressions = Object.keys(values)
      .filter(expression => reads(text, expression))
      .filter(expression => line.matches(".now") || !annotated.has(expression))
      .sort((a, b) => text.indexOf(a) - text.indexOf(b));
    if (expressions.length === 0) continue;

    for (const expression of expressions) annotated.add(expression);
    const note = expressions.map(expression => values[expression]).join(",  ");
    line.append(element("span", { className: "value" }, note));
  }

  if (annotated.size > 0) {
    $("header", code).append(
      element("span", { className: "push broad" }, say("values", "S" + node)),
    );
  }
}
