/**
 * Answers whether a failure of the simulation happens on real Kafka. `seen` needs a real run that shows it, and, if it
 * needs faults, a complete real run without them that does not. `not seen` needs a run that went as planned, and
 * refutes nothing: real servers may have missed a narrow window.
 */
import type { Finding } from '../../../checkers/contract.ts'
import type { Plan } from '../../plan/plan.ts'
import { withoutFaults } from '../same-failure.ts'
import { whyUnknown } from '../trial-result.ts'
import type { KafkaRun } from './run-on-kafka.ts'
import { findIn, type WantedFinding } from './same-finding.ts'

export const MAX_TRIES = 5

export type ConfirmVerdict = 'seen' | 'not seen' | 'unknown'

export interface Confirmation {
  readonly answer: ConfirmVerdict
  readonly reason: string
  /** Real runs with faults. */
  readonly tries: number
  /** The one that shows the failure, or else the last one. */
  readonly run?: KafkaRun
  /** Only if a run has shown it. */
  readonly finding?: Finding
}

export interface Question {
  readonly plan: Plan
  readonly wanted: WantedFinding
  readonly needsFaults: boolean
  /** The ids of the faults that fire in a run that shows the failure. */
  readonly faults: readonly number[]
  readonly tries: number
  readonly run: (plan: Plan, what: string) => Promise<KafkaRun>
  readonly tell: (line: string) => void
}

export async function askKafka(question: Question): Promise<Confirmation> {
  const { plan, wanted, tries, tell } = question
  const doubts: string[] = []
  let run: KafkaRun | undefined
  for (let nth = 1; nth <= tries; nth++) {
    const what = `try ${nth} of ${tries}`
    run = await question.run(plan, what)
    const finding = findIn(run.result, wanted)
    if (finding !== undefined) {
      tell(`${what}: ${finding.anomaly}`)
      return { ...(await checkSighting(question, run)), tries: nth, run, finding }
    }
    const doubt = doubtAbout(run) ?? missedFault(question, run)
    if (doubt !== undefined) doubts.push(doubt)
    tell(`${what}: ${doubt ?? 'not seen'}${othersIn(run)}`)
  }
  const conclusive = tries - doubts.length
  const last = { tries, ...(run && { run }) }
  if (conclusive === 0) return { answer: 'unknown', reason: doubts.at(-1)!, ...last }
  return { answer: 'not seen', reason: `${conclusive} of ${tries} runs went as planned, and none showed it`, ...last }
}

async function checkSighting(question: Question, seen: KafkaRun): Promise<Pick<Confirmation, 'answer' | 'reason'>> {
  const { plan, wanted, needsFaults, tell } = question
  if (!needsFaults) return { answer: 'seen', reason: 'it needs no fault' }
  const unneeded = 'real Kafka shows the same without any fault, which the simulation does not'
  if (seen.result.faults.length === 0 && seen.result.choicesFired.length === 0)
    return { answer: 'unknown', reason: unneeded }
  const control = await question.run(withoutFaults(plan), 'without faults')
  const finding = findIn(control.result, wanted)
  const doubt = doubtAbout(control)
  tell(`without faults: ${finding?.anomaly ?? doubt ?? 'not seen'}`)
  if (finding !== undefined) return { answer: 'unknown', reason: unneeded }
  if (doubt !== undefined) return { answer: 'unknown', reason: `the run without faults proves nothing: ${doubt}` }
  return { answer: 'seen', reason: 'the same plan without its faults does not show it' }
}

const doubtAbout = ({ doubt, result }: KafkaRun): string | undefined =>
  doubt ?? (result.drained ? whyUnknown(result)?.reason : 'the records could not be read to their end')

function missedFault({ plan, faults }: Question, { result }: KafkaRun): string | undefined {
  const missed = plan.faults.find(({ id }) => faults.includes(id) && !result.faults.some(fired => fired.id === id))
  if (missed === undefined) return undefined
  const why = result.skippedFaults.find(({ id }) => id === missed.id)?.why ?? 'the event that it waits for did not come'
  return `the fault ${missed.action.kind} was not injected: ${why}`
}

function othersIn({ result }: KafkaRun): string {
  const others = new Set(
    result.findings.map(({ anomaly, key }) => (key === undefined ? anomaly : `${anomaly} on ${key}`)),
  )
  return others.size === 0 ? '' : ` (it had ${[...others].join(', ')})`
}
