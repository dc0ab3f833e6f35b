/**
 * Compares the files in which no side effect of an input can be told apart, by their digests. Other bytes need not be
 * other data, so a difference fails no trial, but leaves it unknown.
 *
 * For example, a redelivery adds to a counter in `{disk}/shop.db` again. That file differs from the reference run,
 * whereas a module that Python compiles for the first record does not.
 */
import { groupBy } from '../../../base/group-by.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { FileDigest } from '../../record/file-digests.ts'
import type { RunObservation } from '../observation/observation.ts'
import { isFailedRun, type TrialReferences } from '../trial-references.ts'

export interface FileDifferences {
  /** The files that input changes without faults, and that the trial has left otherwise. */
  readonly differing: readonly FileDigest[]
  /** The sinks that only the trial has changed, such as a log of starts. They have nothing to be compared with. */
  readonly onlyAfterFaults: readonly string[]
}

export async function compareFiles(references: TrialReferences, sinks: Sinks): Promise<FileDifferences> {
  const filesOf = ({ fileDigests = [] }: RunObservation) =>
    groupBy(
      fileDigests.filter(({ sink }) => sinks.of(sink).role === 'result'),
      ({ sink }) => sink,
    )
  const actual = filesOf(references.trial)
  const differencesFrom = (reference: RunObservation): FileDifferences => {
    const expected = filesOf(reference)
    return {
      differing: [...expected].flatMap(([sink, files]) => (areEqual(files, actual.get(sink) ?? []) ? [] : files)),
      onlyAfterFaults: [...actual.keys()].filter(sink => !expected.has(sink)),
    }
  }
  const cheapest = await references.cheapest()
  const first = differencesFrom(cheapest)
  // A run in another order can only confirm the files, and the baseline, whose files hold all its steps, not even that.
  const isConfirmed = cheapest === references.shared ? filesOf(cheapest).size === 0 : first.differing.length === 0
  if (isConfirmed) return first
  const quick = await references.quick()
  return isFailedRun(quick) ? { ...first, differing: [...filesOf(cheapest).values()].flat() } : differencesFrom(quick)
}

/** Several instances may each have the same file. */
function areEqual(expected: readonly FileDigest[], actual: readonly FileDigest[]): boolean {
  const isAmong = (files: readonly FileDigest[]) => (file: FileDigest) =>
    file.digest !== undefined && files.some(({ name, digest }) => name === file.name && digest === file.digest)
  return expected.every(isAmong(actual)) && actual.every(isAmong(expected))
}
