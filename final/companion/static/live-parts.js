// What the parts of the live page share: their words, the way to a walk, and their size.

import { html } from "./vendor/preact-htm.js";
import { useSize } from "./draw.js";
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

// Sized draws in pixels, so that text keeps its size: its child is a function of the width and height that it has.
export function Sized({ children: draw, ...attributes }) {
  const [ref, { width, height }] = useSize();
  return html`<div ref=${ref} ...${attributes}>${width > 0 && draw(Math.floor(width), Math.floor(height))}</div>`;
}

// roleShape returns the role that draw.js knows for each of history.go.
export const roleShape = role => ({ leaderless: "candidate", silent: "down" })[role] ?? role;
