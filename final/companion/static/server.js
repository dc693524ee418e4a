// The modules know the addresses of the companion, such as /en/index.json. On a site of files, site.js stands in for it.

export const { top } = document.body.dataset, language = top.replaceAll("/", ""), isSite = "site" in document.body.dataset;

// linkTo returns where the page of an address is.
export const linkTo = address => isSite ? new URL(".." + address.replace(/(?=#|$)/, ".html"), import.meta.url).href : address;

// request is fetch, for an address and its parameters.
export const request = (address, parameters, options) => isSite ? import("./site.js").then(site => site.respond(address, new URLSearchParams(parameters)))
  : fetch(`${address}?${new URLSearchParams(parameters)}`, options);
