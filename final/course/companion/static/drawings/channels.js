// This drawing shows the transport between members. Each frame names one of the views in the folder
// channels, and each view explains a different part of the transport.

import { html } from "../vendor/preact-htm.js";
import { Burst, Race } from "./channels/burst.js";
import { Bytes } from "./channels/bytes.js";
import { Checks } from "./channels/checks.js";
import { Dialing } from "./channels/dialing.js";
import { Inbox } from "./channels/inbox.js";
import { Layers } from "./channels/layers.js";
import { Repair } from "./channels/repair.js";
import { Routes } from "./channels/routes.js";
import { Stall } from "./channels/stall.js";
import { Transfer } from "./channels/transfer.js";
import { Workers } from "./channels/workers.js";

/**
 * @typedef {object} Transport
 * @property {string} view The name of the view that draws this frame.
 * @property {object[]} [messages]
 */

const views = {
  burst: Burst,
  bytes: Bytes,
  checks: Checks,
  dialing: Dialing,
  inbox: Inbox,
  layers: Layers,
  race: Race,
  repair: Repair,
  routes: Routes,
  stall: Stall,
  transfer: Transfer,
  workers: Workers,
};

/**
 * The state of a frame is described by the type frame in ch04-rafthttp/demo/channels_picture.go.
 * A view gets the drawing's props, and also these:
 *
 * - wide is false on a phone.
 * - messages lists the frame's batches of messages.
 * - history lists the states that have the same view, up to and including the current one.
 * - isMarked reports whether the cue's mark, a list such as "pipeline, calls 1", contains a name.
 *
 * @param {import("../pane.js").DrawingProps<Transport>} props
 */
export function Drawing(props) {
  const { state, past, width, mark = "" } = props;

  const content = views[state.view]({
    ...props,
    wide: width >= 600,
    messages: state.messages ?? [],
    history: past.filter(earlier => earlier.view === state.view),
    isMarked: name => mark.split(", ").includes(name),
  });
  return html`<g key=${state.view} data-backdrop=${state.view}>${content}</g>`;
}
