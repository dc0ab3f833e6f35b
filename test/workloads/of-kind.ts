/** `defineService` and `defineWorkload` return a `Workload`. These functions give a test the members of its kind. */
import assert from 'node:assert'
import { hasCommand, hasUserCode, isService, isSimulatedService } from '../../src/config/workload-kind.ts'
import type { Workload } from '../../workloads/contract.ts'
import type {
  CommandWorkload,
  ServiceWorkload,
  SimulatedService,
  SimulatedVariants,
  UserWorkload,
} from '../../workloads/kinds.ts'

const ofKind =
  <W extends Workload>(fits: (workload: Workload) => workload is W) =>
  (workload: Workload): W => {
    assert(fits(workload), `workload ${workload.name} has the kind ${workload.kind}`)
    return workload
  }

export const ofUser = ofKind<UserWorkload>(hasUserCode)
export const ofScript = ofKind(workload => workload.kind === 'script')
export const ofService = ofKind<ServiceWorkload>(isService)
export const ofSimulated = ofKind<SimulatedService>(isSimulatedService)
export const ofCommand = ofKind<CommandWorkload>(hasCommand)

/** What the baselines of a service without input variants show. */
export const NO_VARIANTS: SimulatedVariants = {
  names: () => [],
  updates: () => [],
  collisions: () => [],
  workload: () => undefined,
  whyDropped: async () => undefined,
  hidesLosses: () => false,
}

/** The service, as if its baseline had no injection points. It needs no run. */
export const withoutPoints = (workload: Workload): SimulatedService => ({
  ...ofSimulated(workload),
  injectionPoints: async () => ({ points: [], commitsByTimer: false }),
})
