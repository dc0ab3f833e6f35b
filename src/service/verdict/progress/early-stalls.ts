/**
 * Detects a consumer that stopped reading a topic early in a trial. Within that trial it looks like one that loads a
 * table at its start and then leaves the topic, so the trial has not waited for it. If the baseline shows that its
 * program keeps reading the topic, the trial is repeated with that wait.
 */
import type { ControlRuns, RunToCheck } from '../../../../workloads/contract.ts'
import type { RunObservation } from '../observation/observation.ts'
import { SERVICE_ACTIVITY } from '../../hosting/service-activity.ts'
import type { ServiceFinding } from '../../service-finding.ts'
import { MUST_FOLLOW } from '../../hosting/traffic/loaded-topics.ts'
import { TRAFFIC } from '../../hosting/traffic/service-traffic.ts'
import { noProgress } from './no-progress.ts'

type Stalls = readonly ServiceFinding<'no-progress'>[]

export async function earlyStalls(
  { outside }: RunToCheck,
  { isStuck }: RunObservation,
  runs: Pick<ControlRuns, 'again'>,
  baseline: () => Promise<RunObservation>,
): Promise<Stalls> {
  const abandoned = TRAFFIC.in(outside)?.loadedTopics?.outcome.left ?? []
  if (isStuck || abandoned.length === 0) return []
  const { followedTopics = [] } = await baseline()
  const mustFollow = followedTopics.filter(followed =>
    abandoned.some(({ program, topic }) => followed.program === program && followed.topic === topic),
  )
  if (mustFollow.length === 0) return []
  const repeated = (await runs.again(MUST_FOLLOW.given(mustFollow))).outside
  const traffic = TRAFFIC.in(repeated)
  return traffic?.neverRead?.length ? [noProgress(traffic, SERVICE_ACTIVITY.in(repeated))] : []
}
