/** The backend in which servers and clients are simulated, and the plan decides everything. */
import { type GuaranteeConfig, guaranteesFor } from '../../../checkers/guarantees.ts'
import { startServer } from '../../kafka/broker/start-server.ts'
import { CAPABILITIES } from '../../nemesis/ports.ts'
import type { Backend, DrivenTrial } from '../backend.ts'
import { guaranteeConfigOf, lossyBudget } from '../plan-guarantees.ts'
import { World } from './world.ts'

export const SIMULATED: Backend = {
  capabilities: CAPABILITIES,
  isDeterministic: true,
  hasRealClients: false,
  startServer,
  driverFor(trial) {
    const { plan } = trial
    return {
      topics: plan.topics,
      guarantees: guaranteesFor(configOf(trial)),
      maxLossy: lossyBudget(plan),
      beyond: plan.beyondBudget,
      createWorld: options => new World(plan, options),
    }
  },
}

/** Only the run shows whether a user's nemesis skews a clock. */
function configOf(trial: DrivenTrial): GuaranteeConfig {
  const config = guaranteeConfigOf(trial.plan)
  if (trial.plan.nemesis === undefined || config.clocksDisagree === true) return config
  return {
    ...config,
    get clocksDisagree() {
      return trial.nemesis?.injected.actions.some(({ kind }) => kind.startsWith('clock-')) === true
    },
  }
}
