/**
 * Tests the cause of a user's own check. A trial may show a repeated or a lost write that the check does not mind. If
 * a run with the same faults has that damage too and passes, then the damage does not explain the finding.
 */
import { type Cause, losesWork, repeatsWork } from '../../checkers/catalogue/mistakes.ts'
import { groupBy } from '../../src/base/group-by.ts'
import { attemptLog, type ObservedRun, type ServiceAttempt, soleInputOf } from '../story/service/attempt-log.ts'
import type { AskControl, ObservedControl } from './controls.ts'
import type { DetectorContext } from './detector.ts'

/** Whether a control run that keeps the faults, and only delays operations, passes with the damage. */
export const passesWith = (hasDamage: (run: ObservedControl) => boolean, control: AskControl | undefined): boolean =>
  (['after-first', 'after-faults'] as const).some(which => {
    const run = control?.({ kind: 'later-operations', which })
    return run?.isValid === true && run.observed !== undefined && hasDamage(run.observed)
  })

/** Leaves out the control runs of `passesWith`, so that no cause is withheld. */
export const withholdingNothing = (control: AskControl | undefined): AskControl | undefined =>
  control && (asked => (asked.kind === 'later-operations' ? undefined : control(asked)))

/** Whether a service also passes with the repeated or the missing write that this cause describes. */
export function isHarmless(cause: Cause, context: DetectorContext): boolean {
  const { difference, control } = context
  const id = String(cause.evidence['id'])
  const writesIn = (run: ObservedRun): ServiceAttempt[] =>
    attemptLog(run).attempts.filter(one => one.isWrite && one.effect === 'done')
  const isForInput = (write: ServiceAttempt): boolean => write.ids.includes(id) || soleInputOf(write)?.id === id
  if (losesWork(cause)) {
    if (difference?.kind !== 'missing' || difference.input.id !== id) return false
    const lacksWrite = (run: ObservedControl): boolean =>
      run.inputs.some(input => String(input.id) === id && input.record !== null) &&
      !writesIn(run).some(one => one.writeKind === difference.write.writeKind && isForInput(one))
    return passesWith(lacksWrite, control)
  }
  if (!repeatsWork(cause)) return false
  const repeatedIn = (run: ObservedRun): string[] =>
    [...groupBy(writesIn(run).filter(isForInput), one => `${one.signature} ${one.contents.join()}`).values()].flatMap(
      ([, second]) => second?.signature ?? [],
    )
  const repeated = repeatedIn(context)
  return repeated.length > 0 && passesWith(run => repeated.every(one => repeatedIn(run).includes(one)), control)
}
