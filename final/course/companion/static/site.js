// On a static site, this module stands in for the companion, the project's web server. It responds
// to requests with the files that the Go package site has written. Only the Raft simulator really
// runs here, as WebAssembly.

import { top } from "./server.js";
import { loadSimulator } from "./simulator.js";

// waiting counts the downloads in progress, by kind. Each kind has a loading message in
// pages/site.html, which is shown while its count is above 0.
const waiting = { file: 0, recording: 0, simulator: 0 };

function countWaiting(kind, change) {
  waiting[kind] += change;
  document.getElementById("loading-" + kind).hidden = waiting[kind] === 0;
}

// fetchFile returns the Response for one of the site's compressed files. Until the whole file has
// arrived, the page shows the loading message for the given kind of file.
async function fetchFile(name, kind) {
  countWaiting(kind, 1);
  try {
    const response = await fetch(new URL(`..${name}.gzipped`, import.meta.url));
    if (!response.ok) return response;

    const stream = response.body.pipeThrough(new DecompressionStream("gzip"));
    return new Response(await new Response(stream).arrayBuffer());
  } finally {
    countWaiting(kind, -1);
  }
}

// respond returns the Response that the companion would send.
export async function respond(address, parameters) {
  if (address.startsWith("/members/")) {
    return Response.json(await replayCluster(address, Number(parameters.get("at"))));
  }
  if (address !== top + "run.json") return fetchFile(address, "file");

  // The parameter "do" holds the reader's changes to a demo. A demo without changes may have been
  // recorded in advance.
  const demo = parameters.get("demo") ?? "";
  if (/^[\w/-]+$/.test(demo) && !parameters.has("do")) {
    const response = await fetchFile(`${top}runs/${demo}.json`, "recording");
    if (response.ok) return response;
  }
  return simulate(parameters);
}

async function simulate(parameters) {
  const bar = document.getElementById("loading-simulator").querySelector("progress");

  countWaiting("simulator", 1);
  try {
    const play = await loadSimulator("", ({ fraction }) => (bar.value = fraction));
    return Response.json(play(String(parameters)));
  } catch (error) {
    if (error.cause) throw error.cause; // The download failed, so fail as fetch would.
    return new Response(error.message, { status: 400 });
  } finally {
    countWaiting("simulator", -1);
  }
}

let recording;
let replayStart;

// replayCluster responds to the page "Live cluster" from a recording of a cluster. The recording
// plays once, starting with the first request, and then stays at its end. The parameter "at" is the
// time to show, and 0 means the time that the playback has reached.
async function replayCluster(address, at) {
  if (!recording) {
    const response = await fetchFile(top + "cluster.json", "recording");
    recording = await response.json();
  }
  replayStart ??= Date.now();

  const { timeline, views } = recording;
  if (address === "/members/timeline") return timeline;

  const viewAt = time => views.findLast(view => view.at <= time) ?? views[0];
  const present = viewAt(views[0].at + Date.now() - replayStart);
  return { ...viewAt(at || present.at), strip: present.strip };
}
