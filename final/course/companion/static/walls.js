// This module works out where to draw a wall, the line that shows a partition of the network in a
// picture of nodes that form a ring. Nodes are identified by their positions in the ring, which
// start at 0.

import { range } from "./draw.js";

// sidesOf divides the nodes into groups, such that no message can pass from one group to another.
// It is given the number of nodes, and the links that are cut as [from, to] pairs. It returns each
// group as a list of positions, with the largest group first.
export function sidesOf(count, cuts) {
  const isCut = (from, to) => cuts.some(cut => cut[0] === from && cut[1] === to);

  let sides = [];
  for (const node of range(0, count)) {
    const isReached = side => side.some(other => !isCut(node, other) || !isCut(other, node));
    const merged = [...sides.filter(isReached).flat(), node];
    sides = [...sides.filter(side => !isReached(side)), merged];
  }
  return sides.sort((a, b) => b.length - a.length);
}

const middleOf = (a, b) => ({ x: (a.x + b.x) / 2, y: (a.y + b.y) / 2 });
const distanceOf = (a, b) => Math.hypot(b.x - a.x, b.y - a.y);

// toward returns the point at the given distance from a, in the direction of b.
function toward(a, b, distance) {
  const fraction = distance / distanceOf(a, b);
  return { x: a.x + (b.x - a.x) * fraction, y: a.y + (b.y - a.y) * fraction };
}

// layoutWalls returns the walls that show a partition. A side is a group of nodes that can reach
// each other, and each side but the largest gets a wall. Each wall is {side, points}, where the
// points are its start, its bend and its end. A side gets no wall if its nodes are not neighbors in
// the ring, because no line separates them from the others.
export function layoutWalls(circles, cuts) {
  const count = circles.length;
  if (count < 3) return [];

  const next = i => (i + 1) % count;
  const [, ...smallerSides] = sidesOf(count, cuts);

  return smallerSides.flatMap(side => {
    const borders = range(0, count).filter(i => side.includes(i) !== side.includes(next(i)));
    if (borders.length !== 2) return [];

    // The wall passes between the neighbors at both borders, and bends if a node is in its way.
    const gates = borders.map(i => middleOf(circles[i], circles[next(i)]));
    const middle = middleOf(...gates);
    const clearance = circles[0].r + 15;
    const obstacle = circles.find(circle => distanceOf(circle, middle) < clearance);
    const bend = obstacle ? toward(obstacle, middle, clearance) : middle;

    const overhang = 1.4 * circles[0].r;
    const [start, end] = gates.map(gate => toward(gate, bend, -overhang));
    return { side, points: [start, bend, end] };
  });
}

export const separates = (wall, from, to) => wall.side.includes(from) !== wall.side.includes(to);

// distanceToWall returns how far one can go from one point toward another before meeting a wall.
export function distanceToWall({ points: [start, bend, end] }, from, to) {
  // The sign of area says on which side of the line through a and b the point lies.
  const area = (a, b, point) => (b.x - a.x) * (point.y - a.y) - (b.y - a.y) * (point.x - a.x);

  const outer = area(from, to, start) * area(from, to, bend) <= 0 ? start : end;
  const before = area(bend, outer, from);
  const beyond = area(bend, outer, to);
  return (distanceOf(from, to) * before) / (before - beyond);
}
