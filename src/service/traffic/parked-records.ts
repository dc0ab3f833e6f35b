/**
 * Records that services park in a dead-letter topic after a dependency has failed. No run without faults shows such a
 * topic, so `writes` often lacks it, and the drain does not read it.
 */
import type { Subscriber } from '../../kafka/wire/tap/tap.ts'
import { type Outside, OutsideKey } from '../../../workloads/outside.ts'
import { DEPENDENCIES } from '../dependencies/dependencies.ts'
import { possibleIdsOf, type Trace } from '../traces.ts'
import { dataIn } from './seen-records.ts'

export const FOR_FAILURES = /dead|dlq|dlt|fail|error|reject|poison|quarantin|park|un(?:deliver|process|handled|sent)/i

/** By topic, the ids that brokers have confirmed. */
const PARKED = new OutsideKey('service-parked-records', () => new Map<string, Set<number>>())

export const followParking = (outside: Outside): Subscriber => ({
  produce({ request: { transactionalId, topicData }, onResponse }) {
    // A transaction may still be aborted.
    if (transactionalId !== null || DEPENDENCIES.in(outside).failures.length === 0) return
    onResponse(({ responses }) => {
      for (const { name, partitionData } of topicData.filter(topic => FOR_FAILURES.test(topic.name))) {
        const results = responses.find(one => one.name === name)?.partitionResponses ?? []
        const ids = partitionData
          .filter(({ index }) => results.some(result => result.index === index && result.errorCode === 0))
          .flatMap(({ records }) => (records === null ? [] : dataIn(records)))
          .flatMap(record => [...possibleIdsOf(record)])
        PARKED.of(outside).set(name, new Set([...(PARKED.in(outside).get(name) ?? []), ...ids]))
      }
    })
  },
})

/** @param isDrained whether the drain has read a topic, and so knows its records better */
export function parkedRecords(outside: Outside, isDrained: (topic: string) => boolean): readonly Trace[] {
  return [...PARKED.in(outside)].flatMap(([topic, ids]) =>
    isDrained(topic) ? [] : [...ids].map(id => ({ place: `topic ${topic}`, text: String(id) })),
  )
}
