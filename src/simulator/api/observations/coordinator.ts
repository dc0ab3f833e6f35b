/** Observations of group and transaction coordinators. */

/** The last record of a key that a load has read. When it had read up to `readUpTo`, the key had left the log. */
export interface OutdatedValue {
  readonly key: string
  readonly offset: number
  readonly readUpTo: number
}

interface StaticMember {
  readonly groupId: string
  readonly memberId: string
  readonly instanceId: string
}

export type CoordinatorObservation =
  /**
   * A broker has loaded a state partition that it leads, up to `lastOffset` (-1: no records), and now serves requests.
   */
  | {
      readonly kind: 'coordinator-loaded'
      readonly topic: string
      readonly partition: number
      readonly coordinatorEpoch: number
      readonly lastOffset: number
    }
  /**
   * A broker has read a request for a coordinator. Marks of known issues name it by its `sendOrder` (see `Frame`).
   *
   * `init` (InitProducerId) and `add` (AddPartitionsToTxn of a client, AddOffsetsToTxn): `subject` is the transactional
   * id, `sender` the client's host, and `epoch` the producer epoch. `static-join` (JoinGroup with an instance id and
   * without a member id) and `commit`: `subject` is the group, `sender` the instance, member or producer, and `epoch`
   * the generation or member epoch. `epoch` is -1 if the request has none.
   */
  | {
      readonly kind: 'coordinator-request'
      readonly action: 'init' | 'add' | 'static-join' | 'commit'
      readonly subject: string
      readonly sender: string
      readonly epoch: number
      /** Only for `init`. */
      readonly producerId?: number
      readonly sendOrder: number
    }
  /** A coordinator answered from its state without an append, so it has no confirmation that it still leads. */
  | {
      readonly kind: 'coordinator-read'
      /** The request is a heartbeat of a group member. */
      readonly isHeartbeat?: true
      /** The request is an EndTxn, and gets PRODUCER_FENCED. `state`: that of the transaction at the coordinator. */
      readonly fencedEnd?: { readonly clientVersion: number; readonly state: string; readonly hasCurrentEpoch: boolean }
      readonly topic: string
      readonly partition: number
      readonly coordinatorEpoch: number
    }
  | {
      readonly kind: 'coordinator-unloaded'
      readonly topic: string
      readonly partition: number
      readonly coordinatorEpoch: number
    }
  /**
   * A coordinator has replayed the committed records up to `offset`. `digest`: digest of the resulting state. All
   * coordinators of the partition must have the same digest at the same offset.
   */
  | {
      readonly kind: 'coordinator-state'
      readonly topic: string
      readonly partition: number
      readonly coordinatorEpoch: number
      readonly offset: number
      readonly digest: number
    }
  /**
   * Known issue cleaned-before-copied: a group coordinator has loaded values whose keys the cleaner removed during the
   * load. `digest`: of the loaded state. `digestWithout`: of the same records without the values of these keys.
   * `staticMembers`: the static members of KIP-848 groups that only the loaded state has.
   */
  | {
      readonly kind: 'outdated-values-loaded'
      readonly topic: string
      readonly partition: number
      readonly coordinatorEpoch: number
      readonly values: readonly OutdatedValue[]
      readonly digest: number
      readonly staticMembers: readonly StaticMember[]
      readonly digestWithout: number
    }
  /**
   * Known issue coordinator-reads-stale-watermark: a coordinator answers from committed state, although its high
   * watermark has not reached the loaded records.
   */
  | {
      readonly kind: 'coordinator-read-stale'
      readonly topic: string
      readonly partition: number
      readonly loadedOffset: number
    }
  /**
   * A group has changed. Classic group: the coordinator's live state; `epoch` is the generation. KIP-848 or share
   * group: the state according to all appended records; `epoch` is the group epoch, and `from` is empty.
   */
  | {
      readonly kind: 'group-state'
      readonly groupId: string
      readonly from: string
      readonly to: string
      readonly epoch: number
      readonly members: number
      readonly partition: number
      readonly coordinatorEpoch: number
    }
  /**
   * A group is about to be deleted. `generation`: its last generation or group epoch. A new group with the same name
   * starts at 1 again.
   */
  | { readonly kind: 'group-deleted'; readonly groupId: string; readonly generation: number }
  /**
   * A member's partitions, and the partitions that it must revoke. Epoch -1: the member has left. Classic group: the
   * assignment that the group leader made for this generation, with partitions as `topic-index`. KIP-848 group: the
   * member's current assignment, with partitions as `topicId-index`; published at each change, and for all members when
   * a coordinator has loaded the group.
   */
  | {
      readonly kind: 'member-assigned'
      readonly groupId: string
      readonly memberId: string
      readonly epoch: number
      readonly protocol: 'classic' | 'consumer'
      readonly coordinatorEpoch: number
      readonly partitions: readonly string[]
      readonly releasing: readonly string[]
    }
  /**
   * A member of a classic or share group left, was removed, or, if `isReplaced`, goes on under a new id. KIP-848 groups
   * report this by `member-assigned`.
   */
  | {
      readonly kind: 'member-left'
      readonly groupId: string
      readonly memberId: string
      readonly protocol: 'classic' | 'share'
      readonly isReplaced: boolean
    }
  /** What an assignor was given and has returned: on the leader of a classic group, or on a KIP-848 coordinator. */
  | {
      readonly kind: 'assignment-computed'
      readonly groupId: string
      readonly assignor: string
      readonly partitionCounts: readonly (readonly [topic: string, count: number])[]
      readonly members: readonly {
        readonly memberId: string
        readonly topics: readonly string[]
        readonly partitions: readonly (readonly [topic: string, partition: number])[]
      }[]
      /** Each `topic-partition` that a member of a cooperative group has not revoked. */
      readonly owned: readonly string[]
    }
  /** Known issue late-join-fences: a delayed JoinGroup of a static member is treated as new. */
  | {
      readonly kind: 'late-join-taken'
      readonly groupId: string
      readonly instanceId: string
      readonly sendOrder: number
    }
  /**
   * Known issue unrecorded-join. `static-member-joined`: a static member got a new id before the log has it.
   * `stranger-fenced`: a coordinator fenced a static member because its id is unknown.
   */
  | { readonly kind: 'static-member-joined'; readonly groupId: string; readonly memberId: string }
  | {
      readonly kind: 'stranger-fenced'
      readonly groupId: string
      readonly memberId: string
      readonly partition: number
      readonly coordinatorEpoch: number
    }
  /**
   * Known issue static-member-reverted: a static member joined under a new id, but the coordinator restores the old
   * id.
   */
  | { readonly kind: 'static-member-reverted'; readonly groupId: string; readonly instanceId: string }
  /** Known issue static-member-locked-out: a KIP-848 group refuses a static member under the id that it has. */
  | { readonly kind: 'static-member-locked-out'; readonly groupId: string; readonly memberId: string }
  /**
   * Known issue cleaned-before-copied: a KIP-848 group refuses the heartbeat of a static member that it has, because it
   * no longer knows the instance id.
   */
  | (StaticMember & { readonly kind: 'instance-id-forgotten'; readonly coordinatorEpoch: number })
  /** A coordinator confirmed the commit of these offsets. Offsets of a transaction stay pending until its marker. */
  | {
      readonly kind: 'offset-committed'
      readonly groupId: string
      readonly memberId: string
      readonly producerId: number
      readonly offsets: readonly { readonly topic: string; readonly partition: number; readonly offset: number }[]
    }
  /** Committed offsets are gone: their tombstones are committed. */
  | {
      readonly kind: 'offsets-removed'
      readonly groupId: string
      readonly reason: 'expired' | 'group-deleted' | 'topic-deleted' | 'requested'
      readonly partitions: readonly { readonly topic: string; readonly partition: number }[]
    }
  /**
   * Known issue late-commit-wins: a coordinator is about to write an offset commit that was sent before an already
   * accepted commit of the same `committer` (a member or a producer).
   */
  | {
      readonly kind: 'late-commit-taken'
      readonly groupId: string
      readonly committer: string
      readonly sendOrder: number
    }
  /** Known issue former-member-commits: an empty or deleted group accepts a commit of a former member. */
  | {
      readonly kind: 'former-member-commit-taken'
      readonly sendOrder: number
      readonly groupId: string
      readonly memberId: string
      readonly partitions: readonly { readonly topic: string; readonly partition: number }[]
    }
  /**
   * A coordinator is about to write its decision. `isAsked`: decided by an EndTxn, not by a timeout or a newer producer
   * instance.
   */
  | {
      readonly kind: 'transaction-decided'
      readonly transactionalId: string
      readonly commit: boolean
      readonly isAsked: boolean
    }
  /**
   * A transactional id has reached this state. Its record at `offset` was acknowledged, or loaded by a new coordinator,
   * possibly from above the high watermark.
   */
  | {
      readonly kind: 'transaction-state'
      readonly transactionalId: string
      readonly coordinatorEpoch: number
      readonly offset: number
      /** The record is below the high watermark, so a new coordinator will load it, too. */
      readonly isReplicated: boolean
      readonly state: string
      readonly producerId: number
      readonly producerEpoch: number
      readonly nextProducerId: number
      readonly clientVersion: number
      readonly partitions: readonly string[]
    }
  /**
   * Known issue half-loaded-coordinator: a transaction coordinator serves a partly loaded state, up to
   * `lastOffset` (-1: nothing loaded), because it lost leadership while loading, or found no log or a log that cannot
   * be read. `partitions`: partitions of the known transactions.
   */
  | {
      readonly kind: 'coordinator-half-loaded'
      readonly partition: number
      readonly coordinatorEpoch: number
      readonly lastOffset: number
      readonly partitions: readonly string[]
    }
  /**
   * Known issue transaction-timeout-by-wall-clock: by its coordinator's clock, an ongoing transaction began in the
   * future.
   */
  | {
      readonly kind: 'transaction-begins-in-future'
      readonly transactionalId: string
      readonly aheadMs: number
      readonly wallClock?: number
      readonly partitions: readonly string[]
    }
  /** A transaction is aborted, because by its coordinator's clock it has exceeded its timeout. */
  | {
      readonly kind: 'transaction-timed-out'
      readonly transactionalId: string
      readonly timeoutMs: number
      readonly wallClock?: number
      /** The trial has not waited for the timeout, because the producer is dead or paused. */
      readonly isForced?: true
    }
  /**
   * Known issue late-init-fences: a delayed InitProducerId request is treated as that of a newer producer instance.
   */
  | { readonly kind: 'late-init-taken'; readonly transactionalId: string; readonly sendOrder: number }
  /** Known issue late-add-opens-transaction: a delayed request to add partitions opens a new transaction. */
  | { readonly kind: 'late-add-taken'; readonly transactionalId: string; readonly sendOrder: number }
  /**
   * Known issue stale-epoch-fences: a fenced producer requests the next epoch, which aborts its successor's
   * transaction.
   */
  | { readonly kind: 'stale-epoch-taken'; readonly transactionalId: string; readonly sendOrder: number }
  /** Known issue last-epoch-not-stored: a new coordinator fences the retry of a request for the next epoch. */
  | { readonly kind: 'epoch-retry-fenced'; readonly transactionalId: string; readonly sendOrder: number }
