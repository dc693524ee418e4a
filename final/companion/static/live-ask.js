// How a page asks the running cluster. final/cmd/cluster/web.go answers.

import { language, request } from "./server.js";

// ask returns the response to a path below /members/. It throws a Refusal, or another error if the server is gone.
export async function ask(path, parameters, options) {
  const response = await request("/members/" + path, { lang: language, ...parameters }, options);
  if (!response.ok) throw new Refusal(await response.text());
  return response;
}

export class Refusal extends Error {}

// poll calls show with the cluster, again and again; with null while the server is gone. It returns the function
// that ends this. A page that cannot be seen does not ask.
//
// A stream would hold a connection for each tab, and a browser has only six for one server.
export function poll(parameters, show) {
  let timer, ended = false;
  async function next() {
    if (!document.hidden) {
      const view = await ask("moment", parameters, { signal: AbortSignal.timeout(10_000) }).then(r => r.json()).catch(() => null);
      if (!ended) show(view);
    }
    if (!ended) timer = setTimeout(next, 250);
  }
  next();
  return () => { ended = true; clearTimeout(timer); };
}
