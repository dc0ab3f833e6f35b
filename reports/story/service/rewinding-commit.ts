/** Finds the commit that has moved a group's offset back, if that is what a finding or a risk is about. */
import type { Finding } from '../../../checkers/contract.ts'
import { builtInEvidence } from '../../../checkers/evidence/evidence.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import { confirmedCommits } from './client-calls.ts'
import type { ServiceRun } from './service-run.ts'

/** The indices of two events: the highest commit, and the one that has gone back from it. */
interface Rewind {
  readonly highest: number
  readonly back: number
}

export function rewindOf(finding: Finding, run: ServiceRun): Rewind | undefined {
  const { limit, amount = 0, topic, partition, offset } = builtInEvidence(finding)
  if (limit !== 'rewoundOffsets') return undefined
  // A negative offset is kafkajs's way to reset a position, and no rewind.
  const commits = confirmedCommits(run).filter(one => one.offset >= 0)
  // A risk names only the amount.
  const named = commits.filter(
    one => topic === undefined || (one.partition === partitionName(topic, Number(partition)) && one.offset === offset),
  )
  for (const back of named) {
    const highest = commits.find(
      one => one.groupId === back.groupId && one.partition === back.partition && one.offset === back.offset + amount,
    )
    if (highest !== undefined && highest.index < back.index) return { highest: highest.index, back: back.index }
  }
  return undefined
}
