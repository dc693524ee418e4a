// This module highlights the lines of etcd's source that ran during a recording, and dims the
// others. A recording lists the lines that the book's version of etcd ran during one event, such as
// a put. See lines.go. The module works both on a whole file and on an excerpt next to a text.

import { $, $$, element } from "./page.js";
import { request } from "./fetch.js";
import { top } from "./server.js";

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

// mostTelling chooses the recording to show first for some lines of code, or returns undefined. It
// goes by the noted lines, which are those that have an explanatory note below them.
//
// If the reader has made recordings, the one that runs the most noted lines wins. Otherwise the
// candidates are the recordings that run at least 70% of the noted lines. The winner is the first
// candidate that runs a line that an idle cluster does not run, or else simply the first candidate.
function mostTelling(recordings, lines, idle) {
  const noted = lines.filter(line => line.nextElementSibling?.matches(".remark"));
  const countNoted = recording => noted.filter(line => hasRun(recording, line)).length;

  const own = recordings.filter(recording => recording.event === "yours");
  if (own.length > 0) return own.toSorted((a, b) => countNoted(b) - countNoted(a))[0];

  const fitting = recordings.filter(recording => countNoted(recording) >= 0.7 * noted.length);
  const busyLines = lines.filter(line => !idle.some(quiet => hasRun(quiet, line)));
  return fitting.find(recording => busyLines.some(line => hasRun(recording, line))) ?? fitting[0];
}

// setUpControl fills the menu of recordings that belongs to one listing of code. The menu is inside
// the element "control". It offers the recordings that run at least one line of the listing, and
// choosing one highlights its lines. If there is no such recording, the menu stays hidden.
function setUpControl(control, recordings) {
  const listing = control.closest("[data-version], main");
  const lines = $$(".lines > div", listing);
  const idle = recordings.filter(recording => recording.event === "idle");
  const offered = recordings.filter(recording => lines.some(line => hasRun(recording, line)));
  if (offered.length === 0) return;

  const link = $("a", control);
  const select = $("select", control);
  for (const { id, title, who } of offered) {
    select.append(element("option", { value: id }, `${title} · ${who}`));
  }
  select.onchange = () => {
    const chosen = offered.find(recording => recording.id === select.value);
    mark(lines, chosen, idle);
    listing.classList.toggle("recorded", Boolean(chosen));
    if (chosen) link.href = link.href.replace(/(?<=\/lines\/)[\w-]+(?=(\.html)?$)/, chosen.event);
  };

  const wanted = new URLSearchParams(location.search).get("lines");
  const first = listing.matches("main")
    ? offered.find(recording => recording.id === wanted)
    : mostTelling(offered, lines, idle);
  select.value = first?.id ?? "";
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
