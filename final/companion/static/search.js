// The search. The index (search.go) is fetched when it is first needed.

import { linkTo, request, top } from "./server.js";

const dialog = document.querySelector("#finder");
const [field, status, list] = dialog.children;
const mostResults = 30;
let index;

export async function openSearch() {
  dialog.showModal();
  field.select();
  try {
    index ??= await (await request(top + "index.json")).json();
    show();
  } catch {
    status.textContent = dialog.dataset.gone;
  }
}

// find returns the entries that have all words: first those that have them in the title.
function find(words) {
  const has = text => words.every(word => text.toLowerCase().includes(word));
  return [...index.filter(e => has(e.title)), ...index.filter(e => e.text && !has(e.title) && has(e.title + " " + e.text))];
}

function show() {
  const words = field.value.toLowerCase().split(/\s+/).filter(Boolean);
  const found = index && words.length ? find(words) : [];
  status.textContent = index && words.length && !found.length ? dialog.dataset.nothing : "";
  list.replaceChildren(...found.slice(0, mostResults).map(entry => row(entry, words[0])));
}

function row({ title, where, url, text }, word) {
  const element = (tag, ...content) => { const e = document.createElement(tag); e.append(...content); return e; };
  const at = title.toLowerCase().includes(word) ? -1 : text.toLowerCase().indexOf(word);
  const around = at < 0 ? [] : [" — …", text.slice(Math.max(0, at - 40), at), element("mark", text.substr(at, word.length)), text.substr(at + word.length, 60), "…"];
  const link = element("a", title, element("small", where, ...around));
  link.href = linkTo(url);
  link.onclick = () => dialog.close();
  return element("li", link);
}

field.oninput = show;
dialog.onkeydown = event => {
  const places = [field, ...list.querySelectorAll("a")], step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (event.isComposing) return; // the keys belong to the input method
  if (step) places[places.indexOf(document.activeElement) + step]?.focus();
  else if (event.key === "Enter" && event.target === field) places[1]?.click();
  else if (event.key === "Escape") dialog.close();
  else return;
  event.preventDefault();
};
