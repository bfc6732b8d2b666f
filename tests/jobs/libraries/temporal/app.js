// SPDX-License-Identifier: Apache-2.0
'use strict';
const {serve, charge, persist} = require('/data/opt/kit.js');
const address = 'db:7233', taskQueue = 'jobs', codePath = `${__dirname}/bundle.js`;

if (process.argv[2] === 'api') {
  const {Client, Connection} = require('@temporalio/client');
  const {workflow} = new Client({connection: Connection.lazy({address})});
  const options = {taskQueue, workflowIdReusePolicy: 'REJECT_DUPLICATE'};
  serve(fields => workflow.start('checkout', {...options, workflowId: fields.job, args: [fields]}).catch(error => {
    if (error.name !== 'WorkflowExecutionAlreadyStartedError') throw error;
  }), async job => (await workflow.getHandle(job).describe()).status.name);
} else {
  const {Worker, NativeConnection} = require('@temporalio/worker');
  persist(async () => {
    const connection = await NativeConnection.connect({address});
    await (await Worker.create({connection, taskQueue, activities: {charge}, workflowBundle: {codePath}})).run();
  });
}
