// This module runs on the map. It shows what the reader has read, and where to continue.

import { $, $$, recall } from "./page.js";

function showProgress() {
  for (const mark of $$("[data-id]")) {
    mark.classList.toggle("done", Boolean(recall("done " + mark.dataset.id)));
    mark.classList.toggle("open", Boolean(recall("open " + mark.dataset.id)));
  }
  for (const counter of $$("[data-counts]")) {
    const selector = counter.dataset.counts;
    counter.textContent = `${$$(selector + ".done").length} / ${$$(selector).length}`;
  }
}

// showWhereToContinue points to the lesson or walk that was read last. If the reader reached the
// final section of a walk, it points to the next page. A new reader is pointed to the first lesson.
function showWhereToContinue() {
  const [id, section] = recall("last")?.split("#") ?? [];
  const walks = $$(".a-lesson, .a-walk");
  const last = walks.findIndex(walk => walk.dataset.id === id);
  const movesOn = section === "think" && last + 1 < walks.length;
  const next = walks[movesOn ? last + 1 : Math.max(last, 0)];

  const chapter = parseInt(next.dataset.id);
  next.closest(".station").classList.add("here");
  $$(".stations a")[chapter - 1].classList.add("here");
  if (last < 0) return;

  const resume = $(".resume");
  resume.href = next.getAttribute("href") + (movesOn ? "" : "#" + section);
  $(".resume span").textContent = resume.dataset.continue + $("title", next).textContent;
}

showProgress();
showWhereToContinue();
