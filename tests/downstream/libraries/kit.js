// SPDX-License-Identifier: Apache-2.0
// What the applications share: an HTTP front end, and a call to the provider.
const http = require('http');

exports.charge = async fields => {
  const response = await fetch(process.env.PROVIDER + '/charges', {method: 'POST', body: JSON.stringify(fields)});
  if (!response.ok) throw new Error(`the provider answered ${response.status}`);
  return (await response.json()).id;
};

// submit(fields, idempotencyKey) returns the job's id.
exports.serve = submit => http.createServer({keepAliveTimeout: 600000}, async (request, response) => {
  try {
    let text = '';
    for await (const part of request) text += part;
    const id = await submit(JSON.parse(text), request.headers['idempotency-key']);
    response.writeHead(202).end(JSON.stringify({id}));
  } catch (error) {
    response.writeHead(500).end(JSON.stringify({error: error.message}));
  }
}).listen(8080);

exports.log = error => console.log('handled:', error.code || error.message);

// These libraries give up without their database, and expect a supervisor to start them again.
exports.exitOnError = () => process.on('uncaughtException', error => {
  exports.log(error);
  process.exit(75);
});
