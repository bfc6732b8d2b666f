// SPDX-License-Identifier: Apache-2.0
'use strict';
const {charge} = require('@temporalio/workflow').proxyActivities({startToCloseTimeout: '5s', retry: {maximumInterval: '2s'}});

exports.checkout = fields => charge(fields);
