/** Derives the cause of a property suite's failure from the shape of its chain, and tests it before it is reported. */
import { type Cause, causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { duration } from '../../../src/base/text/words.ts'
import type { FindingQuestion } from '../../chain/chain.ts'
import { effectsOf, isRequest } from '../../chain/effects.ts'
import { pendingRequests } from '../../chain/pending.ts'
import { lateStartOf } from '../../chain/positions.ts'
import { isAddedByTrial, isAt, operationOf, suiteQuestion } from '../../chain/suite-question.ts'
import { isDirect, type Trail } from '../../chain/trails.ts'
import { attemptText } from '../../story/service/attempts.ts'
import type { AskControl, ObservedControl } from '../controls.ts'
import { passesWith } from '../harmless-damage.ts'
import { isHarmSeen } from '../seen-harm.ts'
import { type RecheckedRun, isGoneAfter } from './predictions.ts'
import { readTooEarly, sameRead, staleCopy } from './read-shapes.ts'
import { acknowledgedButLost, returnedEarly } from './return-shapes.ts'
import { type DetectorContext, faultsDuring, type FoundCause } from '../detector.ts'
import {
  beganAfterRecord,
  beginsAtEnd,
  committedUndone,
  deliveredTwice,
  failedButApplied,
  finishedUndone,
  halfDone,
  storedTwice,
} from './shapes.ts'
import type { Shape, Suspicion } from './suspicion.ts'

type Run = RecheckedRun & Partial<Pick<DetectorContext, 'textOf'>> & { readonly control?: AskControl | undefined }

/** Those that need the least inference come first. */
const SHAPES: readonly Shape[] = [
  acknowledgedButLost,
  storedTwice,
  failedButApplied,
  beganAfterRecord,
  committedUndone,
  finishedUndone,
  returnedEarly,
  sameRead,
  deliveredTwice,
  staleCopy,
  readTooEarly,
]

/** A shrunk plan seldom has more operations. In a longer one, a shape may have nothing to do with the finding. */
const FEW_OPERATIONS = 6

export function chainCauses(question: FindingQuestion, run: Run): FoundCause[] {
  const found = question.isStall ? causeOfStall(question, run) : testedSuspicion(question, run)
  if (found === undefined) return []
  return [{ cause: found.cause, proof: [found.decisive], trails: found.trails }]
}

/**
 * Returns the chosen causes that the run shows, if together they explain the finding, and otherwise none.
 * @param excused the indices of earlier operations whose results do not count
 */
export function causesAmong(isChosen: (cause: Cause) => boolean, run: Run, excused: readonly number[]): Cause[] {
  const question = run.finding.historyChecker?.isBuiltIn === true ? suiteQuestion(run) : undefined
  if (question === undefined || question.isStall) return []
  const earlier = question.trails
    .filter(trail => excused.some(index => isAt(operationOf(trail), index)))
    .map(trail => ({ kind: 'unknown-outcome', trail }) as const)
  const shown = SHAPES.flatMap(shape => shape(question, run)).filter(one => !one.isAside && isChosen(one.cause))
  const isExplained =
    shown.length > 0 &&
    isGoneAfter(earlier, question, run) === false &&
    isGoneAfter([...earlier, ...shown.flatMap(({ corrections }) => corrections)], question, run) === true
  return isExplained ? shown.map(({ cause }) => cause) : []
}

function testedSuspicion(question: FindingQuestion, run: Run): Suspicion | undefined {
  const found = confirmedSuspicion(question, run) ?? onlyHarm(question, run)
  if (run.finding.historyChecker?.isBuiltIn === true) return found
  if (found?.mayBeOfOther === true) return undefined
  const harmed = found?.harmed
  if (harmed === undefined) return found
  const hasHarm = (observed: ObservedControl): boolean => {
    const other = { ...run, ...observed }
    const { trails = [] } = suiteQuestion(other) ?? {}
    return [...SHAPES, halfDone]
      .flatMap(shape => shape({ trails, named: [], readers: [], writers: trails, isStall: false }, other))
      .filter(({ mayBeOfOther }) => mayBeOfOther !== true)
      .some(one => one.cause.code === found!.cause.code && one.harmed?.writes[0] === harmed.writes[0])
  }
  return passesWith(hasHarm, run.control) ? undefined : found
}

function confirmedSuspicion(question: FindingQuestion, run: Run): Suspicion | undefined {
  const holdsWith = (suspicions: readonly Suspicion[]): boolean | undefined =>
    isGoneAfter(
      suspicions.flatMap(({ corrections }) => corrections),
      question,
      run,
    )
  const isDuplicate = question.value !== undefined && run.finding.anomaly.startsWith('duplicate-')
  // A test proves nothing unless it fails without the corrections.
  if (!isDuplicate && holdsWith([]) !== false) return undefined
  for (const shape of SHAPES) {
    const all = shape(question, run).filter(({ isAside }) => isAside !== true)
    if (isDuplicate) {
      const shown = all.find(({ showsDuplicate }) => showsDuplicate)
      if (shown !== undefined) return shown
    } else if (all.length > 0 && holdsWith(all) === true) {
      // The mistake may have happened several times, and not every time with an effect on the result. A binary search
      // finds the occurrence with whose correction the history becomes valid.
      let tooFew = 0
      let enough = all.length
      while (enough - tooFew > 1) {
        const middle = (tooFew + enough) >> 1
        if (holdsWith(all.slice(0, middle)) === true) enough = middle
        else tooFew = middle
      }
      return all[tooFew]
    }
  }
  return undefined
}

/**
 * A user's own rule may be about stored data, which no correction of the history changes. Its cause is the only kind of
 * harm that it can have seen in a few operations, if they pass once they run one at a time and without faults.
 */
function onlyHarm(question: FindingQuestion, run: Run): Suspicion | undefined {
  const { trails } = question
  const { finding, plan, control } = run
  const isPlanned = (trail: Trail): boolean => !isAddedByTrial(trail, trails, plan)
  const planned = plan.operations.filter(({ f }) => f === 'request')
  if (finding.historyChecker?.isBuiltIn === true || planned.length > FEW_OPERATIONS) return undefined
  const harms = [...SHAPES, halfDone]
    .flatMap(shape => shape(question, run))
    .filter(one => isHarmSeen(one, question, finding))
  const [harm] = harms.filter(one => one.mayBeOfOther !== true && one.trails.some(isPlanned))
  if (harm === undefined || harms.some(({ cause }) => cause.code !== harm.cause.code)) return undefined
  return control?.({ kind: 'spread-input' })?.isValid === true ? harm : undefined
}

/** The checker has seen that the same operations end without faults. The trace shows what this one is waiting for. */
function causeOfStall(
  { readers }: FindingQuestion,
  run: Run,
): Pick<Suspicion, 'cause' | 'trails' | 'decisive'> | undefined {
  const stuck = readers.at(-1)
  if (stuck === undefined || operationOf(stuck).end !== undefined) return undefined
  const { begin } = operationOf(stuck)
  const { name } = stuck.origin
  const found = (cause: Cause, decisive: number) => ({ cause, trails: [], decisive })
  const start = lateStartOf(stuck, stuck, run)
  if (start?.isAtEnd === true) return found(beginsAtEnd(start, stuck, run), start.index)

  const own = stuck.links.flatMap(link => (isDirect(link) && isRequest(link.effect) ? link.effect : []))
  const pending = pendingRequests(begin, run)
  const last = own.at(-1)
  if (last?.attempt !== undefined && last.kind !== 'send' && pending.includes(last)) {
    // A statement that no fault has hit may be waiting for a lock. A timeout would hide why that is held.
    const isHit = last.attempt.isInjected || faultsDuring(last.event.time, last.event.time, run.timeline).length > 0
    const others = effectsOf(run)
      .filter(isRequest)
      .filter(one => one.attempt?.query?.end?.data.isOpen === true)
    if (!isHit || others.some(({ attempt }) => attempt!.outcome === 'never commits it')) return undefined
    const waited = duration(run.timeline.end - last.event.time)
    const text = `The ${attemptText(last.attempt)} of ${name} has had no response for ${waited}.`
    return found(
      causeOf('never-returns', text, { operation: last.kind, text: last.attempt.detail }, last.event.source),
      last.index,
    )
  }
  return undefined
}
