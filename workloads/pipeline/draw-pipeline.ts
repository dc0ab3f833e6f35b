/**
 * Draws the plan of a consume-transform-produce application: the topics, two to six instances that start and leave at
 * different times, and producers that write the input.
 */
import fc, { type Arbitrary } from 'fast-check'
import { US_PER_MS } from '../../src/base/time.ts'
import type { ConsumerConfig, ProducerConfig } from '../../src/config/client.ts'
import type { ClientSpec, OperationDraft, TopicSpec, WorkloadDraft, WorkloadShape } from '../../src/config/workload.ts'
import {
  BATCH_SIZE,
  clientHost,
  commonTimeouts,
  drawInstanceTimes,
  type InstanceTimes,
  inTimeOrder,
  KEEPS_RECORDS,
  operationCount,
  producerSpec,
  scaledMs,
  topicSpec,
  trueIn,
} from '../draft-parts.ts'

/** What the plans of a pipeline may contain. */
export interface PipelinePlans {
  readonly input: string
  readonly group: string
  /** Topics beside the input. */
  readonly outputs: readonly string[]
  /** The instances write in transactions. */
  readonly isTransactional: boolean
  /** Half of the plans use auto-commit, which commits the records of earlier polls every auto.commit.interval.ms. */
  readonly mayAutoCommit: boolean
  /** Some of the plans without auto-commit commit after every record. */
  readonly mayCommitEach: boolean
  /** Numbers of input partitions to draw from, and the largest number of instances. */
  readonly partitions: readonly number[]
  readonly mostInstances: number
}

/** Timeouts in the proportions of Kafka's defaults, in milliseconds before the plan's scale. */
const TRANSACTION_TIMEOUT_MS = 1_200
const SESSION_TIMEOUT_MS = 900
const HEARTBEAT_MS = 120
const MAX_POLL_MS = 1_500
/**
 * When instances without auto-commit commit. `between rebalances`: after every record, with settings that let a
 * rebalance happen while an instance still works on the records of a poll (see withCommits).
 */
const COMMITS = ['between rebalances', 'record by record', 'poll by poll'] as const
const SOME_WORK_MS = 5
const SEVERAL = 3

export function drawPipeline(plans: PipelinePlans, shape: WorkloadShape): Arbitrary<WorkloadDraft> {
  return drawSettings(plans, shape)
    .map(withCommits)
    .chain(drawn => {
      const apps = Array.from({ length: drawn.instances }, (_, index) => appSpec(plans, shape, index, drawn))
      const producers = Array.from({ length: drawn.feeders }, (_, index) =>
        producerSpec(shape, clientHost(apps.length + index), { batchSize: BATCH_SIZE }),
      )
      const runs = apps.map((_, index) => runOf(shape, index, drawn))
      const input = topicSpec(shape, plans.input, drawn.partitions, KEEPS_RECORDS)
      const outputs = plans.outputs.map(name => topicSpec(shape, name, drawn.outputPartitions, KEEPS_RECORDS))
      const count = operationCount(shape, { closeUp: [4, 25], full: [15, 80] })
      return fc.array(drawSend(shape, input, producers), count).map((sends): WorkloadDraft => ({
        topics: [input, ...outputs],
        clients: [...apps, ...producers],
        operations: inTimeOrder([...runs, ...sends]),
        // The rest of the input can be processed only after the sessions, polls and transactions of stopped instances
        // have timed out.
        settleMs: scaledMs(
          shape,
          2 * SESSION_TIMEOUT_MS + 2 * MAX_POLL_MS + 2 * drawn.transactionTimeoutMs + TRANSACTION_TIMEOUT_MS,
        ),
      }))
    })
}

interface Settings extends InstanceTimes {
  readonly partitions: number
  readonly outputPartitions: number
  readonly instances: number
  /** Duration of the work on the records of one poll, before the plan's scale. */
  readonly workMs: number
  readonly transactionTimeoutMs: number
  readonly autoCommit: boolean
  readonly commits: (typeof COMMITS)[number]
  /** Number of producers that write the input. */
  readonly feeders: number
  readonly group: Partial<ConsumerConfig>
  /** The instances are static members of the group. */
  readonly isStatic: boolean
}

function drawSettings(plans: PipelinePlans, shape: WorkloadShape): Arbitrary<Settings> {
  return fc.record({
    partitions: fc.constantFrom(...plans.partitions),
    outputPartitions: fc.constantFrom(1, 2),
    instances: fc.integer({ min: 2, max: shape.closeUp ? 2 : plans.mostInstances }),
    workMs: fc.constantFrom(0, 0, SOME_WORK_MS, 60),
    transactionTimeoutMs: fc.constantFrom(TRANSACTION_TIMEOUT_MS, 4 * TRANSACTION_TIMEOUT_MS),
    autoCommit: plans.mayAutoCommit ? fc.boolean() : fc.constant(false),
    commits: plans.mayCommitEach ? fc.constantFrom(...COMMITS) : fc.constant('poll by poll' as const),
    feeders: fc.constantFrom(1, 2),
    group: fc.record({
      groupProtocol: fc.constantFrom('classic' as const, shape.pinned.groupProtocol ?? ('consumer' as const)),
      partitionAssignmentStrategy: fc.constantFrom(
        ['range'] as const,
        ['roundrobin'] as const,
        ['sticky'] as const,
        ['cooperative-sticky'] as const,
      ),
      maxPollRecords: fc.constantFrom(1, SEVERAL, 500),
    }),
    isStatic: trueIn(25),
    ...drawInstanceTimes(shape, plans.mostInstances),
  })
}

interface SettingsWithCommits extends Settings {
  readonly commitsEach: boolean
}

/**
 * A rebalance can only come between two records of a poll if the poll returns several, each takes some time, and the
 * member keeps its partitions during a rebalance (cooperative).
 * Instances commit after every record only under the classic protocol. Under KIP-848 a commit also fails when the
 * member's epoch has risen, and the instance would take that for the loss of its partitions.
 */
function withCommits(drawn: Settings): SettingsWithCommits {
  const { autoCommit, commits, group, workMs } = drawn
  if (autoCommit || commits !== 'between rebalances')
    return { ...drawn, commitsEach: !autoCommit && commits === 'record by record' && group.groupProtocol === 'classic' }
  const several = {
    ...group,
    groupProtocol: 'classic',
    partitionAssignmentStrategy: ['cooperative-sticky'],
    maxPollRecords: Math.max(group.maxPollRecords!, SEVERAL),
  } as const
  return { ...drawn, commitsEach: true, workMs: Math.max(workMs, SOME_WORK_MS), group: several }
}

/** One instance of the application. */
function appSpec(plans: PipelinePlans, shape: WorkloadShape, index: number, drawn: Settings): ClientSpec {
  const host = clientHost(index)
  const withoutGroupMetadata = shape.pinned.withoutGroupMetadata === true
  return {
    host,
    kind: 'app',
    config: commonTimeouts(shape),
    producer: plans.outputs.length === 0 ? {} : outputProducer(plans, shape, index, drawn.transactionTimeoutMs),
    ...(withoutGroupMetadata && plans.isTransactional ? { withoutGroupMetadata } : {}),
    groupSessionTimeoutMs:
      drawn.group.groupProtocol === 'classic'
        ? scaledMs(shape, SESSION_TIMEOUT_MS)
        : shape.server.groupConsumerSessionTimeoutMs,
    consumer: {
      ...groupTimeouts(shape),
      ...drawn.group,
      groupId: plans.group,
      enableAutoCommit: drawn.autoCommit,
      isolationLevel: 'read_committed',
      ...(drawn.isStatic ? { groupInstanceId: host } : {}),
    },
  }
}

function outputProducer(
  plans: PipelinePlans,
  shape: WorkloadShape,
  index: number,
  transactionTimeoutMs: number,
): Partial<ProducerConfig> {
  const { deliveryTimeoutMs } = shape.clientTimeouts
  return {
    acks: -1,
    enableIdempotence: true,
    deliveryTimeoutMs,
    maxBlockMs: deliveryTimeoutMs,
    batchSize: BATCH_SIZE,
    ...(plans.isTransactional
      ? {
          transactionalId: `${plans.group}-${index + 1}`,
          transactionTimeoutMs: scaledMs(shape, transactionTimeoutMs),
        }
      : {}),
  }
}

function groupTimeouts(shape: WorkloadShape): Partial<ConsumerConfig> {
  return {
    sessionTimeoutMs: scaledMs(shape, SESSION_TIMEOUT_MS),
    heartbeatIntervalMs: scaledMs(shape, HEARTBEAT_MS),
    maxPollIntervalMs: scaledMs(shape, MAX_POLL_MS),
    autoCommitIntervalMs: scaledMs(shape, 300),
    defaultApiTimeoutMs: scaledMs(shape, 3_000),
    autoOffsetReset: 'earliest',
    fetchMaxWaitMs: 100,
  }
}

/** The first instance runs all the time. */
function runOf(shape: WorkloadShape, index: number, drawn: SettingsWithCommits): OperationDraft {
  const { starts, stays, autoCommit, commitsEach, workMs } = drawn
  // Auto-commit commits at a poll, if its interval has passed. With longer work, this is the case at more of the polls.
  const workUs = scaledMs(shape, autoCommit ? 4 * workMs : workMs) * US_PER_MS
  const forUs = index === 0 ? null : stays[index]!
  return {
    at: index === 0 ? 0 : starts[index]!,
    client: clientHost(index),
    f: 'run',
    script: 'pipeline',
    ...(workUs === 0 ? {} : { workUs }),
    ...(commitsEach ? { commitsEach } : {}),
    ...(forUs === null ? {} : { forUs }),
  }
}

function drawSend(
  shape: WorkloadShape,
  { name, partitions }: TopicSpec,
  producers: readonly ClientSpec[],
): Arbitrary<OperationDraft> {
  return fc.record({
    at: fc.integer({ min: 0, max: shape.chaosUs }),
    client: fc.constantFrom(...producers.map(({ host }) => host)),
    f: fc.constant('send' as const),
    topic: fc.constant(name),
    partition: fc.integer({ min: 0, max: partitions - 1 }),
    key: fc.option(
      fc.integer({ min: 0, max: 9 }).map(n => `k${n}`),
      { nil: null },
    ),
    size: fc.constant(0),
  })
}
