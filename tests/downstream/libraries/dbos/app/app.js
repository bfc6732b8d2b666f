// SPDX-License-Identifier: Apache-2.0
process.env.DBOS__VMID = process.env.NODE_NAME;   // each process recovers only its own workflows
const {DBOS} = require(process.env.VERSION), {serve, charge, exitOnError} = require('./kit.js');
exitOnError();
const checkout = DBOS.registerWorkflow(fields => DBOS.runStep(() => charge(fields), {name: 'charge', retriesAllowed: true, intervalSeconds: 0.1, maxAttempts: 10}), {name: 'checkout'});
DBOS.setConfig({name: 'shop', systemDatabaseUrl: process.env.DATABASE_URL, runAdminServer: false, enableOTLP: false});
// The response is the provider's charge number, which is new for each call.
DBOS.launch().then(() => serve(async (fields, key) => (await DBOS.startWorkflow(checkout, {workflowID: key})(fields)).getResult()));
