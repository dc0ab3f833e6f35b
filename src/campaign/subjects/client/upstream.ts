/** A simulated producer beside the library's own. It writes the backlog, and gives the log its shape. */
import { UpstreamProducer } from '../../../../workloads/clients/upstream-producer.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Task } from '../../../base/task.ts'
import { type Millis, msToUs } from '../../../base/time.ts'
import { encodeUtf8 } from '../../../base/text/utf8.ts'
import { DEFAULT_PRODUCER_CONFIG } from '../../../config/client.ts'
import type { Conditions } from '../../../config/conditions.ts'
import { ProcessHistory } from './process-history.ts'
import { LibraryReports } from './reported.ts'
import { KEYS, PARTITIONS, TOPIC } from './verifiable-protocol.ts'
import type { LibraryContext } from './library-state.ts'

export const UPSTREAM_HOST = 'upstream'

/** No process of the other producer gets so high a prefix. */
const PREFIX = 1_000_000
const BETWEEN_ROUNDS_US = msToUs(300)
const RECORDS_PER_ROUND = 2 * PARTITIONS
const ABORTS_ONE_IN = 3
/** A thousand such records exceed the usual limit of 1 MiB for one partition in a Fetch response. */
const PADDING = [{ key: 'padding', value: encodeUtf8('x'.repeat(1_100)) }]

const shapesLog = ({ transactionMarkers, offsetGaps, abortedRecords }: Conditions): boolean =>
  (transactionMarkers ?? offsetGaps ?? abortedRecords) !== undefined

export const needsUpstream = (conditions: Conditions = {}): boolean =>
  conditions.backlog !== undefined || shapesLog(conditions)

export function* sendUpstream(context: LibraryContext, closeMs: Millis): Task<void> {
  const { env, spec, runState, recorder } = context
  const { conditions } = context.facts
  const config = { ...DEFAULT_PRODUCER_CONFIG, clientId: spec.host, ...spec.config }
  const producer = new UpstreamProducer(context, config)
  // Its acknowledgements are kept apart, because they would hide a stall of the library's producer.
  const history = new ProcessHistory(env, recorder, new LibraryReports())
  const { upstream } = runState
  let number = 0
  function* send(length: number, headers: typeof PADDING, isAborted = false): Task<void> {
    const sends = Array.from({ length }, () => {
      const partition = number % PARTITIONS
      const key = encodeUtf8(`${number % KEYS}`)
      const value = `${PREFIX + env.incarnation}.${number++}`
      const record = { topic: TOPIC, partition, key, value: encodeUtf8(value), headers }
      return history.follow(value, () => producer.send(record, isAborted))
    })
    for (const sent of sends) {
      const result = yield* sent.wait()
      if (!result.ok) continue
      upstream.written++
      upstream.last.set(partitionName(TOPIC, result.partition), result.offset)
    }
  }
  yield* send((conditions.backlog ?? 0) - upstream.written, PADDING)
  for (let round = 0; shapesLog(conditions) && !runState.experiments.stop.isSettled; round++) {
    yield* send(RECORDS_PER_ROUND, [], conditions.abortedRecords !== undefined && round % ABORTS_ONE_IN === 0)
    yield* env.sleep(BETWEEN_ROUNDS_US).wait()
  }
  yield* producer.close(closeMs)
}
