/** `require('kafka-trial/register')` */
require('./load.cjs')('register').registerGlobals(globalThis)
