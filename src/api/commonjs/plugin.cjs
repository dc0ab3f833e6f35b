/** `require('kafka-trial/plugin')`. Only a config of Vitest needs it, so Node's own `require` is at hand. */
module.exports = require('../../../dist/src/api/vitest/plugin.js')
