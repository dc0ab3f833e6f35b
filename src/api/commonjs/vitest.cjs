/** `require('kafka-trial/vitest')` */
module.exports = require('./load.cjs')('index').testEntryFor(globalThis)
