/** Prints why trials have no verdict. */
import type { UnknownTrial } from './campaign-outcome.ts'
import type { CampaignOutput } from './subjects/core/output.ts'
import { reasonLine } from '../../checkers/verdict.ts'
import { seedOf } from '../stored/seeds/portable-seed.ts'

export function unknownPrinter(output: CampaignOutput) {
  return (
    { seed, origin, token, workload, reason, reasonCode, command }: Omit<UnknownTrial, 'isFailing'>,
    heading = 'unknown:',
  ): void => {
    output.line(`${heading} seed ${seedOf({ seed, origin })} of ${workload}: ${reasonLine({ reason, reasonCode })}`)
    if (token !== undefined && output.verbose === true) output.line(`  token   ${token}`)
    if (command !== undefined) output.line(`  replay  ${command}`)
  }
}
