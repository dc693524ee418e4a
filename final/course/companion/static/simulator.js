// This module runs the Raft simulator in the browser, as WebAssembly. The reader can try it with a
// planted bug, which is a bug added to Raft on purpose. Each such bug has its own build of the
// program playground/wasm. The companion (the project's web server) compiles a build when a page
// first asks for it (see simulator.go), whereas a static site contains all of them.

import { awaitWork, chunksOf, isSite, language } from "./server.js";

const words = document.getElementById("page-words").dataset;

// builds maps each bug to {ready, listeners}. The field ready is a promise of loadSimulator's
// result, and listeners holds the onProgress callbacks of the callers that are waiting for it.
const builds = new Map();

// loadSimulator loads the build with the given planted bug, or the correct code if bug is "". It
// returns the function play(query), which runs the simulation that a URL query describes, and
// returns the recording or throws an Error.
//
// While it loads, onProgress receives {phase, fraction}, where phase is "compiling" or
// "downloading". If loading fails, the Error has a message for the reader.
export async function loadSimulator(bug, onProgress) {
  const build = builds.get(bug) ?? { listeners: [] };
  builds.set(bug, build);

  if (onProgress) build.listeners.push(onProgress);
  build.ready ??= load(bug, (phase, fraction) => {
    for (const listener of build.listeners) listener({ phase, fraction });
  });
  try {
    return await build.ready;
  } catch (error) {
    builds.delete(bug); // Let the next call try again.
    throw error;
  } finally {
    build.listeners = [];
  }
}

async function load(bug, report) {
  if (!globalThis.WebAssembly) throw new Error(words.noWasm);

  if (!isSite) {
    const problem = await compile(bug, report).catch(blameConnection);
    if (problem) throw new Error(problem);
  }
  return start(await download(bug, report).catch(blameConnection));
}

function blameConnection(cause) {
  throw new Error(words.failed, { cause });
}

// compile waits until the companion has compiled a build. If that fails, it returns the reason.
function compile(bug, report) {
  report("compiling", 0);
  return awaitWork("/compile", { bug }, fraction => report("compiling", fraction));
}

// download returns the bytes of a build, and loads the script that is needed to run them.
async function download(bug, report) {
  report("downloading", 0);
  const response = await fetch(new URL(`wasm/${bug || "raft"}.wasm.gzipped`, import.meta.url));
  const size = Number(response.headers.get("Content-Length") ?? Infinity);

  const chunks = [];
  let received = 0;
  for await (const chunk of chunksOf(response)) {
    chunks.push(chunk);
    received += chunk.length;
    report("downloading", Math.min(received / size, 1));
  }
  await import("./wasm/wasm_exec.js"); // This defines the global class Go.

  const stream = new Blob(chunks).stream().pipeThrough(new DecompressionStream("gzip"));
  return new Response(stream).arrayBuffer();
}

// start runs a build, and returns the function play(query) that loadSimulator describes.
async function start(program) {
  const go = new globalThis.Go();
  const { instance } = await WebAssembly.instantiate(program, go.importObject);

  // Every build defines the same global function, so take it before another build starts.
  go.run(instance);
  const { play } = globalThis;
  delete globalThis.play;

  return query => {
    const { json, error } = play(String(query), language);
    if (error) throw new Error(error);
    return JSON.parse(json);
  };
}
