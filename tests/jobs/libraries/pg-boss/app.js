// SPDX-License-Identifier: Apache-2.0
'use strict';
const {PgBoss} = require('pg-boss'), {serve, charge, log, persist} = require('/data/opt/kit.js');
const isApi = process.argv[2] === 'api';
const idOf = job => `00000000-0000-4000-8000-${job.padStart(12, '0')}`;

async function start() {
  const boss = new PgBoss({connectionString: 'postgres://postgres@db/postgres', max: 4, migrate: isApi, schedule: false,
    superviseIntervalSeconds: 1, monitorIntervalSeconds: 1, keepAlive: true, keepAliveInitialDelayMillis: 5000}).on('error', log);
  await boss.start();
  if (!isApi) {
    return boss.work('jobs', {batchSize: 8, localConcurrency: 2, pollingIntervalSeconds: 0.5},
      jobs => Promise.all(jobs.map(job => charge(job.data))));
  }
  await boss.createQueue('jobs', {expireInSeconds: 4, retryLimit: 1000});
  return serve(fields => boss.send('jobs', fields, {id: idOf(fields.job)}),
    async job => ((await boss.getJobById('jobs', idOf(job))) || {}).state);
}

persist(start);
