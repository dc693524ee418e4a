// This module sends requests to the companion, which is the server that serves these pages. The
// pages can also be published as a static site, which has no server.

import { isSite } from "./server.js";

// request fetches an address with the given query parameters, and returns the Response. On a static
// site, site.js produces the Response instead of the server.
export async function request(address, parameters, options) {
  const query = new URLSearchParams(parameters);
  if (!isSite) return fetch(`${address}?${query}`, options);

  const site = await import("./site.js");
  return site.respond(address, query);
}
