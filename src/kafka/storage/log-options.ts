/** Options for opening a log, and the reasons for truncating it or advancing its start. */
import type { ServerConfig } from '../../config/cluster.ts'
import type { TopicConfig } from '../../config/topic.ts'
import type { ObservationOf } from '../../simulator/api/observation.ts'

export interface LogOptions {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  /** Path of the log's own directory, for example `data/orders-0`. */
  readonly directory: string
  /** Called at every use, so that changes of the topic configuration take effect. */
  readonly config: () => TopicConfig
  readonly server: ServerConfig
  /** False disables observations and producer state, for the metadata log and for copies of logs. */
  readonly observe?: boolean
  /**
   * Called after a truncation. The recovery points must then be checkpointed; otherwise recovery could start beyond the
   * log end. `segmentsWent`: whole segments were removed, so a running cleaning of this log must be aborted.
   */
  readonly onTruncated?: (segmentsWent: boolean) => void
}

export interface LoadOptions {
  /** True after a clean shutdown, and for new logs: recovery is skipped. */
  readonly clean: boolean
  /** From the checkpoint files; 0 when unknown. */
  readonly recoveryPoint: number
  readonly logStartOffset: number
  /** May be outdated; limited to the range of the log. */
  readonly highWatermark: number
  /**
   * Only for a copy in another log directory that replaces the log of its partition: the producer state of the replaced
   * log (LogProducers#encode), because the copy has tracked no producers. The records of the copy are read as well, so
   * that it remembers as many batches per producer as if it had appended them itself.
   */
  readonly formerProducers?: Uint8Array | undefined
}

export type TruncationReason = ObservationOf<'log-truncate'>['reason']
export type LogStartReason = ObservationOf<'log-start'>['reason']

/** How the previous run of this broker ended. */
export interface PreviousShutdown {
  readonly cleanShutdown: boolean
  /** From the clean-shutdown files; -1 when unknown, or when the directories have different epochs. */
  readonly previousBrokerEpoch: number
}
