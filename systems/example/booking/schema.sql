-- SPDX-License-Identifier: Apache-2.0
CREATE TABLE bookings (
    id bigserial PRIMARY KEY,
    seat bigint NOT NULL,
    customer bigint NOT NULL,
    expires timestamptz NOT NULL -- 'infinity' once it is confirmed
);

CREATE TABLE responses (
    idempotency_key text PRIMARY KEY,
    status integer NOT NULL,
    body jsonb NOT NULL
);

-- An API server that is paused or cut off must not keep its locks.
ALTER DATABASE postgres SET idle_in_transaction_session_timeout = '10s';
ALTER DATABASE postgres SET idle_session_timeout = '30s';
ALTER DATABASE postgres SET lock_timeout = '10s';
