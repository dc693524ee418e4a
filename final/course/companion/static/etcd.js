// This module runs on every page that shows etcd's source. It downloads the source if it is
// missing. Some of these pages are walks: guided readings in which each section has a text next to
// an excerpt of code. In a walk, the module switches between the versions of each excerpt, and
// scrolls to the lines that the text links to. See pages/etcd.html for the markup.

import { $, $$, passFocus, recall, remember } from "./page.js";
import { isInView, setUpRecordings } from "./etcd-lines.js";
import { setUpNames } from "./etcd-names.js";
import { scroller } from "./place.js";
import { awaitWork } from "./server.js";

// ---------- The download ----------

async function download(notice) {
  const bar = $("progress", notice);
  passFocus("#retry", notice);
  bar.hidden = false;
  delete notice.dataset.failed;

  const showProgress = fraction => (bar.value = fraction);
  const noResponse = $("#page-words").dataset.failed;
  const failure = await awaitWork("/download", {}, showProgress).catch(() => noResponse);
  if (!failure) {
    location.reload();
    return;
  }

  bar.hidden = true;
  notice.dataset.failed = "";
  $("pre", notice).textContent = failure;
}

const notice = $("#download");
if (notice) {
  $("#retry").onclick = () => download(notice);
  if (!("failed" in notice.dataset)) download(notice);
}

// ---------- The versions ----------

// show displays the named version of a section's code. The element "versions" holds all of the
// section's versions. If none of them has that name, nothing changes.
function show(versions, name) {
  const buttons = $$(".choice button", versions);
  if (buttons.some(button => button.value === name)) versions.dataset.shown = name;
  for (const button of buttons) button.ariaPressed = button.value === versions.dataset.shown;
}

// visit handles a click on a link in the text, by showing the named version of the section's code.
// It returns false if the reader wants the whole file in a new tab instead.
function visit(event, versions, name) {
  if (event.ctrlKey || event.metaKey) return false;
  event.preventDefault();
  event.target.dispatchEvent(new CustomEvent("visit", { bubbles: true }));
  show(versions, name);
  return true;
}

/**
 * makeRoomFor folds the picture if fewer than ten lines of code are in view, and there are more.
 *
 * @param {?HTMLElement} box The element in which the code scrolls.
 */
function makeRoomFor(box) {
  const fold = $("#fold[aria-expanded=true]");
  if (!fold?.checkVisibility() || !(box?.scrollHeight > box?.clientHeight)) return;

  const linesInView = [...box.querySelectorAll("[data-n]")].filter(isInView);
  if (linesInView.length < 10) fold.click();
}

const allVersions = $$(".versions");
for (const versions of allVersions) {
  // A link to the file with this project's code shows that version. If such a link comes before any
  // link into etcd, the text is mainly about our code, so that version is shown first.
  const section = versions.closest("section");
  const ourFile = $(".source:not([data-tag]) a", section)?.href.split("#")[0];
  const links = $$(":scope > :is(p, ol, ul) a", section);
  const first = links.find(link => link.href === ourFile || lineOf(link));
  show(versions, recall("version"));
  if (first && !lineOf(first)) show(versions, "ours");

  for (const link of links.filter(link => link.href === ourFile)) {
    link.addEventListener("click", event => {
      if (visit(event, versions, "ours")) makeRoomFor($("#code .lines"));
    });
  }
}

for (const button of $$(".versions .choice button")) {
  button.onclick = () => {
    const before = button.getBoundingClientRect().top;
    remember("version", button.value);
    for (const versions of allVersions) show(versions, button.value);

    // In the single-column layout, the code of the earlier stops has changed its height.
    scrollBy(0, button.getBoundingClientRect().top - before);

    const listings = $(`[data-version=${button.value}] .listings`, button.closest(".versions"));
    makeRoomFor(listings ?? $("#code .lines"));
  };
}

// ---------- Following the text ----------

// lineOf returns the line of etcd's code that a link leads to, provided that the link's section
// shows that line. Otherwise it returns null.
function lineOf(link) {
  const [, tag, path, n] = /etcd\/(v[\d.]+)\/(.*)#L(\d+)$/.exec(link.href) ?? [];
  const selector = `[data-tag="${tag}"][data-path="${path}"] [data-n="${n}"]`;
  return $(selector, link.closest("section"));
}

const lines = new Map();
for (const link of $$("section :is(p, li, td) > a, section p > * > a")) {
  const line = lineOf(link);
  if (line && !link.closest("blockquote")) lines.set(link, line);
}

let currentLink;

// In a single column, the code is below the text, and scrolls with it.
const isCodeInText = () => scroller() === document.documentElement;

// point highlights a link in the text and the line of code that it leads to, and scrolls the code
// so that the line is visible.
function point(link) {
  if (link === currentLink) return;
  for (const marked of $$(".pointed")) marked.classList.remove("pointed");
  currentLink = link;
  if (!link) return;

  const line = lines.get(link);
  link.classList.add("pointed");
  line.classList.add("pointed");

  const box = line.closest(".listings");
  const top = line.getBoundingClientRect().top - box.getBoundingClientRect().top;
  const isInView = box.clientHeight / 10 < top && top < box.clientHeight / 2;
  const justAboveMiddle = box.clientHeight * 0.45;
  if (!isInView) box.scrollTo({ top: box.scrollTop + top - justAboveMiddle });
}

for (const [link, line] of lines) {
  line.classList.add("cited");
  link.onfocus = link.onpointerenter = () => point(link);
  link.onclick = event => {
    const { version } = line.closest("[data-version]").dataset;
    if (!visit(event, line.closest(".versions"), version)) return;
    point(link);
    makeRoomFor(line.closest(".listings"));
    if (isCodeInText()) history.pushState(null, ""); // Back returns to the link.

    // An entry in the list of functions is about the lines that follow, so leave room for them.
    line.scrollIntoView({ block: link.closest("#functions") ? "start" : "center" });
  };
}

// followReader highlights the link that the reader has reached in a section, and its line of code.
// The reader is assumed to be looking at the y coordinate readingLine, so the last link above it is
// chosen, or else the section's first link. read.js calls followReader as the reader scrolls.
export function followReader(section, readingLine) {
  // The reader may have followed a link down to its line.
  if (isCodeInText() && currentLink && isInView(lines.get(currentLink))) return;

  const isReadable = link => section.contains(link) && !link.closest("details:not([open])");
  const links = [...lines.keys()].filter(isReadable);
  point(links.findLast(link => link.getBoundingClientRect().top <= readingLine) ?? links[0]);

  // Without a link, skip the doc comment, which could fill the room below the picture.
  const box = $(".listings", section);
  const summary = box && $(".source:first-child .summary", box);
  if (links.length === 0 && summary) box.scrollTop ||= summary.offsetTop - box.offsetTop;
}

for (const checkbox of $$(".versions .unfold input")) {
  const source = checkbox.closest(".source");
  checkbox.onchange = () => $(".pointed", source)?.scrollIntoView({ block: "center" });
  for (const gap of $$(".gap", source)) gap.onclick = () => (checkbox.checked = true);
}

setUpRecordings();
setUpNames();
