// This drawing shows a whole B+ tree, and highlights the pages that a series of commits wrote. The
// leaves of each branch are packed into a block, column by column. Each frame, or step of the
// animation, shows a different series. Below the tree, one bar for each frame compares how many
// pages were written. Pressing a bar goes to its frame.

import { html } from "../vendor/preact-htm.js";
import { Part, Tile, around, pressable, sum } from "../draw.js";
import { thing } from "../motion.js";

/**
 * The state of a frame. See btreeFrame in ch06-storage/demo/btree_picture.go.
 *
 * @typedef {object} BtreeFrame
 * @property {"key"|"revision"} order
 * @property {number} commits
 * @property {number} written The total number of pages.
 * @property {Page} root It leads through two levels of branches to the leaves.
 *
 * @typedef {{writes?: number, below?: Page[]}} Page
 */

const leavesOf = page => page.below?.flatMap(leavesOf) ?? [page];

/** @param {import("../pane.js").DrawingProps<BtreeFrame>} props */
export function Drawing({ state, frames, step, width, height, say, go }) {
  const [topBranch] = state.root.below;
  const trunk = [{ writes: state.commits }, state.root, topBranch];
  const view = layout(topBranch.below, frames, width, height);
  const shared = { step, view, say };

  return html`
    <${LevelNames} state=${state} ...${shared} />
    <path class="drawn" d="M${view.centerX} ${view.levelY(0)}V${view.levelY(2)}" />
    ${topBranch.below.map((branch, i) => html`<${Branch} branch=${branch} i=${i} ...${shared} />`)}
    ${trunk.map(
      (page, level) => html`<${InnerPage} x=${view.centerX} ...${{ page, level }} ...${shared} />`,
    )}
    ${frames.map((frame, i) => html`<${Cost} ...${{ frame, i, go }} ...${shared} />`)}
  `;
}

function layout(branches, frames, width, height) {
  const wide = width >= 600;
  const left = wide ? 100 : 0;
  const costHeight = Math.max(18, height / 15);
  const costsY = height - frames.length * costHeight;
  const blockPitch = (width - left) / branches.length;

  // The largest block determines the size of a leaf.
  const maxLeaves = Math.max(...branches.map(branch => branch.below.length));
  const leafColumns = 12;
  const leafRows = Math.ceil(maxLeaves / leafColumns);
  const leafPitch = Math.min((0.9 * blockPitch) / leafColumns, (0.38 * costsY) / leafRows);
  const leavesY = costsY - leafRows * leafPitch - costHeight / 2;
  const levelHeight = leavesY / 4.5;

  const barX = 162;
  const maxWritten = Math.max(...frames.map(frame => frame.state.written));

  return {
    wide,
    width,
    centerX: (left + width) / 2,
    levelY: level => [0.4, 1.35, 2.3, 3.7][level] * levelHeight,
    boxWidth: Math.min(112, blockPitch - 8),
    boxHeight: Math.min(32, 0.72 * levelHeight),
    branchX: i => left + (i + 0.5) * blockPitch,
    leavesY,
    leafRows,
    leafPitch,
    costY: i => costsY + i * costHeight,
    costHeight,
    barX,
    pageWidth: (width - barX - (wide ? 190 : 76)) / maxWritten,
  };
}

function LevelNames({ state, view, say }) {
  const leaves = { name: say("leaves", leavesOf(state.root).length), note: say(state.order) };
  return html`
    ${["meta", "root", "branches"].map(
      (name, level) => html`<${Part} y=${view.levelY(level) + 5} name=${say(name)} />`,
    )}
    ${view.wide && html`<${Part} y=${view.leavesY + 24} ...${leaves} />`}
  `;
}

// InnerPage draws a page above the leaves, with the number of times that it was written. The
// written pages appear from the bottom up, because a commit writes them in that order and the meta
// page last.
function InnerPage({ page, x, level, step, view, say }) {
  const { boxWidth: width, boxHeight: height } = view;
  const y = view.levelY(level);
  const box = { ...around(x, y, width, height), rx: 4 };
  if (!page.writes) return html`<rect class="behind" ...${box} />`;

  const text = view.wide ? say("writes", page.writes) : `${page.writes}×`;
  const motion = thing(`page ${step} ${level} ${x}`, { grows: "up", turn: 4 - level });
  return html`<${Tile} outline="marked" ...${box} ...${{ text, motion }} />`;
}

// Branch draws a branch page that is directly above the leaves, and its leaves as a block of
// squares.
function Branch({ branch, i, step, view, say }) {
  const { leafRows, leafPitch, leavesY, boxHeight } = view;
  const x = view.branchX(i);
  const y = view.levelY(3);
  const width = Math.ceil(branch.below.length / leafRows) * leafPitch;
  const block = { x: x - width / 2, y: leavesY, width, height: leafRows * leafPitch };
  const edge = `M${view.centerX} ${view.levelY(2) + boxHeight / 2}L${x} ${y - boxHeight / 2}`;
  const fan = `M${block.x} ${leavesY - 2}L${x} ${y + boxHeight / 2}L${block.x + width} ${leavesY - 2}`;

  function squares(isWritten) {
    const size = (0.78 * leafPitch).toFixed(1);
    const outlines = branch.below.map((leaf, n) => {
      if (Boolean(leaf.writes) !== isWritten) return "";
      const left = block.x + Math.floor(n / leafRows) * leafPitch;
      const top = block.y + (n % leafRows) * leafPitch;
      return `M${left.toFixed(1)} ${top.toFixed(1)}h${size}v${size}h-${size}z`;
    });
    return outlines.join("");
  }

  return html`
    <path class=${branch.writes ? "drawn" : "thin"} d=${edge} />
    <path class="thin" d=${fan} />
    <${InnerPage} page=${branch} level=${3} ...${{ x, step, view, say }} />
    <g ...${thing(`leaves ${step} ${i}`, { grows: "right" })}>
      <rect class="blank" ...${block} />
      <path class="speck" d=${squares(false)} />
      <path class="speck lit" d=${squares(true)} />
    </g>
  `;
}

// Cost draws a bar for the number of pages written in frame i. The darker part stands for the
// leaves. A frame that has not been reached yet shows only its name.
function Cost({ frame, i, step, view, say, go }) {
  const { written, root } = frame.state;
  const leaves = sum(leavesOf(root).map(leaf => leaf.writes ?? 0));
  const bar = { x: view.barX, y: 0.2 * view.costHeight, height: 0.6 * view.costHeight };
  const width = written * view.pageWidth;
  const textY = view.costHeight / 2 + 4.5;
  const looks =
    i === step
      ? { text: "strong", bar: "marked", leaves: "speck lit" }
      : { text: "faint", bar: "behind", leaves: "faint" };

  return html`
    <g transform="translate(0 ${view.costY(i)})" ...${pressable(undefined, () => go(i))}>
      <rect class="reach" width=${view.width} height=${view.costHeight} />
      <text y=${textY} class=${looks.text}>${say(frame.name)}</text>
      ${
        i <= step &&
        html`
          <g ...${thing(`cost ${i}`, { grows: "right", turn: 4 })}>
            <rect class=${looks.bar} width=${width} ...${bar} />
            <rect class=${looks.leaves} width=${leaves * view.pageWidth} ...${bar} />
            <text x=${bar.x + width + 7} y=${textY}>
              <tspan class="strong">${say("pages", written)}</tspan>
              ${view.wide && html`<tspan dx="10" class="soft">${say("of which", leaves)}</tspan>`}
            </text>
          </g>
        `
      }
    </g>
  `;
}
