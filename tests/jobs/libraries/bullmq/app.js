// SPDX-License-Identifier: Apache-2.0
'use strict';
const {Queue, Worker} = require('bullmq'), {serve, charge, log} = require('/data/opt/kit.js');
const connection = {host: 'db'}, retries = {attempts: 1000, backoff: 500};

if (process.argv[2] === 'api') {
  const queue = new Queue('jobs', {connection}).on('error', log);
  queue.upsertJobScheduler('report', {every: 2000}, {name: 'tick', opts: retries}).catch(log);
  serve(fields => queue.add('charge', fields, {jobId: `job-${fields.job}`, ...retries}),
    job => queue.getJobState(`job-${job}`));
} else {
  new Worker('jobs', job => charge(job.name === 'tick' ? {tick: job.id} : job.data),
    {connection, concurrency: 4, maxStalledCount: 1000, lockDuration: 4000, stalledInterval: 1000}).on('error', log);
}
