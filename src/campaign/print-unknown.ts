/** Prints why trials have no verdict. */
import { shapeOf } from '../base/text-shape.ts'
import type { UnknownTrial } from './campaign-outcome.ts'
import type { CampaignOutput } from './subjects/core/output.ts'
import { reasonLine } from '../../checkers/verdict.ts'
import { seedOf } from '../replay/portable-seed.ts'

/** Only `--verbose` repeats a reason for further trials of a workload. The summary counts them all. */
export function unknownPrinter(output: CampaignOutput) {
  const printed = new Set<string>()
  return (
    { seed, origin, token, workload, reason, reasonCode, command }: Omit<UnknownTrial, 'isFailing'>,
    heading = 'unknown:',
  ): void => {
    const key = `${workload} ${shapeOf(reason)}`
    if (printed.has(key) && output.verbose !== true) return
    printed.add(key)
    output.line(`${heading} seed ${seedOf({ seed, origin })} of ${workload}: ${reasonLine({ reason, reasonCode })}`)
    if (token !== undefined && output.verbose === true) output.line(`  token   ${token}`)
    if (command !== undefined) output.line(`  replay  ${command}`)
  }
}
