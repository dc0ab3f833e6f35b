/** Gives a plan that was stored up to version 0.7.0 the revision of its cluster. Such a plan has switches instead. */
import type { ServerConfig } from '../config/cluster.ts'
import type { Plan } from './plan.ts'

interface Switches {
  readonly backsOffHeartbeats?: boolean | undefined
  readonly controllerRegistration?: boolean | undefined
  readonly exactResponses?: boolean | undefined
  /** Selects nothing: every revision has these errors. */
  readonly exactErrors?: boolean | undefined
}

/** No release wrote `backsOffHeartbeats` together with `exactResponses`. */
export function revisionOf({ backsOffHeartbeats, controllerRegistration, exactResponses }: Switches): number {
  if (exactResponses === true) return controllerRegistration === true ? 6 : 5
  if (backsOffHeartbeats === true) return controllerRegistration === true ? 2 : 1
  return controllerRegistration === true ? 4 : 3
}

/**
 * @param plan may be damaged, since plans are checked afterwards
 * @param implied switches that the release which wrote the plan did not store
 */
export function withRevision(plan: Plan, implied: Switches = {}): Plan {
  const stored: (ServerConfig & Switches) | undefined = plan.cluster?.server
  if (typeof stored !== 'object' || stored === null || plan.cluster.revision !== undefined) return plan
  const { backsOffHeartbeats, controllerRegistration, exactResponses, exactErrors: _, ...server } = stored
  const revision = revisionOf({ backsOffHeartbeats, controllerRegistration, exactResponses, ...implied })
  return { ...plan, cluster: { ...plan.cluster, revision, server } }
}
