/**
 * The final drain of trials with services. Records that services have written are traces of their work. They are left
 * out of the history, which is about the records of the reference producers.
 */
import type { Task } from '../../base/task.ts'
import { openTransactions } from '../../../workloads/clients/end-transactions.ts'
import { type PayloadOf, type ReadRecord, valueOf } from '../../../workloads/clients/records.ts'
import type { DrainContext, DrainResult } from '../../../workloads/contract.ts'
import { drainForUser } from '../../../workloads/user/fed-topics.ts'
import type { ServiceDefinition } from '../definition/definition.ts'
import type { TrialFeeds } from '../feeds/trial-feeds.ts'
import { SERVICE_ACTIVITY } from '../service-activity.ts'
import { parkedRecords } from '../traffic/parked-records.ts'
import { TRAFFIC } from '../traffic/service-traffic.ts'
import { FIRST_ID, traceOf, TRACES } from '../traces.ts'
import { BROKEN_IDS, brokenIn } from '../feeds/broken-records.ts'
import { leaveOverwritten } from '../verdict/key-order.ts'

export function* drainServices(
  context: DrainContext,
  definition: ServiceDefinition,
  surroundings: TrialFeeds,
): Task<DrainResult> {
  const { outside, clients } = context
  const { payload } = surroundings
  const { feeds, writes = [] } = definition
  BROKEN_IDS.set(outside, new Set(brokenIn(context.operations).keys()))
  const fed = new Set(feeds.map(({ name }) => name))
  const written = new Set(writes.map(({ name }) => name))
  const traffic = TRAFFIC.in(outside)
  traffic?.concludes(fed)
  SERVICE_ACTIVITY.of(outside).concludes(context.env.now())
  const producerIds = traffic?.producerIds ?? new Set()
  const areFeedersIdempotent = clients.every(
    ({ kind, config }) => kind !== 'producer' || !('enableIdempotence' in config) || config.enableIdempotence !== false,
  )
  /** Services may copy a record with its headers to a topic that is fed, so only its producer tells them apart. */
  const isOfService = ({ producerId = -1 }: ReadRecord): boolean =>
    producerIds.has(producerId) && (producerId >= 0 || areFeedersIdempotent)
  const traces = TRACES.of(outside)
  const texts = (record: ReadRecord) => {
    const id = fed.has(record.topic!) ? valueOf(record, payload) : undefined
    return surroundings.logged(record, typeof id === 'number' ? FIRST_ID + id : undefined)
  }
  const decoding: PayloadOf = Object.assign(payload.bind(undefined), { texts })
  const result = yield* drainForUser(context, decoding, yield* openTransactions(context), {
    isFed: record => fed.has(record.topic!) && !isOfService(record),
    isolationLevel: 'read_committed',
    onRecord: record => {
      if (written.has(record.topic) && (!fed.has(record.topic) || isOfService(record)))
        traces.push(traceOf(record, surroundings.decoded(record)))
    },
  })
  traces.push(...parkedRecords(outside, topic => written.has(topic) || fed.has(topic)))
  surroundings.conclude(outside)
  leaveOverwritten(definition, outside)
  return result
}
