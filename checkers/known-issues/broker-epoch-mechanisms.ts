/**
 * Detects the known issue fetch-without-broker-epoch. Many replicas join the ISR without a broker epoch and without
 * harm, so a join counts only if the replica has loaded a shorter log than its fetch had claimed.
 */
import type { ObservationOf } from '../../src/sim-api/observation.ts'
import { type Detection, type Detectors, keyOf } from './detector.ts'

type Join = ObservationOf<'joins-without-broker-epoch'> & { readonly time: number }

export function brokerEpochMechanisms(): Detectors {
  const hosts = new Map<number, string>()
  /** By `host topic-partition`: the end of the log when the broker last loaded or created it. */
  const loadedEnds = new Map<string, number>()
  /** By partition: the latest ISR change, if it adds a replica without a broker epoch and is not registered yet. */
  const proposed = new Map<string, Join>()
  return {
    'broker-started': (event, node) => void hosts.set(event.brokerId, node),
    'log-loaded': (event, node) => void loadedEnds.set(`${node} ${keyOf(event)}`, event.endOffset),
    'isr-proposed': event => void proposed.delete(keyOf(event)),
    'joins-without-broker-epoch': (event, _node, time) => void proposed.set(keyOf(event), { ...event, time }),
    'partition-registered': event => {
      const key = keyOf(event)
      const join = proposed.get(key)
      if (join === undefined || !event.isr.includes(join.brokerId)) return undefined
      proposed.delete(key)
      const loadedEnd = loadedEnds.get(`${hosts.get(join.brokerId)} ${key}`)
      return loadedEnd !== undefined && loadedEnd < join.offset ? joined(join, loadedEnd) : undefined
    },
  }
}

function joined(join: Join, loadedEnd: number): Detection {
  return {
    issue: 'fetch-without-broker-epoch',
    keys: [keyOf(join)],
    since: join.time,
    text:
      `adds broker ${join.brokerId} to the ISR of ${keyOf(join)} because of a fetch at offset ${join.offset} without ` +
      `a broker epoch: the broker has restarted with a log that ends at offset ${loadedEnd}`,
  }
}
