// What the parts of the live page share: their words, and the links to walks.

import { html } from "./vendor/preact-htm.js";
import { $ } from "./page.js";
import { linkTo } from "./server.js";

export const { words, walks, hasSources } = JSON.parse($("main").dataset.given);

// say returns one of liveWords in live.go.
export const say = (name, ...values) => words[name].replace(/%s/g, () => values.shift());

// walkAt finds a place such as 2.2 or 2.2#stop4.
export function walkAt(place = "") {
  const [id, anchor = ""] = place.split(/(?=#)/);
  return walks[id] && { id, title: walks[id].Text, href: linkTo(walks[id].URL + anchor) };
}

export const Walk = ({ id, walk = walkAt(id) }) => walk && html`<a href=${walk.href} title=${walk.title}>${say("explains", walk.id)}</a>`;

// roleShape returns the role that draw.js knows for each of history.go.
export const roleShape = role => ({ leaderless: "candidate", silent: "down" })[role] ?? role;
