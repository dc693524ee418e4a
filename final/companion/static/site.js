// What the companion would answer, from the files that package site has written. Only Raft runs here, as WebAssembly.

import { language, top } from "./server.js";

const file = name => fetch(new URL(".." + name, import.meta.url));

export async function respond(address, parameters) {
  if (address.startsWith("/members/")) return Response.json(await recorded(address, +parameters.get("at")));
  if (address !== top + "run.json") return file(address);
  const scene = parameters.get("scene"), written = /^[\w/-]+$/.test(scene ?? "") && !parameters.has("do") && await file(`${top}runs/${scene}.json`);
  return written.ok ? written : played(parameters);
}

let started;
async function played(parameters) {
  if (!globalThis.WebAssembly) return new Response("", { status: 501 });
  await (started ??= start().catch(error => { started = null; throw error; }));
  const [status, text] = play(String(parameters), language);
  return new Response(text, { status });
}

// The program is compressed in its file, because a web server may not know that it should do so.
async function start() {
  const [packed] = await Promise.all([file("/static/raft.wasm.gzipped"), import("./wasm_exec.js")]), go = new Go();
  const program = await new Response(packed.body.pipeThrough(new DecompressionStream("gzip"))).arrayBuffer();
  go.run((await WebAssembly.instantiate(program, go.importObject)).instance);
}

// The recorded cluster plays once, from the moment when it is first asked for. Then it stands at its end.
let cluster, began;
async function recorded(address, at) {
  const { way, views } = cluster ??= await (await file(top + "cluster.json")).json();
  const viewAt = time => views.findLast(view => view.at <= time) ?? views[0], now = viewAt(views[0].at + Date.now() - (began ??= Date.now()));
  return address === "/members/way" ? way : { ...viewAt(at || now.at), strip: now.strip };
}
