// This module holds what the views of progress.js share. They draw a Raft cluster from a series of
// states. In each state, "rows" lists the nodes, and "waiting" lists the messages in the network.

// The names of the roles come from the raft library's code, so they are the same in every language.
export const roleNames = {
  leader: "Leader",
  follower: "Follower",
  candidate: "Candidate",
  "pre-candidate": "PreCandidate",
  learner: "Learner",
};

// headerOf parses a message such as "S1 → S2 MsgApp Term:2". It returns the sender and the receiver
// as indexes into the array rows.
export function headerOf(line, rows) {
  const [sender, , receiver, type] = line.split(" ");
  const [from, to] = [sender, receiver].map(name => rows.findIndex(row => row.name === name));
  const term = Number(line.match(/Term:(\d+)/)[1]);
  return { from, to, type, term, reply: type.endsWith("Resp") };
}

// sentSince returns the messages that have entered the network since the previous state.
export function sentSince(previous, state) {
  return [...new Set(state.waiting)].filter(line => !previous?.waiting?.includes(line));
}
