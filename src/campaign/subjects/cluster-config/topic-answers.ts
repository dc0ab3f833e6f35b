/** What a run of the workload `probe` says about each of its topics. It needs only what clients have seen. */
import type { AnomalyId } from '../../../../checkers/anomalies.ts'
import type { Finding } from '../../../../checkers/contract.ts'
import { longestWait, lostWrites, stopOf, topicOfProbe } from '../../../../checkers/probe/partition-answers.ts'
import { type ProbeHistory, readProbes } from '../../../../checkers/probe/probe-history.ts'
import type { TopicAnswer } from '../../../../reports/cluster/cluster-report.ts'
import { whyStopped } from '../../../../reports/causes/cluster/stopped-writes.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import { US_PER_MS } from '../../../base/time.ts'
import type { TopicSpec } from '../../../config/workload.ts'
import type { Plan } from '../../../plan/plan.ts'
import type { TrialResult } from '../../../trial/trial-result.ts'

export const unanswered = (outcome: 'unknown' | 'not-tried', reason: string): TopicAnswer => ({
  records: { outcome, reason },
  writes: { outcome, reason },
})

export function answersOf(plan: Plan, result: TrialResult): Map<string, TopicAnswer> {
  const history = readProbes(result.history)
  const general = obstacleIn(plan, result)
  return new Map(plan.topics.map(topic => [topic.name, general ?? answerOf(topic, history, plan, result)]))
}

function obstacleIn(plan: Plan, { faultPhase, faults, skippedFaults, findings }: TrialResult): TopicAnswer | undefined {
  if (faultPhase === undefined) return unanswered('unknown', 'the cluster did not start with these settings')
  const missed = plan.faults.find(({ id }) => !faults.some(fired => fired.id === id))
  if (missed !== undefined) {
    const why = skippedFaults.find(({ id }) => id === missed.id)?.why ?? 'its time did not come'
    return unanswered('not-tried', `the fault ${missed.action.kind} could not be injected: ${why}`)
  }
  const crash = findings.find(({ checker, status }) => status === 'bad' && OF_ERRORS.includes(checker))
  return crash && unanswered('unknown', `a simulated process has failed: ${crash.title}`)
}

const OF_ERRORS: readonly string[] = ['broker-assertion']

function answerOf(
  { name, partitions }: TopicSpec,
  history: ProbeHistory,
  plan: Plan,
  result: TrialResult,
): TopicAnswer {
  const names = Array.from({ length: partitions }, (_, partition) => partitionName(name, partition))
  const failedAt = Math.min(...history.faults.map(({ begun }) => begun.time))
  const isWorking = (partition: string): boolean =>
    history.writes.get(partition)?.some(({ isSuccess, completed }) => isSuccess && completed.time < failedAt) === true
  if (!names.every(isWorking)) return unanswered('unknown', 'no write succeeded before the failure')
  return { records: recordsOf(names, history), writes: writesOf(names, history, plan, result) }
}

function recordsOf(names: readonly string[], history: ProbeHistory): TopicAnswer['records'] {
  const losses = names.map(partition => lostWrites(history, partition))
  if (losses.includes(undefined))
    return { outcome: 'unknown', reason: 'after the failure, a partition has no leader and cannot be read' }
  const acknowledged = names.flatMap(name => history.writes.get(name)!).filter(({ isSuccess }) => isSuccess).length
  const partition = losses.findIndex(lost => lost!.length > 0)
  if (partition < 0) return { outcome: 'kept', acknowledged }
  return { outcome: 'lost', acknowledged, lost: losses.flat().length, partition }
}

function writesOf(
  names: readonly string[],
  history: ProbeHistory,
  plan: Plan,
  result: TrialResult,
): TopicAnswer['writes'] {
  const stops = names.flatMap((key, partition) => {
    const lasting = stopOf(history, key)?.lasting.map(({ id }) => id)
    return lasting === undefined ? [] : [{ partition, ...whyStopped(plan, result.faults, key, lasting) }]
  })
  // That reason is the one that remains when no other applies.
  const stop = stops.find(({ code }) => code !== 'no-in-sync-replica') ?? stops[0]
  if (stop !== undefined) return { outcome: 'stop', partition: stop.partition, reason: stop.text }
  if (history.topics[topicOfProbe(names[0]!)] === 'offline')
    return { outcome: 'stop', partition: 0, reason: 'a partition has no leader even after the failure' }
  const attempts = names.map(name => history.writes.get(name)!)
  return { outcome: 'continue', waitMs: Math.round(Math.max(...attempts.map(longestWait)) / US_PER_MS) }
}

const ANOMALIES = {
  lost: ['lost-write', 'unseen', 'unconfirmed-loss', 'lost-topic', 'lost-offset-commit', 'lost-transaction-state'],
  stop: ['writes-stopped', 'no-progress'],
} as const satisfies Record<string, readonly AnomalyId[]>

/** The finding with which a checker reports the same harm as an answer. */
export function findingOfHarm(findings: readonly Finding[], harm: keyof typeof ANOMALIES): Finding | undefined {
  return ANOMALIES[harm].flatMap(id => findings.find(({ anomaly }) => anomaly === id) ?? [])[0]
}
