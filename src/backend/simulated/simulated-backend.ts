/** The backend in which servers and clients are simulated, and the plan decides everything. */
import { guaranteesFor } from '../../../checkers/guarantees.ts'
import { startServer } from '../../kafka/broker/start-server.ts'
import { CAPABILITIES } from '../../nemesis/ports.ts'
import type { Backend } from '../backend.ts'
import { guaranteeConfigOf, lossyBudget } from '../plan-guarantees.ts'
import { World } from './world.ts'

export const SIMULATED: Backend = {
  capabilities: CAPABILITIES,
  isDeterministic: true,
  hasRealClients: false,
  startServer,
  driverFor: ({ plan }) => ({
    topics: plan.topics,
    guarantees: guaranteesFor(guaranteeConfigOf(plan)),
    maxLossy: lossyBudget(plan),
    beyond: plan.beyondBudget,
    createWorld: options => new World(plan, options),
  }),
}
