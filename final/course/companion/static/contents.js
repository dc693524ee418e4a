// This module fills the drawer, a panel at the side of the window, with the table of contents. It
// takes the table from the page that readers without JavaScript see (pages/contents.html), and adds
// the reader's progress.

import { $, $$, element, recall } from "./page.js";

const drawer = $("#drawer");

// fill loads the table of contents into the drawer. It is called each time the drawer opens.
export async function fill() {
  $(".contents", drawer).replaceChildren();
  const contents = await fetchContents();
  $(".contents", drawer).replaceWith(contents);
  markFinished(contents);
  revealCurrent(contents);
}

async function fetchContents() {
  const response = await fetch($("#to-contents").href);
  const page = new DOMParser().parseFromString(await response.text(), "text/html");
  if (!response.ok) return element("p", { className: "contents" }, $("h1", page).textContent);

  // On a static site, the links are relative to the page that they came from.
  const contents = $("main .contents", page);
  for (const link of $$("a", contents)) {
    link.href = new URL(link.getAttribute("href"), response.url);
  }
  return contents;
}

// markFinished puts a check mark on each finished page, and counts them for each chapter.
function markFinished(contents) {
  const checkMark = { className: "push", role: "img", ariaLabel: contents.dataset.done };
  for (const chapter of $$("details", contents)) {
    const links = $$("a", chapter);
    const finished = links.filter(link => recall("done " + link.dataset.page));
    for (const link of finished) link.append(element("span", checkMark, "✓"));

    const count = `${finished.length} / ${links.length}`;
    $("summary", chapter).append(element("small", { className: "push" }, count));
  }
}

// revealCurrent highlights the link to the current page, and unfolds its chapter.
function revealCurrent(contents) {
  const link = $$("a", contents).find(({ pathname }) => pathname === location.pathname);
  if (!link) return;

  link.ariaCurrent = "page";
  link.closest("details")?.setAttribute("open", "");
  link.scrollIntoView({ block: "center" });
  link.focus();
}
