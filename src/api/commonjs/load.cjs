/**
 * Loads the package with Node's own `require`. Jest replaces that function by one that cannot load ES modules, and
 * gives tests a copy of `process`, but a trial needs the real one. `runInThisContext` evaluates outside Jest's context.
 */
const { getBuiltinModule } = require('node:vm').runInThisContext('process')

if (getBuiltinModule === undefined)
  throw new Error(`Kafka Trial needs Node 20 from 20.19, or 22.12 or newer; this is ${process.versions.node}`)

module.exports = name =>
  getBuiltinModule('node:module').createRequire(__filename)(`../../../dist/src/api/commonjs/${name}.js`)
