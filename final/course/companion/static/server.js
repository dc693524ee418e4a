// This module hides whether the page is served by the companion, which is the project's web server,
// or from a static site. The other modules always use the companion's addresses, such as
// /en/index.json. They pass an address to linkTo to get a link, or to the function request in
// fetch.js to get data.

// top is the prefix, such as "/en/", that selects the current page's language in an address.
export const top = document.body.dataset.top;
export const language = top.replaceAll("/", "");
export const isSite = "site" in document.body.dataset;

// linkTo returns the URL of the page at an address. See FileOf in site/links.go.
export function linkTo(address) {
  if (!isSite || address.startsWith("https:")) return address;

  const file = /\.go(#|$)/.test(address)
    ? address.replace(top, top + "code.html?file=")
    : address.replace(/(?=[?#]|$)/, ".html"); // The extension goes before any query or fragment.
  return new URL(".." + file, import.meta.url).href;
}

// awaitWork asks the companion for some lengthy work, and calls onProgress with the fraction that
// is done. It returns the reason if the work fails, or else "". See reportProgress in simulator.go.
export async function awaitWork(address, parameters, onProgress) {
  const body = new URLSearchParams({ ...parameters, lang: language });
  const response = await fetch(address, { method: "POST", body });

  const decoder = new TextDecoder();
  let text = "";
  let latest;
  for await (const chunk of chunksOf(response)) {
    text += decoder.decode(chunk, { stream: true });
    const lastCompleteLine = text.split("\n").at(-2);
    latest = JSON.parse(lastCompleteLine ?? "0");
    if (typeof latest === "number") onProgress(latest);
  }
  return typeof latest === "string" ? latest : "";
}

// chunksOf yields the body of a successful response piece by piece, as it arrives.
export async function* chunksOf(response) {
  if (!response.ok) throw new Error(`${response.url}: ${response.status}`);

  const reader = response.body.getReader();
  for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
}
