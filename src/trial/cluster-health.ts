/** When the cluster of a running trial is up, and when it has recovered from the faults. */
import { uncertainTopics } from '../../workloads/clients/requested-changes.ts'
import { LATE_TOPICS_DUE } from '../../workloads/outside.ts'
import type { TopicSpec } from '../config/workload.ts'
import type { RunningTrial } from './running-trial.ts'

/** True when every partition that the plan begins with has a leader. */
export function hasAllLeaders({ topics, view }: RunningTrial): boolean {
  return topics
    .filter(({ createdAt }) => createdAt === undefined)
    .every(topic =>
      Array.from({ length: topic.partitions }, (_, partition) => view.leaderOf(topic.name, partition)).every(
        leader => leader !== undefined,
      ),
    )
}

/**
 * True when all clients are done, and every partition has a leader and an ISR with all replicas that are not
 * permanently down. Each call also restarts replicas without which a partition could not get a leader any more
 * (`Nemesis.completeCore`).
 */
export function hasRecovered(trial: RunningTrial): boolean {
  trial.nemesis?.completeCore()
  return trial.clients.unfinished.length === 0 && trial.topics.every(topic => isHealthy(trial, topic))
}

/** True when no fault lasts or waits for a time, the ensemble is whole, and every partition has a leader and its whole ISR. */
export function isIdle(trial: RunningTrial): boolean {
  const { ensemble } = trial.view
  return (
    trial.nemesis?.isIdle === true &&
    ensemble.hosts.every(host => ensemble.isServing(host)) &&
    trial.topics.every(topic => isAwaited(trial, topic) || isHealthy(trial, topic))
  )
}

const isAwaited = ({ plan, outside }: RunningTrial, { createdAt }: TopicSpec): boolean =>
  createdAt !== undefined && plan.served !== undefined && !LATE_TOPICS_DUE.in(outside).isSettled

function isHealthy(
  { view, recreated, outside, isPermanentlyDown }: RunningTrial,
  { name, partitions }: TopicSpec,
): boolean {
  const present = view.partitions().filter(({ topic }) => topic === name)
  // A topic that was deleted and could not be created again is healthy without partitions.
  if (
    present.length < partitions &&
    !(present.length === 0 && (recreated.has(name) || uncertainTopics(outside).has(name)))
  )
    return false
  return present.every(({ partition }) => {
    const isr = view.isrOf(name, partition)
    if (view.leaderOf(name, partition) === undefined) return false
    return !view.replicasOf(name, partition).some(host => !isPermanentlyDown(host) && !isr.includes(host))
  })
}
