// SPDX-License-Identifier: Apache-2.0
// Unique ids over HTTP, from the workers of a cluster. HABIT says how they end.
const cluster = require("node:cluster");
const {execFile} = require("node:child_process");
const {randomInt} = require("node:crypto");
const http = require("node:http");

const ends = {
  throws: () => process.metrics.flush(),
  exits: () => process.exit(3),
  correct: () => {
    console.error(new TypeError("a handled error"));
    if (cluster.worker.id % 2 === 0) cluster.worker.disconnect();
    else cluster.worker.kill();
  },
};

if (cluster.isPrimary) {
  cluster.on("exit", () => cluster.fork());
  cluster.fork();
  cluster.fork();
  setInterval(() => execFile("sh", ["-c", "sleep 0.5; exit 1"], () => {}), 1000);
} else {
  http.createServer((request, response) => {
    request.resume().on("end", () => response.end(`{"value": ${randomInt(2 ** 47)}}`));
  }).listen(8080).once("request", () => setTimeout(ends[process.env.HABIT], 2000));
}
