/** Uses the exports and options that the released commit 701697b0 has added. Compiling it is half of the test. */
import fc from 'fast-check'
import { defineWorkload } from 'kafka-trial'
import type * as trial from 'kafka-trial'
import 'kafka-trial/register'
import type { CampaignTotals, TrialResult } from 'kafka-trial/vitest'

const generator = (id: number, { name, index }: trial.ClientIdentity) =>
  fc.constant({ f: 'generate', value: `${name}/${index}/${id}` })

export const workload = defineWorkload({
  name: 'own',
  generator,
  client: context => async () => context.name,
  recoveryMs: false,
  checkers: [{ name: 'unique-ids' }],
})

/** The rest is only compiled. */
export const definition: trial.ServiceOptions = {
  name: 'ids',
  entry: './ids.mjs',
  generator,
  finalOperations: [{ f: 'generate' }],
  operations: [1, 5],
  recoveryMs: 60_000,
  checkers: [{ name: 'unique-ids' }],
}
export const withVariants: Partial<trial.ServiceOptions> = { variants: true }
export const addressOf = ({ brokers, incarnation, name }: trial.ModuleContext) => [brokers[0], incarnation, name]
export const countsOf = ({ stats }: CampaignTotals | TrialResult): trial.OperationStats | undefined => stats
