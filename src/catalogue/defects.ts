/**
 * The catalogue of defects that can be enabled: historical bugs of Kafka, ZooKeeper and Redpanda, and mutations,
 * which no release ever had (`isMutation`). A plan lists the enabled defects, and node code checks, for
 * example, `env.defects.has('KAFKA-7128')` at the affected line. `trial explain <id>` prints the mechanism.
 */
import type { MetadataMode } from '../config/cluster.ts'
import { CLIENT_DEFECTS } from './defects/client-defects.ts'
import { CLUSTER_DEFECTS } from './defects/cluster-defects.ts'
import { DEFECT_IDS, type DefectDetails, type DefectId } from './defects/defect-details.ts'
import { ZOOKEEPER_DEFECTS } from './defects/zookeeper-defects.ts'

export type { DefectId } from './defects/defect-details.ts'

export interface Defect extends DefectDetails {
  readonly id: string
}

const details: Readonly<Record<DefectId, DefectDetails>> = {
  ...CLUSTER_DEFECTS,
  ...CLIENT_DEFECTS,
  ...ZOOKEEPER_DEFECTS,
}

/** All defects that can be enabled. */
export const DEFECTS: readonly Defect[] = DEFECT_IDS.map(id => ({ id, ...details[id] }))

/**
 * The defects of released versions that trials in this mode must be able to detect. Those of the code that both modes
 * run count for KRaft.
 */
export function historicalDefects(mode: MetadataMode): readonly Defect[] {
  return DEFECTS.filter(({ isMutation, only = 'kraft' }) => isMutation !== true && only === mode)
}

/** The enabled defects of a trial. */
export type Defects = ReadonlySet<DefectId>

export function isDefectId(text: string): text is DefectId {
  return DEFECT_IDS.some(id => id === text)
}
