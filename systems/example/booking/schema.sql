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
