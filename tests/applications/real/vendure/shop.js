// SPDX-License-Identifier: Apache-2.0
// A Vendure shop without products. 'node shop.js populate' creates its tables and settings.
// It allocates stock at the payment, as is the default. With ALLOCATE=early, it does so before.
'use strict';
const {bootstrap, dummyPaymentHandler, Populator} = require('@vendure/core');
const populating = process.argv[2] === 'populate';
const early = {shouldAllocateStock: (_context, _from, to) => to === 'ArrangingPayment'};

const config = {
  apiOptions: {hostname: process.env.HOST, port: Number(process.env.PORT)},
  authOptions: {tokenMethod: 'bearer', superadminCredentials: {identifier: 'admin', password: 'not-a-secret'}},
  dbConnectionOptions: {type: 'postgres', url: process.env.DATABASE_URL, synchronize: populating},
  orderOptions: process.env.ALLOCATE === 'early' ? {stockAllocationStrategy: early} : {},
  paymentOptions: {paymentMethodHandlers: [dummyPaymentHandler]},
};

const settings = {
  defaultLanguage: 'en',
  defaultZone: 'Nordics',
  countries: [{name: 'Norway', code: 'NO', zone: 'Nordics'}],
  taxRates: [{name: 'VAT', percentage: 25}],
  shippingMethods: [{name: 'Parcel', price: 100}],
  paymentMethods: [{
    name: 'invoice',
    handler: {code: dummyPaymentHandler.code, arguments: [{name: 'automaticSettle', value: 'true'}]},
  }],
  collections: [],
};

bootstrap(config).then(async app => {
  if (populating) {
    await app.get(Populator).populateInitialData(settings);
    process.exit(0);
  }
});
