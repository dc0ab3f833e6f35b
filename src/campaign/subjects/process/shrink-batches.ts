/**
 * Shrinks the generated input of a failed experiment with real processes, by removing records and simplifying their
 * values. Each candidate needs new processes, so the number of runs and the time are tightly limited.
 */
import type { InputOperation, WorkloadInput } from '../../../config/input.ts'
import { type FailingInput, shrinkValues } from '../../../plan/shrink/shrink-values.ts'
import { removeGroups } from '../../../plan/shrink/shrink-with-input.ts'
import { FIRST_ID } from '../../../service/side-effects.ts'
import { BASELINE_BATCHES } from '../../../trial/process/input-batches.ts'
import type { InputBatch } from '../../../plan/sweep/candidate.ts'

const MAX_RUNS = 60
const MAX_MS = 120_000

/**
 * Removes records and then simplifies values, for as long as the failure remains.
 * @param budget the most runs that the user allows
 * @param fails runs a candidate, and keeps it if it fails
 */
export async function shrinkBatches(
  batches: readonly InputBatch[],
  input: WorkloadInput,
  budget: number,
  fails: (candidate: readonly InputBatch[]) => Promise<boolean>,
): Promise<void> {
  // A failure that needs no fault has only baseline batches. Then the first is shrunk, since every run feeds it.
  const mayShrink = (index: number): boolean =>
    index >= BASELINE_BATCHES || (index === 0 && batches.length === BASELINE_BATCHES)
  const deadline = Date.now() + MAX_MS
  let smallest = batches
  let runs = 0
  const failing: FailingInput = {
    get operations() {
      return smallest.flatMap(({ records }, index) => (mayShrink(index) ? records : []))
    },
    get isOver() {
      return runs >= Math.min(budget, MAX_RUNS) || Date.now() >= deadline
    },
    async tryOperations(operations) {
      const candidate = smallest.map((batch, index) => {
        if (!mayShrink(index)) return batch
        const records = operations.filter(one => batch.records.some(({ id }) => id === one.id)) as InputOperation[]
        return {
          ...batch,
          records,
          targets: batch.targets.filter(one => records.some(({ id }) => FIRST_ID + id === one)),
        }
      })
      // A batch must keep a record at which its fault can be aimed.
      if (candidate.some(({ targets }, index) => mayShrink(index) && targets.length === 0)) return false
      runs++
      if (!(await fails(candidate))) return false
      smallest = candidate
      return true
    },
  }
  await removeGroups(failing)
  await shrinkValues(failing, input)
}
