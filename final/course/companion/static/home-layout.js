// This module decides where everything goes on the home page's map, which is a diagram of the path
// that the reader's write takes through a cluster. On a wide screen the write travels in a loop,
// out along the top row and back along the bottom row. On a narrow screen it travels down a single
// column.

import { point, range } from "./draw.js";

/**
 * @typedef {{x: number, y: number}} Point
 *
 * @typedef {object} View
 * @property {boolean} wide
 * @property {Object<string, Box>} boxes The picture of each station.
 * @property {Object<string, Box>} labels The title of each station.
 * @property {Box[]} outlines They surround the stations that are inside the leader.
 * @property {Point} badge The leader's circle.
 * @property {Point[]} readWire The path on which a get asks the followers. It bypasses the log.
 * @property {Box} leaderDisk
 * @property {{node: Point, disk: Box, wire: Point[]}[]} followers Each wire carries the follower's
 *   acknowledgment.
 * @property {Object<string, Point[]>} wires The wire that leads to each station.
 *
 * @typedef {ReturnType<typeof box>} Box
 */

// box returns a rectangle, given its left edge and the y coordinate of its center. In the result,
// both x and y refer to the center.
function box(left, y, width, height) {
  const edges = { left, right: left + width, top: y - height / 2, bottom: y + height / 2 };
  return { ...edges, x: left + width / 2, y, width, height };
}

const between = (left, top, right, bottom) =>
  box(left, (top + bottom) / 2, right - left, bottom - top);

// entryWidth is the width of the box that stands for the reader's write.
export const entryWidth = 58;

const terminalHeight = 80;
const diskWidth = 74;

// layout returns the positions of all parts of a map of the given size, as a View.
export function layout(width, height, followerCount) {
  const count = Math.max(0, followerCount);
  return width >= 900 ? layoutLoop(width, height, count) : layoutColumn(width, count);
}

// disksBelow spreads the followers' disks evenly below the network's box.
function disksBelow(network, count, y, height) {
  const pitch = network.width / count;
  const width = Math.min(diskWidth, pitch - 4);
  return range(0, count).map(i => {
    return box(network.left + (i + 0.5) * pitch - width / 2, y, width, height);
  });
}

function layoutLoop(width, height, followerCount) {
  const columnWidth = 0.205 * width;
  const pitch = (width - columnWidth) / 3;
  const topRow = 156;
  const bottomRow = height - 128;
  const middleRow = (topRow + bottomRow) / 2 + 14;
  const cell = (column, y, cellHeight = 44) => box(column * pitch, y, columnWidth, cellHeight);
  const label = (column, y) => cell(column, y, 58);

  const client = cell(0, topRow, terminalHeight);
  const server = cell(1, topRow, 52);
  const log = cell(2, topRow);
  const network = cell(3, topRow);
  const disk = cell(2, middleRow, 60);
  const majority = cell(2, bottomRow, 52);
  const store = cell(1, bottomRow);
  const result = cell(0, bottomRow, terminalHeight);

  const leaderDisk = box(disk.right - diskWidth, middleRow, diskWidth, disk.height);
  const followers = disksBelow(network, followerCount, middleRow, disk.height).map(own => ({
    disk: own,
    node: point(own.x, (network.bottom + own.top) / 2),
    wire: [point(own.x, own.bottom), point(own.x, bottomRow), point(majority.right, bottomRow)],
  }));

  const rightward = (from, to) => [point(from.right, from.y), point(to.left, to.y)];
  const leftward = (from, to) => [point(from.left, from.y), point(to.right, to.y)];
  const downward = (from, to) => [point(leaderDisk.x, from.bottom), point(leaderDisk.x, to.top)];
  const above = topRow - 78;
  const below = bottomRow + 82;

  return {
    wide: true,
    boxes: { client, server, log, network, disk, majority, store, result },
    labels: {
      client: label(0, above),
      server: label(1, above),
      log: label(2, above),
      network: label(3, above),
      disk: box(leaderDisk.left - 200, middleRow, 176, 58),
      majority: label(2, below),
      store: label(1, below),
      result: label(0, below),
    },
    legend: label(3, below),
    outlines: [between(server.left - 26, 22, log.right + 26, height - 4)],
    readWire: [
      point(server.x, server.bottom),
      point(server.x, log.bottom + 26),
      point(network.left + 20, log.bottom + 26),
      point(network.left + 20, network.bottom),
    ],
    badge: point(width / 2 - 80, 22),
    leaderDisk,
    followers,
    wires: {
      server: rightward(client, server),
      log: rightward(server, log),
      network: rightward(log, network),
      disk: downward(log, disk),
      majority: downward(disk, majority),
      store: leftward(majority, store),
      result: leftward(store, result),
    },
  };
}

function layoutColumn(width, followerCount) {
  const left = 0.42 * width;
  const right = width - 10;

  // Each row is placed below the previous one.
  let bottom = 0;
  function row(gap, height) {
    bottom += gap + height;
    return between(left, bottom - height, right, bottom);
  }
  const client = row(0, terminalHeight);
  const server = row(46, 40);
  const log = row(16, 32);
  const disk = row(16, 50);
  const network = row(18, 38);
  const followerDisks = row(44, 50);
  const majority = row(22, 44);
  const store = row(24, 36);
  const result = row(22, 60);
  const boxes = { client, server, log, network, disk, majority, store, result };

  const leaderDisk = box(right - diskWidth, disk.y, diskWidth, disk.height);
  const followers = disksBelow(network, followerCount, followerDisks.y, disk.height).map(own => ({
    disk: own,
    node: point(own.x, (network.bottom + own.top) / 2),
    wire: [point(own.x, own.bottom), point(own.x, majority.top)],
  }));

  const downward = (from, to) => [point(leaderDisk.x, from.bottom), point(leaderDisk.x, to.top)];
  const around = (from, to, x) => [
    point(right, from.y),
    point(x, from.y),
    point(x, to.y),
    point(right, to.y),
  ];
  const labels = Object.entries(boxes).map(([name, { y }]) => [name, box(10, y, left - 26, 40)]);

  return {
    wide: false,
    boxes,
    labels: Object.fromEntries(labels),
    outlines: [
      between(-6, server.top - 23, width - 5, disk.bottom + 8),
      between(-6, majority.top - 10, width - 5, store.bottom + 8),
    ],
    readWire: around(server, network, width + 3),
    badge: point(16, server.top - 23),
    leaderDisk,
    followers,
    wires: {
      server: downward(client, server),
      log: downward(server, log),
      network: around(log, network, width + 3),
      disk: downward(log, disk),
      majority: around(disk, majority, width + 10),
      store: downward(majority, store),
      result: downward(store, result),
    },
  };
}
