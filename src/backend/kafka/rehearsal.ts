/**
 * The backend for dry runs: a simulated cluster with the constraints of real servers. It has the same setup, faults can
 * wait only for the same events, and a restart takes seconds. A dry run costs a hundredth of a real run.
 */
import type { Micros } from '../../base/time.ts'
import { type ServerHandle, startServer } from '../../kafka/broker/start-server.ts'
import type { Backend } from '../backend.ts'
import { SIMULATED } from '../simulated/simulated-backend.ts'
import { KAFKA_CAPABILITIES } from './fit-plan.ts'
import { VISIBLE_KINDS } from './observe/server-observer.ts'
import { setupOf } from './warm-up.ts'

/** @param seesAll faults may wait for any event, as in an ordinary trial */
export function rehearsalBackend(restartUs: Micros, seesAll = false): Backend {
  return {
    ...SIMULATED,
    capabilities: KAFKA_CAPABILITIES,
    ...(!seesAll && { visibleKinds: VISIBLE_KINDS }),
    driverFor: trial => ({ ...SIMULATED.driverFor(trial), setup: setupOf(trial) }),
    startServer(env, cluster, spec) {
      if (env.incarnation === 0) return startServer(env, cluster, spec)
      let server: ServerHandle | undefined
      env.timer(restartUs, () => (server = startServer(env, cluster, spec)))
      return { shutdown: () => (server === undefined ? env.halt('shutdown') : server.shutdown()) }
    },
  }
}
