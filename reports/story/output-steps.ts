/**
 * Builds story steps for a pipeline's attempts to write an output. The checker reports only when each attempt began.
 * The history also has its client and its end, which matters because the first attempt may finish last.
 */
import { inputName } from '../../checkers/collections/exactly-once-checker.ts'
import type { Operation } from '../../src/history/operation.ts'
import type { StoryStep } from './story.ts'

/** @param isDuplicate whether the finding is a duplicate, in which case the second output is the decisive step */
export function withOutputs(
  steps: readonly StoryStep[],
  history: readonly Operation[],
  isDuplicate: boolean,
): StoryStep[] {
  const attempts = new Map(steps.map(step => [step, attemptSteps(history[step.operation ?? -1], history)]))
  const told = [...attempts.values()].flat().sort((a, b) => a.time! - b.time!)
  // With fewer than two confirmed outputs, it is not known when the attempt with an unknown outcome has committed.
  const second = told.filter(({ code }) => code === 'output-written')[1] ?? told.at(-1)
  return [...attempts]
    .flatMap(([step, own]) => (own.length === 0 ? [step] : own))
    .map(step => (isDuplicate && step === second ? { ...step, isDecisive: true } : step))
}

function attemptSteps(begun: Operation | undefined, history: readonly Operation[]): StoryStep[] {
  if (begun?.f !== 'output' || begun.type !== 'invoke' || begun.node === undefined) return []
  const { node: host, value } = begun
  const end = history.find(({ index, process }) => index > begun.index && process === begun.process)
  // The checker has its own step for an attempt that was aborted.
  if (end?.type === 'fail') return []
  const input = inputName(value)
  const stepOf = (code: 'output-begun' | 'output-written', text: string, { time, index }: Operation): StoryStep => {
    return { code, text, host, time, event: null, operation: index, source: null, isAdded: true }
  }
  return [
    stepOf('output-begun', `${host} begins to write the output for ${input}.`, begun),
    ...(end?.type === 'ok' ? [stepOf('output-written', `${host} has written the output for ${input}.`, end)] : []),
  ]
}
