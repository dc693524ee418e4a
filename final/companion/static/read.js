// This module runs on the page of a walk. It tracks which section is being read, highlights that
// section's number in the text and in the output, shows its code alongside, and names it in the
// URL. It reports progress to player.js through the events "section" and "cue" on <main>.

import { $, $$, onKey, recall, remember } from "./page.js";

const main = $("main");
const article = $("article");
const sections = $$("section", article);

// From this width on, look.css makes the article scroll instead of the window.
const wide = matchMedia("(min-width: 1100px)");

let currentSection;
let currentCue;
let ignoreNextScroll = false;

const topOf = element => element.getBoundingClientRect().top;
const sectionAt = hash => sections.find(section => "#" + section.id === hash);

// enter makes a section the current one.
function enter(section) {
  if (section === currentSection) return;
  currentSection = section;

  for (const other of sections) other.classList.toggle("here", other === section);
  if (!("pane" in main.dataset)) {
    // If the walk has a picture, player.js fills the pane instead.
    showExample(section);
    showCode(section);
  }
  for (const badge of $$(".stop")) {
    const id = badge.hash?.slice(1) ?? badge.closest("section").id;
    badge.classList.toggle("here", id === section.id);
    if (id === section.id) badge.classList.add("read");
  }

  const hash = section === sections[0] ? "" : "#" + section.id;
  history.replaceState(null, "", location.pathname + location.search + hash);
  remember("last", main.dataset.walk + "#" + section.id);
  if (section === sections.at(-1)) remember("done " + main.dataset.walk, "yes");
  main.dispatchEvent(new CustomEvent("section", { detail: section }));
}

// showExample shows the section's own example, or else the walk's first one.
function showExample(section) {
  const example = $(".example", section) ?? $("#try .example");
  $("#pane").replaceChildren(example.cloneNode(true));
  for (const line of $$(`#pane [data-stop=${section.id}]`)) line.classList.add("now");
  $("#pane .now")?.scrollIntoView({ block: "nearest" });
}

// showCode shows the section's code. It unfolds the omitted lines, unless that would move the lines
// that the text discusses too far apart to be seen together.
function showCode(section) {
  $("#code").replaceChildren(...$$(".source", section).map(source => source.cloneNode(true)));
  const unfold = $("#code .unfold input");
  if (!unfold) return;

  unfold.checked = true; // The lines must be unfolded to be measured.
  const box = $("#code .lines");
  const discussed = $$("#code .lines > :not(.rest)");
  const top = (discussed[1] ?? discussed[0]).offsetTop;
  const bottom = discussed.at(-1).offsetTop + 2 * discussed[0].offsetHeight;
  unfold.checked = bottom - top <= box.clientHeight;
  if (unfold.checked) box.scrollTop = bottom - box.offsetTop - box.clientHeight;
}

// handleScroll enters the section at the reading line, which is a third of the way down the visible
// text. At the very top and the very bottom, it enters the first and the last section.
function handleScroll() {
  if (ignoreNextScroll) {
    ignoreNextScroll = false;
    return;
  }

  const scroller = wide.matches ? article : document.documentElement;
  const { scrollTop, clientHeight, scrollHeight } = scroller;
  const textTop = wide.matches ? topOf(article) : $("#pane").getBoundingClientRect().bottom;
  const visibleTop = Math.max(0, textTop);
  const readingLine = visibleTop + (scrollTop ? (innerHeight - visibleTop) / 3 : 0);

  const isAtBottom = scrollTop > 0 && scrollTop + clientHeight >= scrollHeight - 2;
  if (isAtBottom) enter(sections.at(-1));
  else enter(sections.findLast(section => topOf(section) <= readingLine) ?? sections[0]);
  announceCue(readingLine);
}

// announceCue tells the picture which cue is being read. That is the last one in the section whose
// paragraph has passed the reading line, or else the section's first.
function announceCue(readingLine) {
  const cues = $$(".cue", currentSection);
  const previous = currentCue;
  currentCue = cues.findLast(cue => topOf(cue.previousElementSibling) <= readingLine) ?? cues[0];
  if (currentCue && currentCue !== previous) {
    main.dispatchEvent(new CustomEvent("cue", { detail: currentCue }));
  }
}

function jumpTo(section) {
  if (!section) return;

  // Ignore the scroll event that the jump causes. Otherwise a section that is too short to reach
  // the reading line would be left immediately.
  const before = article.scrollTop + scrollY;
  section.scrollIntoView();
  ignoreNextScroll = article.scrollTop + scrollY !== before;

  enter(section);
  announceCue(-Infinity);
}

main.onclick = event => {
  const section = sectionAt(event.target.closest("a")?.getAttribute("href"));
  if (!section) return;
  event.preventDefault();
  jumpTo(section);
};
addEventListener("hashchange", () => jumpTo(sectionAt(location.hash)));
addEventListener("scroll", handleScroll);
article.addEventListener("scroll", handleScroll);
onKey("j", () => jumpTo(sections[sections.indexOf(currentSection) + 1]));
onKey("k", () => jumpTo(sections[sections.indexOf(currentSection) - 1]));
onKey("]", () => $("a[rel=next]")?.click());
onKey("[", () => $("a[rel=prev]")?.click());

main.classList.add("moving");
// Focus the article so that PageDown scrolls it.
if (wide.matches) article.focus({ preventScroll: true, focusVisible: false });
if (!recall("done " + main.dataset.walk)) remember("open " + main.dataset.walk, "yes");

const linkedSection = sectionAt(location.hash);
if (linkedSection) jumpTo(linkedSection);
else enter(sections[0]);
