/** Prints why trials have no verdict. */
import type { UnknownTrial } from './campaign-outcome.ts'
import type { CampaignOutput } from './subjects/core/output.ts'
import { reasonLine } from '../../checkers/verdict.ts'
import { shapeOf } from '../base/text/text-shape.ts'
import { completeSeedOf, seedOf } from '../stored/seeds/portable-seed.ts'

/** Further trials with the same reason are only counted. */
const MAX_ALIKE = 10

/** The command of the trial is printed too, and has the options that a short seed needs. */
export const seedOfUnknown = ({ command, ...trial }: Pick<UnknownTrial, 'seed' | 'origin' | 'command'>): string =>
  command === undefined ? completeSeedOf(trial) : seedOf(trial)

export function unknownPrinter(output: CampaignOutput) {
  const printed = new Map<string, number>()
  return (trial: Omit<UnknownTrial, 'isFailing'>, heading = 'unknown:'): void => {
    const { token, workload, reason, reasonCode, command } = trial
    const kind = `${workload} ${shapeOf(reason)}`
    printed.set(kind, (printed.get(kind) ?? 0) + 1)
    const excess = output.verbose === true ? 0 : printed.get(kind)! - MAX_ALIKE
    if (excess === 1) output.line(`${heading} further trials of ${workload} with this reason are only counted`)
    if (excess > 0) return
    output.line(`${heading} seed ${seedOfUnknown(trial)} of ${workload}: ${reasonLine({ reason, reasonCode })}`)
    if (token !== undefined && output.verbose === true) output.line(`  token   ${token}`)
    if (command !== undefined) output.line(`  replay  ${command}`)
  }
}
