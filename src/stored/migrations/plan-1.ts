/** Plans of format 1, which all versions up to 0.7.0 wrote into files and tokens. */
import { without } from '../../base/without.ts'
import { DEFAULT_SERVER_CONFIG, type ServerConfig } from '../../config/cluster.ts'
import type { PlanOperation } from '../../config/workload.ts'
import { type Plan, PLAN_FORMAT, type PlanTiming } from '../../plan/plan.ts'
import { RELEASES } from './releases.ts'

/** The build id in the plan files of the first release. */
export const FIRST_BUILD = RELEASES[0].build

/** A cluster had these instead of a revision. */
interface Switches {
  readonly backsOffHeartbeats?: boolean | undefined
  readonly controllerRegistration?: boolean | undefined
  readonly exactResponses?: boolean | undefined
  /** Selects nothing: every revision has these errors. */
  readonly exactErrors?: boolean | undefined
}

/** These switched on what is now the only behaviour. */
const DROPPED = ['skipsEmptyPolls', 'waitsForTimers', 'mayLeaveTopics', 'readsItems', 'sendsAllForms'] as const

interface FirstPlan extends Omit<Plan, 'format' | 'fixes'>, Partial<Record<(typeof DROPPED)[number], true>> {
  readonly format: 1
  readonly mends?: Plan['fixes']
  /** A user who edits the file may give today's name. */
  readonly fixes?: Plan['fixes']
  readonly timing: PlanTiming & { readonly startUs?: number }
}

/** A token does not store the format of its plan, so there format 1 is recognised by its field `mends`. */
const isFirst = (stored: Plan | FirstPlan): stored is FirstPlan => stored.format === 1 || 'mends' in stored

/**
 * @param stored may be damaged, since plans are checked afterwards
 * @param build the build that wrote the plan file
 */
export function migratedPlan(stored: Plan | FirstPlan, build?: string): Plan {
  if (!isFirst(stored)) return stored
  const { mends = [], fixes = [], cluster, operations, timing } = stored
  return {
    ...without(stored, ['mends', ...DROPPED]),
    format: PLAN_FORMAT,
    fixes: [...new Set([mends, fixes].flat())],
    cluster: cluster?.server ? migratedCluster(cluster, build) : cluster,
    operations: Array.isArray(operations) && operations.every(Boolean) ? withRecovery(operations) : operations,
    timing: timing && without(timing, ['startUs']),
  }
}

/** No release wrote `backsOffHeartbeats` together with `exactResponses`. */
export function revisionOf({ backsOffHeartbeats, controllerRegistration, exactResponses }: Switches): number {
  if (exactResponses === true) return controllerRegistration === true ? 6 : 5
  if (backsOffHeartbeats === true) return controllerRegistration === true ? 2 : 1
  return controllerRegistration === true ? 4 : 3
}

function migratedCluster(cluster: Plan['cluster'], build: string | undefined): Plan['cluster'] {
  const stored: ServerConfig & Switches = cluster.server
  const server = without(stored, ['backsOffHeartbeats', 'controllerRegistration', 'exactResponses', 'exactErrors'])
  // With today's timing of heartbeats, one in seven failing plans of the first release would pass.
  const switches = build === FIRST_BUILD ? { ...stored, backsOffHeartbeats: true } : stored
  return {
    ...cluster,
    revision: cluster.revision ?? revisionOf(switches),
    // Early plans lack the settings that were added later.
    server: { ...DEFAULT_SERVER_CONFIG, ...server },
  }
}

/** Version 0.5.0 did not mark the clients of a generator. Their operations have the client's script as their route. */
function withRecovery(operations: readonly PlanOperation[]): readonly PlanOperation[] {
  const callers = new Set(operations.flatMap(one => (one.f === 'request' ? `${one.client} ${one.route}` : [])))
  return operations.map(one =>
    one.f === 'run' && callers.has(`${one.client} ${one.script}`) ? { ...one, recovers: true } : one,
  )
}
