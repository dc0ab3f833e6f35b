/**
 * Chooses which claims to report, regardless of the order of the detectors. A claim is a cause that a detector
 * proposes, together with the events that prove it.
 */
import type { Cause } from '../../checkers/catalogue/mistakes.ts'
import { refines } from '../../checkers/catalogue/refinements.ts'
import type { StoryStep } from '../story/story.ts'
import type { FoundCause } from './detector.ts'
import { topicOf } from './stalls/unread-topics.ts'

/** @param isStall whether the service has stalled. Then each partition or topic may have its own cause. */
export function chooseClaims(claims: readonly FoundCause[], isStall: boolean): readonly FoundCause[] {
  if (!isStall) return bestOf(claims)
  const narrowest = claims.filter(one => claims.every(other => !covers(one, other) || covers(other, one)))
  const chosen = [...new Set(narrowest.flatMap(one => bestOf(claims.filter(other => covers(other, one)))))]
  // A record that stops a consumer also explains why the other partitions of that consumer are stuck.
  return chosen
    .filter(one => !chosen.some(other => refines(other.cause.code, one.cause.code)))
    .sort((a, b) => compare(subjectOf(a), subjectOf(b)))
}

const subjectOf = ({ cause: { evidence } }: FoundCause): string =>
  String(evidence['partition'] ?? evidence['topic'] ?? '')

/** A claim about a topic is also about its partitions, and one without a subject is about all of them. */
const covers = (one: FoundCause, other: FoundCause): boolean =>
  ['', subjectOf(other), topicOf(String(other.cause.evidence['partition'] ?? ''))].includes(subjectOf(one))

/**
 * Returns the earliest claim whose cause is more specific than all the other causes. If there is no such claim, the run
 * does not show which one is right, and nothing is returned.
 */
const bestOf = (rivals: readonly FoundCause[]): FoundCause[] =>
  rivals
    .filter(({ cause: { code } }) => rivals.every(({ cause }) => cause.code === code || refines(code, cause.code)))
    .sort(
      (a, b) =>
        decisiveAt(a) - decisiveAt(b) ||
        compare(JSON.stringify(a.cause.evidence), JSON.stringify(b.cause.evidence)) ||
        compare(a.cause.text, b.cause.text),
    )
    .slice(0, 1)

const compare = (a: string, b: string): number => Number(a > b) - Number(a < b)

const decisiveAt = ({ proof }: FoundCause): number => proof[0] ?? Number.MAX_SAFE_INTEGER

/** Adds the numbers of the story's steps that prove the cause. */
export function withStepNumbers({ cause, proof, steps = [] }: FoundCause, story: readonly StoryStep[]): Cause {
  const events = [...proof, ...steps.map(({ event }) => event)]
  const numbers = story.flatMap(({ told = [] }, at) => (told.some(index => events.includes(index)) ? at + 1 : []))
  return numbers.length === 0 ? cause : { ...cause, steps: numbers }
}
