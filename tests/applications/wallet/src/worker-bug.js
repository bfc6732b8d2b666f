// SPDX-License-Identifier: Apache-2.0
const db = require('./db'), {setTimeout: sleep} = require('timers/promises');
const sendReceipt = () => sleep(5);
async function work(job) {
  // BUG: the credit and the mark "done" are two transactions.
  await db.query(`INSERT INTO wallets VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET balance = wallets.balance + $2`, [job.wallet, job.amount]);
  console.log(`credited top-up ${job.id}: ${job.amount} to wallet ${job.wallet}`);
  await sendReceipt(job);
  await db.query('UPDATE topups SET done = true WHERE id = $1', [job.id]);
}
(async () => {
  for (;;) try {
    const {rows} = await db.query(`UPDATE topups SET locked_until = now() + interval '5 s' WHERE id =
      (SELECT id FROM topups WHERE NOT done AND locked_until < now() ORDER BY id LIMIT 1 for update skip locked) RETURNING *`);
    await (rows.length ? work(rows[0]) : sleep(100));
  } catch (e) { console.error('job failed:', e.message); await sleep(500); }
})();
