/** Prints why trials have no verdict. */
import type { UnknownTrial } from './campaign-outcome.ts'
import type { CampaignOutput } from './subjects/core/output.ts'
import { reasonLine } from '../../checkers/verdict.ts'
import { seedOf } from '../stored/seeds/portable-seed.ts'

/** Further trials with the same reason are only counted. */
const MAX_ALIKE = 10

export function unknownPrinter(output: CampaignOutput) {
  const printed = new Map<string, number>()
  return (
    { seed, origin, token, workload, reason, reasonCode, command }: Omit<UnknownTrial, 'isFailing'>,
    heading = 'unknown:',
  ): void => {
    const kind = `${workload} ${reason}`
    printed.set(kind, (printed.get(kind) ?? 0) + 1)
    if (printed.get(kind)! > MAX_ALIKE && output.verbose !== true) return
    output.line(`${heading} seed ${seedOf({ seed, origin })} of ${workload}: ${reasonLine({ reason, reasonCode })}`)
    if (token !== undefined && output.verbose === true) output.line(`  token   ${token}`)
    if (command !== undefined) output.line(`  replay  ${command}`)
  }
}
