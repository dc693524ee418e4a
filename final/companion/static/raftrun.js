// This module converts a recording of Raft into the values that draw.js draws. It keeps no state.
// The recording is Run in package playground, and package record documents its fields.
//
// A recording identifies nodes by IDs, which start at 1. draw.js uses positions, which start at 0.

export const nameOf = id => "S" + id;

// actsOf parses what the reader has done at a place. For example, "80 crash 1,95 restart 1" means
// that S1 crashes after 80 moves of the simulation and restarts after 95.
export function actsOf(place) {
  const acts = place.do?.split(",").filter(Boolean) ?? [];
  return acts.map(act => ({ after: parseInt(act), command: act.slice(act.indexOf(" ") + 1) }));
}

// inWords describes a command as the menu does: "propose 3 x=1" becomes "S3: Write x=1".
export function inWords(command, say) {
  const [verb, node, argument] = command.split(" ");
  const action = say(verb, argument);
  if (action === undefined) return command;
  if (!Number(node)) return action;

  const target = Number(argument) > 0 ? " " + nameOf(argument) : "";
  return `${nameOf(node)}: ${action}${target}`;
}

// newestLeaderTerm returns the highest term in which a node is leader, or 0 if none is.
function newestLeaderTerm(nodes) {
  return Math.max(...nodes.map(node => (node.role === "leader" ? node.term : 0)));
}

// deposedAt returns the positions of the nodes that still consider themselves leader at a step,
// although a later term has a leader.
export function deposedAt({ nodes }) {
  const term = newestLeaderTerm(nodes);
  return nodes.flatMap((node, i) => (node.role === "leader" && node.term < term ? [i] : []));
}

// prepare turns a recording into a run, by adding the values that are the same at every step. It
// also modifies the steps: it resolves their texts, and gives each the message that arrives in it.
export function prepare(recording, say) {
  const { steps, logs, texts } = recording;
  for (const step of steps) {
    for (const part of ["title", "story", "sentence", "broken"]) step[part] = texts[step[part]];
  }

  const messages = recording.messages ?? [];
  const delivered = messages.filter(message => message.ended && !message.lost);
  for (const message of delivered) steps[message.ended].arrival = message;

  return {
    ...recording,
    messages,
    // longest is the highest index that any log reaches.
    longest: logs.reduce((max, log) => Math.max(max, log.at(-1)?.index ?? 0), 0),
    // breaks is the first step that violates an invariant, or -1.
    breaks: steps.findIndex(step => step.broken),
    // The rest is for the time strip.
    lanes: steps[0].nodes.map((_, i) => laneOf(steps, i)),
    flights: delivered.map(({ from, to, sent, ended, term }) => ({
      from: from - 1,
      to: to - 1,
      sent,
      arrived: ended,
      term,
    })),
    labels: labelsOf(steps, say),
  };
}

// labelsOf returns a label for the first step, and for each step that begins a paragraph or an act.
// It skips the act "deliver", which only lets the cluster keep running.
function labelsOf(steps, say) {
  return steps.flatMap(({ title, paragraph }, at) => {
    if (at > 0 && (!title || title === "deliver")) return [];
    if (!title) return { at, text: "" };
    return { at, text: paragraph ? title : inWords(title, say) };
  });
}

// laneOf divides the history of node i into spans during which its role and term stay the same.
function laneOf(steps, i) {
  const spans = [];
  for (const [at, step] of steps.entries()) {
    const { role, term } = step.nodes[i];
    const last = spans.at(-1);
    if (last) last.to = at;
    if (last?.role !== role || last.term !== term) spans.push({ from: at, to: at, role, term });
  }

  const faults = spans.filter(span => span.role === "down").map(span => span.from);
  return { name: nameOf(i + 1), spans, faults };
}

const roleOf = (node, say) => (node.role === "down" ? say("down") : node.role);

// ringAt returns the props of Ring for a step. The message that this step delivers is drawn at its
// destination. During an animation, the arriving message of the next step is drawn there instead.
export function ringAt(run, step, arriving, mark, say) {
  const { nodes, cuts = [], arrival } = run.steps[step];
  return {
    messages: messagesAt(run, step, arriving || arrival, say),
    cuts: cuts.map(([from, to]) => [from - 1, to - 1]),
    nodes: nodes.map((node, i) => {
      const id = i + 1;
      const name = nameOf(id);
      const label = `${name} t${node.term}, ${roleOf(node, say)}`;
      return { ...node, id, name, label, marked: mark === name };
    }),
  };
}

// messagesAt returns the messages to draw. Those on the same link form a queue, with the oldest
// farthest along. Only the first three are drawn, and only the first shows what it carries.
function messagesAt(run, step, arrived, say) {
  const maxQueued = 3;
  const queueLengths = new Map();
  const messages = [];

  for (const message of run.messages) {
    const hasArrived = message === arrived;
    const hasEnded = message.ended !== undefined && message.ended <= step;
    if (!hasArrived && (message.sent > step || hasEnded)) continue;

    const link = `${nameOf(message.from)} → ${nameOf(message.to)}`;
    const position = queueLengths.get(link) ?? 0;
    queueLengths.set(link, position + 1);
    if (!hasArrived && position >= maxQueued) continue;

    messages.push({
      key: message.seq,
      from: message.from - 1,
      to: message.to - 1,
      term: message.term,
      reply: message.reply,
      at: hasArrived ? 1 : 0.74 - 0.2 * position,
      load: position === 0 ? loadOf(message, say) : undefined,
      label: `${link} ${message.kind}`,
    });
  }
  return messages;
}

// loadOf summarizes what a message carries: a refusal, a snapshot, entries, or nothing.
function loadOf({ refusal, snapshot, first, last, lastTerm }, say) {
  if (refusal) return say("refusal");
  if (snapshot) return "≤" + snapshot;
  if (!last) return undefined;
  if (first !== last) return `${first}–${last}`;
  return lastTerm ? `${last}/t${lastTerm}` : String(last);
}

function durabilityOf(entry, node) {
  if (entry.index <= node.commit) return "committed";
  return entry.synced ? "disk" : "memory";
}

// logsAt returns the props of Logs for a step. The notes are lines such as "S1: a remark". A mark
// such as "2/t1" highlights that entry in every log that has it.
export function logsAt(run, step, mark, notes, say) {
  const { nodes, subject } = run.steps[step];
  const deposed = deposedAt(run.steps[step]);
  const matchTerm = newestLeaderTerm(nodes);
  const remarks = notes?.split("\n") ?? [];

  const rows = nodes.map((node, i) => {
    const id = i + 1;
    const name = nameOf(id);
    const role = node.role !== "follower" && roleOf(node, say);
    return {
      name,
      note: deposed.includes(i) ? say("deposed") : role,
      down: node.role === "down",
      snapshot: node.snapshot,
      commit: node.commit,
      match: node.match,
      matchTerm,
      remark: remarks.find(line => line.startsWith(name))?.slice(`${name}: `.length),
      broken: step === run.breaks && subject === id,
      entries: run.logs[node.log].map(entry => ({ ...entry, state: durabilityOf(entry, node) })),
    };
  });

  const [index, term] = (mark ?? "").split("/t").map(Number);
  if (!term) return { rows };

  const isMarked = entry => entry.index === index && entry.term === term;
  const holders = rows.flatMap((row, i) => (row.entries.some(isMarked) ? [i] : []));
  return { rows, marked: { index, rows: holders } };
}
