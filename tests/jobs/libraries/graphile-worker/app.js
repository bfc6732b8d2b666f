// SPDX-License-Identifier: Apache-2.0
'use strict';
const {run, makeWorkerUtils} = require('graphile-worker'), {serve, charge, persist} = require('/data/opt/kit.js');
const connectionString = 'postgres://postgres@db/postgres';
process.env.NO_LOG_SUCCESS = '1';

persist(async () => {
  if (process.argv[2] === 'worker') {
    const runner = await run({connectionString, concurrency: 4, pollInterval: 200, crontab: '#', taskList: {charge}});
    return runner.promise;
  }
  const utils = await makeWorkerUtils({connectionString});
  await utils.migrate();
  return serve(fields => utils.addJob('charge', fields, {queueName: `account-${fields.lane}`}));
});
