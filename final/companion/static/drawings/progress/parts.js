// This module holds what the views of the drawing "progress" share.

// These are names from the code, so they are not translated.
export const roleNames = {
  leader: "Leader",
  follower: "Follower",
  candidate: "Candidate",
  "pre-candidate": "PreCandidate",
  learner: "Learner",
};

// headerOf parses a message such as "S1 → S2 MsgApp Term:2". The sender and the receiver become
// positions in rows.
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
