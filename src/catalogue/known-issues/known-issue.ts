/** The fields of an entry in the catalogue of known issues. */
import type { InModes } from '../../config/metadata-modes.ts'
import type { KindOfNeeds, Needs } from '../../config/needs.ts'
import type { Upstream } from './upstream.ts'

/** What is left of a stored plan of the issue after shrinking. Another plan may need less. */
export interface IssueNeeds extends Needs {
  /** Its name in test/corpus. */
  readonly plan: string
  /** What the issue causes in that plan. */
  readonly anomalies: readonly string[]
}

export interface KnownIssue extends InModes {
  readonly id: string
  readonly area: 'producers' | 'logs' | 'controller' | 'transactions' | 'groups' | 'zookeeper'
  /** What a user of Kafka sees, in one sentence. */
  readonly symptom: string
  readonly mechanism: string
  /** What Kafka needs, if a fault stands in for that in the stored plans. `text` follows `It`. */
  readonly needs?: { readonly kind: KindOfNeeds; readonly text: string }
  /** Further conditions. */
  readonly notes?: string
  /** For an issue of both modes. Absent: the deciding code of Kafka 3.9.1 was read, and does the same. */
  readonly inZooKeeperMode?: string
  readonly link: string
  /** The deciding places in Kafka's source. */
  readonly methods?: readonly string[]
  /** Plans of test/corpus that show it. */
  readonly plans?: readonly string[]
  /** A test that shows it, where no plan does. */
  readonly test?: string
  readonly upstream: Upstream
}
