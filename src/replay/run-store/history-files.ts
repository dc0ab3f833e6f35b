/** The histories of a run folder, each as `trial check` takes it. */
import { concernOf } from '../../../checkers/compose.ts'
import { formatHistory } from '../../history/json-lines.ts'
import type { TrialResult } from '../../trial/trial-result.ts'
import type { Content } from '../../base/files/descriptors.ts'

export const HISTORY_FILE = 'history.jsonl'

/**
 * The checkers of a user's operations do not get those of Kafka's clients, whose names may be the same, so each kind
 * has its file. Both have the faults.
 */
export function historyFiles({ history, ownInvocations }: TrialResult): Record<string, Content> {
  if (ownInvocations === undefined) return { [HISTORY_FILE]: formatHistory(history) }
  const own = new Set(ownInvocations)
  const part = (isOwn: boolean): Content =>
    formatHistory(history.filter(concernOf({ concerns: ({ index }) => own.has(index) === isOwn })))
  return { [HISTORY_FILE]: part(true), 'kafka-history.jsonl': part(false) }
}
