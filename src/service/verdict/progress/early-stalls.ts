/**
 * Finds a consumer that has died early. Within one trial it looks like one that has loaded a table, but the baseline
 * shows that its program follows the topic. The trial has not waited for it, so it is repeated with that wait.
 */
import type { ControlRuns, RunToCheck } from '../../../../workloads/contract.ts'
import { OutsideKey } from '../../../../workloads/outside.ts'
import type { RunObservation } from '../../observation/observation.ts'
import { SERVICE_ACTIVITY } from '../../service-activity.ts'
import type { ServiceFinding } from '../../service-finding.ts'
import { MUST_FOLLOW } from '../../traffic/loaded-topics.ts'
import { TRAFFIC } from '../../traffic/service-traffic.ts'
import { noProgress } from './no-progress.ts'

type Stalls = readonly ServiceFinding<'no-progress'>[]

export const EARLY_STALLS = new OutsideKey<Stalls>('service-early-stalls', () => [])

export async function earlyStalls(
  { outside }: RunToCheck,
  { isStuck }: RunObservation,
  runs: Pick<ControlRuns, 'again'>,
  baseline: () => Promise<RunObservation>,
): Promise<Stalls> {
  const left = TRAFFIC.in(outside)?.loadedTopics?.outcome.left ?? []
  if (isStuck || left.length === 0) return []
  const { followedTopics = [] } = await baseline()
  const due = followedTopics.filter(one =>
    left.some(({ program, topic }) => one.program === program && one.topic === topic),
  )
  if (due.length === 0) return []
  const repeated = (await runs.again(MUST_FOLLOW.given(due))).outside
  const traffic = TRAFFIC.in(repeated)
  return traffic?.neverRead?.length ? [noProgress(traffic, SERVICE_ACTIVITY.in(repeated))] : []
}
