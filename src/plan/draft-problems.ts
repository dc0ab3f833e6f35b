/**
 * Rejects topics of a workload that the plan's cluster cannot create. Otherwise the trial would wait for them, and
 * report that the cluster never came up.
 */
import { TrialError } from '../base/trial-error.ts'
import { topicConfigProblem, topicNameProblem } from '../config/topic.ts'
import type { TopicSpec, WorkloadDraft } from '../config/workload.ts'

/** @throws TrialError('config') with the topic and the field */
export function checkDraft(workload: string, { topics }: WorkloadDraft, brokers: number): void {
  for (const topic of topics) {
    const problem = topicProblem(topic, brokers)
    if (problem !== undefined)
      throw new TrialError(
        'config',
        `workload '${workload}' generates a topic that cannot be created: ${problem}`,
        'what its `draw` returns must be what Kafka accepts',
      )
  }
  const twice = topics.find(({ name }, index) => topics.findIndex(other => other.name === name) !== index)
  if (twice !== undefined)
    throw new TrialError(
      'config',
      `workload '${workload}' generates the topic '${twice.name}' twice`,
      'each topic is listed once',
    )
}

/** Explains why a cluster with this number of brokers cannot create the topic. Returns undefined if it can. */
export function topicProblem(
  { name, partitions, replicationFactor, configs }: TopicSpec,
  brokers: number,
): string | undefined {
  const badName = topicNameProblem(name)
  if (badName !== undefined) return `the name '${name}' ${badName}`
  if (!Number.isSafeInteger(partitions) || partitions < 1) return `'${name}' has partitions: ${partitions}`
  if (!Number.isSafeInteger(replicationFactor) || replicationFactor < 1)
    return `'${name}' has replicationFactor: ${replicationFactor}`
  if (replicationFactor > brokers)
    return `'${name}' has replicationFactor: ${replicationFactor}, and there are ${brokers} brokers`
  return Object.entries(configs)
    .map(([config, value]) => topicConfigProblem(config, value))
    .find(found => found !== undefined)
}

/** Explains why the topic's replica assignment is invalid for these broker ids. Returns undefined if it is valid. */
export function replicasProblem(topic: TopicSpec, brokers: readonly number[]): string | undefined {
  const { name, partitions, replicationFactor, replicas } = topic
  if (replicas === undefined) return undefined
  if (replicas.length !== partitions)
    return `'${name}' has ${replicas.length} replica lists for ${partitions} partitions`
  const isPossible = (list: readonly number[]): boolean =>
    list.length === replicationFactor && brokers.filter(id => list.includes(id)).length === list.length
  const wrong = replicas.findIndex(list => !isPossible(list))
  return wrong < 0 ? undefined : `the replicas of ${name}-${wrong} are not ${replicationFactor} different brokers`
}
