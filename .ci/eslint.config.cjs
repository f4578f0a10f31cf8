'use strict';
const js = require('@eslint/js');
const globals = require('globals');

const pages = 'broker-plugin/src/main/resources/**';

module.exports = [
  js.configs.recommended,
  {files: [pages + '/*.js'], languageOptions: {sourceType: 'module', globals: globals.browser}},
  {ignores: [pages], languageOptions: {globals: globals.node}},
  {files: ['**/*.js'], ignores: [pages], languageOptions: {sourceType: 'commonjs'}},
  // Browser tests run in Node.js and pass functions to the page.
  {files: ['broker-plugin/src/test/**/*.js'], languageOptions: {globals: globals.browser}},
];
