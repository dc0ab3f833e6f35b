/** `kafka-trial/vitest` for `moduleResolution: node10`, which does not read the `exports` of package.json. */
import './pure-rand.js'
export * from '../../../../dist/src/api/vitest/index.js'
