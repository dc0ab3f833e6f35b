/** Defines what a shape in a chain suggests. It is only a suspicion until `chain-causes.ts` has tested it. */
import type { DetectorContext } from '../detector.ts'
import { type Cause, type CauseCode, causeOf } from '../../../checkers/catalogue/mistakes.ts'
import type { FindingQuestion } from '../../chain/chain.ts'
import { isRequest, isWrite, type UserRequest } from '../../chain/effects.ts'
import { operationOf, type SuiteRun } from '../../chain/suite-question.ts'
import { isDirect, isReadBy, type Trail } from '../../chain/trails.ts'
import { hasValues } from '../../chain/values.ts'
import type { Correction } from './predictions.ts'

export interface Suspicion {
  readonly cause: Cause
  /** The operations that the story must show. */
  readonly trails: readonly Trail[]
  /** The index of the event at which the mistake takes effect. */
  readonly decisive: number
  /** What the cause predicts: with these corrections, the history is valid. */
  readonly corrections: readonly Correction[]
  /** Whether the trace itself shows the named value twice. No correction of the history can explain a duplicate. */
  readonly showsDuplicate?: boolean
  /** Whether no process has read the repeated write. It then explains no result, although a check may see it. */
  readonly isAside?: boolean
  /** Whether the second write may be for another record with equal values. Only a built-in checker can tell. */
  readonly mayBeOfOther?: boolean
  /** The write that the trace itself shows to be repeated, lost or outdated. A user's check may find that harm. */
  readonly harmed?: UserRequest | undefined
}

export type Shape = (
  question: FindingQuestion,
  run: SuiteRun & Partial<Pick<DetectorContext, 'textOf'>>,
) => readonly Suspicion[]

export const directRequests = ({ links }: Trail): UserRequest[] =>
  links.flatMap(link => (isDirect(link) && isRequest(link.effect) ? link.effect : []))
export const directWrites = (trail: Trail): UserRequest[] => directRequests(trail).filter(isWrite)
/**
 * The writes on which the result depends. With an unknown outcome, an operation may or may not count, so a checker
 * accepts nearly any such prediction. The trace must therefore rule out locks, audit rows and a library's cleanup.
 */
export function decidingWrites(trail: Trail, { readers, value }: FindingQuestion): UserRequest[] {
  const { values } = trail.origin
  const { until } = operationOf(trail)
  const done = directWrites(trail).filter(({ outcome }) => outcome === 'done')
  // What follows the return of an operation that has stored something may be the work of a queue or of a timer.
  const isHandedOver = done.some(({ settled }) => settled < until)
  const writes = directWrites(trail).filter(({ index }) => index < until || !isHandedOver)
  const carrying = writes.filter(({ given }) => values.length > 0 && hasValues(given, value ?? values))
  const isCarriedToReader = carrying.some(write => isReadBy(readers, write))
  const asksServer = readers.some(({ links }) => links.some(({ effect }) => isRequest(effect) && !isWrite(effect)))
  // An element is stored as it is, whereas the new value of a counter is computed from the argument.
  return (value !== undefined || isCarriedToReader ? carrying : writes).filter(
    write =>
      isReadBy(readers, write) ||
      (done.every(other => other === write) && (!asksServer || value !== undefined || write.kind === 'send')),
  )
}
export const isOk = (trail: Trail): boolean => operationOf(trail).completed?.type === 'ok'
export const clientOf = (trail: Trail, { nameOf }: SuiteRun): string => nameOf(operationOf(trail).begin.event.host)

export function about(
  code: CauseCode,
  text: string,
  trail: Trail,
  { event, writes }: UserRequest,
  fix?: string,
): Cause {
  const evidence = { operation: operationOf(trail).invoked.index, place: writes[0] ?? null }
  return { ...causeOf(code, text, evidence, event.source), ...(fix !== undefined && { fix }) }
}

export const lineOf = ({ event }: UserRequest): string => (event.source === null ? '' : ` (${event.source})`)
