// This module fetches the companion's addresses. A static site has no companion, so site.js responds
// in its place.

import { isSite } from "./server.js";

// request fetches an address with the given query parameters, and returns the Response. A static
// site has no server to ask, so site.js produces the Response there.
export async function request(address, parameters, options) {
  const query = new URLSearchParams(parameters);
  if (!isSite) return fetch(`${address}?${query}`, options);

  const site = await import("./site.js");
  return site.respond(address, query);
}
