/** Says which operations of each checker and model are reads and which are writes, for `ReadsAndWrites`. */

/** Each name is a function, or with `hasParts` a function or a micro-operation. */
export interface OperationRoles {
  readonly reads: readonly string[]
  /** Each list holds the names of one kind of write. A pipeline has two kinds: its inputs and its outputs. */
  readonly writes: readonly (readonly string[])[]
  /** Writes whose own result can be wrong, such as the offset of a send. */
  readonly checkedWrites?: readonly string[]
  /** An operation may be a list of micro-operations: `[name, key, value]`. */
  readonly hasParts?: boolean
  /** Writes need no value, or the checker does not use it. */
  readonly allowsNoValue?: boolean
  /** Reads return collections, so null may be a missing value. For a register, null is an ordinary result. */
  readonly readsCollections?: boolean
  /** Only the last read is checked. If it is empty and no element is required, nothing was compared. */
  readonly needsElements?: boolean
  /** All other functions that the checker knows, if it ignores the rest and cannot tell them apart itself. */
  readonly others?: readonly string[]
}

const REGISTER: OperationRoles = { reads: ['read'], writes: [['write', 'cas']], checkedWrites: ['cas'] }
const REGISTERS: OperationRoles = { reads: ['r', 'read'], writes: [['w', 'write']], hasParts: true }
const OFFSETS: OperationRoles = { reads: ['fetch'], writes: [['commit']] }
const SET: OperationRoles = { reads: ['read', 'contains'], writes: [['add', 'remove']], readsCollections: true }
const QUEUE: OperationRoles = { reads: ['dequeue', 'drain'], writes: [['enqueue']] }
const KAFKA: OperationRoles = {
  reads: ['poll'],
  writes: [['send']],
  checkedWrites: ['send'],
  hasParts: true,
  others: [
    'assign',
    'subscribe',
    'unsubscribe',
    'seek',
    'reset',
    'create-topic',
    'delete-topic',
    'create-partitions',
    'alter-config',
    'describe-topics',
    'describe-topic-ids',
    'describe-configs',
    'list-offsets',
    'leader-epochs',
  ],
}
const PIPELINE: OperationRoles = {
  reads: ['read-outputs'],
  writes: [['input'], ['output']],
  readsCollections: true,
  needsElements: true,
}

/** By the name of a model, or else of a checker. Null: its operations are not divided into reads and writes. */
export const OPERATION_ROLES: Readonly<Record<string, OperationRoles | null>> = {
  register: REGISTER,
  'cas-register': REGISTER,
  'multi-register': REGISTERS,
  'rw-register': REGISTERS,
  'list-append': { reads: ['r'], writes: [['append']], hasParts: true, readsCollections: true },
  'committed-offset': OFFSETS,
  'committed-offsets': OFFSETS,
  counter: { reads: ['read'], writes: [['add', 'increment', 'decrement']], allowsNoValue: true },
  bank: { reads: ['read'], writes: [['transfer']], allowsNoValue: true },
  set: SET,
  'set-full': SET,
  'fifo-queue': QUEUE,
  'unordered-queue': QUEUE,
  'total-queue': QUEUE,
  log: { reads: ['fetch', 'end'], writes: [['append']], checkedWrites: ['append'] },
  'kafka-log': KAFKA,
  'compacted-table': { ...KAFKA, allowsNoValue: true },
  'exactly-once': PIPELINE,
  'at-least-once': PIPELINE,
  'at-most-once': PIPELINE,
  groups: { ...OFFSETS, checkedWrites: ['commit'] },
  'share-group': { reads: ['acquire'], writes: [['acknowledge']] },
  mutex: null,
  'session-lock': null,
  'unique-ids': null,
  members: null,
  'transactional-ids': null,
  expiry: null,
  probe: null,
}
