// SPDX-License-Identifier: Apache-2.0
// The product's scripts run in pages, and those of tests in Node.js.
import js from '@eslint/js';
import {defineConfig} from 'eslint/config';
import globals from 'globals';

export default defineConfig(
    js.configs.recommended,
    {files: ['**/*.js'], languageOptions: {sourceType: 'script'}},
    {ignores: ['tests/**'], languageOptions: {globals: globals.browser}},
    {files: ['tests/**/*.{js,cjs,mjs}'], languageOptions: {globals: globals.node}},
);
