/**
 * Detects a consumer group that never commits offsets, and so reads its topics again at each start. That differs from
 * redelivering the records that were in flight. It is a separate anomaly, so that `allowed: ['handled-twice']` does not
 * hide it. A `Reading` is what one process reads of one partition until its position jumps, and the `AccountRecord`
 * holds the readings and commits of all processes.
 */
import { type AccountRecord, type Reading, readingsOf } from '../../record/account.ts'
import type { UserFinding } from '../../../../workloads/user/scripts/finished-trial.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { ServiceBaseline } from '../baseline/baseline.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { type StoreName, storesOf } from '../../definition/stores.ts'
import type { DefaultVerdict } from '../default-verdict.ts'
import { withAnomaly } from '../ids/id-findings.ts'
import { OFFSET_STORE_GRACE_US } from './reread-records.ts'
import type { TrafficRecord } from '../../record/traffic-record.ts'

/**
 * Returns one finding if a process has started a partition from its beginning, and has repeated its first record and at
 * least one more, although an earlier process had finished them.
 */
export function findNeverCommits(
  verdict: Pick<DefaultVerdict, 'findings' | 'acceptedRepeats'>,
  { account, firstRecords }: Pick<TrafficRecord, 'account' | 'firstRecords'>,
  { allowed, postgres, sqlite, ...stores }: Pick<ResolvedService, 'allowed' | 'postgres' | 'sqlite' | StoreName>,
  baseline: ServiceBaseline,
): readonly UserFinding[] {
  // Duplicates that the definition does not accept already fail the trial with the same cause.
  const findings = [...verdict.findings.filter(({ anomaly }) => allowed.includes(anomaly)), ...verdict.acceptedRepeats]
  // A fault can stop a correct service before its first commit, so the trial alone is no proof.
  if (findings.length === 0 || keepsOffsets(account) || baseline.hasCommits === true) return []
  // A service may keep its offsets in its database, and have been stopped before it stored the first one.
  const delayUs =
    postgres === undefined && sqlite === undefined && storesOf(stores).length === 0 ? 0 : OFFSET_STORE_GRACE_US
  for (const reading of account.readings.filter(({ isAtLogStart }) => isAtLogStart)) {
    const { partition } = reading
    const end = Math.max(
      0,
      ...readingsOf(account, partition).map(other => offsetReachedBefore(reading, other, delayUs)),
    )
    const repeated = new Map(
      findings.flatMap(finding => {
        const record = finding.anomaly === 'handled-twice' ? finding.records?.[0] : undefined
        const wasDoneBefore =
          record && partitionName(record.topic, record.partition) === partition && record.offset < end
        return wasDoneBefore ? [[record.offset, finding] as const] : []
      }),
    )
    const first = repeated.get(firstRecords.get(partition)!)
    if (first === undefined || repeated.size < 2) continue
    const because =
      `No process ever asked to commit an offset, and one began ${partition} anew: ${repeated.size} records that ` +
      'were long done were handled again. So each restart and each rebalance repeats all that the topic holds.'
    return [withAnomaly(first, 'never-commits', because)]
  }
  return []
}

const isFirstOfItsProcess = (reading: Reading, account: AccountRecord): boolean =>
  readingsOf(account, reading.partition).find(({ reader }) => reader === reading.reader) === reading

/** A process that has begun in the middle of a partition has remembered its position, even without a commit. */
const keepsOffsets = (account: AccountRecord): boolean =>
  account.asksToCommit ||
  account.readings.some(reading => !reading.isAtLogStart && isFirstOfItsProcess(reading, account))

/**
 * Returns the offset that `earlier` had reached `delayUs` before it stopped fetching, or before the new reading began.
 */
function offsetReachedBefore({ beganAt }: Reading, earlier: Reading, delayUs: number): number {
  const until = Math.min(beganAt, earlier.fetchedAt) - delayUs
  return earlier.positions.findLast(({ time }) => time <= until)?.offset ?? 0
}
