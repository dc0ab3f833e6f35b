/** The evidence of the anomalies that checkers find in a history. Operations are named by their index. */
import type { Json } from '../../src/history/operation.ts'

type Offsets = { offsets: readonly number[] }
type Producer = { producer: string | number }
type SentRecord = Offsets & Producer & { value: Json }
type SentRecords = Offsets & Producer & { values: readonly Json[] }
/** What a client library has given to the application on the host `node`. */
type Delivered = Offsets & { node: string }

type LogEvidence = Record<'nonmonotonic-poll' | 'int-nonmonotonic-poll' | 'offset-regression', Offsets> &
  Record<'poll-skip' | 'int-poll-skip', Offsets & { value: Json }> &
  Record<'nonmonotonic-send' | 'int-nonmonotonic-send' | 'reorder', SentRecords> &
  Record<'lost-latest' | 'tombstone-missed', SentRecord & { recordKey: string; passedFrom: number; deleted?: Json }> &
  Record<'lost-offset-commit' | 'lost-transaction-state' | 'lost-topic', { acknowledged: Json; found: Json }> &
  Record<'skipped-record' | 'unconfirmed-commit', Delivered> & {
    'lost-write': SentRecord & { highestRead: number; foundInstead: Json }
    unseen: SentRecord & { highestRead: number }
    'expired-early': SentRecord & { logStart: number }
    'vanished-read': SentRecord & { acknowledged: boolean; foundInstead: Json }
    'unconfirmed-loss': Producer & { value: Json }
    'inconsistent-offsets': Offsets & Partial<Producer> & { values: readonly Json[] }
    duplicate: SentRecord & { inOneLog?: boolean }
    'int-send-skip': Offsets & Producer
    'invented-value': Offsets & { value: Json; sentTo: string | null }
    'aborted-read': (SentRecord & { error: Json }) | Delivered
    'precommitted-read': SentRecord
    'torn-transaction': Producer & { there: Json[]; missing: Json[]; partitions: string[]; acknowledged: boolean }
    'missed-truncation': { position: number; epochs: number[] }
    'lost-metadata': { topic: string; name?: string; wanted: Json; found: Json }
    'forgotten-producer': { broker: string; producerId: number; ageMs: number; expirationMs: number | null }
    'writes-stopped': { faults: number[]; stoppedUs: number }
  }

type OfGroup = { group: string; partition: string }
type SharedRecord = OfGroup & { offset: number }

type GroupEvidence = Record<'commit-regression' | 'invented-commit', OfGroup & { offset: Json; committed?: Json }> & {
  'fenced-living-member': { group: string; member: string }
  'fenced-living-producer': { transactionalId: string; producer: string }
  'removed-healthy-member': { group: string; member: string; error: string }
  'double-ownership': OfGroup & { generation: number; members: readonly string[] }
  'overlapping-ownership': OfGroup & { members: string[] }
  'fenced-commit': OfGroup & { member: string; generation: number; owner: string; later: number }
  'unassigned-partition': OfGroup & { generation: number }
  'vanished-offset': OfGroup & { isDue: boolean }
  'redelivered-record': SharedRecord & { decided: string; members: string[] }
  'undelivered-record': SharedRecord & { value: Json }
  'repeated-delivery': SharedRecord & { members: string[] }
  'too-many-deliveries': SharedRecord & { deliveries: number; limit: number }
  'wrong-record': SharedRecord & { value: Json; delivered: Json }
}

type ReadElement = { element: Json; read: number }
type AbsentElement = { element: Json; known: number; lastAbsent: number; lastPresent?: number }
type Accounts = { read: number; accounts: string[] }
type Outputs = { input: Json; outputs: number; attempts: number[]; aborted: number[] }

type CollectionEvidence = Record<'unexpected-account' | 'missing-balance' | 'negative-balance', Accounts> &
  Record<'unexpected-output' | 'duplicate-output' | 'missing-output', Outputs> &
  Record<'duplicate-element' | 'unexpected-element', ReadElement> & {
    'lost-element': ReadElement | AbsentElement
    'stale-element': AbsentElement
    'never-read-element': { element: Json }
    'wrong-total': { read: number; sum: Json; total: Json }
    'counter-out-of-bounds': { read: number; value: Json; lowest: Json; highest: Json }
    'unexpected-message': { message: Json; taken: Json }
    'duplicate-message': { message: Json; enqueued: Json; taken: Json }
    'recovered-message': { message: Json }
    'lost-message': { message: Json; acknowledged: Json; taken: Json }
    'duplicate-id': { id: Json; operations: number[] }
  }

/** `type` is ww, wr, rw, process or realtime. */
export type CycleEdge = {
  from: string
  to: string
  type: string
  because: string
  key?: Json
  value?: Json
  next?: Json
}

type CycleEvidence = {
  length: number
  transactions: readonly { name: string; process: Json; invoked: number; completed: number; value: Json }[]
  steps: readonly CycleEdge[]
}

type WrongRead = { key: Json; value: Json; reader: number; read?: Json[]; writer?: number; expected?: Json }
type WrongOwnRead = WrongRead | { key: Json; read: Json[]; expected: Json[]; operation: number }

/** The id of a cycle may end in the kind of order that it needs, as in `G0-realtime`. */
export type CycleAnomaly = `${'G0' | 'G1c' | 'G2' | 'G-single' | 'G-nonadjacent'}${string}`

export type IsolationEvidence = Record<'G1a' | 'G1b' | 'garbage-read' | 'duplicate-elements', WrongRead> &
  Record<'future-read' | 'internal', WrongOwnRead> &
  Record<CycleAnomaly, CycleEvidence> & {
    'incompatible-order': { key: Json; reads: Json[][]; differAt: number }
    'dirty-update': { key: Json; values: Json[]; transactions: number[] }
    'lost-update': { key: Json; value: Json; transactions: number[] }
    'cyclic-versions': { key: Json; versions: Json[]; assumed: string[] }
    'no-version-order': { model: string; involved: Json[]; length: number; proof: Json[] }
  }

/** The operation that sets the initial value has no index and no process. */
export type EvidenceOperation = {
  f: string
  value: Json
  output?: Json
  index?: number
  process?: Json
  isInitial?: true
}

/** The register of a committed offset also names its group and partition. */
type Nonlinearizable = Partial<OfGroup> & {
  key: Json
  first: boolean
  impossible: EvidenceOperation
  against: EvidenceOperation[]
  why: string
  states: string[]
  /** All results that the operation could have had, if they are known. */
  possible?: readonly Json[]
  /** The hint of the user's model that the finding rests on. */
  hint?: 'leaves' | 'element'
  /** An order that explains the operations before the impossible one: its length, and its last operations. */
  prefix: { length: number; end: number[] } | null
}

export type HistoryEvidence = LogEvidence &
  GroupEvidence &
  CollectionEvidence &
  IsolationEvidence & {
    nonlinearizable: Nonlinearizable
    'wrong-result-type': { f: string; result: Json; expected: string }
  }
