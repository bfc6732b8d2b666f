// SPDX-License-Identifier: Apache-2.0
// The library runs in the client. `renew` is the call that the library's own timer would make.
const {Mutex} = require(process.argv[2]), Redis = require('ioredis'), held = new Map();
let redis;
async function perform({function: name, args, timeout_ms}) {
  const id = `${args.lock}/${args.owner}`, refused = {outcome: 'fail', again: false};
  if (name === 'acquire') {
    const mutex = new Mutex(redis, 'lock' + args.lock, {lockTimeout: args.ttl_ms, acquireTimeout: timeout_ms / 2, refreshInterval: 0, retryInterval: 50});
    if (!await mutex.tryAcquire()) return refused;
    held.set(id, [mutex, args.ttl_ms]);
    return {outcome: 'ok'};
  }
  if (!held.has(id)) return refused;
  const [mutex, ttl_ms] = held.get(id);
  if (name === 'renew') return await mutex._refresh() ? {outcome: 'ok', result: {ttl_ms}} : refused;
  if (await redis.get(mutex._key) !== mutex._identifier) return refused;   // release() does not say whether the lock was still held
  await mutex.release();
  return {outcome: 'ok'};
}
require('readline').createInterface({input: process.stdin}).on('close', process.exit).on('line', async line => {
  const request = JSON.parse(line), unknown = {outcome: 'unknown'};
  if (request.protocol) {
    redis = new Redis(request.nodes[0].port, request.nodes[0].host).on('error', () => {});
    return console.log('{"protocol":1}');
  }
  const late = new Promise(resolve => setTimeout(resolve, request.timeout_ms, unknown));
  console.log(JSON.stringify({id: request.id, ...await Promise.race([perform(request).catch(() => unknown), late])}));
});
