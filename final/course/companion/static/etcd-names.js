// This module makes the names in the book's etcd clickable. A click opens the file that declares
// the name, next to a panel that lists the name's uses. If the declaration is not known, the panel
// opens on the current page instead, and offers the candidates. See names.go and pages/name.html.
//
// A name is identified by its position, as in raft/log.go:76:19. In the URL of a file, the
// parameter "name" is the position of the name that the panel describes.

import { $, $$, element, onKey, passFocus } from "./page.js";
import { isInView } from "./etcd-lines.js";
import { request } from "./fetch.js";
import { awaitWork, isSite, top } from "./server.js";

const codeLines = '[data-tag="v3.3.8"][data-path$=".go"]:not([data-path$="_test.go"]) .lines > div';
const panel = $("#lookup");

// markNames wraps each name on a line in a <var> element. This happens only when the pointer or
// the focus reaches the line, because a file can have more than ten thousand names.
function markNames(line) {
  if ($("var", line)) return;

  // Keywords, comments and literals are in elements of their own, so they are skipped.
  const code = $(":scope > span", line) ?? line;
  const texts = [...code.childNodes].filter(node => node instanceof Text);
  const wrap = name => element("var", { tabIndex: -1 }, name);
  for (const text of texts) {
    const parts = text.data.split(/(\w+)/); // The names are at the odd indexes.
    text.replaceWith(...parts.map((part, i) => (i % 2 ? wrap(part) : part)));
  }
}

// positionOf returns the position of a <var> element. Like Go, it counts columns in bytes.
function positionOf(name, line) {
  const before = new Range();
  before.setStart(name.parentNode, 0);
  before.setEndBefore(name);
  const column = new TextEncoder().encode(before.toString()).length + 1;

  const { path } = line.closest("[data-path]").dataset;
  return `${path}:${line.dataset.n ?? line.id.slice(1)}:${column}`;
}

function showProgress(fraction) {
  $("progress", panel).value = fraction;
  $("p", panel).hidden = false;
  panel.hidden = false;
}

// lookUp fills the panel with a description of the name at a position, or with the reason why there
// is none. The first lookup makes the server build its index.
async function lookUp(position) {
  const content = $("div", panel);
  try {
    const failure = await awaitWork("/index", {}, showProgress);
    if (failure) {
      content.textContent = failure;
    } else {
      const response = await request(top + "name", { at: position });
      content.innerHTML = await response.text();
    }
  } catch {
    content.textContent = $("#page-words").dataset.failed;
  }
  $("p", panel).hidden = true;

  // The panel stays the same while the reader goes through the uses.
  for (const link of $$("[data-at]", content)) {
    const [path, line] = link.dataset.at.split(":");
    const name = link.closest(".others") ? link.dataset.at : position;
    link.href = `${top}etcd/v3.3.8/${path}?name=${name}#L${line}`;
  }
}

// markCurrentLink highlights the panel's link to the line that is being shown.
function markCurrentLink() {
  for (const link of $$("a", panel)) link.ariaCurrent = link.href === location.href ? "true" : null;
  $("[aria-current]", panel)?.scrollIntoView({ block: "nearest" });
}

// markOrigin outlines the line on which the reader last clicked a name.
function markOrigin(line) {
  $(".origin")?.classList.remove("origin");
  line.classList.add("origin");
}

// follow goes to the declaration of a name. It first saves the name's line in the history,
// because a browser restores neither the folds nor the position of an element that scrolls.
async function follow(name, line) {
  markOrigin(line);
  history.replaceState({ origin: $$(codeLines).indexOf(line) }, "", line.id ? "#" + line.id : null);

  await lookUp(positionOf(name, line));
  panel.hidden = false; // The panel is visible while a long file is still loading.
  const declaration = $("#declaration a", panel);
  declaration?.click();
}

// returnTo shows the line that follow has saved in an entry of the history, if there is one.
function returnTo(state) {
  const line = $$(codeLines)[state?.origin];
  if (!line) return;

  line.closest(".versions")?.querySelector("[value=book]").click();
  if (!line.checkVisibility()) $(".unfold :not(:checked)", line.closest(".source"))?.click();
  markOrigin(line);
  line.scrollIntoView({ block: "center", behavior: "instant" });
}

// showNameInURL opens the panel for the name that the page's URL specifies, or else closes it.
async function showNameInURL() {
  const position = new URLSearchParams(location.search).get("name");
  const isShown = Boolean(position && $(codeLines));
  if (isShown) await lookUp(position);
  panel.hidden = !isShown;
  markCurrentLink();
}

function handlePointer({ target }) {
  const line = target.closest(codeLines);
  if (line) markNames(line);
}

function handleClick({ target }) {
  const line = target.closest(codeLines);
  const isSelecting = !getSelection().isCollapsed;
  if (line && target.matches("var") && !isSelecting) follow(target, line);
}

// focusFirstName moves the focus to the first name on the given lines that is not folded away.
function focusFirstName(lines) {
  for (const line of lines) {
    markNames(line);
    const name = $("var", line);
    if (name?.checkVisibility()) {
      name.focus();
      return;
    }
  }
}

// handleKey lets the keyboard reach the names, of which there are too many for the Tab key. Enter
// moves the focus from a listing to a name, the arrow keys select another, and Enter opens it.
function handleKey(event) {
  const { target, key } = event;
  const listing = target.closest(".listings, .whole .lines");
  if (!listing || event.altKey || event.metaKey) return;

  const lines = $$(codeLines, listing);
  if (target === listing && key === "Enter") {
    const shown = lines.filter(isInView);
    focusFirstName([...shown.filter(line => line.matches(".pointed, :target")), ...shown]);
  }
  if (!target.matches("var")) return;

  const line = target.closest(codeLines);
  const names = $$("var", line);
  if (key === "Enter") follow(target, line);
  else if (key === "ArrowLeft") names[names.indexOf(target) - 1]?.focus();
  else if (key === "ArrowRight") names[names.indexOf(target) + 1]?.focus();
  else if (key === "ArrowUp") focusFirstName(lines.slice(0, lines.indexOf(line)).reverse());
  else if (key === "ArrowDown") focusFirstName(lines.slice(lines.indexOf(line) + 1));
  else return;

  event.preventDefault();
  event.stopPropagation(); // The arrow keys would also move the picture.
}

// setUpNames makes the names clickable, except on a static site, which has no server to ask.
export function setUpNames() {
  if (isSite) return;

  document.body.addEventListener("pointerover", handlePointer);
  document.body.addEventListener("click", handleClick);
  document.body.addEventListener("keydown", handleKey);
  const close = () => {
    passFocus("#lookup *", $(".whole .lines, .origin var"));
    panel.hidden = true;
  };
  $("button", panel).onclick = close;
  onKey("Escape", close);

  addEventListener("load", () => returnTo(history.state));
  addEventListener("popstate", event => requestAnimationFrame(() => returnTo(event.state)));
  addEventListener("hashchange", markCurrentLink);
  addEventListener("pageshow", showNameInURL);
}
