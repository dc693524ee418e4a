// This module highlights the lines of etcd's source that ran during a recording, and dims the
// others. A recording lists the lines that the book's version of etcd ran during one event, such as
// a put. See lines.go. The module works both on a whole file and on an excerpt next to a text.

import { $, $$, element } from "./page.js";
import { request } from "./fetch.js";
import { top } from "./server.js";

// isInView reports whether a line of code is unfolded, and within both its box and the window.
export function isInView(line) {
  const box = (line.closest(".listings") ?? line.parentElement).getBoundingClientRect();
  const { top, bottom } = line.getBoundingClientRect();
  const isWithin = bottom > Math.max(box.top, 0) && top < Math.min(box.bottom, innerHeight);
  return isWithin && (line.firstElementChild ?? line).checkVisibility();
}

const numberOf = line => Number(line.dataset.n ?? line.id.slice(1));

function hasRun(recording, line) {
  const ranges = recording.lines[line.closest("[data-path]").dataset.path] ?? [];
  const n = numberOf(line);
  return ranges.some(([first, last]) => first <= n && n <= last);
}

// mark highlights the lines that ran during a recording, or removes the highlights if the recording
// is undefined. The parameter "idle" holds the recordings of a cluster that had nothing to do. A
// highlighted line that also ran in one of those gets the CSS class "idle".
function mark(lines, recording, idle) {
  for (const line of lines) {
    const isLit = Boolean(recording) && hasRun(recording, line);
    line.classList.toggle("ran", isLit);
    line.classList.toggle("idle", isLit && idle.some(quiet => hasRun(quiet, line)));
  }
}

// setUpControl fills the menu of recordings that belongs to one listing of code. The menu is inside
// the element "control". Choosing a recording highlights its lines. If no recording ran any line of
// the listing, the menu stays hidden.
function setUpControl(control, recordings) {
  const listing = control.closest("[data-version], main");
  const lines = $$(".lines > div", listing);
  const idle = recordings.filter(recording => recording.event === "idle");
  const relevant = recordings.filter(recording => lines.some(line => hasRun(recording, line)));
  if (relevant.length === 0) return;

  const link = $("a", control);
  const select = $("select", control);
  const [none] = select.options;

  // offer fills the menu with the chosen recording, and those that ran one of the given lines. The
  // lines that an idle cluster runs are in nearly every recording, so they count only for its own.
  function offer(chosenID, shown) {
    const busy = shown.filter(line => !idle.some(quiet => hasRun(quiet, line)));
    select.replaceChildren(none);
    for (const recording of relevant) {
      const { id, title, who } = recording;
      const selected = id === chosenID;
      const counted = idle.includes(recording) ? shown : busy;
      if (selected || counted.some(line => hasRun(recording, line))) {
        select.append(element("option", { value: id, selected }, `${title} · ${who}`));
      }
    }
  }

  select.onfocus = select.onpointerenter = () => offer(select.value, lines.filter(isInView));
  select.onchange = () => {
    const chosen = relevant.find(recording => recording.id === select.value);
    mark(lines, chosen, idle);
    listing.classList.toggle("recorded", Boolean(chosen));
    if (chosen) link.href = link.href.replace(/(?<=\/lines\/)[\w-]+(?=(\.html)?$)/, chosen.event);
  };

  // An excerpt names the recording that fits it. For a whole file, the URL does.
  const wanted = listing.dataset.recording ?? new URLSearchParams(location.search).get("lines");
  offer(wanted, []);
  select.onchange();
  control.hidden = false;
}

// setUpRecordings loads the recordings of which lines ran, and fills each menu that offers them.
export async function setUpRecordings() {
  const controls = $$(".recordings");
  if (controls.length === 0) return;

  const response = await request(top + "lines.json");
  const recordings = await response.json();
  for (const control of controls) setUpControl(control, recordings);
}
