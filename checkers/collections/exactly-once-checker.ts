/**
 * `exactly-once`: a pipeline that reads inputs and writes outputs. Judged by the number of committed outputs of each
 * input. The history must show the input of each output:
 *
 *   input          value [key, offset]         ok: this record is in the input log
 *   output         value [key, offset]         one attempt to write and commit the output of that input; fail:
 *                                              definitely aborted, info: unknown outcome
 *   read-outputs   ok: [[key, offset], ...]    the inputs of all committed outputs, in any order, repeated if an input
 *                                              has several. Only the last read, after everything has settled, is
 *                                              judged.
 *
 * `exactly-once` owes one output for each input that was acknowledged before the last read began, `at-least-once` one
 * or more, `at-most-once` one or none. An output is always wrong if all its attempts were aborted, or if there was no
 * attempt.
 */
import type { History, Json, Process } from '../../src/history/operation.ts'
import type { Checker, CheckContext, CheckResult, ExplanationStep } from '../contract.ts'
import { FindingCollector } from '../finding-collector.ts'
import { show } from '../show.ts'
import { ValueTable } from '../value-table.ts'
import { elementsOf, unknownFunction } from './recorded-values.ts'

export const DELIVERY_SEMANTICS = ['exactly-once', 'at-least-once', 'at-most-once'] as const
export type DeliverySemantics = (typeof DELIVERY_SEMANTICS)[number]

interface Input {
  readonly value: Json
  /** Place of the acknowledgement; -1: not acknowledged. */
  acknowledged: number
  /**
   * Places in the history: where each attempt begins that may have committed (`attempts`), and where each other attempt
   * ends, which certainly aborted (`aborted`).
   */
  readonly attempts: number[]
  readonly aborted: number[]
  outputs: number
}

/** Passed to `FindingCollector#add`: the finding is allowed here, so it is counted but fails nothing. */
const ONLY_COUNTED = 'never'
const FUNCTIONS: readonly string[] = ['input', 'output', 'read-outputs']
const OWED: Readonly<Record<DeliverySemantics, string>> = {
  'exactly-once': 'one committed output',
  'at-least-once': 'at least one committed output',
  'at-most-once': 'at most one committed output',
}

/** Whether an input may be processed twice, which depends on when the reader commits its position. */
const REPEATS: Readonly<Record<DeliverySemantics, string>> = {
  'exactly-once': 'The position of the reader is committed together with the output, so no input is processed twice.',
  'at-least-once': 'The position of the reader is committed after the output, so an input may be processed twice.',
  'at-most-once':
    'The position of the reader is committed before an input is processed, so no input is processed twice.',
}

/** `the input at offset 5 of in-0`. A recorded history may identify its inputs by any value. */
export function inputName(value: Json): string {
  const [key, offset] = Array.isArray(value) && value.length === 2 ? value : []
  return typeof key === 'string' && typeof offset === 'number'
    ? `the input at offset ${offset} of ${show(key)}`
    : `the input ${show(value)}`
}

export function exactlyOnceChecker(semantics: DeliverySemantics = 'exactly-once'): Checker {
  return {
    name: semantics,
    describes: `a consume-transform-produce pipeline: ${OWED[semantics]} for every input`,
    concerns: ({ f }) => FUNCTIONS.includes(f),
    check(history: History, context: CheckContext): CheckResult {
      const found = new FindingCollector(semantics, context.guarantees)
      const { inputs, read, readInvoked } = readPipeline(history)
      if (read === -1) return found.result('The outputs were never read.')
      const step = (at: number, text: string): ExplanationStep => ({
        text,
        operation: history[at]!.index,
        time: history[at]!.time,
      })
      for (const { value, acknowledged, attempts, aborted, outputs } of inputs) {
        const name = inputName(value)
        const attemptSteps = [
          ...attempts.slice(0, 4).map(at => step(at, `An attempt to write the output for ${name} begins.`)),
          ...aborted.slice(0, 4).map(at => step(at, `An attempt to write the output for ${name} is aborted.`)),
        ]
        const evidence = {
          input: value,
          outputs,
          attempts: attempts.map(at => history[at]!.index),
          aborted: aborted.map(at => history[at]!.index),
        }
        const begun = attempts.some(at => at < read)
        if (outputs > 0 && !begun) {
          found.add('unexpected-output', () => ({
            title:
              aborted.length > 0
                ? `There is an output for ${name}, although every attempt to write it was aborted.`
                : `There is an output for ${name}, but no attempt to write one.`,
            evidence,
            steps: [...attemptSteps, step(read, `The final read finds an output for ${name}.`)],
            contradiction: 'An output that was aborted, or never written, must not be read.',
          }))
        } else if (outputs > 1) {
          found.add(
            'duplicate-output',
            () => ({
              title: `There are ${outputs} committed outputs for ${name}.`,
              evidence,
              steps: [...attemptSteps, step(read, `The final read finds ${outputs} outputs for ${name}.`)],
              contradiction: REPEATS[semantics],
            }),
            semantics === 'at-least-once' ? ONLY_COUNTED : undefined,
          )
        } else if (outputs === 0 && acknowledged !== -1 && acknowledged < readInvoked) {
          found.add(
            'missing-output',
            () => ({
              title: `There is no committed output for ${name}.`,
              evidence,
              steps: [
                step(acknowledged, `The write of ${name} is acknowledged.`),
                ...attemptSteps,
                step(read, `The final read finds no output for ${name}.`),
              ],
              contradiction: 'The reader has processed this input; however, its output is missing.',
            }),
            // At-most-once may lose outputs. Without a drain the pipeline may not have read this input.
            semantics === 'at-most-once' || !context.drained ? ONLY_COUNTED : undefined,
          )
        }
      }
      return found.result(context.isRecorded === true ? whyNotFinal(history, read) : undefined)
    },
  }
}

/** What the pipeline did after the last read of its outputs cannot be judged. */
function whyNotFinal(history: History, read: number): string | undefined {
  const goesOn = history.some(({ f, type }, at) => at > read && type === 'invoke' && (f === 'input' || f === 'output'))
  return goesOn ? 'The outputs were not read at the end: the pipeline went on afterwards.' : undefined
}

function readPipeline(history: History): {
  readonly inputs: readonly Input[]
  readonly read: number
  readonly readInvoked: number
} {
  const table = new ValueTable()
  const inputs: Input[] = []
  const open = new Map<Process, number>()
  let [read, readInvoked] = [-1, -1]
  const inputOf = (value: Json): Input =>
    (inputs[table.numberOf(value)] ??= { value, acknowledged: -1, attempts: [], aborted: [], outputs: 0 })
  for (let at = 0; at < history.length; at++) {
    const operation = history[at]!
    const { process, type, f } = operation
    if (process === 'nemesis') continue
    if (!FUNCTIONS.includes(f)) throw unknownFunction(operation, 'exactly-once', FUNCTIONS)
    if (type === 'invoke') {
      open.set(process, at)
      continue
    }
    const invoked = open.get(process)!
    open.delete(process)
    if (f === 'read-outputs') {
      if (type === 'ok') [read, readInvoked] = [at, invoked]
      continue
    }
    const input = inputOf(history[invoked]!.value)
    if (f === 'input') {
      if (type === 'ok' && input.acknowledged === -1) input.acknowledged = at
    } else if (type === 'fail') input.aborted.push(at)
    else input.attempts.push(invoked)
  }
  for (const invoked of open.values())
    if (history[invoked]!.f === 'output') inputOf(history[invoked]!.value).attempts.push(invoked)
  if (read !== -1) for (const value of elementsOf(history[read]!)) inputOf(value).outputs++
  return { inputs, read, readInvoked }
}
