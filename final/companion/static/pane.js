// The pane, as a function of the state in player.js: the sentence, the picture and the transport. The picture is a run of
// Raft (raftpane.js), or a frame that a module of drawings/ draws.

import { html } from "./vendor/preact-htm.js";
import { Icon, Sized } from "./draw.js";
import { Menu } from "./raftmenu.js";
import * as Raft from "./raftpane.js";

export function Pane(props) {
  const { run, step, cue, playing, planted, without, menu, problem, say, on } = props;
  if (!run) return problem && html`<header><p class="sentence" role="alert">${problem}</p><button class="push" onclick=${on.reset}>${say("reset")}</button></header>`;
  const isBroken = run.drawing ? planted && cue : step === run.breaks;
  return html`
    <header>
      <div class="words">
        <h2 class="sentence ${isBroken ? "fault" : ""}" aria-live=${playing ? "off" : "polite"}>${cue?.textContent ?? run.steps[step].sentence}</h2>
        ${problem ? html`<p role="alert" class="fault">${problem}</p>`
          : html`<p class="spare" tabindex="0">${run.drawing ? say(planted ? "planted" : "hint") : Raft.story(props)}</p>`}
      </div>
      <div class="choices">
        ${!run.drawing && html`<${Raft.Choices} ...${props} />`}
        ${(without || planted) && html`<button id="planted" class=${planted ? "primary" : "broad"} onclick=${on.without}>${say(planted ? "with" : "without")}</button>`}
        <button id="present" class="round bare broad" aria-label=${say("present")} title=${say("present")} aria-pressed=${props.presenting} onclick=${() => on.present()}>
          <${Icon} d="M1 5V1h4M9 1h4v4M13 9v4H9M5 13H1V9" /></button>
      </div>
    </header>
    ${run.drawing ? html`<${Frame} ...${props} /><${Transport} ...${props} />`
      : html`<${Raft.Stage} ...${props} /><${Raft.Key} ...${props} /><${Transport} ...${props} /><${Raft.Strip} ...${props} />`}
    ${menu && html`<${Menu} ...${props} />`}`;
}

// Frame calls the function Drawing of the scene's module, which returns the contents of an <svg class="picture">. It gets:
//
//   state          of this frame, see lang.Frame
//   frames, step   all of them, and the place of this one
//   width, height  in pixels; a picture drops parts, and never shrinks its text
//   mark           what the cue wants yellow; may be empty, or undefined
//   say            returns one of the scene's words, with values in the place of each {}
//   go             shows another frame
function Frame({ run, step, cue, say, on }) {
  const frame = run.steps[step];
  const draw = (width, height) => html`<svg class="picture" role="group" aria-label=${frame.sentence} data-drawing=${run.drawing} ...${{ width, height }}>
    <${run.Drawing} state=${frame.state} frames=${run.steps} mark=${cue?.dataset.mark} go=${to => on.go(to, false, true)} ...${{ step, say, width, height }} />
  </svg>`;
  return html`<${Sized} class="stage">${draw}<//>`;
}

function Transport(props) {
  const { run, step, playing, say, on } = props, last = run.steps.length - 1;
  return html`<div class="transport" style=${{ visibility: run.drawing && !last ? "hidden" : "" }}>
    <button class="round primary" id="play" aria-label=${say(playing ? "pause" : "play")} onclick=${on.play}>
      ${playing ? html`<${Icon} d="M4.5 3v8M9.5 3v8" stroke-width="2.2" />` : html`<${Icon} d="M4 2.5v9L11.5 7z" fill="currentColor" />`}
    </button>
    <button class="round bare" id="previous" aria-label=${say("previous")} onclick=${on.previous}><${Icon} d="M9 2 4 7l5 5" /></button>
    <button class="round bare" id="next" aria-label=${say("next")} onclick=${on.next}><${Icon} d="M5 2l5 5-5 5" /></button>
    <span class="count"><b>${step}</b><span class="quiet"> / ${last}</span></span>
    <input class=${run.drawing ? "" : "narrow"} type="range" aria-label=${say("time")} max=${last} value=${step} oninput=${e => on.go(+e.target.value, false, true)} />
    ${run.drawing ? html`<span class="quiet broad">${say("recorded")}</span>` : html`<${Raft.Events} ...${props} />`}
  </div>`;
}
