// This module puts the moves of the game "Lose a write", and their effects, into words. The
// player's moves act on a simulated Raft cluster. The result is a run: a list of steps, each with
// the state of the nodes and of the client's requests. One move can take many steps.

import { range } from "./draw.js";
import { $ } from "./page.js";
import { nameOf } from "./raftrun.js";

const given = JSON.parse($("main").dataset.given);

// levels lists the levels of the game. See the type Level in package game for their fields.
// playground is the title of the page on which the reader can experiment without a goal.
export const { levels, playground } = given;

export function say(key, ...values) {
  const text = given.words[key] ?? given.paneWords[key];
  return text?.replace(/{}/g, () => values.shift());
}

// A move such as "talk12" consists of a verb and the IDs of its nodes.
export const verbOf = move => move.replace(/\d/g, "");
export const nodesOf = move => (move.match(/\d/g) ?? []).map(Number);

// labelOf describes a move, as in "Start an election at S2". headingOf leaves out the nodes, whose
// part of the text is in brackets.
export const labelOf = move =>
  say("move " + verbOf(move), ...nodesOf(move).map(nameOf)).replace(/[[\]]/g, "");
export const headingOf = verb => say("move " + verb).replace(/\[.*?\]/g, "");

// obstacleTo says why a move is not possible at the end of a run. It returns "" for a legal move.
// The simulator decides which moves are legal; see legalMoves in package game.
export function obstacleTo(move, run) {
  if (!run.legal) return say("noMoves");
  if (run.legal.includes(move)) return "";

  const verb = verbOf(move);
  const { nodes } = run.steps.at(-1);
  const [a, b] = nodesOf(move).map(id => ({ ...nodes[id - 1], name: nameOf(id) }));
  const needsLeader = ["write", "read", "beat", "tear"].includes(verb);
  if (needsLeader && a.role !== "leader") return say("notLeader", a.name);
  if (verb === "write") return say("writesLeft", 0);
  if (needsLeader && a.term !== b.term) return say("otherTerm", a.name, a.term, b.name, b.term);
  if (verb === "timer" && a.role === "leader") return say("isLeader", a.name);
  if (verb === "timer" || verb === "stall") return say("stalled", a.name);
  if (verb === "split") return say("isSplit");
  return say(verb === "heal" ? "notSplit" : "noMessage");
}

// describeVote explains a node's reply to a request for its vote.
function describeVote(run, { from, to, refusal, sent }) {
  const { rule, nodes } = run.steps[sent];
  let word = "tooLate";
  if (!refusal) word = "granted";
  else if (rule?.name.endsWith("old log")) word = "behind";
  else if (rule?.name.endsWith("voted")) word = nodes[from - 1].vote === from ? "rival" : "taken";
  return say(word, nameOf(from), nameOf(to));
}

// describeNode says what has happened to a node in one step.
function describeNode(run, name, old, node) {
  const onlyIn = (a, b) =>
    run.logs[a.log].filter(entry => run.logs[b.log][entry.index - 1]?.term !== entry.term);
  const writesIn = entries => entries.flatMap(entry => entry.text ?? []).join(", ");
  const erased = writesIn(onlyIn(old, node));
  const added = onlyIn(node, old);
  const gained = writesIn(added);
  const isFollower = node.role === "follower" && old.role !== "down";
  const committed = writesIn(run.logs[node.log].slice(old.commit, node.commit));

  return [
    old.role !== "down" && node.role === "down" && say("restarted", name),
    old.role === "down" && old.vote && !node.vote && say("forgot", name),
    old.role === "leader" && isFollower && say("resigned", name),
    old.role !== "leader" && node.role === "leader" && say("elected", name, node.term),
    erased && say(isFollower ? "overwritten" : "erased", name, erased),
    gained && say("gained", name, gained),
    isFollower && added.length > 0 && !gained && !erased && say("copiedEmpty", name),
    isFollower && committed && say("commits", name, committed),
  ];
}

// newsAt says what one step means for the nodes and the client.
function newsAt(run, step) {
  const before = run.steps[step - 1];
  const { nodes, requests } = run.steps[step];
  const votes = run.messages.filter(m => m.kind === "RequestVoteReply" && m.sent === step);

  function describeRequest({ id, outcome, command, response }) {
    if (before.requests.some(old => old.id === id && old.outcome === outcome)) return "";
    if (outcome === "waiting") return say("pending");
    return outcome === "answered" && say("told", command, response);
  }

  return [
    ...nodes.flatMap((node, i) => describeNode(run, nameOf(i + 1), before.nodes[i], node)),
    ...votes.map(vote => describeVote(run, vote)),
    ...requests.map(describeRequest),
  ].filter(Boolean);
}

// summaryOf describes the last few things that happened between two steps. If the function newsAt
// finds nothing to report, summaryOf uses the simulator's own description of each step instead.
export function summaryOf(run, from, to) {
  const news = range(from + 1, to - from).flatMap(step => newsAt(run, step));
  const notable = run.steps.slice(from + 1, to + 1).filter(step => !step.routine);
  const sentences = news.length > 0 ? news.slice(-4) : notable.slice(-2).map(step => step.sentence);
  return sentences.join(" ").replace(/([。！]) /g, "$1") || run.steps[to].sentence;
}
