// This module draws the map on the home page from the state in home.js. The map is a diagram of the
// path that the reader's write takes through a cluster. It has eight stations, one for each lesson.
// A station is a place on that path, such as the log, the network or the disk, and the write leaves
// a copy of itself at each one that it has passed.
//
// The timing comes from the write's trace, which is a list of hops. A hop records that one member
// performed one step, such as "saved", at a certain time.

import { html } from "./vendor/preact-htm.js";
import { Cross, classes, fit, hue, range, widthOf } from "./draw.js";
import { entryWidth } from "./home-layout.js";
import { thing } from "./motion.js";

// stations lists the stations in the order in which a write passes them. The field "step" names the
// hop at which the write arrives. The field "wire" is the CSS class of the arrow that leads to the
// station.
export const stations = {
  client: { lesson: 8, step: "sent" },
  server: { lesson: 7, step: "proposed", wire: "asked" },
  log: { lesson: 3, step: "appended", wire: "asked" },
  network: { lesson: 4, step: "received", wire: "asked" },
  disk: { lesson: 5, step: "saved", wire: "asked" },
  majority: { lesson: 2, step: "committed" },
  store: { lesson: 6, step: "stored", wire: "sure" },
  result: { lesson: 1, step: "returned", wire: "sure" },
};
const order = Object.keys(stations);

/**
 * includesWrite reports whether a commit index is known to have reached the write's entry.
 *
 * @param {number | undefined} commit
 * @param {import("./home-cluster.js").Write | null} write
 */
export const includesWrite = (commit, write) => write?.index > 0 && commit >= write.index;

// progressOf reads the write's trace to find out what has happened by the time the write arrives at
// the given station. It returns that time in milliseconds, and functions that report whether the
// write has passed a station, and how far each member has come with it.
function progressOf({ write, station, status }) {
  const hops = write?.hops ?? [];
  const find = (step, member) => hops.find(hop => hop.step === step && hop.member === member);
  const commitMs = find("committed", write?.member)?.ms ?? Infinity;

  // Several members receive and save the write. For the stations "network" and "disk", use the last
  // member that did so before the commit. Slower members are drawn catching up later.
  function timeOf(name) {
    const { step } = stations[name];
    if (name === "network" || name === "disk") {
      return hops.findLast(hop => hop.step === step && hop.ms <= commitMs)?.ms;
    }
    return (find(step, write?.member) ?? find(step, "client"))?.ms;
  }

  const passed = write ? order.slice(0, order.indexOf(station) + 1) : [];
  const ms = Math.max(0, ...passed.map(name => timeOf(name) ?? 0));
  const horizon = station === "result" ? Infinity : ms;
  const reached = name => passed.includes(name);
  const confirmationOf = member => find(member === write.member ? "saved" : "acknowledged", member);

  // The trace ends with the put, so it lacks a member that was down and has caught up since. Once
  // the write is committed, the member that confirmed it has it, and so do all later leaders (Raft
  // §5.4) and all members whose commit index has reached it.
  /** @type {(member: {name: string, commit?: number}) => boolean} */
  const hasCopy = ({ name, commit }) =>
    name === write.member || name === status.leader || includesWrite(commit, write);
  const holders = reached("result") ? status.members.filter(hasCopy).map(({ name }) => name) : [];

  return {
    ms,
    reached,
    hasReceived: member => reached("network") && find("received", member)?.ms <= horizon,
    hasSaved: member =>
      holders.includes(member) || (reached("disk") && find("saved", member)?.ms <= horizon),
    wasCounted: member => reached("majority") && confirmationOf(member)?.ms <= commitMs,
    isUnknown: member => reached("disk") && (hops.length === 0 || write.untraced.includes(member)),
  };
}

// seatsOf decides where the members are drawn. One member, normally the leader, is drawn large with
// stations inside it, and is returned as "inside". The others are returned in drawing order. After
// an election, the new leader trades places with the member that received the write, and the rest
// stay where they are.
function seatsOf({ status, write, host }) {
  const named = name => status.members.find(member => member.name === name);
  const first = named(write?.member) ?? named(status.leader) ?? status.members[0];
  const inside = named(status.leader) ?? named(host) ?? first;
  const others = status.members.filter(member => member !== first);
  return { inside, others: others.map(member => (member === inside ? first : member)) };
}

// markedStation returns the name of the station to highlight. Once the put's leader is gone, that
// is "majority" while the others vote, and then "disk", where the new leader has its own copy.
function markedStation({ station, status, isPast, read }) {
  if (read) return read.station;
  if (isPast) return status.leader ? "disk" : "majority";
  return station;
}

export function TheMap({ state, view, say, linkToLesson }) {
  const { status, write } = state;
  const { inside, others } = seatsOf(state);
  const isPast = state.killed || state.sentence === "elected";
  const props = { ...state, ...progressOf(state), isPast, view, say };

  return html`
    <g class=${hue(write?.term ?? inside?.term)}>
      ${view.outlines.map(box => html`<${Rect} box=${box} class="member" rx="20" />`)}
      ${order.map(name => {
        const isMarked = name === markedStation(props);
        return html`<${Label} ...${{ name, isMarked, view, say, linkToLesson }} />`;
      })}
      <${Wires} others=${others} ...${props} />
      <${Terminals} ...${props} />
      <g class=${inside?.down ? "lifeless" : ""}>
        <${Server} box=${view.boxes.server} ...${props} />
        <${Log} box=${view.boxes.log} ...${props} />
        <${Majority} box=${view.boxes.majority} others=${others} ...${props} />
        <${Store} box=${view.boxes.store} ...${props} />
      </g>
      <${Rect} box=${view.boxes.network} class="thing behind" rx="20" />
      ${others.map((member, i) => {
        return html`<${Follower} member=${member} seat=${view.followers[i]} ...${props} />`;
      })}
      ${inside && html`<${Leader} member=${inside} leads=${Boolean(status.leader)} ...${props} />`}
      ${view.wide && html`<${Clock} ...${props} /><${Legend} box=${view.legend} say=${say} />`}
    </g>
  `;
}

// ---------- Small parts ----------

function Rect({ box: { left, top, width, height }, ...attributes }) {
  return html`<rect x=${left} y=${top} ...${{ width, height, ...attributes }} />`;
}

// Entry draws a small box with a text, centered on x, y. The look is a CSS class, such as "memory"
// or "disk", that shows where the write is stored.
function Entry({ x, y, text, look, width = entryWidth, ...attributes }) {
  const label = widthOf(text, 7.6) <= width - 4 ? text : fit(text, width - 4);
  return html`
    <g class=${look} ...${attributes}>
      <rect x=${x - width / 2} y=${y - 14} width=${width} height="28" rx="5" />
      <text x=${x} y=${y + 5} class="mid strong">${label}</text>
    </g>
  `;
}

// Circle draws a member's name in a circle.
function Circle({ x, y, r = 17, name, look, isBroken, ...attributes }) {
  return html`
    <g class=${look} ...${attributes}>
      <circle cx=${x} cy=${y} r=${r} />
      <text x=${x} y=${y + 5} class="mid strong">${r < 14 ? name.slice(1) : name}</text>
      ${isBroken && html`<${Cross} x=${x + r} y=${y - r + 4} r=${6} />`}
    </g>
  `;
}

function Member({ member, leads, ...place }) {
  const { name, term, down, cut } = member;
  const role = leads ? "leader" : "follower";
  const look = down ? "down" : classes(role, hue(term));
  const isBroken = down || cut;
  // The map must stop saying "no leader" as soon as a new leader starts to move to its place.
  const motion = thing(name, { concludes: leads });
  return html`<${Circle} ...${{ name, look, isBroken, ...place }} ...${motion} />`;
}

// Disk draws a member's disk, with the write on it once it has been saved.
function Disk({ box, name, from, write, hasSaved, isUnknown }) {
  const rx = box.width / 2;
  const ry = 7;
  const side = box.height - 2 * ry;
  const drum = `M${box.left} ${box.top + ry}v${side}a${rx} ${ry} 0 0 0 ${box.width} 0v${-side}`;
  const copy = { x: box.x, y: box.y + 6, width: box.width - 16, text: write?.value, look: "disk" };
  const isInDoubt = isUnknown(name) && !hasSaved(name);

  return html`
    <g ...${thing("disk " + name)}>
      <path d=${drum} class="thing" />
      <ellipse cx=${box.x} cy=${box.top + ry} rx=${rx} ry=${ry} class="thing" />
      ${hasSaved(name) && html`<${Entry} ...${copy} ...${thing("saved " + name, { from })} />`}
      ${isInDoubt && html`<text x=${copy.x} y=${copy.y + 5} class="mid faint">?</text>`}
    </g>
  `;
}

// Wire draws an arrow through the points. It is gray until something has traveled along it.
function Wire({ name, points, look, isUsed }) {
  const [before, tip] = points.slice(-2);
  const angle = Math.atan2(tip.y - before.y, tip.x - before.x);
  const neck = { x: tip.x - 10 * Math.cos(angle), y: tip.y - 10 * Math.sin(angle) };
  const line = [...points.slice(0, -1), neck].map(({ x, y }) => `${x} ${y}`);
  const transform = `translate(${tip.x} ${tip.y}) rotate(${(angle * 180) / Math.PI})`;

  return html`
    <g class=${isUsed ? "" : "unused"} data-wire=${name}>
      <path class=${classes("way", isUsed && look)} d="M${line.join("L")}" />
      <path class="head" d="M-2 0l-9 -5v10z" transform=${transform} />
    </g>
  `;
}

function Wires({ others, view, isPast, read, reached, wasCounted }) {
  // The path of the put is not shown after an election, because it was in the old leader.
  // A get reaches the store only after a majority has confirmed that the leader still leads.
  const hasAskedFollowers = Boolean(read) && read.station !== "server";
  const isAnswered = read?.station === "result";
  const readWires = { server: Boolean(read), store: isAnswered, result: isAnswered };
  const wires = Object.entries(view.wires).map(([name, points]) => {
    const isUsed = isPast ? readWires[name] : reached(name);
    return { name, points, look: stations[name].wire, isUsed };
  });
  const acknowledgments = others.map(({ name, down, cut }, i) => {
    const isUsed = isPast ? hasAskedFollowers && !down && !cut : wasCounted(name);
    return { name, points: view.followers[i].wire, isUsed };
  });

  if (hasAskedFollowers) {
    wires.push({ name: "heartbeat", points: view.readWire, look: "asked", isUsed: true });
  }

  // These wires partly overlap, so the used ones are drawn last.
  acknowledgments.sort((a, b) => a.isUsed - b.isUsed);
  return [...wires, ...acknowledgments].map(wire => html`<${Wire} ...${wire} />`);
}

// Label draws the title of a station and what it does, as a link to its lesson. A narrow map has
// room only for the title.
function Label({ name, isMarked, view, say, linkToLesson }) {
  const { lesson } = stations[name];
  const box = view.labels[name];
  const background = { ...box, left: box.left - 10, width: box.width + 20 };
  const place = offset => ({ x: box.left, y: box.y + offset });

  return html`
    <a href=${linkToLesson(lesson)} class=${classes("station", !view.wide && "compact")}>
      <${Rect} box=${background} class=${isMarked ? "marked" : "reach"} rx="10" />
      <text ...${place(-3)}>
        <tspan class="title">${say(name)}</tspan>
        <tspan class="link faint" ...${view.wide ? { dx: 10 } : place(13)}>
          ${say("lesson", { lesson })}
        </tspan>
      </text>
      ${view.wide && html`<text ...${place(17)} class="soft large">${say(name + "Does")}</text>`}
    </a>
  `;
}

function Clock({ ms, isPast, view, say }) {
  const { client, result } = view.boxes;
  const x = client.left + 20;
  const y = (client.y + result.y) / 2;

  return html`
    <path class="ahead" d="M${x} ${client.bottom + 10}V${result.top - 10}" />
    ${
      ms > 0 &&
      !isPast &&
      html`
        <text x=${x + 16} y=${y} class="title" data-clock>${ms.toFixed(2)} ms</text>
        <text x=${x + 16} y=${y + 20} class="soft">${say("elapsed")}</text>
      `
    }
  `;
}

function Legend({ box, say }) {
  const captions = { memory: say("memory"), disk: say("onDisk"), committed: say("committed") };
  const x = box.right - 104;

  return Object.entries(captions).map(([look, caption], i) => {
    const y = box.top + i * 22;
    return html`
      <g class=${look}><rect x=${x} y=${y} width="24" height="14" rx="3" /></g>
      <text x=${x + 32} y=${y + 12} class="faint">${caption}</text>
    `;
  });
}

// ---------- The stations ----------

/**
 * valueIn returns the value in the output of a get, or words that say why there is no single value.
 * etcdctl prints each key on one line, and its value on the next.
 *
 * @param {string} output
 * @param {(key: string) => string} say
 */
export function valueIn(output, say) {
  const [, value = say("notFound"), nextKey] = output.split("\n");
  return nextKey ? say("manyKeys") : value;
}

// Terminals draws the command and its response.
function Terminals({ write, isPast, read, reached, view, say }) {
  const { client, result } = view.boxes;
  const command = read ? "get " + write.key : (write?.line ?? "");
  const left = client.left + 12;
  const maxWidth = 0.78 * client.width;

  const value = read?.output !== undefined && valueIn(read.output, say);
  const response = isPast ? value : reached("result") && "OK";
  const width = response && Math.min(maxWidth, widthOf(response) + 40);
  const entry = { x: left + width / 2, y: result.y + 10, width, text: response, look: "disk" };

  return html`
    <g class="terminal">
      <${Rect} box=${client} rx="10" />
      <text x=${left} y=${client.y - 12} class="mono">$ etcdctl</text>
      <text x=${left} y=${client.y + 22} class="mono">${fit(command, maxWidth)}</text>
      <${Rect} box=${result} rx="10" />
      <text x=${left} y=${result.y - 12} class="mono">${response && fit(command, maxWidth)}</text>
    </g>
    ${response && html`<${Entry} ...${entry} ...${thing("response", { from: "value" })} />`}
  `;
}

// Server draws the station "server", where the client's request waits for its response.
function Server({ box, write, isPast, read, reached, view, say }) {
  const isThere = isPast ? read : reached("server");
  const isAnswered = isPast ? read?.output !== undefined : reached("result");
  const request = { x: box.left + 12 + entryWidth / 2, y: box.y, look: "memory" };
  const motion = thing("request", { from: [view.boxes.client] });

  return html`
    <${Rect} box=${box} class="thing" rx="8" />
    ${
      isThere &&
      html`
        <${Entry} text=${read ? "get" : write.value} ...${request} ...${motion} />
        <text x=${box.right - 14} y=${box.y + 5} class="end soft">
          ${say(isAnswered ? "answered" : "waits")}
        </text>
      `
    }
  `;
}

// Earlier draws the last few entries that precede the write in the log.
function Earlier({ box, write, view }) {
  const count = view.wide ? 3 : 2;
  const pitch = (view.leaderDisk.left - box.left) / count;

  return range(0, count).map(i => {
    const index = write?.index - count + i;
    const place = { x: box.left + (i + 0.5) * pitch - 2, y: box.y, width: pitch - 6 };
    return html`<${Entry} text=${index > 0 ? "#" + index : ""} look="value faint" ...${place} />`;
  });
}

function Log({ box, write, reached, view }) {
  const place = { x: view.leaderDisk.x, y: box.y };
  const look = reached("majority") ? "committed" : "memory";
  const motion = thing("entry", { from: "request" });

  return html`
    <${Earlier} ...${{ box, write, view }} />
    <${Entry} text="" look="memory unused" ...${place} />
    ${
      reached("log") && html`<${Entry} text=${write.value} look=${look} ...${place} ...${motion} />`
    }
  `;
}

// Majority draws a circle for each member, and fills it if the member had saved the write by the
// time of the commit. Once the put's leader is gone, the circles show which members are up.
function Majority({ box, others, status, isPast, wasCounted, isUnknown, view, say }) {
  const all = status.members.length;
  const pitch = Math.min(56, (box.width - 12) / all);
  const r = Math.min(17, pitch / 2 - 1);
  const caption = all > 0 && say("suffice", { needed: Math.floor(all / 2) + 1, all });

  function drawPlace(member, i) {
    const { name } = member;
    const place = { x: box.x + (i - (all - 1) / 2) * pitch, y: box.y, r, name };
    const from = view.followers[others.indexOf(member)]?.wire ?? view.wires.majority;
    if (isPast) {
      const look = member.down ? "down" : classes("disk", hue(member.term));
      return html`<${Circle} look=${look} ...${place} />`;
    }
    if (wasCounted(name)) {
      return html`<${Circle} look="disk" ...${place} ...${thing("counted " + name, { from })} />`;
    }
    if (isUnknown(name)) place.name = " ?";
    return html`<${Circle} look="memory unused faint" ...${place} />`;
  }

  return html`
    <${Rect} box=${box} class="thing" rx=${box.height / 2} />
    ${status.members.map(drawPlace)}
    ${view.wide && html`<text x=${box.x} y=${box.bottom + 18} class="mid faint">${caption}</text>`}
  `;
}

function Store({ box, write, reached, view }) {
  const capsule = html`<${Rect} box=${box} class="thing behind" rx=${box.height / 2} />`;
  if (!write) return capsule;

  const width = Math.min(0.45 * box.width, Math.max(entryWidth, widthOf(write.value) + 20));
  const value = { x: box.right - 16 - width / 2, y: box.y, width, text: write.value };
  const motion = thing("value", { from: [view.boxes.majority] });
  const showsRevision = view.wide && reached("store") && write.revision > 0;

  return html`
    ${capsule}
    <text x=${box.left + 16} y=${box.y + 5} class="mono">
      ${fit(write.key, box.width - width - 40)}
    </text>
    ${reached("store") && html`<${Entry} look="committed" ...${value} ...${motion} />`}
    ${
      showsRevision &&
      html`<text x=${value.x} y=${box.bottom + 22} class="mid faint"
        >revision ${write.revision}</text
      >`
    }
  `;
}

// ---------- The members ----------

function Leader(props) {
  const { member, leads, view, say } = props;
  const { x, y } = view.badge;
  const caption = say(leads ? "inside" : "vacant", member);

  return html`
    <rect class="member" x=${x - 21} y=${y - 21} width="200" height="42" rx="21" />
    <text x=${x + 30} y=${y + 5} class=${classes("strong", !leads && "bad")}>${caption}</text>
    <${Member} ...${{ member, leads, x, y }} />
    <${Disk} ...${props} box=${view.leaderDisk} name=${member.name} from="entry" />
  `;
}

// Follower draws a follower below the station "network", with its copy of the write and its disk.
function Follower(props) {
  const { member, seat, write, hasReceived, hasSaved, view } = props;
  const { name } = member;
  const { network } = view.boxes;
  const r = Math.min(17, seat.disk.width / 2);
  const arrival = { x: seat.node.x, y: network.y };
  const copy = { ...arrival, width: seat.disk.width - 16, text: write?.value, look: "memory" };
  const motion = thing("copy " + name, { from: view.wires.network, fleeting: true });

  return html`
    <path
      class="thin"
      d="M${arrival.x} ${network.bottom}V${seat.node.y - r}m0 ${2 * r}V${seat.disk.top}"
    />
    <${Member} member=${member} r=${r} ...${seat.node} />
    <${Disk} ...${props} box=${seat.disk} name=${name} from=${[arrival]} />
    ${hasReceived(name) && !hasSaved(name) && html`<${Entry} ...${copy} ...${motion} />`}
  `;
}
