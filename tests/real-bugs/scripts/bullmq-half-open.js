// SPDX-License-Identifier: Apache-2.0
// Exits with 1 if a BullMQ worker takes no more jobs after Redis has stalled and then lost power.
// An argument sets 'keepAlive' in ms, which avoids that. It needs redis-tools and iproute2:
//   npm install bullmq ioredis && NODE_PATH=node_modules node bullmq-half-open.js
'use strict';
const {execSync, spawn, spawnSync} = require('child_process'), {once} = require('events');
const {setTimeout: sleep} = require('timers/promises'), {Queue, Worker} = require('bullmq');

// It takes the loopback link down, so it runs as the init of its own namespaces.
if (process.env.ISOLATED !== __filename) {
  process.exit(spawnSync('unshare', ['-rnp', '--kill-child', ...process.argv],
    {stdio: 'inherit', env: {...process.env, ISOLATED: __filename}}).status);
}

const connection = {host: '127.0.0.1', keepAlive: Number(process.argv[2] || 0)};
const ignore = () => {};
const start = () => spawn('redis-check-rdb', ['--save', ''], {argv0: 'redis-server', stdio: 'ignore'});
const submit = name => new Queue('jobs', {connection}).on('error', ignore).add(name, {});

async function main() {
  execSync('ip link set lo up');
  const redis = start();
  const worker = new Worker('jobs', async job => {
    if (job.name === 'second') {
      console.log('the second job ran');
      process.exit(0);
    }
    redis.kill('SIGSTOP');
  }, {connection, lockDuration: 4000, stalledInterval: 1000}).on('error', ignore);
  submit('first').catch(ignore);
  await new Promise(resolve => worker.once('active', resolve));
  await sleep(5000); // until each of the worker's timers waits for a response
  execSync('ip link set lo down'); // a host without power sends no reset
  redis.kill('SIGKILL');
  await once(redis, 'exit');
  execSync('ip link set lo up');
  start();
  await submit('second');
  await sleep(60000);
  console.log('the second job has not run after 60 s');
  process.exit(1);
}

main().catch(error => {
  console.log(error);
  process.exit(2);
});
