// SPDX-License-Identifier: Apache-2.0
const bullmq = require(process.env.VERSION), {serve, charge, log} = require('./kit.js');
const connection = {host: 'db', keepAlive: 5000};   // or any version may hang after a power cut
if (process.argv[2] === 'api') {
  const queue = new bullmq.Queue('jobs', {connection}).on('error', log);
  serve(async (fields, key) => (await queue.add('charge', fields, {jobId: 'k' + key, attempts: 10})).id);
} else {
  new bullmq.Worker('jobs', job => charge(job.data), {connection, concurrency: 4, maxStalledCount: 10, lockDuration: 4000, stalledInterval: 1000}).on('error', log);
}
