/**
 * The catalogue of defects that can be enabled: historical bugs of Kafka and of Redpanda, and mutations, which no
 * release ever had (`isMutation`). A plan lists the enabled defects, and node code checks, for example,
 * `env.defects.has('KAFKA-7128')` at the affected line. `trial explain <id>` prints the mechanism.
 */
import { CLIENT_DEFECTS } from './defects/client-defects.ts'
import { CLUSTER_DEFECTS } from './defects/cluster-defects.ts'
import { DEFECT_IDS, type DefectDetails, type DefectId } from './defects/defect-details.ts'

export type { DefectId } from './defects/defect-details.ts'

export interface Defect extends DefectDetails {
  readonly id: string
}

const details: Readonly<Record<DefectId, DefectDetails>> = { ...CLUSTER_DEFECTS, ...CLIENT_DEFECTS }

/** All defects that can be enabled. */
export const DEFECTS: readonly Defect[] = DEFECT_IDS.map(id => ({ id, ...details[id] }))
/** Defects of released versions of Kafka or Redpanda. Trials must be able to detect each of them. */
export const HISTORICAL_DEFECTS: readonly Defect[] = DEFECTS.filter(({ isMutation }) => isMutation !== true)

/** The enabled defects of a trial. */
export type Defects = ReadonlySet<DefectId>

export function isDefectId(text: string): text is DefectId {
  return DEFECT_IDS.some(id => id === text)
}
