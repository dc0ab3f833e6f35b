/** Ids of all defects, and the fields of their entries in the catalogue. */
import type { InModes } from '../../config/metadata-modes.ts'

/** Order is part of the token format: a new defect goes to the end. */
export const DEFECT_IDS = [
  'KAFKA-7128',
  'KIP-101',
  'KIP-279',
  'KIP-497',
  'KAFKA-12619',
  'KAFKA-7164',
  'KAFKA-7415',
  'KAFKA-5494',
  'KAFKA-15489',
  'KAFKA-18345',
  'KAFKA-14238',
  'KAFKA-15312',
  'KIP-903',
  'KIP-966',
  'KIP-841',
  'KAFKA-16540',
  'KAFKA-19522',
  'KIP-380',
  'KIP-320',
  'KIP-320-first-try',
  'KAFKA-15221',
  'KAFKA-13790',
  'KAFKA-14296',
  'KAFKA-10706',
  'Redpanda-5090',
  'KAFKA-15345',
  'KAFKA-5634',
  'KAFKA-10471',
  'KAFKA-9807',
  'reads-beyond-high-watermark',
  'KAFKA-13727',
  'KAFKA-8335',
  'KAFKA-14055',
  'KAFKA-14034',
  'KAFKA-14402',
  'KAFKA-19954',
  'KAFKA-18575',
  'KAFKA-9144',
  'KAFKA-6119',
  'KAFKA-10080',
  'KAFKA-18464',
  'KAFKA-18660',
  'KAFKA-20031',
  'KAFKA-9600',
  'KAFKA-17754',
  'KAFKA-17507',
  'KAFKA-19242',
  'KAFKA-18641',
  'KAFKA-7747',
  'KAFKA-10284',
  'KIP-447',
  'KAFKA-5829',
  'KAFKA-6082',
  'KAFKA-7235',
  'KAFKA-9839',
  'KAFKA-7165',
  'KAFKA-14154',
  'KAFKA-14144',
  'KAFKA-14140',
  'KAFKA-9539',
  'KAFKA-13972',
  'KAFKA-9212',
  'KAFKA-5083',
  'KAFKA-4443',
  'KAFKA-3143',
  'ZOOKEEPER-2845',
  'ZOOKEEPER-3642',
  'zab-without-fsync',
  'zab-without-stored-epoch',
  'lost-watch',
  'KAFKA-16530',
  'KAFKA-9279',
  'KAFKA-6975',
] as const
export type DefectId = (typeof DEFECT_IDS)[number]

export interface DefectDetails extends InModes {
  /** The affected part of Kafka, or ZooKeeper itself. */
  readonly area:
    | 'replication'
    | 'raft'
    | 'log'
    | 'producer'
    | 'controller'
    | 'transaction'
    | 'group'
    | 'consumer'
    | 'zookeeper'
  /** How hard the defect is to find: from 1 (any load finds it) to 5 (needs three or more faults in order). */
  readonly depth: 1 | 2 | 3 | 4 | 5
  /** S: clients see a safety violation, L: clients see no progress, W: only white-box invariants detect it. */
  readonly oracle: 'S' | 'L' | 'W'
  /** The lowest release with the fix. It is empty if no release has one, and for mutations (see `isMutation`). */
  readonly fixedIn: string
  readonly mechanism: string
  /** Not a historical defect: disables a mechanism of the simulated cluster, to show that a guarantee depends on it. */
  readonly isMutation?: boolean
}

export type DefectDetailsById = { readonly [id in DefectId]?: DefectDetails }
