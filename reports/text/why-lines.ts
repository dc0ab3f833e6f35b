/** The output of `trial why`: a step of the story, and the steps that it follows from. */
import { formatTime } from '../../src/base/time.ts'
import { withLine } from '../callers.ts'
import { whyChain } from '../chain/why-chain.ts'
import { withLabels } from '../host-labels.ts'
import type { ReportModel } from '../report-model.ts'

/**
 * Explains the last step of the story that has this virtual time, or else the step that it concludes with.
 * @returns undefined if there is no such step, or if an earlier version wrote the report
 */
export function whyLines(model: ReportModel, time?: number): string[] | undefined {
  const { whatHappened: steps, whatBroke } = withLabels(model).verdict
  const causes = steps.flatMap(({ why }) => why ?? [])
  const hasMarks = steps.some(({ isOnChain }) => isOnChain)
  const index = steps.findLastIndex(step =>
    time !== undefined ? step.time === time : hasMarks ? step.isOnChain : step.time !== undefined,
  )
  if (index < 0 || causes.length < steps.length) return undefined
  const { numbers, ending } = whyChain(causes, index + 1)
  const width = Math.max(...steps.map(step => formatTime(step.time ?? 0).length))
  const lines = numbers.map(number => {
    const step = steps[number - 1]!
    const { follows } = causes[number - 1]!
    const when = step.time === undefined ? '' : formatTime(step.time)
    const because = follows.length === 0 ? '' : ` [follows from ${follows.join(', ')}]`
    return `${String(number).padStart(2)}  ${when.padStart(width)}  ${withLine(step)}${because}`
  })
  return [...(time === undefined ? [whatBroke] : []), ...lines, ending]
}
