/** `require('kafka-trial/register')` */
require('./load.cjs')('register').replaceGlobals(globalThis)
