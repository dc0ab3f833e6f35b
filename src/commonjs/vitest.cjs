/** `require('kafka-trial/vitest')` */
module.exports = require('./load.cjs').testEntryFor(globalThis)
