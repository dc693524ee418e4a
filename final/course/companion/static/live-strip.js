// This module draws the strip, a chart of the last minute of the cluster with a horizontal lane for
// each member. The strip is also a slider, whose handle the reader drags to go back to an earlier
// moment. All times are in milliseconds.
//
// The parameter "timeline" describes the request whose path the page shows, if there is one.

import { html, useLayoutEffect } from "./vendor/preact-htm.js";
import { fit, Icon, Sized, sliding } from "./draw.js";
import { Lanes, lanesHeight, timeAt } from "./lanes.js";
import { roleShape, say } from "./live-parts.js";
import { $$, passFocus } from "./page.js";
import { isSite } from "./server.js";

const minDuration = 20_000;
const icons = { resume: "M4.5 3l6 4-6 4z", pause: "M4.5 3v8M9.5 3v8" };

// Strip draws the lanes with a handle at the time "at", or at the present if "at" is null.
export function Strip({ strip, at, timeline, onTime, onPause }) {
  const now = at || strip.to;
  const action = at ? "resume" : "pause";
  let when = say(isSite ? "recording" : "now");
  if (at) when = say("ago", Math.round((strip.to - at) / 1000));

  // In the present, the button returns to the strip, which may be below the window. The focus then
  // moves to the last thing in view. It avoids the buttons in a picture, which would take Space for
  // themselves, and the chosen member's row. On that row or on a circle, more Enters would kill the
  // member.
  useLayoutEffect(() => {
    const harmless = "main > :not(footer) [tabindex]:not([role=button], [aria-current])";
    passFocus("footer button", $$(`${harmless}, footer button`).findLast(isInView));
  }, [at]);

  const lanes = strip.lanes.map(lane => ({
    ...lane,
    spans: lane.spans.map(span => ({ ...span, role: roleShape(span.role) })),
  }));

  function draw(width) {
    const axis = { from: strip.from, to: Math.max(strip.to, strip.from + minDuration), width };
    const millisPerPixel = (axis.to - axis.from) / (width - 40);
    const labels = spreadOut(eventsOf(strip, timeline), strip, millisPerPixel);

    return html`
      <svg
        class="picture"
        width=${width}
        height=${lanesHeight(lanes.length)}
        ...${sliding(x => onTime(timeAt(x, axis)))}
        role="slider"
        tabindex="0"
        aria-label=${say("minute")}
        aria-valuetext=${when}
        aria-valuemin=${strip.from}
        aria-valuemax=${strip.to}
        aria-valuenow=${now}
      >
        <${Lanes} lanes=${lanes} labels=${labels} now=${now} ...${axis} />
      </svg>
    `;
  }

  return html`
    <footer class=${at ? "past" : ""}>
      <div class="transport">
        <button class="round primary" aria-label=${say(action)} onclick=${onPause}>
          <${Icon} d=${icons[action]} stroke-width="2.2" />${at ? say(action) : ""}
        </button>
        <span class="count"><b>${when}</b><br /><span class="quiet">${say("minute")}</span></span>
      </div>
      <${Sized}>${draw}<//>
    </footer>
  `;
}

/**
 * isInView reports whether the center of an element is in the window, and not covered.
 * @param {Element} element
 */
function isInView(element) {
  const { x, y, width, height } = element.getBoundingClientRect();
  return element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
}

// eventsOf returns the events that get a label on the strip, in chronological order. If the request
// in the timeline wrote a log entry, that entry is one of the events.
function eventsOf(strip, timeline) {
  const events = [...strip.events];
  if (timeline?.index && timeline.at >= strip.from) {
    // The server notices the other events up to 250 ms late, so delay the entry by 250 ms too.
    // Otherwise it could appear before the election of the leader that appended it.
    const at = timeline.at + 250;
    events.push({
      at,
      pin: Math.min(at, strip.to),
      text: say("entry", timeline.index),
      strong: true,
    });
  }
  return events.sort((a, b) => a.at - b.at);
}

// spreadOut moves each label to the left until it covers neither the next label nor the handle, and
// drops those that no longer fit. The lanes still show the exact times.
function spreadOut(events, strip, millisPerPixel) {
  const labels = [];
  let at = strip.to - 8 * millisPerPixel;
  for (const event of events.toReversed()) {
    at = Math.min(event.at, at - (roomFor(event.text) + 12) * millisPerPixel);
    if (at >= strip.from) labels.unshift({ ...event, at });
  }
  return labels;
}

// roomFor returns a width, in pixels, at which the function fit leaves the text unshortened.
function roomFor(text) {
  let width = 8;
  while (fit(text, width) !== text) width += 8;
  return width;
}
