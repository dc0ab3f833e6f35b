/** Chooses among the claims of all detectors, whatever their order, and finds their steps in the story. */
import type { Cause } from '../../checkers/catalogue/mistakes.ts'
import { refines } from '../../checkers/catalogue/refinements.ts'
import type { StoryStep } from '../story/story.ts'
import type { FoundCause } from './scene.ts'

/**
 * The claims with the code that refines all others. If there is no such code, the run does not show which is right.
 * @param isStall each partition or topic has a claim of its own; any other finding has one, the earliest
 */
export function chooseClaims(claims: readonly FoundCause[], isStall: boolean): readonly FoundCause[] {
  const proven = claims.filter(({ steps }) => steps.length > 0)
  const codes = [...new Set(proven.map(({ cause }) => cause.code))]
  const best = codes.find(code => codes.every(other => other === code || refines(code, other)))
  const subjectOf = ({ cause: { evidence } }: FoundCause): string =>
    isStall ? String(evidence['partition'] ?? evidence['topic'] ?? '') : ''
  return proven
    .filter(({ cause }) => cause.code === best)
    .sort(
      (a, b) =>
        compare(subjectOf(a), subjectOf(b)) ||
        decisiveAt(a) - decisiveAt(b) ||
        compare(JSON.stringify(a.cause.evidence), JSON.stringify(b.cause.evidence)) ||
        compare(a.cause.text, b.cause.text),
    )
    .filter((claim, at, sorted) => at === 0 || subjectOf(claim) !== subjectOf(sorted[at - 1]!))
}

const compare = (a: string, b: string): number => Number(a > b) - Number(a < b)

const decisiveAt = ({ steps }: FoundCause): number =>
  steps.find(({ isDecisive }) => isDecisive)?.time ?? Number.MAX_SAFE_INTEGER

/** The story may tell the event of a claim in its own words. */
export function withStepNumbers({ cause, steps }: FoundCause, story: readonly StoryStep[]): Cause {
  const isProof = ({ event, text, time }: StoryStep): boolean =>
    steps.some(one => (one.event !== null && one.event === event) || (one.text === text && one.time === time))
  const numbers = story.flatMap((step, at) => (isProof(step) ? at + 1 : []))
  return numbers.length === 0 ? cause : { ...cause, steps: numbers }
}
