/** The types of `require('kafka-trial/plugin')`, which returns the ES module. */
// @ts-ignore Compilers from before Node could require an ES module refuse this, but still resolve it.
export * from '../../../dist/src/api/vitest/plugin.js'
