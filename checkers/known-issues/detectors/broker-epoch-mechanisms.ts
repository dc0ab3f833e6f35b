/**
 * Detects the known issue fetch-without-broker-epoch. Many replicas join the ISR without a broker epoch and without
 * harm, so a join counts only if the replica has loaded a shorter log than its fetch had claimed. A broker lacks its
 * epoch only while it starts, so the replica must have reached the offset of that fetch by then.
 */
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { type Detection, type Detectors, keyOf } from '../detector.ts'
import type { ClusterObservations } from '../observed-cluster.ts'

type Join = ObservationOf<'joins-without-broker-epoch'> & { readonly time: number }

export function brokerEpochMechanisms({ replicas, logs }: ClusterObservations): Detectors {
  const starting = new Set<string>()
  /** By `host topic-partition`: the highest end of the log while its broker was starting. */
  const earlyEnds = new Map<string, number>()
  const reach = (replica: string, end: number): void =>
    void earlyEnds.set(replica, Math.max(end, earlyEnds.get(replica) ?? 0))
  /** By `host topic-partition`: the end of the log when the broker last loaded or created it. */
  const loadedEnds = new Map<string, number>()
  /** By partition: the latest ISR change, if it adds a replica without a broker epoch and is not registered yet. */
  const proposed = new Map<string, Join>()
  return {
    'process-started': (_event, node) => void starting.add(node),
    'broker-started': (_event, node) => void starting.delete(node),
    'log-loaded': (event, node) => {
      loadedEnds.set(`${node} ${keyOf(event)}`, event.endOffset)
      if (starting.has(node)) reach(`${node} ${keyOf(event)}`, event.endOffset)
    },
    'log-start': (event, node) => (starting.has(node) ? reach(`${node} ${keyOf(event)}`, event.offset) : undefined),
    'log-append': (event, node) => {
      if (starting.has(node)) reach(`${node} ${keyOf(event)}`, event.batch.lastOffset + 1)
    },
    'isr-proposed': event => void proposed.delete(keyOf(event)),
    'joins-without-broker-epoch': (event, _node, time) => void proposed.set(keyOf(event), { ...event, time }),
    'partition-registered': event => {
      const key = keyOf(event)
      const join = proposed.get(key)
      if (join === undefined || !event.isr.includes(join.brokerId)) return undefined
      proposed.delete(key)
      const host = replicas.hostOf(join.brokerId)
      const loadedEnd = loadedEnds.get(`${host} ${key}`) ?? Infinity
      const isShorter = Math.max(loadedEnd, logs.logOf(event, host).end) < join.offset
      return isShorter && (earlyEnds.get(`${host} ${key}`) ?? 0) >= join.offset ? joined(join, loadedEnd) : undefined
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
