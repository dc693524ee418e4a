// This module runs on the page of a static site that shows the Go file named in its URL. See
// saveCode in site/site.go for how that file is stored.

import { $ } from "./page.js";
import { setUpRecordings } from "./etcd-lines.js";
import { request } from "./fetch.js";
import { restorePlace } from "./place.js";
import { language } from "./server.js";

// loadCode returns the <main> element that shows a file, in the language of the page.
async function loadCode(file) {
  // The file becomes part of the page, so its name must not lead out of the folder for code.
  if (/\.\.|[^\w./-]/.test(file)) throw new Error("invalid file name");

  const response = await request("/code/" + file);
  if (!response.ok) throw new Error(response.statusText);

  const versions = new DOMParser().parseFromString(await response.text(), "text/html");
  return $(`#${language} main`, versions) ?? $("main", versions);
}

// markLine marks the line that the URL names, which did not exist when the browser first looked
// for it. It preserves the focus, because the reader may already be typing a search.
function markLine() {
  const focused = /** @type {HTMLElement} */ (document.activeElement);
  location.replace(location.hash);
  focused.focus({ preventScroll: true });
}

const file = new URLSearchParams(location.search).get("file") ?? "";
document.title = `${file} · ${document.title}`;

try {
  $("main").replaceWith(await loadCode(file));
  if (location.hash) markLine();
  restorePlace();
  await setUpRecordings();
} catch {
  $("main [role=alert]").hidden = false;
}
