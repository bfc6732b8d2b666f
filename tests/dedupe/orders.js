// SPDX-License-Identifier: Apache-2.0
// orders.js MIDDLEWARE: order numbers and counters in Redis, behind an idempotency middleware.
'use strict';
const express = require('express');
const {createClient} = require('redis');

const STORE = {url: 'redis://store:6379'};

// After an error of Redis the effect is unknown. Without a response, a middleware keeps the key.
const guarded = (handle) => (request, response) =>
    handle(request, response).catch(() => request.socket.destroy());

// Each returns a function that turns an effect into the handlers of a route.
const MIDDLEWARES = {
    async 'express-idempotency'(redis) {
        const {idempotency, getSharedIdempotencyService} = require('express-idempotency');
        const Adapter = require('express-idempotency-redis-adapter').default;
        const middleware = idempotency({dataAdapter: new Adapter({connectionInstance: redis})});

        return (effect) => [middleware, guarded(async (request, response) => {
            if (!getSharedIdempotencyService().isHit(request))
                response.json({value: await effect(request)});
        })];
    },

    async 'node-idempotency'() {
        const {Idempotency} = require('@node-idempotency/core');
        const {RedisStorageAdapter} = require('@node-idempotency/storage-adapter-redis');
        const statuses = {REQUEST_IN_PROGRESS: 409, IDEMPOTENCY_FINGERPRINT_MISSMATCH: 422};
        const storage = new RedisStorageAdapter(STORE);
        const keys = new Idempotency(storage);

        await storage.connect();
        return (effect) => guarded(async (request, response) => {
            const {method, path, headers, body} = request;
            const call = {method, path, headers, body};
            let stored;

            try {
                stored = await keys.onRequest(call);
            } catch (error) {
                return response.status(statuses[error.code] || 503).json({error: error.message});
            }
            response.set('Idempotent-Replayed', String(Boolean(stored)));
            if (!stored) {
                stored = {body: {value: await effect(request)}};
                await keys.onResponse(call, stored);
            }
            return response.json(stored.body);
        });
    },
};

async function main() {
    const redis = await createClient(STORE).on('error', () => {}).connect();
    const once = await MIDDLEWARES[process.argv[2]](redis);
    const app = express().set('env', 'test').use(express.json());

    app.post('/orders', once(() => redis.incr('orders')));
    app.post('/counters', once(({body}) => redis.incrBy(`counter:${body.key}`, body.value)));
    app.get('/counters/:key', guarded(async (request, response) =>
        response.json({value: await redis.get(`counter:${request.params.key}`)})));
    app.listen(8080);
}

main();
