// This module draws the pane, which is the part of a page that holds a sentence, a picture, and the
// playback controls. It draws them from the state in player.js.
//
// The picture shows one step of a run. A run is either a simulation of Raft (see raftpane.js) or a
// recorded demo. The steps of such a recording are called frames, and one of the modules in
// drawings/ draws them. A cue is a link in the page's text that selects a step.

import { html } from "./vendor/preact-htm.js";
import { Icon, Sized, classes } from "./draw.js";
import { Menu } from "./raftmenu.js";
import * as Raft from "./raftpane.js";
import { Actions, Gestures, Speed, summary } from "./raftplay.js";
import { inWords } from "./raftrun.js";

/**
 * Each module in drawings/ exports a component named Drawing, which takes these props and returns
 * the contents of an <svg class="picture">.
 *
 * By convention, a drawing first calls its layout function, and passes the result to its components
 * as "view". Text hardly shrinks, so a small picture omits details instead: view.wide is false on a
 * phone, and view.roomy is true if there is room for everything. A drawing shows a single frame,
 * and names the things that move between frames; see motion.js.
 *
 * @template State
 * @typedef {object} DrawingProps
 * @property {State} state The state of the current frame.
 * @property {{name: string, sentence: string, state: State}[]} frames See lang.Frame.
 * @property {number} step The position of the current frame in frames.
 * @property {State[]} states The state of each frame.
 * @property {State[]} past The states up to and including the current one.
 * @property {number} width In pixels.
 * @property {number} height In pixels.
 * @property {string} [mark] What to highlight, which may be empty. It comes from the current cue,
 *   which is a link in the text of a lesson or a walk that selects a frame.
 * @property {(key: string, ...values: any[]) => string} say Returns one of the demo's texts, with
 *   each {} replaced by the next value.
 * @property {(step: number) => void} go Shows another frame.
 */

const icons = {
  play: "M4 2.5v9L11.5 7z",
  pause: "M4.5 3v8M9.5 3v8",
  previous: "M9 2 4 7l5 5",
  next: "M5 2l5 5-5 5",
  fold: "M2 9l5-5 5 5",
  unfold: "M2 5l5 5 5-5",
  present: "M1 5V1h4M9 1h4v4M13 9v4H9M5 13H1V9",
};

/**
 * skippedSteps returns how many steps of a long run come before those that are loaded.
 *
 * @param {{place: {until?: string}, run: {steps: {moves?: number}[]}}} state
 */
export const skippedSteps = ({ place, run }) => (place.until ? run.steps[0].moves - 1 : 0);

export function Pane(props) {
  const { run, menu, problem } = props;
  if (!run) return problem && html`<${LoadFailure} ...${props} />`;

  const canAct = props.isPlayground && !run.fixed;
  return html`
    <header>
      <${Words} ...${props} />
      <${Choices} ...${props} />
    </header>
    ${
      run.drawing
        ? html`
            <${Frame} ...${props} />
            <${Transport} ...${props} />
          `
        : html`
            ${canAct && html`<${Actions} ...${props} />`}
            <${Raft.Stage} ...${props} />
            ${canAct && html`<${Gestures} ...${props} />`}
            <${Raft.Key} ...${props} />
            <${Transport} ...${props} />
            <${Raft.Strip} ...${props} />
          `
    }
    ${menu && html`<${Menu} ...${props} />`}
  `;
}

function LoadFailure({ problem, say, on }) {
  return html`
    <header>
      <p class="sentence" role="alert">${problem}</p>
      <button class="push" onclick=${on.reset}>${say("reset")}</button>
    </header>
  `;
}

// Words shows a sentence about the current step. If a cue selected the step, the sentence is the
// text of that cue. Below the sentence is an error message if there is one, and otherwise a longer
// explanation.
function Words(props) {
  const { run, step, cue, heading, playing, planted, say } = props;
  const problem = props.problem || (run.full && step === run.steps.length - 1 && say("full"));
  const isBroken = run.drawing ? planted && cue : step === run.breaks;
  const look = classes("sentence", isBroken && "fault");
  const ownSentence = props.running ? summary(props) : run.steps[step].sentence;
  const pending = props.pending && inWords(props.pending, say) + "…";

  // A cue's sentence would be false of the steps on the way to it, so those show their own. They
  // pass too quickly to be read aloud.
  const sentence = pending ?? cue?.textContent ?? ownSentence;
  const isPassing = playing || (heading && !cue);
  const background = run.drawing ? say(planted ? "planted" : "hint") : Raft.story(props);

  return html`
    <div class="words">
      <h2 id="sentence" class=${look} aria-live=${isPassing ? "off" : "polite"}>${sentence}</h2>
      ${
        problem
          ? html`<p role="alert" class="fault">${problem}</p>`
          : html`<p class="spare" tabindex="0">${background}</p>`
      }
    </div>
  `;
}

function Choices(props) {
  const { run, planted, without, presenting, slide, folded, isPlayground, say, on } = props;
  return html`
    <div class="choices">
      ${presenting && html`<span id="slide" class="quiet">${slide}</span>`}
      ${!run.drawing && html`<${Raft.Choices} ...${props} />`}
      ${
        (without || planted) &&
        html`
          <button id="planted" class=${planted ? "primary" : "broad"} onclick=${on.without}>
            ${say(planted ? "with" : "without")}
          </button>
        `
      }
      <button
        id="present"
        class="round bare broad"
        aria-label=${say("present")}
        title=${say("present")}
        aria-pressed=${presenting}
        onclick=${() => on.present()}
      >
        <${Icon} d=${icons.present} />
      </button>
      ${
        !isPlayground &&
        html`
          <button
            id="fold"
            class="round bare"
            aria-label=${say("showPicture")}
            aria-expanded=${!folded}
            onclick=${on.fold}
          >
            <${Icon} d=${folded ? icons.unfold : icons.fold} />
          </button>
        `
      }
    </div>
  `;
}

// Frame draws the current frame with run.Drawing, which is the demo's component from drawings/.
function Frame({ run, step, cue, say, on }) {
  const { state } = run.steps[step];
  const states = run.steps.map(frame => frame.state);
  const demo = { frames: run.steps, states, past: states.slice(0, step + 1), state, step };
  const mark = cue?.dataset.mark;
  const go = to => on.go(to, false, true);

  const draw = (width, height) => html`
    <svg
      class="picture"
      role="group"
      aria-labelledby="sentence"
      data-drawing=${run.drawing}
      ...${{ width, height }}
    >
      <${run.Drawing} ...${demo} ...${{ width, height, mark, say, go }} />
    </svg>
  `;
  return html`<${Sized} class="stage">${draw}<//>`;
}

// Transport draws the playback controls. They are invisible if a drawing has only one frame.
function Transport(props) {
  const { run, step, playing, say, on } = props;
  const last = run.steps.length - 1;
  const skipped = skippedSteps(props);
  const end = props.place.until ? props.furthest - 1 : last;
  const visibility = run.drawing && last === 0 ? "hidden" : "";
  const playIcon = playing
    ? { d: icons.pause, "stroke-width": 2.2 }
    : { d: icons.play, fill: "currentColor" };

  // On a wide screen, the time strip of a simulation is the slider, but only for the loaded steps.
  const needsSlider = run.drawing || end > last;

  return html`
    <div class="transport" style=${{ visibility }}>
      <button
        class="round primary"
        id="play"
        aria-label=${say(playing ? "pause" : "play")}
        onclick=${on.play}
      >
        <${Icon} ...${playIcon} />
      </button>
      <button class="round bare" id="previous" aria-label=${say("previous")} onclick=${on.previous}>
        <${Icon} d=${icons.previous} />
      </button>
      <button class="round bare" id="next" aria-label=${say("next")} onclick=${on.next}>
        <${Icon} d=${icons.next} />
      </button>
      ${props.isPlayground && html`<${Speed} ...${props} />`}
      <span class="count"><b>${skipped + step}</b><span class="quiet"> / ${end}</span></span>
      <input
        class=${needsSlider ? "" : "narrow"}
        type="range"
        aria-label=${say("time")}
        max=${end}
        value=${skipped + step}
        oninput=${event => on.slideTo(Number(event.target.value))}
      />
      ${
        run.drawing
          ? html`<span class="quiet broad">${say("recorded")}</span>`
          : html`<${Raft.Events} ...${props} />`
      }
    </div>
  `;
}
