/** Observations of producers and consumers. */

export type ClientObservation =
  | {
      readonly kind: 'client-retry'
      readonly topic: string
      readonly partition: number
      readonly errorCode: number
      readonly producerId: number
      readonly baseSequence: number
      readonly attempt: number
    }
  /** The user's code calls `send`, whose request may leave later. Only with a trace. */
  | { readonly kind: 'client-send-called'; readonly topics: readonly string[] }
  | {
      readonly kind: 'client-epoch-bump'
      readonly producerId: number
      readonly producerEpoch: number
      readonly reason: string
    }
  /**
   * Known issue KAFKA-14034: the producer assigned new sequence numbers to a batch that may already be in the log.
   */
  | {
      readonly kind: 'client-renumbered'
      readonly topic: string
      readonly partition: number
      readonly producerId: number
      readonly fromEpoch: number
      readonly toEpoch: number
      readonly fromSequence: number
      readonly toSequence: number
    }
  /**
   * A step of a transactional producer: it got its id, began or completed a transaction (according to the coordinator's
   * response), or failed. `takeover`: it waits for its id, because the coordinator must first end another transaction
   * of the same transactional id.
   *
   * With `commit` and `abort`, producer id and epoch are those of the ended transaction, because the producer may get
   * new ones for the next transaction. They are -1 if the step is an error, and while the producer has no id.
   */
  | {
      readonly kind: 'client-transaction'
      readonly transactionalId: string
      readonly phase:
        | 'initialized'
        | 'takeover'
        | 'begin'
        | 'commit'
        | 'abort'
        | 'fenced'
        | 'abortable-error'
        | 'fatal-error'
      readonly producerId: number
      readonly producerEpoch: number
      readonly error?: string
    }
  /** A transactional producer sends EndTxn, or sends it again. */
  | {
      readonly kind: 'client-end-sent'
      readonly transactionalId: string
      readonly producerId: number
      readonly producerEpoch: number
      readonly commit: boolean
    }
  /**
   * Known issue KAFKA-17754: a transactional record failed while its transaction was being ended, and the next
   * transaction has the same epoch.
   */
  | {
      readonly kind: 'client-epoch-kept'
      readonly topic: string
      readonly partition: number
      readonly producerId: number
      /** The next record of the partition gets the sequence number of the failed one. */
      readonly freesSequence?: true
    }
  /**
   * A consumer took over its complete new assignment, or gave up partitions. `generationId` is the member epoch under
   * KIP-848.
   */
  | {
      readonly kind: 'client-rebalance'
      readonly groupId: string
      readonly memberId: string
      readonly generationId: number
      readonly change: 'assigned' | 'revoked' | 'lost'
      readonly partitions: readonly { readonly topic: string; readonly partition: number }[]
    }
  /** The coordinator confirmed a consumer's offset commit. */
  | {
      readonly kind: 'client-committed'
      readonly groupId: string
      readonly memberId: string
      readonly generationId: number
      readonly offsets: readonly { readonly topic: string; readonly partition: number; readonly offset: number }[]
    }
  /** A call of a client in a user's own code failed. `definite`: false when the call may still have taken effect. */
  | {
      readonly kind: 'client-call-failed'
      readonly call: 'commit' | 'send'
      /** Topic of the record that was sent. */
      readonly topic?: string
      readonly error: string
      readonly definite: boolean
    }
  /**
   * What `poll` returned to a user's own code, or a broker to a service that runs unmodified: the first and the last
   * offset of each partition.
   */
  | {
      readonly kind: 'client-polled'
      readonly partitions: readonly {
        readonly topic: string
        readonly partition: number
        readonly firstOffset: number
        readonly lastOffset: number
      }[]
      /** Line of the user's code that polled: `billing.ts:48`; null: it is not known. */
      readonly source: string | null
      /** True for a service that runs unmodified. */
      readonly isFetched?: boolean
    }
  /**
   * A transaction of a user's own code has changed rows of the database outside the cluster. Values are shown as text;
   * null: there is no row.
   */
  | {
      readonly kind: 'database-written'
      readonly rows: readonly {
        readonly key: string
        readonly previous: string | null
        readonly value: string | null
        /** Line that changed the row; null: it is not known. */
        readonly source: string | null
      }[]
      /** `source` of the first row. */
      readonly source: string | null
    }
  /**
   * What a transaction of a user's own code read from the database outside the cluster, also when it was rolled back.
   * Rows that it then changed are left out: `database-written` has their previous values.
   */
  | {
      readonly kind: 'database-read'
      /** `value`: null when there is no row with this key. */
      readonly rows: readonly { readonly key: string; readonly value: string | null; readonly source: string | null }[]
      /**
       * Statements of SQL, with their values, that found or changed no row (`result` is null), or read rows that have
       * no known key.
       */
      readonly statements: readonly {
        readonly sql: string
        readonly result: string | null
        readonly source: string | null
      }[]
      /** Line of the first read. */
      readonly source: string | null
    }
  /** A consumer in a user's own code reset its position without a seek. `from`: -1 when it had no position. */
  | {
      readonly kind: 'client-position-reset'
      readonly topic: string
      readonly partition: number
      readonly from: number
      readonly to: number
      readonly reason: 'initial' | 'out-of-range' | 'truncation'
      /** Value of auto.offset.reset; absent: the settings of the client are not known. */
      readonly strategy?: string
      readonly hasNoGroup?: true
      /** The line of the subscription that begins at the end. Only kafkajs in the simulation shows that. */
      readonly source?: string
    }
  | {
      readonly kind: 'client-truncation-detected'
      readonly topic: string
      readonly partition: number
      readonly position: number
      /** Offset from which the leader's log differs from what the consumer has read; -1: unknown. */
      readonly divergence: number
    }
  /**
   * Known issue validation-ignores-epoch: the leader does not know the epoch of the consumer's position, but its
   * log reaches that position in an older epoch. `found`: this older epoch; `endOffset`: its end in the leader's log.
   */
  | {
      readonly kind: 'client-epoch-ignored'
      readonly topic: string
      readonly partition: number
      readonly position: number
      readonly epoch: number
      readonly found: number
      readonly endOffset: number
    }
  /**
   * Known issue validation-ignores-epoch: the consumer knows the leader of `leaderEpoch`, and reaches `position` with
   * records that it fetched before. `epoch`: the leader epoch of the last record.
   */
  | {
      readonly kind: 'client-validation-skipped'
      readonly topic: string
      readonly partition: number
      readonly position: number
      readonly epoch: number
      readonly leaderEpoch: number
    }
  /**
   * Known issue offsets-by-name: a classic consumer commits an offset of the topic with this id (`commit`), takes a
   * committed offset as its position (`start`), or gets its first records behind it from a topic with this id (`read`).
   */
  | {
      readonly kind: 'client-offset-by-name'
      readonly use: 'commit' | 'start' | 'read'
      readonly groupId: string
      readonly topic: string
      readonly topicId: string
      readonly partition: number
      readonly offset: number
    }
  /** The application moves the position of a reference consumer. */
  | { readonly kind: 'client-seek'; readonly topic: string; readonly partition: number }
  /** Under `trial client`, a library has given a record to its caller. */
  | {
      readonly kind: 'client-delivered'
      readonly topic: string
      readonly partition: number
      readonly offset: number
      /** The number of transaction markers and aborted records directly before it. */
      readonly hiddenBefore?: number
    }
  /**
   * A KIP-848 member sends a list of its partitions that lacks these, for which `onPartitionsAssigned` is running. Its
   * next complete list is published too, without partitions.
   */
  | {
      readonly kind: 'client-omitted-partitions'
      readonly groupId: string
      readonly memberId: string
      readonly partitions: readonly { readonly topic: string; readonly partition: number }[]
    }
  /** A KIP-848 member takes over partitions that its newest assignment no longer has. */
  | {
      readonly kind: 'client-took-withdrawn'
      readonly groupId: string
      readonly memberId: string
      readonly partitions: readonly { readonly topic: string; readonly partition: number }[]
    }
