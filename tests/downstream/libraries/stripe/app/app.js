// SPDX-License-Identifier: Apache-2.0
const {serve} = require('./kit.js');
const stripe = require(process.env.VERSION)('placeholder', {host: process.argv[3], port: process.argv[4], protocol: 'http', telemetry: false});
serve(async fields => (await stripe.charges.create({amount: 100, job: fields.job})).id);
