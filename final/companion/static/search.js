// This module runs the search dialog. It fetches the index (see search.go) on first use.

import { linkTo, request, top } from "./server.js";

const dialog = document.querySelector("#finder");
const [field, status, list] = dialog.children;
const maxResults = 30;

/** @type {{title: string, where: string, url: string, text?: string}[] | undefined} */
let index;

export async function openSearch() {
  dialog.showModal();
  field.select();
  try {
    if (!index) {
      const response = await request(top + "index.json");
      index = await response.json();
    }
    showResults();
  } catch {
    status.textContent = dialog.dataset.gone;
  }
}

// find returns the entries that contain all the words, starting with those whose title does.
function find(words) {
  const matches = text => words.every(word => text.toLowerCase().includes(word));
  const byTitle = index.filter(({ title }) => matches(title));
  const byText = index.filter(
    ({ title, text }) => text && !matches(title) && matches(`${title} ${text}`),
  );
  return [...byTitle, ...byText];
}

function showResults() {
  const words = field.value.toLowerCase().split(/\s+/).filter(Boolean);
  const canSearch = index && words.length > 0;
  const found = canSearch ? find(words) : [];

  status.textContent = canSearch && found.length === 0 ? dialog.dataset.nothing : "";
  list.replaceChildren(...found.slice(0, maxResults).map(entry => resultItem(entry, words[0])));
}

function element(tag, ...children) {
  const created = document.createElement(tag);
  created.append(...children);
  return created;
}

function resultItem(entry, word) {
  const link = element("a", entry.title, element("small", entry.where, ...excerpt(entry, word)));
  link.href = linkTo(entry.url);
  link.onclick = () => dialog.close();
  return element("li", link);
}

// excerpt returns the nodes that show a word in its context, unless the title already shows it.
function excerpt({ title, text }, word) {
  if (title.toLowerCase().includes(word)) return [];
  const start = text.toLowerCase().indexOf(word);
  if (start < 0) return [];

  const end = start + word.length;
  const before = text.slice(Math.max(0, start - 40), start);
  const after = text.slice(end, end + 60);
  return [" — …", before, element("mark", text.slice(start, end)), after, "…"];
}

function handleKey(event) {
  if (event.isComposing) return; // The key belongs to an input method.

  const links = [...list.querySelectorAll("a")];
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
    case "Escape":
      dialog.close();
      break;
    default:
      return;
  }
  event.preventDefault();
}

field.oninput = showResults;
dialog.onkeydown = handleKey;
