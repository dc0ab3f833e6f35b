/** Prints why trials have no verdict. */
import type { UnknownTrial } from './campaign-outcome.ts'
import type { CampaignOutput } from './subjects/core/output.ts'
import { reasonLine } from '../../checkers/verdict.ts'
import { shapeOf } from '../base/text/text-shape.ts'
import { seedOf } from '../stored/seeds/portable-seed.ts'

/** Further trials with the same reason are only counted. */
const MAX_ALIKE = 10

export function unknownPrinter(output: CampaignOutput) {
  const printed = new Map<string, number>()
  return (
    { seed, origin, token, workload, reason, reasonCode, command }: Omit<UnknownTrial, 'isFailing'>,
    heading = 'unknown:',
  ): void => {
    const kind = `${workload} ${shapeOf(reason)}`
    printed.set(kind, (printed.get(kind) ?? 0) + 1)
    const excess = output.verbose === true ? 0 : printed.get(kind)! - MAX_ALIKE
    if (excess === 1) output.line(`${heading} further trials of ${workload} with this reason are only counted`)
    if (excess > 0) return
    output.line(`${heading} seed ${seedOf({ seed, origin })} of ${workload}: ${reasonLine({ reason, reasonCode })}`)
    if (token !== undefined && output.verbose === true) output.line(`  token   ${token}`)
    if (command !== undefined) output.line(`  replay  ${command}`)
  }
}
