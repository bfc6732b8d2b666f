// SPDX-License-Identifier: Apache-2.0
const db = require('./db'), express = require('express'), jwt = require('jsonwebtoken');
const app = express().use(express.json());
app.get('/healthz', async (req, res) => { await db.query('SELECT 1'); res.json({ok: true}); });
app.post('/login', (req, res) => req.body.password === process.env.DEMO_PASSWORD
  ? res.json({token: jwt.sign({sub: req.body.user}, process.env.JWT_SECRET, {expiresIn: '15m'})})
  : res.status(401).json({error: 'wrong password'}));
app.use((req, res, next) => {
  try { jwt.verify((req.get('authorization') || '').replace('Bearer ', ''), process.env.JWT_SECRET); }
  catch (e) { return res.status(401).json({error: e.message}); }
  next();
});
// A top-up is accepted at once. The worker credits it later.
app.post('/wallets/:id/topups', async (req, res) => {
  const {rows} = await db.query(`INSERT INTO topups (idem_key, wallet, amount) VALUES ($1, $2, $3)
    ON CONFLICT (idem_key) DO UPDATE SET idem_key = $1 RETURNING id`, [req.get('idempotency-key'), req.params.id, req.body.amount]);
  res.status(202).json({id: rows[0].id});
});
app.get('/wallets/:id', async (req, res) => {
  const {rows} = await db.query('SELECT balance FROM wallets WHERE id = $1', [req.params.id]);
  res.json({balance: Number(rows.length ? rows[0].balance : 0)});
});
// eslint-disable-next-line no-unused-vars
app.use((e, req, res, next) => { console.error('request failed:', e.message); res.status(500).json({error: e.message}); });
app.listen(process.env.PORT, () => console.log('listening on', process.env.PORT));
