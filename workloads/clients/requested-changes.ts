/**
 * Changes of topics that users' clients have requested while the trial ran. They count like operations of the plan: the
 * final drain reads topics that were created, and does not wait for topics that were deleted.
 */
import type { PlanOperation, TopicSpec } from '../../src/config/workload.ts'
import type { RunState } from '../run-state.ts'

export type TopicChange = Extract<
  PlanOperation,
  { readonly f: 'create-topic' | 'delete-topic' | 'create-partitions' | 'delete-records' | 'alter-config' }
>

export function requestChange(runState: RunState, change: TopicChange): void {
  runState.requestedChanges = [...runState.requestedChanges, change]
}

/** Names of topics that may not exist at the end: a client has deleted them, or perhaps failed to create them. */
export function uncertainTopics(runState: RunState): ReadonlySet<string> {
  return new Set(
    runState.requestedChanges.flatMap(change =>
      change.f === 'delete-topic' ? [change.topic] : change.f === 'create-topic' ? [change.spec.name] : [],
    ),
  )
}

/** The topics of the plan, and those that clients have created besides. */
export function withCreated(topics: readonly TopicSpec[], changes: readonly TopicChange[]): readonly TopicSpec[] {
  const all = new Map(topics.map(topic => [topic.name, topic]))
  for (const change of changes)
    if (change.f === 'create-topic' && !all.has(change.spec.name)) all.set(change.spec.name, change.spec)
  return [...all.values()]
}
