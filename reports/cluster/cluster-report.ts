/**
 * Defines the result of `trial guarantees FILE`, which the `json` reporter writes unchanged. It is a table with a row
 * for each simulated failure, and a column for each class of topics. A class is a set of topics with equal settings.
 */
import type { MetadataMode } from '../../src/config/cluster.ts'
import type { ClusterReading, DescribedServer, FailureGroup } from '../../src/config/described-cluster.ts'

export const CLUSTER_REPORT_FORMAT = 1

interface Unanswered {
  readonly outcome: 'unknown' | 'not-tried'
  readonly reason: string
}

/** How a failure affects a topic's records and writes. `partition` is an affected partition of the simulated topic. */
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

/** The run that demonstrates lost records or stopped writes. */
export interface CellEvidence {
  readonly token: string
  /** The path of its HTML report, or null if none was written. */
  readonly report: string | null
  /** A partition of the user's cluster with the same replicas, or null if the input files list no replicas. */
  readonly example: string | null
}

export interface ClusterCell extends TopicAnswer {
  /** The name of a class of topics. */
  readonly topic: string
  /** This is present only for lost records or stopped writes. If both occurred, it demonstrates the loss. */
  readonly evidence?: CellEvidence
}

export interface ClusterRow {
  readonly kind: string
  readonly group: FailureGroup
  readonly label: string
  /** The names of the servers that the failure targeted. */
  readonly servers: readonly string[]
  /** The replay token of the run with all classes, or null if the failure was not tried. */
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

/** A result that a configuration change made better or worse. */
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
  /** Whether the change is recommended. It was tested on top of the recommended changes before it. */
  readonly isAdvised: boolean
  readonly fixes: readonly ChangedAnswer[]
  readonly costs: readonly ChangedAnswer[]
  /** A prerequisite or cost of the change that the results do not show. */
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
  /** The largest numbers of brokers and partitions that any run simulated. */
  readonly reduced: { readonly brokers: number; readonly partitions: number }
  readonly classes: readonly ReportedClass[]
  readonly rows: readonly ClusterRow[]
  /** The results for `acks=1`, if the producers of a running cluster are unknown. `rows` is then for `acks=all`. */
  readonly rowsWithAcks1?: readonly ClusterRow[]
  /** The changes that were tested, or null if none were tried. */
  readonly advice: readonly ClusterAdvice[] | null
  readonly required: readonly RequiredResult[]
  readonly page: string | null
}
