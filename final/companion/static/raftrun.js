// From a recording (playground.Run) to the values that draw.js draws. Nothing here has state.

export const nameOf = id => "S" + id;

// actsOf returns the acts of a place: "80 crash 1,95 restart 1".
export const actsOf = place => place.do?.split(",").filter(Boolean).map(act => ({ after: parseInt(act), command: act.slice(act.indexOf(" ") + 1) })) ?? [];

// inWords returns a command as the menu calls it: "propose 3 x=1" is "S3: Write x=1".
export function inWords(command, say) {
  const [verb, node, ...rest] = command.split(" "), what = say(verb, rest[0]);
  return what === undefined ? command : +node ? `${nameOf(node)}: ${what}${rest[0] > 0 ? " " + nameOf(rest[0]) : ""}` : what;
}

// deposedAt returns the places of the nodes that believe that they lead, although a later term has a leader.
export const deposedAt = ({ nodes }) => nodes.flatMap((n, i) => n.role === "leader" && nodes.some(o => o.role === "leader" && o.term > n.term) ? i : []);

// prepare adds what is the same at every step: the parts of the time strip, and how many columns the logs will need.
export function prepare(recording, say) {
  const { steps, logs, texts } = recording, messages = recording.messages ?? [];
  for (const s of steps) for (const part of ["title", "story", "sentence", "broken"]) s[part] = texts[s[part]];
  const arrived = messages.filter(m => m.ended && !m.lost);
  for (const m of arrived) steps[m.ended].arrival = m;
  return {
    ...recording, messages,
    longest: logs.reduce((most, log) => Math.max(most, log.at(-1)?.index ?? 0), 0),
    lanes: steps[0].nodes.map((_, i) => lane(steps, i)),
    flights: arrived.map(m => ({ from: m.from - 1, to: m.to - 1, sent: m.sent, arrived: m.ended, term: m.term })),
    breaks: steps.findIndex(s => s.broken),
    // The act "deliver" only lets the cluster run on.
    labels: steps.flatMap((s, at) => at === 0 || s.title && s.title !== "deliver" ? { at, text: !s.title ? "" : s.paragraph ? s.title : inWords(s.title, say) } : []),
  };
}

function lane(steps, i) {
  const spans = [];
  steps.forEach(({ nodes: { [i]: { role, term } } }, at) => {
    const last = spans.at(-1);
    if (last) last.to = at;
    if (last?.role !== role || last.term !== term) spans.push({ from: at, to: at, role, term });
  });
  return { name: nameOf(i + 1), spans, faults: spans.filter(s => s.role === "down").map(s => s.from) };
}

const roleOf = (node, say) => node.role === "down" ? say("down") : node.role;

// ringAt returns the nodes and the messages of a step. Its own message is at the end of its way; so is the one that is "arriving".
export function ringAt(run, step, arriving, mark, say) {
  const { nodes, cuts = [], arrival } = run.steps[step], ahead = {}, arrived = arriving || arrival;
  const messages = run.messages.filter(m => m === arrived || m.sent <= step && !(m.ended <= step)).flatMap(m => {
    const queued = ahead[[m.from, m.to]] = (ahead[[m.from, m.to]] ?? -1) + 1; // older ones are further, and hide the rest
    return queued > 2 && m !== arrived ? [] : {
      key: m.seq, from: m.from - 1, to: m.to - 1, term: m.term, reply: m.reply, at: m === arrived ? 1 : .74 - .2 * queued,
      load: queued === 0 ? load(m, say) : undefined, label: `${nameOf(m.from)} → ${nameOf(m.to)} ${m.kind}`,
    };
  });
  return {
    messages, cuts: cuts.map(([from, to]) => [from - 1, to - 1]),
    nodes: nodes.map((n, i) => ({ ...n, id: i + 1, name: nameOf(i + 1), marked: mark === nameOf(i + 1), label: `${nameOf(i + 1)} t${n.term}, ${roleOf(n, say)}` })),
  };
}

function load(message, say) {
  if (message.refusal) return say("refusal");
  if (message.snapshot) return "≤" + message.snapshot;
  if (message.last) return message.first === message.last ? message.last + (message.lastTerm ? "/t" + message.lastTerm : "") : `${message.first}–${message.last}`;
}

// logsAt returns the logs of a step. A mark such as 2/t1 is on those that have this entry.
export function logsAt(run, step, mark, notes, say) {
  const { nodes, subject } = run.steps[step], [index, term] = (mark ?? "").split("/t").map(Number);
  const matchTerm = Math.max(...nodes.map(n => n.role === "leader" ? n.term : 0));
  const rows = nodes.map((n, i) => ({
    name: nameOf(i + 1), note: deposedAt(run.steps[step]).includes(i) ? say("deposed") : n.role !== "follower" && roleOf(n, say), down: n.role === "down", snapshot: n.snapshot, commit: n.commit, match: n.match, matchTerm,
    remark: notes?.split("\n").find(note => note.startsWith(nameOf(i + 1)))?.slice("S1: ".length), broken: step === run.breaks && subject === i + 1,
    entries: run.logs[n.log].map(e => ({ ...e, state: e.index <= n.commit ? "committed" : e.synced ? "disk" : "memory" })),
  }));
  const holders = rows.flatMap((row, i) => row.entries.some(e => e.index === index && e.term === term) ? i : []);
  return { rows, marked: term ? { index, rows: holders } : undefined };
}
