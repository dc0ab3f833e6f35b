/**
 * A compare-and-set register over one partition. Its clients append commands to the log, and each applies the log to a
 * view of its own. A read that goes through the log is linearizable. A read from the view is not: the view may lack a
 * write that was already acknowledged.
 */
import fc, { type Arbitrary } from 'fast-check'
import { partitionsOf } from '../checkers/known-issues/subjects.ts'
import type { OperationDraft, WorkloadDraft, WorkloadShape } from '../src/config/workload.ts'
import { runClient } from './clients/client-script.ts'
import { drainTopics } from './clients/drain.ts'
import { plainPayload, valueOf } from './clients/records.ts'
import { commandPayload, type RegisterReads, runRegisterClient } from './clients/register-client.ts'
import {
  BATCH_SIZE,
  clientHost,
  commonTimeouts,
  inTimeOrder,
  KEEPS_RECORDS,
  operationCount,
  topicSpec,
  trueIn,
} from './draft-parts.ts'
import type { BuiltInWorkload } from './kinds.ts'

const TOPIC = 'register'

function draw(shape: WorkloadShape): Arbitrary<WorkloadDraft> {
  const { deliveryTimeoutMs } = shape.clientTimeouts
  const call = fc.record({
    at: fc.integer({ min: 0, max: shape.chaosUs }),
    isConcurrent: trueIn(40),
    client: fc.nat(11),
    f: fc.constantFrom('read' as const, 'read' as const, 'write' as const, 'cas' as const),
    isOutdated: trueIn(20),
  })
  const calls = fc.array(call, operationCount(shape, { closeUp: [20, 50], full: [40, 120] }))
  return fc.record({ clients: fc.integer({ min: 2, max: 4 }), calls }).map(drawn => {
    // Values are unique, so that a read shows which write it has seen.
    let at = 0
    let value = 0
    const drafts = drawn.calls
      .toSorted((a, b) => a.at - b.at)
      .map(({ f, ...one }): OperationDraft => {
        // Random times alone lie too far apart for operations to overlap.
        if (!one.isConcurrent) at = one.at
        const where = { at, client: clientHost(one.client % drawn.clients), topic: TOPIC }
        if (f === 'read') return { ...where, f }
        const expected = value++ - Number(one.isOutdated)
        return f === 'write' ? { ...where, f, value } : { ...where, f, expected: expected > 0 ? expected : null, value }
      })
    return {
      topics: [topicSpec(shape, TOPIC, 1, KEEPS_RECORDS)],
      clients: Array.from({ length: drawn.clients }, (_, index) => ({
        host: clientHost(index),
        kind: 'app',
        config: commonTimeouts(shape),
        producer: {
          acks: shape.pinned.acks ?? -1,
          enableIdempotence: shape.pinned.idempotence ?? true,
          deliveryTimeoutMs,
          maxBlockMs: deliveryTimeoutMs,
          batchSize: BATCH_SIZE,
        },
        consumer: { autoOffsetReset: 'earliest', fetchMaxWaitMs: 100 },
      })),
      operations: inTimeOrder(drafts),
      // When the faults end, a client may still wait for a send, and then for its view.
      settleMs: 2 * deliveryTimeoutMs,
    }
  })
}

const register = (name: string, reads: RegisterReads, describes: string): BuiltInWorkload => ({
  kind: 'built-in',
  name,
  describes,
  property: 'a compare-and-set register is linearizable',
  draw,
  client: context =>
    context.spec.kind === 'app' ? runRegisterClient(context, reads) : runClient(context, plainPayload),
  drain(context) {
    const payload = commandPayload(context.operations)
    return drainTopics(context, record => valueOf(record, payload))
  },
  checkers: ['kafka-log', 'cas-register'],
  requires: ['no-loss', 'read-stays'],
  subjectsOf: ({ anomaly }, topics) =>
    anomaly === 'nonlinearizable' ? { partitions: partitionsOf(TOPIC, topics) } : {},
})

export const registerLogReads = register(
  'register-log-reads',
  'log',
  'a compare-and-set register over one partition, whose reads go through the log: it is linearizable',
)

export const registerLocalReads = register(
  'register-local-reads',
  'local',
  'the same register with reads from the local view of a client: they can be stale, so its trials fail',
)
