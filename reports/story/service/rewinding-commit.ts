/** Finds the commit that has moved a group's offset back, if that is what a finding or a risk is about. */
import type { Finding } from '../../../checkers/contract.ts'
import { builtInEvidence } from '../../../checkers/evidence/evidence.ts'
import { confirmedCommits } from './client-calls.ts'
import type { ServiceRun } from './service-run.ts'

/** The indices of two events: the highest commit, and the one that has gone back from it. */
interface RewindEvents {
  readonly highest: number
  readonly back: number
}

export function rewindOf(finding: Finding, run: ServiceRun): RewindEvents | undefined {
  const { rewind } = builtInEvidence(finding)
  if (rewind === undefined) return undefined
  const commits = confirmedCommits(run).filter(
    one => one.groupId === rewind.group && one.partition === rewind.partition,
  )
  const highest = commits.find(({ offset }) => offset === rewind.from)
  const back = highest && commits.find(({ offset, index }) => offset === rewind.to && index > highest.index)
  return highest && back && { highest: highest.index, back: back.index }
}
