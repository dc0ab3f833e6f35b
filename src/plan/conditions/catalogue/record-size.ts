/** Some records are large, and arrive together, so that an output or a batch of outputs may exceed a limit. */
import { DEFAULT_PRODUCER_CONFIG } from '../../../config/client.ts'
import { isSingleSend, type SendOperation } from '../../../config/input.ts'
import type { Plan } from '../../plan.ts'
import { AddedRecords, allAt, withChanged } from '../added-records.ts'
import type { Condition } from '../condition.ts'

const LEAST = 1_000
/** Together the large records exceed the default of `max.message.bytes`, unless that takes too many. */
const TOTAL_BYTES = 1_200_000
const MAX_RECORDS = 12
/** The space that is reserved for the key, the record headers and the batch header. */
const OVERHEAD_BYTES = 2_000

export const recordSize: Condition = {
  name: 'recordSize',
  kind: 'bounded',
  runtimes: ['entry', 'command'],
  scale: { unit: 'bytes', least: LEAST, most: 900_000, limit: 1_000_000 },
  // Large records fill a fetch, so it would not return the many records that a backlog is meant to test.
  hides: ['backlog'],
  describe: amount => `a record has ${amount}`,
  whyNot: ({ input }) =>
    input.samples().some(steps => steps.some(step => step.f === 'send' && input.enlarged(step, LEAST) !== undefined))
      ? undefined
      : 'it gets no record with a place for more text',
  apply(plan, bytes, service) {
    const count = Math.min(MAX_RECORDS, Math.ceil(TOTAL_BYTES / bytes))
    const sends = plan.operations.filter(operation => operation.f === 'send').filter(service.input.isFed)
    const large = service.feeds.flatMap(feed =>
      sends
        .filter(({ topic, broken }) => topic === feed && broken === undefined)
        .slice(0, count)
        .flatMap(send => service.input.enlarged(send, Math.min(bytes, acceptedBytes(plan, send))) ?? []),
    )
    const records = new AddedRecords(withChanged(plan, large), service)
    const ids = new Set(large.filter(isSingleSend).map(({ id }) => id))
    const together = records.given.slice(0, records.given.findLastIndex(({ id }) => ids.has(id)) + 1)
    return records.planWith(allAt(together, together[0]?.at ?? 0))
  },
}

/** Returns the largest value that the producer and the broker accept. No larger one can occur in production. */
function acceptedBytes({ topics, clients, cluster: { server } }: Plan, send: SendOperation): number {
  const configs = topics.find(({ name }) => name === send.topic)?.configs ?? {}
  const client = clients.find(({ host }) => host === send.client)
  const { maxRequestSize } = { ...DEFAULT_PRODUCER_CONFIG, ...(client?.kind === 'producer' && client.config) }
  const ofBatch = Number(configs['max.message.bytes'] ?? server.messageMaxBytes)
  return Math.min(ofBatch, Number(configs['segment.bytes'] ?? server.logSegmentBytes), maxRequestSize) - OVERHEAD_BYTES
}
