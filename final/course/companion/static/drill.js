// This module keeps the page of a drill up to date. The server renders the whole page, so the module
// only fetches it again, and replaces the parts that have changed. The other parts stay as the reader
// has left them, with their open hints and selected text.

import { $, $$, addCopyButton, passFocus } from "./page.js";

const interval = 1000; // in milliseconds
const parts = $$(".changing");

// rendered maps each changing part of the page to the HTML that the server last sent for it. The
// part's innerHTML is no substitute, because it changes when copy buttons are added or a hint is
// opened.
const rendered = new Map();

async function fetchPage() {
  const response = await fetch(location.href);
  const page = new DOMParser().parseFromString(await response.text(), "text/html");
  if (!$(".drill", page)) throw new Error("another program is serving this address");
  return page;
}

function update(part, html) {
  if (rendered.get(part) === html) return;

  rendered.set(part, html);
  passFocus(`#${part.id} *`, $("h1"));
  part.innerHTML = html;
  $$("pre.command", part).forEach(addCopyButton);
}

async function refresh() {
  const page = await fetchPage().catch(() => null);
  $(".drill").classList.toggle("over", !page);
  if (page) {
    for (const part of parts) update(part, page.getElementById(part.id).innerHTML);
  } else {
    update($("#sentence"), $("#sentence").dataset.gone);
  }
  setTimeout(refresh, interval);
}

refresh();
