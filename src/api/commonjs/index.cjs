/** `require('kafka-trial')` */
module.exports = require('./load.cjs')('index').libraryFor(globalThis)
