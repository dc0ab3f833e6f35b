/**
 * Detects a consumer that commits the offset of the record that it has processed, instead of the next offset. Its
 * duplicates are a separate anomaly, so that `allowed: ['handled-twice']` does not hide them.
 */
import type { UserFinding } from '../../../../workloads/user/scripts/finished-trial.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import { withAnomaly } from '../ids/id-findings.ts'
import { groupAt, type GroupOneShort } from '../../../../checkers/groups/own-offset-commits.ts'

/** Returns the first duplicate that such a commit explains, under the anomaly `commit-off-by-one`. */
export function findOffByOne(
  findings: readonly UserFinding[],
  groups: readonly GroupOneShort[],
): readonly UserFinding[] {
  for (const duplicate of findings) {
    const record = duplicate.anomaly === 'handled-twice' ? duplicate.records?.[0] : undefined
    if (record === undefined) continue
    const partition = partitionName(record.topic, record.partition)
    const { group, isHabit } = groupAt(groups, partition, record.offset) ?? {}
    if (!isHabit) continue
    const because =
      `Group ${group} committed ${record.offset} for the record at offset ${record.offset} of ${partition}, and ` +
      'never the offset after its last record. So each restart and each rebalance repeats a record of each partition.'
    return [withAnomaly(duplicate, 'commit-off-by-one', because)]
  }
  return []
}
