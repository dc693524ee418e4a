// This module holds what the parts of the live page share: their texts and their links to walks. A
// walk is a page that leads the reader through the code for one topic. It has an ID such as "2.2".

import { html } from "./vendor/preact-htm.js";
import { $ } from "./page.js";
import { Refusal } from "./live-ask.js";
import { linkTo } from "./server.js";

export const { words, walks, hasSources, canRecord } = JSON.parse($("main").dataset.given);

// Only the book's etcd can be recorded. It reports nothing about its insides, so the page leaves
// out the logs, the keys and the path of a request.
export const isBook = canRecord;

// say returns the text with the given name, with each %s replaced by the next value. The texts are
// defined by the variable liveWords in live.go.
export const say = (name, ...values) => words[name].replace(/%s/g, () => values.shift());

// messageOf returns what to tell the reader about a request to the cluster that has failed.
export const messageOf = error => (error instanceof Refusal ? error.message : say("gone"));

// walkAt returns the link for a reference such as "2.2" or "2.2#stop4", if that walk exists.
export function walkAt(reference = "") {
  const [id, anchor = ""] = reference.split(/(?=#)/);
  const walk = walks[id];
  return walk && { id, title: walk.Text, href: linkTo(walk.URL + anchor) };
}

// Walk links to the walk that explains something.
export function Walk({ id }) {
  const walk = walkAt(id);
  return walk && html`<a href=${walk.href} title=${walk.title}>${say("explains", walk.id)}</a>`;
}

// borrowedShapes maps two roles from final/cmd/cluster/history.go, which have no shape in draw.js,
// to the roles whose shapes they use.
const borrowedShapes = { leaderless: "candidate", silent: "down" };

// roleShape maps a member's role to one that draw.js can draw.
export const roleShape = role => borrowedShapes[role] ?? role;
