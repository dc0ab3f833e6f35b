/** The result of `trial guarantees FILE`, as every reporter gets it. The reporter `json` writes it as it is. */
import type { MetadataMode } from '../../src/config/cluster.ts'
import type { ClusterReading, DescribedServer, FailureGroup } from '../../src/config/described-cluster.ts'

export const CLUSTER_REPORT_FORMAT = 1

interface Unanswered {
  readonly outcome: 'unknown' | 'not-tried'
  readonly reason: string
}

/** `partition` is one in the plan that shows the harm. */
export interface TopicAnswer {
  readonly records:
    | Unanswered
    | { readonly outcome: 'kept'; readonly acknowledged: number }
    | { readonly outcome: 'lost'; readonly acknowledged: number; readonly lost: number; readonly partition: number }
  readonly writes:
    | Unanswered
    | { readonly outcome: 'continue'; readonly waitMs: number }
    | { readonly outcome: 'stop'; readonly reason: string; readonly partition: number }
}

/** The run that shows a loss or a stop. */
export interface CellEvidence {
  readonly token: string
  /** The path of its HTML report; null: none was written. */
  readonly report: string | null
  /** A partition of the user's cluster with the same replicas; null: the files have no replica lists. */
  readonly example: string | null
}

export interface ClusterCell extends TopicAnswer {
  /** The name of a class. */
  readonly topic: string
  /** Only of a loss or a stop. If the cell has both, it shows the loss. */
  readonly evidence?: CellEvidence
}

export interface ClusterRow {
  readonly kind: string
  readonly group: FailureGroup
  readonly label: string
  /** The names of the servers at which it was aimed. */
  readonly servers: readonly string[]
  /** Of the run with all classes; null: the failure was not tried. */
  readonly token: string | null
  readonly cells: readonly ClusterCell[]
}

export interface ReportedClass {
  readonly name: string
  readonly topics: readonly string[]
  readonly partitions: number
  readonly replicationFactor: number
  readonly minIsr: number
  readonly isUnclean: boolean
  readonly flushMessages: number | null
  readonly mostInRack: number | null
}

/** An answer that a change has made better or worse. */
export interface ChangedAnswer {
  readonly kind: string
  readonly label: string
  readonly harm: 'loss' | 'stop'
  readonly topics: readonly string[]
}

export interface ClusterAdvice {
  readonly id: string
  readonly title: string
  /** What to write or run, each with the file in which it belongs. */
  readonly edits: readonly { readonly where: string; readonly lines: readonly string[] }[]
  /** It was tried on top of the advised changes before it. */
  readonly isAdvised: boolean
  readonly fixes: readonly ChangedAnswer[]
  readonly costs: readonly ChangedAnswer[]
  /** What it needs or costs beyond the answers. */
  readonly caveat: string | null
}

export interface RequiredResult {
  readonly requirement: string
  readonly verdict: 'valid' | 'invalid' | 'unknown'
  readonly reasons: readonly string[]
}

export interface ClusterReport {
  readonly format: typeof CLUSTER_REPORT_FORMAT
  readonly build: string
  readonly seed: string
  readonly metadata: MetadataMode
  readonly release: string | null
  readonly servers: readonly DescribedServer[]
  readonly acks: 0 | 1 | -1
  readonly hasElr: boolean
  readonly reading: ClusterReading
  readonly warnings: readonly string[]
  /** How long the longest failure lasts. */
  readonly failureMs: number
  /** The most that a run had. */
  readonly reduced: { readonly brokers: number; readonly partitions: number }
  readonly classes: readonly ReportedClass[]
  readonly rows: readonly ClusterRow[]
  /** Only of a running cluster whose producers are not known. `rows` then has the answers for `acks=all`. */
  readonly rowsWithAcks1?: readonly ClusterRow[]
  /** Null: no changes were tried. */
  readonly advice: readonly ClusterAdvice[] | null
  readonly required: readonly RequiredResult[]
  readonly page: string | null
}
