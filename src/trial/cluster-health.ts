/** When the cluster of a running trial is up, and when it has recovered from the faults. */
import { hasPartitionRecovered, type LivePartition } from '../../checkers/liveness/liveness.ts'
import { uncertainTopics } from '../../workloads/clients/requested-changes.ts'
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

/** True when every partition has a leader, and an ISR with all replicas that are not permanently down. */
export function hasClusterRecovered(trial: RunningTrial): boolean {
  return trial.topics.every(topic => isHealthy(trial, topic))
}

/**
 * True when all clients are done, and the cluster has recovered. Each call also restarts replicas without which a
 * partition could not get a leader any more (`Nemesis.completeCore`).
 */
export function hasRecovered(trial: RunningTrial): boolean {
  trial.nemesis?.completeCore()
  return trial.clients.unfinished.length === 0 && hasClusterRecovered(trial)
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

const isAwaited = ({ plan, runState }: RunningTrial, { createdAt }: TopicSpec): boolean =>
  createdAt !== undefined && plan.served !== undefined && !runState.lateTopicsDue.isSettled

function isHealthy(trial: RunningTrial, { name, partitions }: TopicSpec): boolean {
  const { view, recreated, runState } = trial
  const present = view.partitions().filter(({ topic }) => topic === name)
  // A topic that was deleted and could not be created again is healthy without partitions.
  if (
    present.length < partitions &&
    !(present.length === 0 && (recreated.has(name) || uncertainTopics(runState).has(name)))
  )
    return false
  return present.every(({ partition }) => hasPartitionRecovered(stateOf(trial, name, partition)))
}

/** A broker that a fault stops permanently need not be in the ISR, even while its controlled shutdown still runs. */
function stateOf({ view, isPermanentlyDown }: RunningTrial, topic: string, partition: number): LivePartition {
  return {
    topic,
    partition,
    leader: view.leaderOf(topic, partition) ?? null,
    isr: view.isrOf(topic, partition),
    replicas: view.replicasOf(topic, partition).filter(host => !isPermanentlyDown(host)),
  }
}

/**
 * The partitions as the liveness checker gets them. The trial has waited for brokers that are down, because they may
 * restart. Those that still do not run cannot join an ISR or be elected.
 */
export function finalPartitions(trial: RunningTrial): LivePartition[] {
  const { view, topics, isRunning } = trial
  return view
    .partitions()
    .filter(({ topic }) => topics.some(({ name }) => name === topic))
    .map(({ topic, partition }) => {
      const state = stateOf(trial, topic, partition)
      const replicas = state.replicas.filter(isRunning)
      const eligible = [...state.isr, ...view.elrOf(topic, partition)]
      const { uncleanLeaderElection } = trial.guaranteesOf(topic).config
      return {
        ...state,
        replicas,
        electable: replicas.filter(host => uncleanLeaderElection || eligible.includes(host)),
      }
    })
}
