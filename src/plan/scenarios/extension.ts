/** Helpers for the scenarios (`scenario.ts`) that add their own topics, clients and operations. */
import type { ClientSpec, OperationDraft, PlanOperation, TopicSpec } from '../../config/workload.ts'
import type { ScenarioParts } from './scenario.ts'

export interface Extension extends ScenarioParts {
  /** All operations of the plan. */
  readonly operations: readonly PlanOperation[]
  readonly addedTopics: readonly TopicSpec[]
  readonly addedClients: readonly ClientSpec[]
}

/** Host names for further clients. */
export function nextHosts({ length }: readonly ClientSpec[]): readonly [string, string, string] {
  return [`client-${length + 1}`, `client-${length + 2}`, `client-${length + 3}`]
}

/** Merges new operations in by time, and renumbers all operations so that each id is its index. */
export function withDrafts(operations: readonly PlanOperation[], drafts: readonly OperationDraft[]): PlanOperation[] {
  return [...operations, ...drafts].sort((a, b) => a.at - b.at).map((operation, id) => ({ ...operation, id }))
}
