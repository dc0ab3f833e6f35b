/**
 * Workloads around a consume-transform-produce application. They differ in where its instances write outputs and
 * positions, and so in the delivery semantics that the checkers expect.
 */
import { CopySink } from './pipeline/copy-sink.ts'
import { databaseSink, type Ordering, outboxOf, outputsOf } from './pipeline/database-sink.ts'
import { deliverySink } from './pipeline/delivery-sink.ts'
import { idempotentCopySink } from './pipeline/idempotent-copy-sink.ts'
import { definePipeline, type Semantics } from './pipeline/define-pipeline.ts'
import type { BuiltInWorkload } from './kinds.ts'

const OUTPUT = 'invoices'

export const copyExactlyOnce = definePipeline({
  name: 'copy-exactly-once',
  property: 'each input has exactly one committed output',
  describes:
    'consume, transform and produce in transactions, with instances that join, leave, pause and crash: each input ' +
    'has one committed output',
  semantics: 'exactly-once',
  input: 'orders',
  group: 'billing',
  outputs: [OUTPUT],
  isTransactional: true,
  mayAutoCommit: false,
  mayCommitEach: false,
  partitions: [1, 2, 3],
  mostInstances: 4,
  makeSink: (instance, partitions) => new CopySink(instance, { topic: OUTPUT, partitions }),
  outputsAtLast: (_, read) => read,
})

export const copyIdempotent = definePipeline({
  name: 'copy-idempotent',
  property: 'each input has at least one output',
  describes:
    'consume, transform and produce with an idempotent producer but no transactions: outputs may be duplicated, but ' +
    'are never lost',
  semantics: 'at-least-once',
  input: 'orders',
  group: 'billing',
  outputs: [OUTPUT],
  isTransactional: false,
  mayAutoCommit: false,
  mayCommitEach: false,
  partitions: [1, 2, 3],
  mostInstances: 4,
  makeSink: (instance, partitions) => idempotentCopySink(instance, { topic: OUTPUT, partitions }),
  outputsAtLast: (_, read) => read,
})

function outbox(name: string, ordering: Ordering, semantics: Semantics, describes: string): BuiltInWorkload {
  return definePipeline({
    name,
    describes,
    property: `each input reaches the database ${semantics.replaceAll('-', ' ')}`,
    semantics,
    input: 'orders',
    group: 'billing',
    outputs: [],
    isTransactional: false,
    mayAutoCommit: false,
    mayCommitEach: false,
    partitions: [1, 2, 3],
    mostInstances: 4,
    makeSink: instance => databaseSink(instance, ordering),
    outputsAtLast: ({ runState }) => outputsOf(outboxOf(runState)),
  })
}

export const outboxWorkloads: readonly BuiltInWorkload[] = [
  outbox(
    'outbox',
    'in-database',
    'exactly-once',
    'a pipeline that writes outputs and its position to an SQL database in one transaction: exactly once',
  ),
  outbox(
    'outbox-commit-after',
    'commit-after',
    'at-least-once',
    'a pipeline that commits its offset after the transaction in an SQL database: duplicates after a crash, but no ' +
      'loss',
  ),
  outbox(
    'outbox-commit-before',
    'commit-before',
    'at-most-once',
    'a pipeline that commits its offset before the transaction in an SQL database: loss after a crash, but no ' +
      'duplicates',
  ),
]

export const rebalance = definePipeline({
  name: 'rebalance',
  property: 'each partition has one owner, and no record is skipped',
  describes:
    'members of group `analytics` join, leave, pause and restart while they read `user_actions`: each partition has ' +
    'one owner, and no record is skipped',
  semantics: 'at-least-once',
  input: 'user_actions',
  group: 'analytics',
  outputs: [],
  isTransactional: false,
  mayAutoCommit: true,
  mayCommitEach: true,
  partitions: [3, 3, 4, 6],
  mostInstances: 6,
  makeSink: deliverySink,
  outputsAtLast: ({ runState }) => runState.delivered,
})
