// SPDX-License-Identifier: Apache-2.0
// Exits with 1 if Graphile Worker ends the process when its database goes away during a job,
// although the application handles every error that it is given. It needs an empty database:
//   npm install graphile-worker && NODE_PATH=node_modules pg_virtualenv node graphile-worker-exit.js
'use strict';
const net = require('net'), {run} = require('graphile-worker');
const {PGHOST, PGPORT} = process.env, sockets = [];
const handle = error => console.log('handled:', error.message);

const proxy = net.createServer(client => {
  const server = net.connect(PGPORT, PGHOST);
  sockets.push(client.on('error', handle), server.on('error', handle));
  client.pipe(server).pipe(client);
});

function loseDatabase() {
  proxy.close();
  sockets.forEach(socket => socket.destroy());
  setTimeout(process.exit, 5000, 0);
}

async function work() {
  Object.assign(process.env, {PGHOST: '127.0.0.1', PGPORT: proxy.address().port});
  const runner = await run({crontab: '#', taskList: {loseDatabase}});
  runner.promise.catch(handle);
  await runner.addJob('loseDatabase', {}, {runAt: new Date(Date.now() + 1000)});
}

proxy.listen(0, '127.0.0.1', () => work().catch(error => {
  handle(error);
  process.exit(2);
}));
