/** Judges the campaigns of `npm run bench:gate`, and counts them. */
import { ExitCode } from '../../src/base/exit-code.ts'
import { sumOf } from '../detect/processor-time.ts'
import type { CampaignResult } from './campaign.ts'
import { isCorrect, type Program } from './program.ts'

export interface Measured {
  readonly program: Program
  readonly result: CampaignResult
}

/** An unknown verdict is right for neither side, and a failure only if it shows the program's mistake. */
export const isRight = ({ program: { expected }, result: { exitCode, anomalies } }: Measured): boolean =>
  expected === undefined
    ? exitCode === ExitCode.Valid
    : exitCode === ExitCode.Invalid && anomalies.some(anomaly => expected.includes(anomaly))

/** Has a line for each side. A program without a result is counted apart, so that a part is not taken for the whole. */
export function summaryOf(programs: readonly Program[], measured: readonly Measured[]): string[] {
  return [true, false].map(side => {
    const own = measured.filter(({ program }) => isCorrect(program) === side)
    const left = programs.filter(program => isCorrect(program) === side).length - own.length
    const seconds = sumOf(own.map(({ result }) => result.processorSeconds)).toFixed(0)
    const count = `${own.filter(isRight).length} of ${own.length} ${side ? 'correct programs pass' : 'faulty programs fail'}`
    return `${count}, in ${seconds} processor seconds${left === 0 ? '' : `; ${left} not run`}`
  })
}
