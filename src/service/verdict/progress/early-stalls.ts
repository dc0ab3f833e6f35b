/**
 * Detects a consumer that stopped reading a topic early in a trial. Within that trial it looks like one that loads a
 * table at its start and then leaves the topic, so the trial has not waited for it. If the baseline shows that its
 * program keeps reading the topic, the trial is repeated with that wait.
 */
import type { RunObservation } from '../observation/observation.ts'
import type { ServiceFinding } from '../../service-finding.ts'
import { noProgress } from './no-progress.ts'
import type { ReadTopic } from '../../record/traffic-record.ts'
import type { ServiceRecord } from '../../record/service-record.ts'

type Stalls = readonly ServiceFinding<'no-progress'>[]

/** @param again repeats the trial, in which these programs must not leave these topics */
export async function earlyStalls(
  { traffic }: ServiceRecord,
  { isStuck }: RunObservation,
  again: (mustFollow: readonly ReadTopic[]) => Promise<ServiceRecord>,
  baseline: () => Promise<RunObservation>,
): Promise<Stalls> {
  const abandoned = traffic?.leftTopics ?? []
  if (isStuck || abandoned.length === 0) return []
  const { followedTopics = [] } = await baseline()
  const mustFollow = followedTopics.filter(followed =>
    abandoned.some(({ program, topic }) => followed.program === program && followed.topic === topic),
  )
  if (mustFollow.length === 0) return []
  const repeated = await again(mustFollow)
  return repeated.traffic?.neverRead.length ? [noProgress(repeated.traffic, repeated.activity)] : []
}
