// This module marks the lines of the book's etcd that ran during a recorded event, and dims the
// others. It works on the code of a stop, and on a whole file. See lines.go for the recordings.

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
// is undefined. The list idle holds the recordings of an idle cluster. A line that also ran in one
// of those gets the class "idle".
function mark(lines, recording, idle) {
  for (const line of lines) {
    const isLit = Boolean(recording) && hasRun(recording, line);
    line.classList.toggle("ran", isLit);
    line.classList.toggle("idle", isLit && idle.some(quiet => hasRun(quiet, line)));
  }
}

// mostTelling chooses the recording to show first for some lines of code, or returns undefined. If
// the reader has made recordings, it takes the one that runs the most lines with a note. Otherwise
// a recording must run at least 70% of those lines. It takes the first such recording that does
// more here than an idle cluster, or else simply the first.
function mostTelling(recordings, lines, idle) {
  const noted = lines.filter(line => line.nextElementSibling?.matches(".remark"));
  const countNoted = recording => noted.filter(line => hasRun(recording, line)).length;

  const own = recordings.filter(recording => recording.event === "yours");
  if (own.length > 0) return own.toSorted((a, b) => countNoted(b) - countNoted(a))[0];

  const fitting = recordings.filter(recording => countNoted(recording) >= 0.7 * noted.length);
  const busyLines = lines.filter(line => !idle.some(quiet => hasRun(quiet, line)));
  return fitting.find(recording => busyLines.some(line => hasRun(recording, line))) ?? fitting[0];
}

// setUpControl fills a control's menu with the recordings that run at least one line of the code
// next to it, and makes the menu highlight those lines. If there are none, the control stays
// hidden.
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
