// This module runs the search dialog. It fetches the index (see search.go) on first use, and
// leaves the searching itself to ranking.js.

import { $, $$, element } from "./page.js";
import { request } from "./fetch.js";
import { language, linkTo, top } from "./server.js";

const dialog = $("#finder");
const field = $("input", dialog);
const message = $("[aria-live]", dialog);
const list = $("ul", dialog);

const maxResults = 20;
const maxQueryLength = 200; // The rest of a longer line is searched only for known messages.
const context = { before: 30, after: 60 }; // The number of characters to show around a match.

// ranking is the module ranking.js. It is loaded late, so that the keys work in the meantime.
let ranking;
let index;

// source holds the entries for etcd's files and declarations. It is undefined until they arrive.
let source;

// spellings maps a character or word of the other Chinese script to the ways in which this page's
// script may write it. It is empty on an English page.
const spellings = new Map();

// entered is the query on which the reader has pressed Enter before it had any results.
let entered;

const spell = text => spellings.get(text) ?? [text];
const join = (starts, ends) => starts.flatMap(start => ends.map(end => start + end));
const spellEachCharacter = word => [...word].map(spell).reduce(join);

// count returns how many entries contain a text. It remembers the result, because it has to read
// the whole index, and every keystroke asks about the same texts again.
const counts = {};
const count = text =>
  (counts[text] ??= index.wordings.filter(wording => wording.includes(text)).length);

/**
 * replaceUnused replaces the other region's words in a query that is already in the page's script,
 * such as 事務 with 交易. It keeps a word that the pages use, because some words are valid in both
 * regions, with different meanings.
 * @param {string} query
 */
function replaceUnused(query) {
  for (const [word, ours] of spellings) {
    const typed = spellEachCharacter(word).find(spelling => query.includes(spelling));
    if (typed && count(typed) === 0) query = query.replaceAll(typed, ours.find(count) ?? typed);
  }
  return query;
}

/**
 * convert rewrites a query in the page's script and words.
 * @param {string} query
 */
function convert(query) {
  if ([...query].every(character => spellings.get(character)?.includes(character) ?? true)) {
    return replaceUnused(query);
  }
  const known = [...spellings.keys()].filter(word => query.includes(word));
  const longestFirst = known.sort((a, b) => b.length - a.length);
  const pieces = query.match(new RegExp([...longestFirst, "."].join("|"), "g"));

  // 复 is 複 in 复制 but 復 in 恢复, so choose the spelling that the pages use most, above all next
  // to its neighbors. A word may also be spelled character by character.
  const choices = pieces.map(piece => [...new Set(spell(piece).concat(spellEachCharacter(piece)))]);

  return choices.reduce((before, options, i) => {
    const uses = option => {
      const pairs = [
        ...join([...before].slice(-1), [option]),
        ...join([option], choices[i + 1] ?? []),
      ];
      return Math.max(0, ...pairs.map(count)) + count(option) / index.wordings.length;
    };
    return before + options.sort((a, b) => uses(b) - uses(a))[0];
  }, "");
}

// fill loads the search index if necessary, and shows the results for the current query. page.js
// calls it each time the dialog opens.
export async function fill() {
  const load = async file => (await request(top + file)).json();
  entered = undefined;
  if (!index) {
    ranking = await import("./ranking.js");
    const pairs = language === "en" ? [] : Object.entries(await load("conversions.json"));
    for (const pair of pairs) {
      const [from, to] = language === "zh-CN" ? pair : pair.reverse();
      spellings.set(from, [to, ...(spellings.get(from) ?? [])]);
    }
    index = await ranking.buildIndex(await load("index.json"));
  }
  field.oninput = showResults;
  showResults();

  if (!source) {
    source = await load("source.json");
    // Replacing the results would take the focus from a reader who is already choosing one.
    if (!list.contains(document.activeElement)) showResults();
  }
  if (dialog.open && field.value === entered) $("a", list)?.click();
}

/**
 * withoutLogDetails reduces a line of a JSON log to its message, error, alarm and steps, and returns
 * any other input unchanged. The line's caller would mislead, because nothing says which program or
 * version it refers to. The line may have a prefix, lack its end, or be quoted in another log.
 * @param {string} input
 */
function withoutLogDetails(input) {
  const line = input.replaceAll("\\", "");
  if (!/"(level|caller|msg)":/.test(line)) return input;

  const values = /(?<="(msg|error|alarm)": ?").*?(?=", ?"|"}|$)|(?<="steps": ?\[").*?(?="]|$)/g;
  return line.match(values)?.join(" ") ?? "";
}

function showResults() {
  const line = withoutLogDetails(field.value).trim();
  const query = convert(line.slice(0, maxQueryLength));
  const { terms, entries } = ranking.search(index, source ?? [], query, line);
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
  // The key may belong to an input method. For the Enter that ends a word, Safari sets only the code.
  if (event.isComposing || event.keyCode === 229) return;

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
      if (links.length > 0) links[0].click();
      else entered = field.value;
      break;
    default:
      return;
  }
  event.preventDefault();
}

dialog.onkeydown = handleKey;
