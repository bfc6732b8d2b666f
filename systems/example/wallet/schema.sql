-- SPDX-License-Identifier: Apache-2.0
CREATE TABLE topups (wallet bigint NOT NULL, amount bigint NOT NULL, idempotency_key text);
CREATE INDEX ON topups (wallet);
CREATE INDEX ON topups (idempotency_key);
CREATE UNLOGGED TABLE labels (wallet bigint PRIMARY KEY, text text NOT NULL);
ALTER DATABASE postgres SET synchronous_commit = off; -- Faster top-ups.
