/**
 * Reports each write of a service to a topic or to SQLite to a `ServiceProbe` (probe.ts) as it happens. An ordinary
 * trial only reads these writes at its end.
 */
import { decodeUtf8 } from '../../../base/text/utf8.ts'
import type { Subscriber } from '../../../kafka/wire/tap/tap.ts'
import type { ConnectionObserver } from '../../databases/sqlite/connection.ts'
import { literalOf } from '../../databases/sqlite/values.ts'
import type { ServiceProbe } from '../probe.ts'
import { dataIn } from '../traffic/seen-records.ts'

export const noteProduced = (probe: ServiceProbe, topicOf: (id: string) => string | undefined): Subscriber => ({
  produce({ request }) {
    for (const { name, topicId, partitionData } of request.topicData) {
      for (const { key, value, headers } of partitionData.flatMap(({ records }) => (records ? dataIn(records) : []))) {
        const texts = [key, value, ...headers.map(header => header.value)].map(bytes => bytes && decodeUtf8(bytes))
        probe.produced({ sink: `topic ${name || topicOf(topicId)}`, text: texts.join(' ') })
      }
    }
  },
})

export const probeSqlite =
  (probe: ServiceProbe): NonNullable<ConnectionObserver['runs']> =>
  statement => {
    const sql = statement.expanded(value => (typeof value === 'number' ? String(value) : literalOf(value)))
    return ({ rows, changes, error }) =>
      probe.queried({ sql, rows: changes ?? rows.length, error: error && new Map([['M', String(error.thrown)]]) })
  }
