// This module runs the search dialog. It fetches the index (see search.go) on first use, and
// leaves the searching itself to ranking.js.

import { $, $$, element } from "./page.js";
import { request } from "./fetch.js";
import { buildIndex, search } from "./ranking.js";
import { language, linkTo, top } from "./server.js";

const dialog = $("#finder");
const field = $("input", dialog);
const message = $("[aria-live]", dialog);
const list = $("ul", dialog);

const maxResults = 20;
const context = { before: 30, after: 60 }; // The number of characters to show around a match.

let index;

// source holds the entries for etcd's files and declarations. It is undefined until they arrive.
let source;

// conversions maps Traditional characters and words to Simplified ones. It is empty in other languages.
let conversions = {};

// simplify converts a query from Traditional to Simplified Chinese. A query without Traditional
// characters is left alone, because the conversion also replaces whole words. Some of the words
// that it replaces are valid in Simplified Chinese too, with a different meaning.
function simplify(query) {
  if ([...query].every(character => (conversions[character] ?? character) === character)) {
    return query;
  }
  const known = Object.keys(conversions).filter(word => query.includes(word));
  const longestFirst = known.sort((a, b) => b.length - a.length);
  return query.replace(new RegExp(longestFirst.join("|"), "g"), word => conversions[word]);
}

// fill loads the search index if necessary, and shows the results for the current query. page.js
// calls it each time the dialog opens.
export async function fill() {
  const load = async file => (await request(top + file)).json();
  if (!index) {
    if (language === "zh-CN") conversions = await load("conversions.json");
    index = await buildIndex(await load("index.json"));
  }
  field.oninput = showResults;
  showResults();

  if (!source) {
    source = await load("source.json");
    // Replacing the results would take the focus from a reader who is already choosing one.
    if (!list.contains(document.activeElement)) showResults();
  }
}

function showResults() {
  const { terms, entries } = search(index, source ?? [], simplify(field.value));
  const longestFirst = terms.toSorted((a, b) => b.length - a.length);

  message.textContent = field.value.trim() && entries.length === 0 ? dialog.dataset.nothing : "";
  list.replaceChildren(
    ...entries.slice(0, maxResults).map(entry => resultItem(entry, longestFirst)),
  );
}

function resultItem({ kind, title, where, url, text = "" }, terms) {
  const details = element("small", {}, where, ...excerpt(text, terms));
  if (kind === "note" && text && !$("mark", details)) details.append(" — ", text);

  const link = element("a", { href: linkTo(url), onclick: () => dialog.close() }, title, details);
  return element("li", {}, link);
}

// excerpt returns the DOM nodes for a short passage of text, with a search term highlighted in it.
// It uses the first of the terms that occurs in the text, and returns [] if none does.
function excerpt(text, terms) {
  // An English term is only a stem, so the pattern includes the rest of its word.
  const patternOf = term => new RegExp(/^\w/.test(term) ? `\\b${term}\\w*` : term, "i");
  const match = terms.map(term => text.match(patternOf(term))).find(Boolean);
  if (!match) return [];

  const end = match.index + match[0].length;
  const before = text.slice(Math.max(0, match.index - context.before), match.index);
  const after = text.slice(end, end + context.after);
  return [" — …", before, element("mark", {}, match[0]), after, "…"];
}

function handleKey(event) {
  if (event.isComposing) return; // The key belongs to an input method.

  const links = $$("a", list);
  const focusable = [field, ...links];
  const focused = focusable.indexOf(document.activeElement);
  switch (event.key) {
    case "ArrowDown":
      focusable[focused + 1]?.focus();
      break;
    case "ArrowUp":
      focusable[focused - 1]?.focus();
      break;
    case "Enter":
      if (event.target !== field) return;
      links[0]?.click();
      break;
    default:
      return;
  }
  event.preventDefault();
}

dialog.onkeydown = handleKey;
