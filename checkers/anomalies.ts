/**
 * The catalogue of anomalies that the checkers look for, for `trial explain` and `trial list anomalies`: the definition
 * of each anomaly, the guarantee that it breaks, a smallest history that shows it, and possible false alarms.
 */
import type { IsolationEvidence } from './evidence/of-histories.ts'
import { invariant } from '../src/base/assert.ts'
import type { Anomaly } from './catalogue/anomaly.ts'
import { BLACK_BOX_ANOMALIES } from './catalogue/black-box.ts'
import { CLIENT_ANOMALIES } from './catalogue/clients.ts'
import { COMPACTION_ANOMALIES } from './catalogue/compaction.ts'
import { COLLECTION_ANOMALIES } from './catalogue/collections.ts'
import { CONSISTENCY_ANOMALIES } from './catalogue/consistency.ts'
import { EXPIRY_ANOMALIES } from './catalogue/expiry.ts'
import { ISOLATION_ANOMALIES } from './catalogue/isolation.ts'
import { LINEARIZABILITY_ANOMALIES } from './catalogue/linearizability.ts'
import { MEMBER_ANOMALIES } from './catalogue/members.ts'
import { PIPELINE_AND_GROUP_ANOMALIES } from './catalogue/pipelines-and-groups.ts'
import { PROBE_ANOMALIES } from './catalogue/probe.ts'
import { RULE_ANOMALIES } from './catalogue/rules.ts'
import { SERVICE_OPTION_ANOMALIES } from './catalogue/service-options.ts'
import { WHITE_BOX_ANOMALIES } from './catalogue/white-box.ts'
import { ZOOKEEPER_ANOMALIES } from './catalogue/zookeeper.ts'
import { GUARANTEES, type Guarantee, type GuaranteeId, type GuaranteeSet } from './guarantees.ts'

export type { Anomaly } from './catalogue/anomaly.ts'

export const ANOMALIES: readonly Anomaly[] = [
  ...BLACK_BOX_ANOMALIES,
  ...COMPACTION_ANOMALIES,
  ...COLLECTION_ANOMALIES,
  ...PIPELINE_AND_GROUP_ANOMALIES,
  ...SERVICE_OPTION_ANOMALIES,
  ...EXPIRY_ANOMALIES,
  ...MEMBER_ANOMALIES,
  ...PROBE_ANOMALIES,
  ...ISOLATION_ANOMALIES,
  ...LINEARIZABILITY_ANOMALIES,
  ...WHITE_BOX_ANOMALIES,
  ...ZOOKEEPER_ANOMALIES,
  ...RULE_ANOMALIES,
  ...CLIENT_ANOMALIES,
  ...CONSISTENCY_ANOMALIES,
]

/**
 * The ids that a checker may report, so that the compiler finds an anomaly without a definition. The catalogue
 * computes the ids of isolation anomalies from cycles and variants, so the types of their evidence name them.
 */
export type AnomalyId =
  | (
      | typeof BLACK_BOX_ANOMALIES
      | typeof COMPACTION_ANOMALIES
      | typeof COLLECTION_ANOMALIES
      | typeof PIPELINE_AND_GROUP_ANOMALIES
      | typeof EXPIRY_ANOMALIES
      | typeof MEMBER_ANOMALIES
      | typeof PROBE_ANOMALIES
      | typeof LINEARIZABILITY_ANOMALIES
      | typeof WHITE_BOX_ANOMALIES
      | typeof ZOOKEEPER_ANOMALIES
      | typeof RULE_ANOMALIES
      | typeof CLIENT_ANOMALIES
    )[number]['id']
  | keyof IsolationEvidence

const byId = new Map(ANOMALIES.map(anomaly => [anomaly.id, anomaly]))

export function findAnomaly(id: string): Anomaly | undefined {
  return byId.get(id)
}

/**
 * The guarantee that reports name as broken. Undefined if the catalogue names none: the anomaly is legal everywhere
 * (`never`), or wrong without regard to Kafka's guarantees (empty list).
 */
export function promiseOf(anomaly: Anomaly): Guarantee | undefined {
  return anomaly.forbiddenBy === 'never' ? undefined : GUARANTEES.find(({ id }) => id === anomaly.forbiddenBy[0])
}

/**
 * Returns whether this configuration forbids the anomaly. `requires` replaces the guarantees of the catalogue for a
 * particular instance, such as a reused offset with a record that was acknowledged but never read. `guarantee` in the
 * result: the broken guarantee (`bad`), or a guarantee that this configuration lacks (`allowed`); null: the list of
 * guarantees is empty or `never`.
 */
export function statusOf(
  id: string,
  set: GuaranteeSet,
  requires?: readonly GuaranteeId[] | 'never',
): { readonly status: 'bad' | 'allowed'; readonly guarantee: GuaranteeId | null } {
  const anomaly = byId.get(id)
  invariant(anomaly !== undefined, `the catalogue in checkers/anomalies.ts must list the anomaly ${id}`)
  const forbidding = requires ?? anomaly.forbiddenBy
  if (forbidding === 'never' || set.allowedByFixes?.includes(id) === true) return { status: 'allowed', guarantee: null }
  const missing = forbidding.find(one => !set.owed.has(one))
  return missing === undefined
    ? { status: 'bad', guarantee: forbidding[0] ?? null }
    : { status: 'allowed', guarantee: missing }
}
