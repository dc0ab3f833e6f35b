/**
 * Changes of topics that users' clients have requested while the trial ran. They count like operations of the plan: the
 * final drain reads topics that were created, and does not wait for topics that were deleted.
 */
import type { PlanOperation, TopicSpec } from '../../src/config/workload.ts'
import { type Outside, OutsideKey, type ReadonlyOutside } from '../outside.ts'

export type TopicChange = Extract<
  PlanOperation,
  { readonly f: 'create-topic' | 'delete-topic' | 'create-partitions' | 'delete-records' | 'alter-config' }
>

const CHANGES = new OutsideKey<readonly TopicChange[]>('requested-changes', () => [])

export const requestedChanges = (outside: ReadonlyOutside): readonly TopicChange[] => CHANGES.in(outside)

export function requestChange(outside: Outside, change: TopicChange): void {
  CHANGES.set(outside, [...requestedChanges(outside), change])
}

/** Names of topics that may not exist at the end: a client has deleted them, or perhaps failed to create them. */
export function uncertainTopics(outside: ReadonlyOutside): ReadonlySet<string> {
  return new Set(
    requestedChanges(outside).flatMap(change =>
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
