/** A row of `trial guarantees`: a configuration, a claim about it, and the expected result. */
import type { MetadataMode } from '../config/cluster.ts'
import type { DefectId } from '../catalogue/defects.ts'
import type { KnownIssue, KnownIssueId } from '../catalogue/known-issues/known-issues.ts'
import type { FaultFamily } from '../nemesis/fault.ts'
import type { ProfileName, SmallPlan } from '../plan/generate-options.ts'
import type { RecordHarm } from '../../checkers/catalogue/record-harms.ts'

/** In the order of the table. */
export const QUESTIONS = {
  durable: 'Can a record that was sent be lost?',
  retries: 'Can retries duplicate or reorder records?',
  reads: 'What can a consumer read?',
  linearizable: 'Does a read return the latest write?',
  processing: 'Is each record processed exactly once?',
  database: 'Does each record reach a database exactly once?',
} as const

export interface GuaranteeRow {
  readonly id: string
  readonly question: keyof typeof QUESTIONS
  /** The configuration in few words, for the table. */
  readonly label: string
  readonly configuration: string
  readonly claim: string
  readonly profile: ProfileName
  /** Absent: KRaft. */
  readonly metadata?: MetadataMode
  /** Why this mode cannot have the configuration. The row then runs no trials. */
  readonly lacks?: string
  /** Absent: the general workload. */
  readonly workload?: string
  /** True: faults may take down more brokers than the configuration survives. */
  readonly beyondBudget: boolean
  /** Families of faults to draw from; absent: all. */
  readonly families?: readonly FaultFamily[]
  /** At least one of these anomalies must be found. Empty for a row that holds. */
  readonly witnesses: readonly string[]
  /** The witness must be attributed to this known issue. Absent: the configuration itself must allow it. */
  readonly knownIssue?: KnownIssueId
  /** The small plans in which the witness, or the control of a row that holds, is searched for. */
  readonly search: { readonly small: SmallPlan; readonly operations: number }
  /** For a row that holds: the unsafe rows whose stored plans it must pass with its own configuration. */
  readonly faces?: readonly string[]
  /** Of a row that holds: the harms that its claim is about. */
  readonly rulesOut?: readonly RecordHarm[]
  /** Of a row that holds: the parts of Kafka on which it relies, beside producers and replicated logs. */
  readonly uses?: readonly KnownIssue['area'][]
  /** What the table says of a row that holds. */
  readonly holds?: string
  /** Marks (counts of how often something rare was reached) that must not be 0; otherwise the row proves nothing. */
  readonly marks: readonly string[]
  /** The expected result, as the report words it. */
  readonly expected: string
  /**
   * True: only a lossy crash, which loses unsynced writes, may cause the anomaly. So the plan of the witness must
   * contain one. After the search for a witness the row runs more trials, whose faults take down no more brokers than
   * the configuration survives. These have no lossy crash, and must lose nothing.
   */
  readonly onlyByLossyCrash?: boolean
  /** For a row with slow trials: the number of random trials in a new search, instead of `LEAST_TRIALS`. */
  readonly leastTrials?: number
  /**
   * True: the checkers report the witness as a violation, because the workload needs more than this configuration
   * guarantees. The row expects this violation.
   */
  readonly mayBreak?: boolean
  /** For a row that holds: the same row with its mechanism switched off, and the anomalies that must then appear. */
  readonly without?: {
    readonly what: string
    readonly profile?: ProfileName
    readonly workload?: string
    readonly defects?: readonly DefectId[]
    readonly witnesses: readonly string[]
    /** Marks that the control must reach, because another failure would not be about this row. */
    readonly marks?: readonly string[]
  }
}

/** The rows by their question. Within a question they keep their order. */
export const inTableOrder = (rows: readonly GuaranteeRow[]): GuaranteeRow[] =>
  Object.keys(QUESTIONS).flatMap(question => rows.filter(row => row.question === question))
