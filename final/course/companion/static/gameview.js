// This module draws the page of the game "Lose a write". Each level removes one of Raft's rules,
// and the player wins by making the cluster lose an acknowledged write, which a final read proves.
// A move is a verb followed by the IDs of the nodes that it acts on, such as "crash2" or "talk12".
// Each component takes the state in game.js as its props.

import { html, useLayoutEffect, useRef } from "./vendor/preact-htm.js";
import { classes, range, unique } from "./draw.js";
import { headingOf, labelOf, nodesOf, obstacleTo, verbOf } from "./gametext.js";
import { levels, playground, say } from "./gametext.js";
import { $, passFocus } from "./page.js";
import { Key } from "./raftpane.js";
import { nameOf } from "./raftrun.js";
import { Stage } from "./raftstage.js";
import { language, linkTo, top } from "./server.js";

const solutionOf = level => level.Solution.split("-");

// harmCue returns the "cue" prop of Stage, which tells the picture of the cluster what to point
// out. It highlights the log entry of the lost write. It also puts a note next to the node that
// answered the final read, to say that this node lacks the write.
function harmCue({ logs, lost, read }) {
  const entry = logs.flat().find(({ text }) => text === `x=${lost.new}`);
  const notes = `${nameOf(read.node)}: ${say("lacks", lost.new)}`;
  return { dataset: { mark: `${entry.index}/t${entry.term}`, notes } };
}

export function Game(props) {
  const { run, step, phase, sentence, problem, loading, menu, on } = props;
  const isPlaying = phase === "playing";
  const picture = { run, step, say, on, place: {}, isPlayground: true };
  if (phase === "won") picture.cue = harmCue(run);

  // A lost focus waits on the sentence, where one Enter too many spends no move.
  const hadFocus = $("main").contains(document.activeElement);
  useLayoutEffect(() => {
    if (hadFocus) passFocus("body, .sentence", $(".board .primary") ?? $(".sentence"));
  });

  return html`
    <${Brief} ...${props} />
    <section class="board" data-phase=${run && phase}>
      <p class="sentence" tabindex="0" aria-live="polite">${sentence}</p>
      ${problem && html`<p class="fault" role="alert">${problem}</p>`}
      ${loading && html`<${Loading} ...${loading} />`}
      ${phase === "ending" && html`<${Ending} ...${props} />`}
      ${
        run &&
        phase !== "ending" &&
        html`
          <${Stage} ...${picture} />
          <${Key} ...${picture} />
          <div class="desk"><${isPlaying ? Moves : Outcome} ...${props} /></div>
        `
      }
    </section>
    ${run && html`<${Notes} ...${props} />`} ${menu && html`<${Menu} ...${props} />`}
  `;
}

function Loading({ phase, fraction }) {
  const amount = fraction ? { value: fraction } : {};
  return html`<label class="wait">${say(phase)}<progress ...${amount} /></label>`;
}

// Brief shows the list of levels, the current level's goal, and the rule that the level removes,
// with the code of that rule.
function Brief({ level, isRestored, bestOf, on }) {
  const titleOf = level => say("level", levels.indexOf(level) + 1, level.Title);
  const code = { __html: $(`template[data-bug="${level.Bug}"]`).innerHTML };

  const drawLevel = (other, i) => html`
    <button
      class=${classes(other === level && "primary")}
      title=${titleOf(other)}
      aria-current=${other === level}
      onclick=${() => on.open(other)}
    >
      ${i + 1}${bestOf(other) > 0 && (bestOf(other) <= solutionOf(other).length ? "★" : "✓")}
    </button>
  `;

  return html`
    <header class=${classes("brief", isRestored && "restored")}>
      <div class="levels"><b>${say("title")}</b>${levels.map(drawLevel)}</div>
      <h1>${titleOf(level)}</h1>
      <p class="goal"><mark>${level.Goal}</mark></p>
      <p><b>${say(isRestored ? "restored" : "removed")}</b> ${level.Rule}</p>
      <div dangerouslySetInnerHTML=${code} />
    </header>
  `;
}

const writesLeft = (level, moves) =>
  level.Writes - moves.filter(move => verbOf(move) === "write").length;

// adviceOn chooses the advice to show while the player picks a move, and returns the key under
// which its text is translated. The advice warns of obvious dead ends. For example, the last write
// cannot be lost once every node has saved it.
function adviceOn({ run, level, moves, isMoving }) {
  if (isMoving) return "help";
  if (!run.legal) return "noMoves";

  if (writesLeft(level, moves) === 0) {
    // x starts at 1, and each write sets it to the next number.
    const lastWrite = `x=${1 + level.Writes}`;
    const copyAt = node => run.logs[node.log].find(entry => entry.text === lastWrite);
    const copies = run.steps.at(-1).nodes.map(copyAt);
    if (copies.every(entry => entry?.synced)) return "tooSafe";
    if (!copies.some(Boolean) && run.breaks < 0) return "tooEarly";
  }
  // The point of Figure 8 is that a majority alone does not make a write safe.
  if (run.isSafe) return level.ID === "figure8" ? "inItsOwnTerm" : "onMajority";
  if (moves.length > solutionOf(level).length + 2 && run.breaks < 0) return "overPar";
  return run.breaks >= 0 ? "cracked" : "help";
}

// stalledAfter returns the IDs of the nodes whose disks have stopped saving after the given moves.
// The move "stall" stops a node's disk until that node crashes.
function stalledAfter(moves) {
  const isStillStalled = id => moves.lastIndexOf("stall" + id) > moves.lastIndexOf("crash" + id);
  return unique(moves.flatMap(nodesOf)).filter(isStillStalled);
}

// signs maps each verb that takes two nodes to the symbol between their names on a button, as in
// "S1→S2".
const signs = { talk: "↔", vote: "↔", split: "+", deliver: "→", drop: "→", beat: "→", tear: "→" };

// movesWith returns all the moves with the given verb in a cluster of the given size, whether they
// are legal or not. The verb "split" (shown as "+") divides four nodes into two pairs, so it is
// enough to say which node is paired with node 1.
function movesWith(verb, size) {
  if (verb === "all" || verb === "heal") return [verb];

  const ids = range(1, size);
  const isOffered = {
    "↔": (a, b) => a < b,
    "+": (a, b) => a === 1 && b > 1,
    "→": (a, b) => a !== b,
  };
  const pairsWith = a => ids.filter(b => isOffered[signs[verb]](a, b)).map(b => verb + a + b);
  return signs[verb] ? ids.flatMap(pairsWith) : ids.map(id => verb + id);
}

// Action is a button that is disabled if there is an obstacle, which is a sentence that says why.
// The sentence is the button's tooltip, and its description for a screen reader. A touch screen has
// no tooltips, so pressing the disabled button shows the sentence too.
function Action({ obstacle, title, action, on, ...attributes }) {
  return html`
    <button
      title=${obstacle || title}
      aria-disabled=${Boolean(obstacle)}
      onclick=${() => (obstacle ? on.explain(obstacle) : action())}
      ...${attributes}
    />
  `;
}

// Moves has a button for every move. Those that are not legal now are dimmed instead of removed, so
// that no button changes its place or loses the focus.
function Moves(props) {
  const { run, level, moves, obstacle, on } = props;
  const advice = adviceOn(props);
  const stalls = stalledAfter(moves).map(id => say("stalled", nameOf(id)));

  const drawMove = move => html`
    <${Action}
      data-move=${move}
      title=${labelOf(move)}
      obstacle=${obstacleTo(move, run)}
      action=${() => on.move(move)}
      on=${on}
    >
      ${nodesOf(move).map(nameOf).join(signs[verbOf(move)]) || labelOf(move)}
    <//>
  `;

  function drawVerb(verb) {
    const all = movesWith(verb, run.lanes.length);
    return html`
      <div role="group" aria-label=${headingOf(verb)}>
        <span>${all.length > 1 && headingOf(verb)}</span>
        ${all.map(drawMove)}
      </div>
    `;
  }

  return html`
    <header>
      <p class=${obstacle || advice !== "help" ? "advice" : "quiet"} role="status">
        ${
          obstacle ||
          html`${say(advice, run.steps[run.breaks]?.sentence)} <b>${stalls.join(" ")}</b>`
        }
      </p>
      <${Action} id="undo" obstacle=${!moves.length && say("noUndo")} action=${on.undo} on=${on}>
        ${say("undoLast")}
      <//>
    </header>
    <div class="moves">${level.Verbs.split(" ").map(drawVerb)}</div>
  `;
}

// Menu offers the moves that involve the node or the message that was pressed.
function Menu({ run, phase, menu: { node, message, box }, on }) {
  const ids = node ? [node.id] : [message.from + 1, message.to + 1];
  const legal = (phase === "playing" && run.legal) || [];
  const offered = legal.filter(move => ids.every(id => nodesOf(move).includes(id)));
  const close = () => on.menu(null);
  const drawMove = move =>
    html`<button data-move=${move} onclick=${() => on.move(move)}>${labelOf(move)}</button>`;
  const ref = useRef();

  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog.showModal();
    dialog.style.left = Math.min(box.right, innerWidth - dialog.offsetWidth) + "px";
    dialog.style.top = Math.min(box.top, innerHeight - dialog.offsetHeight) + "px";
    if (offered.length === 0) dialog.close();
  }, []);

  return html`
    <dialog class="acts" ref=${ref} aria-label=${ids.map(nameOf)} onclose=${close} onclick=${close}>
      ${offered.map(drawMove)}
    </dialog>
  `;
}

// Outcome is shown instead of the buttons for the moves once the level is won. Depending on the
// phase, it names the move that is being replayed, offers a button to continue, or shows the
// result.
function Outcome({ run, level, phase, moves, count, isWatching, boast, isCopied, bestOf, on }) {
  const button = (word, action, look) =>
    html`<button id=${word} class=${look} onclick=${action}>${say(word)}</button>`;

  if (phase === "showing") {
    return count > 0 && html`<h2 class="quiet">${count}. ${labelOf(moves[count - 1])}</h2>`;
  }
  if (phase === "ready") {
    return html`
      <h2>${say("ready")}</h2>
      <div class="row">${button("read", on.read, "primary")}</div>
    `;
  }
  if (phase === "stopped") {
    return html`
      <h2>${say("stopped")}</h2>
      <div class="row">${button("resume", on.finish, "primary")}</div>
    `;
  }

  const isWon = phase === "won";
  const next = levels[levels.indexOf(level) + 1];
  const lesson = linkTo(`${top}ch02-raft/book/${language}/${level.Lesson}.md`);
  return html`
    <div class="verdict">
      ${isWon && html`<${Receipt} lost=${run.lost} read=${run.read} />`}
      <div>
        <h2>${isWon ? say(isWatching ? "watched" : "won", moves.length) : say("safe")}</h2>
        ${!isWon && html`<p>${level.Why}</p>`}
        <div class="row">
          ${isWon && button("putBack", on.restore, "primary")}
          ${next && button("nextLevel", () => on.open(next), isWon ? "" : "primary")}
          ${(!next || levels.every(bestOf)) && !isWon && button("end", on.end, !next && "primary")}
          ${!isWon && html`<a class="button" href=${lesson}>${say("lesson")}</a>`}
          ${isWatching ? button("tryIt", on.restart) : button("share", on.share)}
          <span role="status">${boast && isCopied && $("#page-words").dataset.copied}</span>
        </div>
        ${boast && html`<p class="boast">${boast}</p>`}
      </div>
    </div>
  `;
}

// Ending lists each level with its rule and the player's best score, and says what to do next.
function Ending({ bestOf, on }) {
  const guide = folder =>
    linkTo(`${top}${folder}/README${language === "en" ? "" : "." + language}.md`);
  const drawLevel = level => html`
    <li>
      <button class="bare" onclick=${() => on.open(level)}>${level.Title}</button>
      <span class="quiet">
        ${bestOf(level) ? say("score", bestOf(level), solutionOf(level).length) : say("untried")}
      </span>
      <p>${level.Rule}</p>
    </li>
  `;

  return html`
    <ol class="ending">
      ${levels.map(drawLevel)}
    </ol>
    <div class="desk">
      <p class="goal">${say("moral")}</p>
      <div class="row">
        <a id="drills" class="button primary" href=${guide("final/course/drill")}
          >${say("drills")}</a
        >
        <a id="labs" class="button" href=${guide("labs/2a-election")}>${say("labs")}</a>
      </div>
    </div>
  `;
}

// Receipt shows the acknowledged put and the later get that missed it, as the client saw them.
function Receipt({ lost, read }) {
  return html`
    <div class="receipt">
      <code>${nameOf(lost.node)} › put x=${lost.new}</code><b>ok</b>
      <code>${nameOf(read.node)} › get x</code
      ><b class="fault">${say("expected", read.seen ?? say("unset"), lost.new)}</b>
    </div>
  `;
}

// Notes shows the hints, the score and the moves so far, and leads to the playground.
function Notes({ run, level, phase, moves, count, hints, bestOf, on }) {
  const solution = solutionOf(level);
  const recipe = [say("solution"), ...solution.map((move, i) => `${i + 1}. ${labelOf(move)}`)];
  const hintsLeft = level.Hints.length + 1 - hints;
  const shownHints = hintsLeft > 0 ? level.Hints.slice(0, hints) : recipe;
  const isPlaying = phase === "playing";
  const list = useRef();

  useLayoutEffect(() => {
    const current = list.current.children[count - 1];
    list.current.scrollTop = current?.offsetTop - list.current.clientHeight / 2;
  }, [count]);

  const drawTurn = ({ move, impossible }, i) => html`
    <li aria-current=${i === count - 1}>
      ${impossible ? html`<s>${labelOf(move)}</s> ${say("impossible")}` : labelOf(move)}
    </li>
  `;

  return html`
    <section class="notes">
      <div class="row">
        <button id="again" onclick=${on.restart}>${say("reset")}</button>
        ${
          isPlaying &&
          html`<button id="hint" aria-disabled=${!hintsLeft} onclick=${hintsLeft > 0 && on.hint}>
            ${say("askHint", hintsLeft)}
          </button>`
        }
        <a id="playground" class="push" href=${linkTo(top + "playground")}>${playground}</a>
      </div>
      <div class="tip" aria-live="polite">
        ${isPlaying && shownHints.map(hint => html`<p>${hint}</p>`)}
      </div>
      <p class="row">
        <b>${say("score", moves.length, solution.length)}</b>
        <span class="quiet">${say("writesLeft", writesLeft(level, moves))}</span>
        ${bestOf(level) > 0 && html`<span class="quiet push">${say("best", bestOf(level))}</span>`}
      </p>
      <ol ref=${list} tabindex="0">
        ${run.turns.map(drawTurn)}
      </ol>
    </section>
  `;
}
