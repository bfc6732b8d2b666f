// SPDX-License-Identifier: Apache-2.0
const {run, makeWorkerUtils} = require(process.env.VERSION), {serve, charge, exitOnError} = require('./kit.js');
exitOnError();
const connectionString = process.env.DATABASE_URL;
process.env.NO_LOG_SUCCESS = '1';
if (process.argv[2] === 'api') {
  makeWorkerUtils({connectionString}).then(async utils => {
    await utils.migrate();
    serve(async fields => (await utils.addJob('charge', fields, {queueName: 'account-' + fields.lane})).id);
  });
} else {
  run({taskList: {charge: async fields => { await charge(fields); }}, crontab: '#',
       preset: {worker: {connectionString, concurrentJobs: 4, pollInterval: 200, localQueue: {size: 5}}}});
}
