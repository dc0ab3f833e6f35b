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
import type { TrialReferences } from '../trial-references.ts'

/** Returns one file of each sink that input changes without faults, and that the trial has left otherwise. */
export async function differingFiles(references: TrialReferences, sinks: Sinks): Promise<readonly FileDigest[]> {
  const differing = (reference: RunObservation): readonly FileDigest[] =>
    [...groupBy(reference.fileDigests ?? [], ({ sink }) => sink)].flatMap(([sink, expected]) => {
      const actual = (references.trial.fileDigests ?? []).filter(one => one.sink === sink)
      if (sinks.of(sink).role !== 'result' || areEqual(expected, actual)) return []
      return expected.find(({ hasLines }) => !hasLines) ?? expected[0]!
    })
  // The cheapest run may have other steps or another order, so it can only confirm the files.
  return differing(await references.cheapest()).length === 0 ? [] : differing(await references.quick())
}

/** Several instances may each have the same file. */
function areEqual(expected: readonly FileDigest[], actual: readonly FileDigest[]): boolean {
  const isAmong = (files: readonly FileDigest[]) => (file: FileDigest) =>
    file.digest !== undefined && files.some(({ name, digest }) => name === file.name && digest === file.digest)
  return expected.every(isAmong(actual)) && actual.every(isAmong(expected))
}
