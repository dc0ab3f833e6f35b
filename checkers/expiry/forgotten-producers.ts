/**
 * A replica knows a producer for producer.id.expiration.ms after the timestamp of its last batch or transaction marker.
 *
 *   describe-producers  ok: {partition, broker, known, written, wallClock}
 *
 * `known`: the producer ids that the replica has listed. `written`: `[producer id, offset, timestamp]` of the last
 * committed batch of each producer that the replica had by then. `wallClock`: of the client, after the response.
 */
import { msToUs } from '../../src/base/time.ts'
import type { History } from '../../src/history/operation.ts'
import { fieldsOf, numberOf, textOf, wrongShape } from '../collections/fields.ts'
import type { CheckContext } from '../contract.ts'
import type { FindingCollector } from '../finding-collector.ts'
import { lifetimeUs } from './may-expire.ts'

export const DESCRIBE_PRODUCERS = 'describe-producers'

type LastBatch = readonly [producerId: number, offset: number, timestamp: number]

export function findForgottenProducers(history: History, context: CheckContext, found: FindingCollector): void {
  const lifetime = lifetimeUs(context, 'producerIdMs')
  const reported = new Set<string>()
  for (const operation of history) {
    if (operation.f !== DESCRIBE_PRODUCERS || operation.type !== 'ok') continue
    const fields = fieldsOf(operation)
    const { known, written } = fields
    if (!Array.isArray(known) || !Array.isArray(written) || !written.every(Array.isArray))
      throw wrongShape(operation, 'known must be a list of producer ids, and written a list of batches')
    const partition = textOf(operation, fields, 'partition')
    const broker = textOf(operation, fields, 'broker')
    for (const [producerId, offset, timestamp] of written as unknown as readonly LastBatch[]) {
      const ageMs = numberOf(operation, fields, 'wallClock') - timestamp
      const key = `${partition} ${broker} ${producerId}`
      if (known.includes(producerId) || msToUs(Math.max(0, ageMs)) >= lifetime || reported.has(key)) continue
      reported.add(key)
      const { index, time } = operation
      found.add('forgotten-producer', () => ({
        title: `${broker} has forgotten producer ${producerId}, which wrote to ${partition} ${ageMs} ms before.`,
        key: partition,
        offset,
        evidence: { broker, producerId, ageMs, expirationMs: context.expiry?.producerIdMs ?? null },
        steps: [
          {
            text: `${broker} has served offset ${offset} of producer ${producerId}, but does not list the producer.`,
            operation: index,
            time,
          },
        ],
        contradiction:
          'A replica knows a producer for producer.id.expiration.ms after its last batch or transaction marker; ' +
          'however, this time has not passed.',
      }))
    }
  }
}
