/**
 * Detects a consumer group that never commits offsets, and so reads its topics again at each start. That differs from
 * redelivering the records that were in flight. It is a separate anomaly, so that `allowed: ['handled-twice']` does not
 * hide it.
 */
import type { UserFinding } from '../../../../workloads/user/scripts/finished-trial.ts'
import { partitionName } from '../../../base/partition-name.ts'
import type { ServiceBaseline } from '../../baseline/baseline.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { type StoreName, storesOf } from '../../definition/stores.ts'
import type { ServiceTraffic } from '../../traffic/service-traffic.ts'
import { renamed } from '../ids/id-findings.ts'

/** @param findings those that the definition accepts; other duplicates already fail the trial with the same cause */
export function findNeverCommits(
  findings: readonly UserFinding[],
  { rereads: { keepsOffsets, rewinds }, shapes }: Pick<ServiceTraffic, 'rereads' | 'shapes'>,
  { postgres, sqlite, ...stores }: Pick<ResolvedService, 'postgres' | 'sqlite' | StoreName>,
  baseline: ServiceBaseline,
): readonly UserFinding[] {
  // A fault can stop a correct service before its first commit, so the trial alone is no proof.
  if (keepsOffsets || baseline.hasCommits === true) return []
  for (const [partition, { passed, passedLongAgo }] of rewinds) {
    // A service may keep its offsets in its database, and have been stopped before it stored the first one.
    const end = postgres === undefined && sqlite === undefined && storesOf(stores).length === 0 ? passed : passedLongAgo
    const repeated = new Map(
      findings.flatMap(finding => {
        const record = finding.anomaly === 'handled-twice' ? finding.records?.[0] : undefined
        const isOwn = record && partitionName(record.topic, record.partition) === partition && record.offset < end
        return isOwn ? [[record.offset, finding] as const] : []
      }),
    )
    const first = repeated.get(shapes.nextRecord(partition, 0))
    if (first === undefined || repeated.size < 2) continue
    const because =
      `No process ever asked to commit an offset, and one began ${partition} anew: ${repeated.size} records that were ` +
      'long done were handled again. So each restart and each rebalance repeats all that the topic holds.'
    return [renamed(first, 'never-commits', because)]
  }
  return []
}
