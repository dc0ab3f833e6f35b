/** `require('kafka-trial')` */
module.exports = require('./load.cjs').libraryFor(globalThis)
