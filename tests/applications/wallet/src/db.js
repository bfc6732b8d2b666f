// SPDX-License-Identifier: Apache-2.0
require('dotenv').config();
const pool = new (require('pg').Pool)({connectionString: process.env.DATABASE_URL, connectionTimeoutMillis: 2000, query_timeout: 5000});
pool.on('error', e => console.error('idle connection:', e.message));
module.exports = pool;
