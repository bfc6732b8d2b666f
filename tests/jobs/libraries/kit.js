// SPDX-License-Identifier: Apache-2.0
// What the applications share: their HTTP front end, and the call to the downstream service.
'use strict';
const http = require('http');

exports.log = error => console.log('handled:', error.code || error.message);

exports.charge = fields => new Promise((resolve, reject) => {
  const options = {method: 'POST', agent: false, headers: {'Content-Type': 'application/json'}};
  http.request(`${process.env.PAYMENTS_URL}/charges`, options, response => {
    response.resume().on('error', reject).on('end', () => response.statusCode === 200
      ? resolve() : reject(new Error(`service unavailable: ${response.statusCode}`)));
  }).on('error', reject).end(JSON.stringify(fields));
});

// PUT /JOB/LANE calls submit({job, lane}), and GET /JOB calls state(job).
exports.serve = (submit, state) => http.createServer({keepAliveTimeout: 600000}, (request, response) => {
  const [, job, lane] = request.url.split('/');
  const work = request.method === 'PUT' ? submit({job, lane}).then(() => null) : state(job);
  work.then(value => response.end(JSON.stringify({state: value || null})),
    error => response.writeHead(500).end(JSON.stringify({error: error.message})));
}).listen(8080);

// A node may restart while its database is down.
exports.persist = start => start().catch(error => {
  exports.log(error);
  setTimeout(exports.persist, 1000, start);
});
