/** The evidence of the anomalies that the built-in checks find in a user's service. `place` is a sink. */
import type { BaselineEvidence, StateEvidence } from '../sinks.ts'
import type { AccountCause } from '../exemptions.ts'
import type { Stall } from '../stall.ts'
import type { Json } from '../../src/history/operation.ts'

type Position = { topic: string; partition: number; offset: number }
/** `record` is the position in words; null if Kafka has not stored the record. */
type InputRecord = Partial<Position> & { id: number; record: string | null }
type InputRequest = { id: number; request: string; value: string; host: string; status: number | null }
type Input = (InputRecord | InputRequest) & BaselineEvidence
type State = StateEvidence & BaselineEvidence

type Lost = Input & {
  /** The sinks that have the id. */
  reached?: readonly string[]
  /** The required sinks that lack it. Absent if no sink has a result. */
  missed?: readonly string[]
  /** The input whose earlier call had the same idempotency key. */
  sameKeyAs?: number
  /** Retention has removed its result. `timestamp` is the newest one in that segment. */
  expired?: { partition: string; timestamp: number; retentionMs: number }
  /** Only in a report: the finding is told as one about the record that another program has sent for it. */
  isHandedOn?: boolean
}

/** Why a consumer has skipped a record or got it again. `host` and `time` describe its commit or first fetch. */
export type AccountEvidence = {
  cause: AccountCause
  /** It lacks the last full stop. */
  text: string
  source: string | null
  host: string
  time: number
  /** Set if the usual fix of the cause does not apply. */
  fix?: string
}

export type Repeater = 'upstream' | 'caller' | 'operator'

/**
 * `areCopies`: the repeated records of the topic are equal, apart from times. `differsIn`: the fields that are not.
 * `inOwnFiles`: each instance has a database file of its own, and none of these has a repeat by itself.
 */
type Repeated =
  | (Input & {
      place: string
      copies: readonly string[]
      repeatedBy?: Repeater
      areCopies?: boolean
      differsIn?: readonly string[]
      inOwnFiles?: boolean
      account?: AccountEvidence
    })
  | State

/** A commit has moved the offset of a group back. `partition` is a name such as `orders-0`. */
export type Rewind = { group: string; partition: string; from: number; to: number }

export type ReorderedWrites = {
  place: string
  /** When the writes of the later and of the earlier record were committed; only for tables. */
  times?: readonly [number, number]
  isOverwrite?: true
  /** The outputs of the earlier and of the later record have no key, and lie in these two partitions. */
  outputPartitions?: readonly [string, string]
}

/** `index` is the position of its invocation in the history. The final reads have the caller 0. */
type NamedCall = {
  id: number
  index: number
  caller: number
  f: string
  value: Json
  output?: Json
  host: string | null
}

/** Of a violation in the calls of an API. The request `id` has the result that contradicts the others. */
export type CallEvidence = {
  id: number
  key: string
  impossible: NamedCall
  against: NamedCall[]
  /** As in the evidence of `nonlinearizable` histories. */
  prefix?: { length: number; end: number[] } | null
}

type WeakAnomaly = 'own-write-not-read' | 'nonmonotonic-read' | 'not-converged' | 'unwritten-value'

export type ServiceEvidence = Record<'handled-twice' | 'commit-off-by-one' | 'never-commits', Repeated> &
  Record<WeakAnomaly, CallEvidence> & {
    'never-handled':
      | Lost
      | State
      | (Input & { overtaken: { id: number; topic: string; partition: number; offset: number } })
    'wrong-state': State
    'skipped-by-new-group': Input & { beganAt?: number; account?: AccountEvidence }
    'handled-uncommitted': { id: number; places: readonly string[] }
    /** The step `later` has overtaken the step `id`. `request` is the route of a request. */
    'out-of-order': ReorderedWrites & { id: number; key: string } & (
        | (Position & { later: { id: number; offset: number } })
        | { request: string; later: { id: number } }
      )
    'waited-too-long': { id: number; waitedMs: number } & ((Position & { fromUs: number }) | { call: string })
    'consumer-crashed': { crashes: readonly { program: string; what: string; reason: string }[] }
    'limit-exceeded': Partial<Position> &
      Pick<BaselineEvidence, 'accept'> & {
        limit: string
        amount: number
        id?: number
        account?: AccountEvidence
        rewind?: Rewind
      }
    /** Here `place` is the source line of the assertion. */
    'check-failed': { place: string | null; diff: readonly string[] }
  }

export type StalledServiceEvidence = {
  id?: number
  neverRead: readonly string[]
  unread: readonly { partition: string; offset: number }[]
  failedPrograms: readonly string[]
  livelock?: { host: string; partition: string; offset: number; rounds: number; committed: number | null }
  stall?: Readonly<Stall>
}
