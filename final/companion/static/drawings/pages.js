// The trees of a bbolt file, above its pages. The state is bboltFrame in ch06-storage/demo/bbolt_picture.go.
// What the last commit wrote is yellow, unless a mark names pages: "4 5".

import { html } from "../vendor/preact-htm.js";
import { Cross, Part, Steps } from "../draw.js";

export function Drawing({ state, frames, step, width, height, mark, say, go }) {
  const { trees, pages } = state,
    wide = width >= 600,
    roomy = wide && height >= 330,
    left = wide ? 90 : 0;
  const file = height - (roomy ? 76 : 44),
    tall = roomy ? 30 : 22,
    top = roomy ? 62 : 48,
    last = file - (roomy ? 48 : 24);
  const level = kind => top + { meta: 0, root: 0.25, branch: 0.5, leaf: 1 }[kind] * (last - top);
  const below = id => pages[id].below ?? [],
    reach = id => [id, ...below(id).flatMap(reach)];
  const inTree = tree => (tree.torn ? [] : reach(tree.root)),
    current = trees.find(t => t.current),
    reader = trees.find(t => t.meta < 0);

  // Leaves stand in the order of their records. Any other page stands below the newest meta that leads to it.
  const ids = [...new Set(trees.flatMap(inTree))],
    records = id => pages[id].records;
  const leaves = ids
    .filter(records)
    .sort((a, b) => records(a)[0] - records(b)[0] || records(a).length - records(b).length);
  const across = (width - left) / Math.max(leaves.length, 5),
    column = tree =>
      left + (width - left) * (0.76 - 0.29 * (trees.length - 1 - trees.indexOf(tree)));
  const x = id =>
    records(id)
      ? width - (leaves.length - leaves.indexOf(id) - 0.5) * across
      : column(trees.findLast(t => inTree(t).includes(id)));
  const y = id => level(pages[id].kind),
    box = wide ? 84 : 52,
    leafTall = roomy ? 44 : tall,
    half = id => (records(id) ? leafTall : tall) / 2;

  const isMarked = id => (mark ? mark.split(" ").includes(String(id)) : pages[id].written);
  const shape = (id, place) =>
    html`<rect class=${isMarked(id) ? "marked" : ""} rx="4" ...${place} /> ${isMarked(id) &&
      pages[id].free &&
      html`<${Hatching} ...${place} />`}`;
  const look = id => (isMarked(id) ? "" : pages[id].free ? "gone" : "disk t0");
  const edges = tree =>
    tree.torn
      ? ""
      : `M${column(tree)} ${top + tall / 2}L${x(tree.root)} ${y(tree.root) - tall / 2}` +
        inTree(tree)
          .flatMap(id =>
            below(id).map(
              child => `M${x(id)} ${y(id) + tall / 2}L${x(child)} ${y(child) - half(child)}`,
            ),
          )
          .join("");
  const span = all =>
    all.length > 1 ? say("records", `${all[0]}–${all.at(-1)}`) : say("record", all[0]);
  const name = id => (wide ? say("page", id) : `${letter(id)} ${id}`),
    letter = id => pages[id].kind?.[0].toUpperCase();
  const cell = (width - left) / Math.max(...frames.map(f => f.state.pages.length)),
    free = pages.flatMap((page, id) => (page.free ? id : []));

  return html` <${Steps} ...${{ frames, step, width, say, go }} left=${wide ? left : 50} />
    ${wide &&
    ["meta", "root", "branch", "leaf"].map(
      kind => html`<${Part} y=${level(kind) + 5} name=${say(kind)} />`,
    )}
    ${trees.map(
      tree => html`<path class=${tree === current ? "drawn" : "thin"} d=${edges(tree)} />`,
    )}
    ${trees.map(
      tree =>
        html`<g transform="translate(${column(tree)} ${top})" data-tree=${tree.meta}>
          <g class=${tree === reader ? "memory t0" : tree.torn ? "" : look(tree.meta)}>
            ${tree === reader || tree.torn
              ? html`<rect
                  class=${tree.torn ? "broken" : ""}
                  x=${-box / 2}
                  y=${-tall / 2}
                  width=${box}
                  height=${tall}
                  rx="4"
                />`
              : shape(tree.meta, { x: -box / 2, y: -tall / 2, width: box, height: tall })}
            <text y="5" class="mid strong ${tree.torn ? "bad" : ""}"
              >${tree === reader ? say("reader") : name(tree.meta)}</text
            ></g
          >
          ${tree.torn && html`<${Cross} x=${0} y=${tall / 2 + 14} r=${6} />`}
          ${wide &&
          html`<text
            x=${box / 2 + 8}
            y="5"
            class=${tree.torn ? "bad" : tree === current ? "" : "faint"}
          >
            ${tree.torn
              ? say("torn")
              : tree === current
                ? say("current", tree.tx)
                : "tx " + tree.tx}</text
          >`}</g
        >`,
    )}
    ${ids.map(id => {
      const w = records(id) ? Math.min(across - 6, 112) : box,
        isLong = roomy && records(id);
      return html`<g class=${look(id)} transform="translate(${x(id)} ${y(id)})" data-page=${id}>
        ${shape(id, { x: -w / 2, y: -half(id), width: w, height: 2 * half(id) })}
        <text y=${isLong ? -3 : 5} class="mid strong">${name(id)}</text>${isLong &&
        html`<text y="15" class="mid">${span(records(id))}</text>`}</g
      >`;
    })}
    ${wide &&
    html`<${Part}
      y=${file + 12}
      name=${say("file")}
      note=${say("pages", pages.length)}
      rule=${file - 12}
      width=${width}
    />`}
    ${pages.map(
      (page, id) =>
        html`<g class=${look(id)} transform="translate(${left + id * cell} ${file})">
            ${shape(id, { width: cell - (wide ? 4 : 2), height: tall })}
            <text
              x=${cell / 2 - (wide ? 2 : 1)}
              y=${tall / 2 + 5}
              class="mid mono ${trees.some(t => t.torn && t.meta === id) ? "bad" : ""}"
              >${letter(id)}${page.written && "*"}</text
            ></g
          >
          <text
            x=${left + (id + 0.5) * cell - (wide ? 2 : 1)}
            y=${file + tall + 16}
            class="mid axis"
            >${id}</text
          >`,
    )}
    ${roomy &&
    html`<text x=${left} y=${file + 70} class="soft">${say("free", free.join(", "))}</text>
      ${reader &&
      html`<text x=${width} y=${file + 70} class="end strong"
        >${say("pending", state.pending)}</text
      >`}`}`;
}

// Hatching lies over a free page that is yellow, where that of the class gone would be too pale.
const Hatching = ({ x = 0, y = 0, width, height }) =>
  html`<svg ...${{ x, y, width, height }}>
    <path
      class="marked"
      d=${Array.from(
        { length: (width + height) / 6 },
        (_, i) => `M${6 * i} 0l${-height} ${height}`,
      ).join("")}
    />
  </svg>`;
