// This module sends requests to the running cluster. The server is final/cmd/cluster/web.go.

import { request } from "./fetch.js";
import { language } from "./server.js";

const pollIntervalMillis = 250;
const pollTimeoutMillis = 10_000;

// A Refusal is an error that the server reported. Its message is meant for the reader.
export class Refusal extends Error {}

// ask requests a path under /members/ and returns the Response. If the server rejects the request,
// ask throws a Refusal, which is an Error with the server's message. If the server cannot be
// reached, it throws some other error.
export async function ask(path, parameters, options) {
  const response = await request("/members/" + path, { lang: language, ...parameters }, options);
  if (!response.ok) throw new Refusal(await response.text());
  return response;
}

async function fetchView(parameters) {
  try {
    const signal = AbortSignal.timeout(pollTimeoutMillis);
    const response = await ask("moment", parameters, { signal });
    return await response.json();
  } catch {
    return null;
  }
}

// poll repeatedly calls show with a view of the cluster, or with null if the request fails. It
// makes no requests while the page is hidden. It returns a function that stops the polling.
//
// Streaming would tie up one connection per tab, and a browser allows only six per server.
export function poll(parameters, show) {
  let timer;
  let stopped = false;

  async function pollOnce() {
    if (!document.hidden) {
      const view = await fetchView(parameters);
      if (!stopped) show(view);
    }
    if (!stopped) timer = setTimeout(pollOnce, pollIntervalMillis);
  }

  pollOnce();
  return () => {
    stopped = true;
    clearTimeout(timer);
  };
}
