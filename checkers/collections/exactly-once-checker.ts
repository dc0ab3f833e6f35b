/**
 * `exactly-once`: a pipeline that reads inputs and writes outputs. Checked by the number of committed outputs of each
 * input. The history must show the input of each output:
 *
 *   input          value [key, offset]         ok: this record is in the input log
 *   output         value [key, offset]         one attempt to write and commit the output of that input; fail:
 *                                              definitely aborted, info: unknown outcome
 *   read-outputs   ok: [[key, offset], ...]    the inputs of all committed outputs, in any order, repeated if an input
 *                                              has several. Only the last read, after everything has settled, is
 *                                              checked.
 *
 * `exactly-once` owes one output if the input or an attempt was acknowledged before the last read began,
 * `at-least-once` one or more, `at-most-once` one or none. An acknowledged attempt counts as committed, even if the
 * read lacks its output. An output is always wrong if every write of its input failed, if all its attempts were
 * aborted, or if there was no attempt. A history may leave out all attempts; each output then needs a recorded input.
 */
import type { History, Json } from '../../src/history/operation.ts'
import type { Checker, CheckContext, CheckResult, ExplanationStep } from '../contract.ts'
import { type FindingBody, FindingCollector } from '../finding-collector.ts'
import { show } from '../show.ts'
import { PIPELINE_FUNCTIONS, PipelineHistory } from './pipeline-history.ts'
import { coded } from '../verdict.ts'

export const DELIVERY_SEMANTICS = ['exactly-once', 'at-least-once', 'at-most-once'] as const
export type DeliverySemantics = (typeof DELIVERY_SEMANTICS)[number]

/** Passed to `FindingCollector#add`: the finding is allowed here, so it is counted but fails nothing. */
const ONLY_COUNTED = 'never'
const STEPS_SHOWN = 4
const OWED: Readonly<Record<DeliverySemantics, string>> = {
  'exactly-once': 'one committed output',
  'at-least-once': 'at least one committed output',
  'at-most-once': 'at most one committed output',
}

/** Whether an input may be processed twice, which depends on when the reader commits its position. */
const REPEATS: Readonly<Record<DeliverySemantics, string>> = {
  'exactly-once':
    'An input has one output, because the position of the reader is committed together with it; however, this input ' +
    'was processed again.',
  'at-least-once': 'The position of the reader is committed after the output, so an input may be processed twice.',
  'at-most-once':
    'An input has at most one output, because the position of the reader is committed first; however, this input ' +
    'was processed again.',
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
    concerns: ({ f }) => PIPELINE_FUNCTIONS.includes(f),
    check(history: History, context: CheckContext): CheckResult {
      const found = new FindingCollector(semantics, context.guarantees)
      const pipeline = new PipelineHistory(history)
      if (pipeline.read === -1) return found.result(coded('incomplete-history', 'The outputs were never read.'))
      for (let input = 0; input < pipeline.size; input++) {
        const commits = pipeline.commitsOf(input)
        if (commits > 0 && !pipeline.mayExist(input))
          found.add('unexpected-output', () => withoutInput(new InputStory(pipeline, input)))
        else if (pipeline.outputsOf(input) > 0 && !pipeline.mayBeWritten(input))
          found.add('unexpected-output', () => withoutAttempt(new InputStory(pipeline, input)))
        else {
          if (commits > 1)
            found.add(
              'duplicate-output',
              () => repeated(new InputStory(pipeline, input), commits, semantics),
              semantics === 'at-least-once' ? ONLY_COUNTED : undefined,
            )
          if (pipeline.outputsOf(input) === 0 && pipeline.isOwed(input))
            found.add(
              'missing-output',
              () => missing(new InputStory(pipeline, input)),
              // At-most-once may lose outputs. Without a drain the pipeline may not have read this input.
              semantics === 'at-most-once' || !context.drained ? ONLY_COUNTED : undefined,
            )
        }
      }
      return found.result(
        coded('incomplete-history', context.isRecorded === true ? whyNotFinal(history, pipeline.read) : undefined),
      )
    },
  }
}

/** The evidence and the steps of a finding about one input. It costs a pass over the history. */
class InputStory {
  readonly name: string
  readonly evidence: FindingBody<'missing-output'>['evidence']
  readonly acknowledgement: ExplanationStep[]
  readonly failures: ExplanationStep[]
  /** The attempts, and then the final read. */
  readonly steps: ExplanationStep[]

  constructor(pipeline: PipelineHistory, input: number) {
    const { history } = pipeline
    const { value, acknowledged, failed, attempts, aborted } = pipeline.placesOf(input)
    const name = inputName(value)
    const outputs = pipeline.outputsOf(input)
    const indexes = (places: readonly number[]): number[] => places.map(at => history[at]!.index)
    const steps = (places: readonly number[], text: string): ExplanationStep[] =>
      places.slice(0, STEPS_SHOWN).map(at => ({ text, operation: history[at]!.index, time: history[at]!.time }))
    const found = outputs === 0 ? 'no output' : outputs === 1 ? 'an output' : `${outputs} outputs`
    this.name = name
    this.evidence = { input: value, outputs, attempts: indexes(attempts), aborted: indexes(aborted) }
    this.acknowledgement = steps(acknowledged.slice(0, 1), `The write of ${name} is acknowledged.`)
    this.failures = steps(failed, `The write of ${name} fails.`)
    this.steps = [
      ...steps(attempts, `An attempt to write the output for ${name} begins.`),
      ...steps(aborted, `An attempt to write the output for ${name} is aborted.`),
      ...steps([pipeline.read], `The final read finds ${found} for ${name}.`),
    ]
  }
}

function withoutInput({ name, evidence, failures, steps }: InputStory): FindingBody<'unexpected-output'> {
  return {
    title:
      failures.length > 0
        ? `There is an output for ${name}, although every write of that input failed.`
        : `There is an output for ${name}, but no such input.`,
    evidence,
    steps: [...failures, ...steps],
    contradiction: 'An input that was never written must have no output.',
  }
}

function withoutAttempt({ name, evidence, steps }: InputStory): FindingBody<'unexpected-output'> {
  return {
    title:
      evidence.aborted.length > 0
        ? `There is an output for ${name}, although every attempt to write it was aborted.`
        : `There is an output for ${name}, but no attempt to write one.`,
    evidence,
    steps,
    contradiction: 'An output that was aborted, or never written, must not be read.',
  }
}

function repeated(
  { name, evidence, steps }: InputStory,
  commits: number,
  semantics: DeliverySemantics,
): FindingBody<'duplicate-output'> {
  const unread = commits > evidence.outputs ? `, of which the final read finds ${evidence.outputs}` : ''
  return {
    title: `There are ${commits} committed outputs for ${name}${unread}.`,
    evidence,
    steps,
    contradiction: REPEATS[semantics],
  }
}

function missing({ name, evidence, acknowledgement, steps }: InputStory): FindingBody<'missing-output'> {
  return {
    title: `There is no committed output for ${name}.`,
    evidence,
    steps: [...acknowledgement, ...steps],
    contradiction: 'The reader has processed this input; however, its output is missing.',
  }
}

/** What the pipeline did after the last read of its outputs cannot be checked. */
function whyNotFinal(history: History, read: number): string | undefined {
  const goesOn = history.some(({ f, type }, at) => at > read && type === 'invoke' && (f === 'input' || f === 'output'))
  return goesOn ? 'The outputs were not read at the end: the pipeline went on afterwards.' : undefined
}
