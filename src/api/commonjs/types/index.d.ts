/** `kafka-trial` for `moduleResolution: node10`, which does not read the `exports` of package.json. */
import './pure-rand.js'
export * from '../../../../dist/src/index.js'
