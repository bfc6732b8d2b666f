-- SPDX-License-Identifier: Apache-2.0
-- Up Migration
CREATE TABLE wallets (id int PRIMARY KEY, balance bigint NOT NULL);
CREATE TABLE topups (
  id serial PRIMARY KEY, idem_key text UNIQUE NOT NULL, wallet int NOT NULL, amount int NOT NULL,
  done boolean NOT NULL DEFAULT false, locked_until timestamptz NOT NULL DEFAULT 'epoch');
CREATE INDEX ON topups (id) WHERE NOT done;
