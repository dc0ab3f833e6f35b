/**
 * `kafka-trial/register` installs the virtual clocks, timers and random functions, and nothing else. Load it before all
 * other code, with `setupFiles` or `node --import`, so that no module keeps a reference to the original `Date`.
 * `trial` and its threads begin with it.
 */
import { registerGlobals } from '../workloads/user/globals/replace-globals.ts'

registerGlobals()
