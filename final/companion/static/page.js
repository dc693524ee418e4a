// What every page has: the theme, the keys, and a memory of what was read. It stays in this browser.

import { openSearch } from "./search.js";

export const $ = (selector, within = document) => within.querySelector(selector);
export const $$ = (selector, within = document) => [...within.querySelectorAll(selector)];

// A browser may refuse to store anything; the pages work without.
export function recall(key) {
  try { return localStorage.getItem(key); } catch { return null; }
}
export function remember(key, value) {
  try { value ? localStorage.setItem(key, value) : localStorage.removeItem(key); } catch {}
}

// onKey binds a key, such as "j" or "ArrowLeft", except where that key types or presses something.
export function onKey(key, act) {
  addEventListener("keydown", event => {
    const busy = "input:not([type=checkbox]), textarea, select, dialog" + (key === " " || key === "Enter" ? ", a, button, summary, input" : "");
    if (event.key !== key || event.ctrlKey || event.metaKey || event.altKey) return;
    if (event.target.closest?.(busy)?.checkVisibility()) return; // a dialog keeps the focus for a frame after it has closed
    event.preventDefault();
    act(event);
  });
}

const root = document.documentElement;
if (recall("theme")) root.dataset.theme = recall("theme");
$("#theme").onclick = () => {
  const dark = root.dataset.theme ? root.dataset.theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  remember("theme", root.dataset.theme = dark ? "light" : "dark");
};

// The tab of the live cluster leads back to the request that was followed.
const live = $("#to-live");
if (live.ariaCurrent) addEventListener("pagehide", () => remember("way", new URLSearchParams(location.search).get("way")));
else if (Date.now() - recall("way") < 600_000) live.search = "way=" + recall("way"); // its number is the time when it was sent

// Another language shows the same place.
for (const link of $$("#languages a")) link.onclick = () => { link.search = location.search; link.hash = location.hash; };

for (const box of $$("[data-remember]")) {
  box.checked = !!recall("done " + box.dataset.remember);
  box.onchange = () => remember("done " + box.dataset.remember, box.checked && "yes");
}

for (const dialog of $$("dialog")) dialog.onclick = event => { if (event.target === dialog) dialog.close(); };
$("#search").onclick = openSearch;
onKey("/", openSearch);
onKey("?", () => $("#keys").showModal());
onKey("c", () => $("#to-contents").click());
