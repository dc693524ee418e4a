// This module runs on every page. It handles the theme and the common keyboard shortcuts, and it
// remembers what the reader has read. That record never leaves the browser.

import { openSearch } from "./search.js";

export const $ = (selector, within = document) => within.querySelector(selector);
export const $$ = (selector, within = document) => [...within.querySelectorAll(selector)];

// recall returns the value that was remembered under a key, or null.
export function recall(key) {
  try {
    return localStorage.getItem(key);
  } catch {
    return null;
  }
}

// remember stores a value under a key. A falsy value removes the key.
export function remember(key, value) {
  try {
    if (value) localStorage.setItem(key, value);
    else localStorage.removeItem(key);
  } catch {
    // A browser may refuse to store anything. The pages work without it.
  }
}

// onKey binds a key, such as "j" or "ArrowLeft", to an action. The action is skipped while the
// focus is on an element that needs the key for typing or pressing, or is outside of within.
export function onKey(key, action, within = window) {
  let owners = "input:not([type=checkbox]), textarea, select, dialog";
  if (key === " " || key === "Enter") owners += ", a, button, summary, input";

  within.addEventListener("keydown", event => {
    if (event.key !== key || event.ctrlKey || event.metaKey || event.altKey) return;
    // Check visibility too, because a dialog keeps the focus for one frame after it has closed.
    if (event.target.closest?.(owners)?.checkVisibility()) return;
    event.preventDefault();
    action(event);
  });
}

function setUpTheme() {
  const { dataset } = document.documentElement;
  const saved = recall("theme");
  if (saved) dataset.theme = saved;

  $("#theme").onclick = () => {
    const preferred = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
    const current = dataset.theme || preferred;
    dataset.theme = current === "dark" ? "light" : "dark";
    remember("theme", dataset.theme);
  };
}

// setUpLiveTab makes the tab of the live cluster lead back to the request that the reader was
// following, if that was recent. A request is identified by the time at which it was sent.
function setUpLiveTab() {
  const maxAgeMillis = 10 * 60 * 1000;
  const tab = $("#to-live");
  if (tab.ariaCurrent) {
    addEventListener("pagehide", () => {
      remember("way", new URLSearchParams(location.search).get("way"));
    });
    return;
  }

  const sentAt = recall("way");
  if (Date.now() - Number(sentAt) < maxAgeMillis) tab.search = "way=" + sentAt;
}

// setUpLanguageLinks keeps the reader's place when they switch languages.
function setUpLanguageLinks() {
  for (const link of $$("#languages a")) {
    link.onclick = () => {
      link.search = location.search;
      link.hash = location.hash;
    };
  }
}

function setUpCheckboxes() {
  for (const checkbox of $$("[data-remember]")) {
    const key = "done " + checkbox.dataset.remember;
    checkbox.checked = Boolean(recall(key));
    checkbox.onchange = () => remember(key, checkbox.checked && "yes");
  }
}

// setUpDialogs closes a dialog when its backdrop is clicked, which counts as the dialog itself.
function setUpDialogs() {
  for (const dialog of $$("dialog")) {
    dialog.onclick = event => {
      if (event.target === dialog) dialog.close();
    };
  }
}

setUpTheme();
setUpLiveTab();
setUpLanguageLinks();
setUpCheckboxes();
setUpDialogs();

$("#search").onclick = openSearch;
onKey("/", openSearch);
onKey("?", () => $("#keys").showModal());
onKey("c", () => $("#to-contents").click());
