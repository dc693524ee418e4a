// This module draws sketches: panels that illustrate something that is not simulated, namely
// machines without Raft, an incident, another cluster, or Multi-Paxos. Each is labeled as a sketch,
// to tell it apart from the run, which is the real simulation of Raft.
//
// A cue is a sentence in a lesson that changes the picture when the reader scrolls to it. A cue
// selects a sketch by name, and may mark a log entry. See the table "views" in raftstage.js.

import { html } from "./vendor/preact-htm.js";
import { Arrow, Cross, Disc, Tile, ascending, classes, point, range, vertical } from "./draw.js";
import { Logs, entryName, layoutLogs } from "./logs.js";
import { logsAt, majorityOf, nameOf } from "./raftrun.js";

// ---------- Machines without Raft ----------

// designs holds the sketches that the component Machines can draw. Each lists the value of x on each
// machine, and the writes that each machine has received. If hasCut is set, the cable to the last
// machine is cut.
const designs = {
  single: { values: [0], writes: ["put x=0: OK"] },
  pair: { values: [0, 0], writes: ["put x=0: OK"] },
  split: { values: [1, 2], writes: ["put x=1: OK", "put x=2: OK"], hasCut: true },
  majority: { values: [1, 1, 0], writes: ["put x=1: OK", "", "put x=2: ✕"], hasCut: true },
  order: { values: [6, 5], writes: ["x=5 → x=6", "x=6 → x=5"] },
};

// Machines draws the design that the cue names, as a row of machines that are joined by cables.
export function Machines({ name, width, height, say }) {
  const { values, writes, hasCut } = designs[name];
  const pitch = Math.min(280, width / values.length);
  const r = Math.min(44, pitch / 4);
  const left = (width - pitch * (values.length - 1)) / 2;
  const top = Math.min(200, height * 0.7);
  const arrow = [-r - 44, -r - 6].map(y => ({ x: 0, y }));

  const drawMachine = (value, i) => html`
    <g transform="translate(${left + i * pitch} ${top})">
      <${Disc} look="follower t0" r=${r} text="x=${value}" font="headline" drop=${6} />
      ${i > 0 && html`<path class="drawn" d="M${-r} 0H${r - pitch}" />`}
      ${hasCut && i === values.length - 1 && html`<${Cross} x=${-pitch / 2} y=${0} r=${10} />`}
      ${
        writes[i] &&
        html`
          <text y=${-r - 54} class="mid strong large">${writes[i]}</text>
          <${Arrow} points=${arrow} />
        `
      }
    </g>
  `;
  return html`
    <text y="17" class="soft sketch">${say("sketch")}</text>
    ${values.map(drawMachine)}
  `;
}

// ---------- Incidents ----------

/**
 * An Incident is the state of the members m1, m2 and m3, which are numbered from 0 here.
 *
 * @typedef {object} Incident
 * @property {string[]} disks What each member stores, or "?" if nothing is known about the member.
 * @property {number} [leader]
 * @property {number[]} [down]
 * @property {number[]} [marked] The members whose disks are highlighted.
 * @property {number[]} [wrong] The members whose disks hold wrong data.
 * @property {string[]} [callers] The label of the arrow that points to each member, if it has one.
 * @property {number} [rejects] The member whose caller fails.
 * @property {number[]} [copy] The member that sends its data, and the one that receives it.
 * @property {boolean} [isForced] Whether m3 has made itself the leader of a cluster of its own. If
 *   there is another leader, the cluster has split.
 */

/** @returns {Object<string, Incident>} */
function incidents(say) {
  const empty = say("emptyDisk");
  const [older, newer] = [say("orders", 300), say("orders", 301)];
  const [good, bad] = ["tea=98.00", "tea=18.00"];
  const ok = say("accepted", 401);
  const thrice = text => [text, text, text];

  return {
    written: { disks: thrice("k=one"), leader: 0, marked: [0, 1, 2], callers: ["put k one: OK"] },
    race: { disks: thrice("k=?"), leader: 0, marked: [0, 1, 2], callers: ["one, two"] },
    stale: {
      disks: ["k=two", "k=one", "k=two"],
      leader: 0,
      marked: [1],
      callers: ["put k two: OK", "get k: one"],
    },
    fresh: {
      disks: thrice("k=two"),
      leader: 0,
      marked: [1],
      callers: ["put k two: OK", "get k: two"],
    },
    uneven: {
      disks: ["5 / 8 MiB", "8 / 8 MiB", "6 / 8 MiB"],
      leader: 0,
      marked: [1],
      callers: ["put: OK", "put: no space", "put: OK"],
      rejects: 1,
    },
    healthy: { disks: thrice(older), leader: 0, marked: [0, 1, 2] },
    disk: { disks: [older, empty, older], leader: 0, down: [1] },
    promised: {
      disks: [newer, newer, older],
      leader: 0,
      marked: [0, 1],
      callers: [say("accepted", 301)],
    },
    forgotten: { disks: [newer, empty, older], leader: 2, down: [0], marked: [1, 2] },
    learner: {
      disks: thrice(older),
      leader: 0,
      marked: [1],
      copy: [0, 1],
      callers: ["", say("rejoins")],
    },
    survivor: { disks: ["?", "?", say("orders", 400)], marked: [2] },
    forced: {
      disks: ["?", "?", say("orders", 401)],
      marked: [2],
      isForced: true,
      callers: ["", "", ok],
    },
    twins: {
      disks: ["401: tea", "401: tea", "401: rice"],
      leader: 0,
      marked: [0, 1, 2],
      isForced: true,
      callers: [ok, "", ok],
    },
    alone: { disks: ["✕", "✕", say("orders", 400)], down: [0, 1], marked: [2] },
    suspects: { disks: thrice("tea=?"), leader: 0, marked: [0, 1, 2] },
    alarm: { disks: thrice("tea=?"), leader: 0, marked: [1], callers: ["", say("blamed")] },
    disagree: { disks: ["hash 7319", "hash 2054", "hash 2054"], leader: 0, wrong: [0] },
    spread: { disks: [bad, bad, good], leader: 0, wrong: [0, 1], copy: [0, 1] },
    cured: { disks: thrice(good), leader: 1, marked: [0], copy: [1, 0] },
    certified: {
      disks: thrice(say("cert")),
      leader: 1,
      marked: [0, 1, 2],
      callers: thrice("TLS"),
    },
    expired: {
      disks: thrice(say("outdated")),
      leader: 1,
      callers: [say("connected"), "", say("connects")],
      rejects: 2,
    },
    kubeadm: {
      disks: thrice("etcd.yaml"),
      leader: 1,
      marked: [0, 1, 2],
      callers: thrice("API server"),
    },
  };
}

// incidentNames lists the names by which a cue can ask for an incident.
export const incidentNames = Object.keys(incidents(word => word));

// Members draws the incident that the cue names. Each member is a circle above its disk, and a
// frame surrounds the members that form one cluster.
export function Members({ name, width, height, say }) {
  const incident = incidents(say)[name];
  const { disks, copy, leader, isForced } = incident;
  const pitch = width / 3;
  const unit = Math.min(height, 480) / 20;
  const centerX = i => (i + 0.5) * pitch;
  const isSplit = isForced && leader !== undefined;

  function drawCluster(first, count) {
    const box = { x: first * pitch + 6, y: 6 * unit, width: count * pitch - 12, height: 10 * unit };
    return html`<rect class="behind" ...${box} rx="12" />`;
  }

  function drawCopy() {
    const [from, to] = copy.map(centerX);
    const [top, bottom] = [15 * unit + 3, 17.5 * unit];
    const points = [...vertical(from, top, bottom), ...vertical(to, bottom, top)];
    return html`
      <${Arrow} points=${points} />
      <text ...${point((from + to) / 2, bottom + 20)} class="mid strong">${say("database")}</text>
    `;
  }

  const drawMember = (disk, i) => html`
    <g transform="translate(${centerX(i)})">
      <${Member} ...${{ incident, disk, i, pitch, unit }} />
    </g>
  `;

  return html`
    <text y="17" class="soft sketch">${say("sketch")}</text>
    ${isForced ? drawCluster(2, 1) : drawCluster(0, 3)} ${isSplit && drawCluster(0, 2)}
    ${
      isSplit &&
      html`
        <path class="broken" d="M${2 * pitch} ${4 * unit}V${18 * unit}" />
        <${Cross} x=${2 * pitch} y=${9 * unit} r=${9} />
      `
    }
    ${disks.map(drawMember)} ${copy && drawCopy()}
  `;
}

// Member draws member i of an incident, with its caller above it and its disk below it.
function Member({ incident, disk, i, pitch, unit }) {
  const leads = i === incident.leader || (i === 2 && incident.isForced);
  const isDown = incident.down?.includes(i);
  const isWrong = incident.wrong?.includes(i);
  const caller = incident.callers?.[i];
  const r = 2 * unit;
  const y = 9 * unit;
  const width = Math.min(170, pitch - 20);
  const font = classes("strong", pitch > 200 && "large");

  let role = "follower";
  if (disk === "?") role = "seat";
  if (leads) role = "leader";
  if (isDown) role = "down";

  let outline = "thing";
  if (incident.marked?.includes(i)) outline = "marked";
  if (isWrong) outline = "harmed";

  return html`
    <${Disc}
      look="${role} t0"
      halo=${leads && 4}
      text="m${i + 1}"
      font="headline"
      drop=${6}
      ...${{ y, r }}
    />
    <${Tile}
      x=${-width / 2}
      y=${12.4 * unit}
      height=${2.6 * unit}
      rx="6"
      text=${disk}
      ...${{ width, outline, font }}
    />
    ${isDown && html`<${Cross} x=${0.74 * r} y=${y - 0.74 * r} r=${8} />`}
    ${isWrong && html`<${Cross} x=${width / 2 - 2} y=${12.4 * unit} r=${6} />`}
    ${
      caller &&
      html`
        <text y=${3.6 * unit} class="mid ${font}">${caller}</text>
        <${Arrow} points=${vertical(0, 4.1 * unit, y - r - 6)} />
      `
    }
    ${i === incident.rejects && html`<${Cross} x=${0} y=${5 * unit} r=${8} />`}
  `;
}

// ---------- Other clusters ----------

const downAt = ({ run, step }) => run.steps[step].nodes.filter(node => node.role === "down").length;

// Sizes compares clusters of three, four and five nodes. Each has the same number of crashed nodes
// as the run has at this step. If the cue selects the sketch named "seats", only the cluster of the
// run's own size is drawn.
export function Sizes(props) {
  const { nodes } = props.run.steps[props.step];
  const isDown = id => nodes[id - 1].role === "down";
  const realIds = range(1, nodes.length).sort(ascending(isDown));

  const sizes = props.name === "seats" ? [nodes.length] : [3, 4, 5];
  const clusters = sizes.map(size => ({
    name: props.say("count", size),
    sites: [size === nodes.length ? realIds : range(1, size)],
    down: downAt(props),
    isReal: size === nodes.length,
  }));
  return html`<${Clusters} ...${props} clusters=${clusters} />`;
}

// Sites compares two ways to place five nodes: in two data centers, and in three. Each placement
// lists the IDs of the nodes in each data center. The last data center, which has S1, fails.
export function Sites(props) {
  const placements = [
    [
      [5, 4],
      [3, 2, 1],
    ],
    [[5], [4, 3], [2, 1]],
  ];
  const clusters = placements.map((sites, i) => ({
    name: props.say("sites", sites.length),
    sites,
    down: Math.min(downAt(props), sites.at(-1).length),
    isReal: i === 0,
  }));
  return html`<${Clusters} ...${props} clusters=${clusters} />`;
}

// Clusters draws each cluster as a row of circles, with the crashed nodes last. A vertical line
// follows the first circles that make a majority, so a cluster works if all the nodes to the left
// of the line are running.
function Clusters({ clusters, width, height, say }) {
  const rowHeight = Math.min(120, height / clusters.length);
  const pitch = Math.min(68, (width - 110) / 5);
  const r = Math.min(pitch / 2 - 9, rowHeight / 2 - 18);
  const seatX = i => 8 + (i + 0.5) * pitch;
  const y = rowHeight / 2 + 8;

  function drawCluster({ name, sites, down, isReal }, row) {
    const ids = sites.flat();
    const running = ids.length - down;
    const majority = majorityOf(ids.length);
    const works = running >= majority;

    function drawSite(site) {
      const first = ids.indexOf(site[0]);
      const box = { x: seatX(first - 0.5) + 4, y: y - r - 6, width: site.length * pitch - 8 };
      const look = first >= running ? "harmed" : "thing";
      return html`<rect class=${look} ...${box} height=${2 * r + 12} rx="5" />`;
    }

    const drawSeat = (id, i) => html`
      <g transform="translate(${seatX(i)} ${y})" class=${i < running ? "follower t0" : "down"}>
        <circle r=${r} />
        <text y="4.5" class="mid strong">${nameOf(id)}</text>
        ${i >= running && html`<${Cross} x=${0.74 * r} y=${-0.74 * r} />`}
      </g>
    `;

    const lineX = seatX(majority - 0.5);
    return html`
      <g transform="translate(0 ${row * rowHeight})" data-cluster=${name}>
        ${isReal && html`<rect class="marked" width=${width} height=${rowHeight - 3} rx="8" />`}
        <text x="10" y="17" class="strong">${name}</text>
        <text x=${width - 10} y="17" class="end soft">${say(isReal ? "thisRun" : "sketch")}</text>
        ${sites.length > 1 && sites.map(drawSite)} ${ids.map(drawSeat)}
        <path class="drawn" d="M${lineX} 6V${rowHeight - 8}" />
        <text x=${lineX + 6} y="17" class="soft">← ${say("majority", majority)}</text>
        <text x=${width - 10} y=${y + 5} class=${classes("end strong", !works && "bad")}>
          ${say(works ? "works" : "stops", running)}
        </text>
      </g>
    `;
  }
  return clusters.map(drawCluster);
}

// ---------- Multi-Paxos ----------

// Each of these functions changes a copy of Raft's logs into what Multi-Paxos could have in the
// same situation. It is given the logs, one row for each node, and the index of the entry that the
// cue marks. If one node learns that entry from another, the function returns the two row numbers
// as {from, to}.
const sketches = {
  // S3 is elected, learns the entry from S2, and proposes it again. S3's term serves as the
  // proposal number.
  catchup([, voter, winner], index) {
    const entry = voter.entries[index - 1];
    const motion = { from: entryName(voter.id, entry) };
    winner.note = "leader";
    winner.entries.push({ ...entry, term: winner.term, motion });
    return { from: 1, to: 2 };
  },

  // The entry after the marked one is committed, although only S1 has the marked entry. The other
  // logs have a hole in its place.
  holes(rows, index) {
    const { term } = rows[0];
    for (const row of rows) {
      row.entries[index - 1] ??= { index, state: "missing", plain: "?", term, text: "" };
      row.entries.push({ index: index + 1, term, text: "y=1", state: "committed" });
    }
  },

  // S1 has proposed its old entry again, under its own number.
  renumber(rows, index) {
    const [leader] = rows;
    const old = leader.entries[index - 1];
    for (const row of rows.filter(row => row.entries[index - 1]?.term === old.term)) {
      row.entries[index - 1] = { ...old, term: leader.term, state: "committed" };
    }
  },
};

// Paxos draws the logs of the run next to the sketch that the cue names. A narrow picture has room
// only for the sketch.
export function Paxos({ run, step, cue, mark, name, width, height, say }) {
  const logs = logsAt(run, step, mark, undefined, say);
  const { marked } = logs;
  const real = logs.rows.map(row => ({ ...row, match: 0, commit: 0 }));
  const sketched = real.map(row => ({
    ...row,
    id: "Paxos " + row.name,
    entries: [...row.entries],
  }));
  const flow = cue && sketches[name](sketched, marked.index);

  const gap = 32;
  const sideWidth = width < 600 ? width : (width - gap) / 2;
  const titleHeight = 44;
  const box = { width: sideWidth, height: Math.min(340, height - titleHeight - 6) };
  const columns = { ...box, narrowest: 54, widest: 110, atLeast: sketched[0].entries.length };

  function drawFlow() {
    const grid = layoutLogs({ ...columns, rows: sketched });
    const x = grid.left + grid.end;
    const [from, to] = [flow.from, flow.to].map(grid.rowY);
    const points = [
      { x, y: from },
      { x: x + 34, y: from },
      { x: x + 34, y: to },
      { x, y: to },
    ];
    return html`<${Arrow} points=${points} />`;
  }

  const drawSide = (x, algorithm, source, rows, outcome, arrow) => html`
    <g transform="translate(${x})">
      <text y="15" class="strong large">${algorithm} · ${say(source)}</text>
      <text y="35">${cue && say(outcome)}</text>
      <g transform="translate(0 ${titleHeight})">
        <${Logs}
          ...${columns}
          rows=${rows}
          marked=${marked && { index: marked.index }}
          corner=${say("index")}
        />
        ${arrow}
      </g>
    </g>
  `;

  return html`
    ${
      sideWidth < width && [
        drawSide(0, "Raft", "thisRun", real, name + "Raft"),
        html`<path class="grid" d="M${width / 2} 0V${height}" />`,
      ]
    }
    ${drawSide(
      width - sideWidth,
      "Multi-Paxos",
      "sketch",
      sketched,
      name + "Paxos",
      flow && drawFlow(),
    )}
  `;
}
