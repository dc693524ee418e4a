// The last minute, as a lane for each member. It is also the slider that shows an earlier moment.

import { html } from "./vendor/preact-htm.js";
import { fit, Lanes, lanesHeight, timeAt, Sized } from "./draw.js";
import { roleShape, say } from "./live-parts.js";
import { isSite } from "./server.js";

export function Strip({ strip, at, way, onTime, onPause }) {
  const now = at || strip.to, when = at ? say("ago", Math.round((strip.to - at) / 1000)) : say(isSite ? "recording" : "now");
  const lanes = strip.lanes.map(l => ({ ...l, spans: l.spans.map(s => ({ ...s, role: roleShape(s.role) })) }));
  // Events are noticed up to 250 ms late. Without the same delay, an entry could stand before the election of its leader.
  const followed = way?.index && way.at >= strip.from ? [{ at: way.at + 250, pin: Math.min(way.at + 250, strip.to), text: say("entry", way.index), strong: true }] : [];
  const events = [...strip.events, ...followed].sort((a, b) => a.at - b.at);

  function draw(width) {
    const scale = { from: strip.from, to: Math.max(strip.to, strip.from + 20_000), width };
    const drag = event => {
      if (event.type === "pointerdown") event.currentTarget.setPointerCapture(event.pointerId);
      if (event.currentTarget.hasPointerCapture(event.pointerId)) onTime(timeAt(event.clientX - event.currentTarget.getBoundingClientRect().left, scale));
    };
    return html`<svg class="picture" width=${width} height=${lanesHeight(lanes.length)} onpointerdown=${drag} onpointermove=${drag}
        role="slider" tabindex="0" aria-label=${say("minute")} aria-valuetext=${when} aria-valuemin=${strip.from} aria-valuemax=${strip.to} aria-valuenow=${now}>
      <${Lanes} lanes=${lanes} labels=${spaced(events, strip, (scale.to - scale.from) / (width - 40))} now=${now} ...${scale} />
    </svg>`;
  }

  return html`<footer>
    <div class="transport">
      <button class="round primary" aria-label=${say(at ? "resume" : "pause")} onclick=${onPause}>
        <svg class="icon" viewBox="0 0 14 14" aria-hidden="true"><path d=${at ? "M4.5 3l6 4-6 4z" : "M4.5 3v8M9.5 3v8"} stroke-width="2.2" /></svg>
      </button>
      <span class="count"><b>${when}</b><br /><span class="quiet">${say("minute")}</span></span>
    </div>
    <${Sized}>${draw}<//>
  </footer>`;
}

// spaced moves labels to the left, as far as they would cover the next one or the handle. The lanes have the exact times.
function spaced(events, strip, millisPerPixel) {
  const labels = [];
  let next = strip.to - 8 * millisPerPixel;
  for (const event of events.toReversed()) {
    let pixels = 8;
    while (fit(event.text, pixels) !== event.text) pixels += 8;
    next = Math.min(event.at, next - (pixels + 12) * millisPerPixel);
    if (next >= strip.from) labels.unshift({ ...event, at: next });
  }
  return labels;
}
