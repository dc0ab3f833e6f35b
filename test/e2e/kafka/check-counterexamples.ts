/**
 * `npm run test:e2e -- counterexamples`: each counterexample of `trial guarantees` names exactly the settings that it
 * needs. With any one of them at its default the anomaly must be gone, also with other latencies. All seeds must give
 * each row the same outcome.
 */
import { Command } from 'commander'
import { check, counts } from '../../../scripts/check-report.ts'
import { measureGuarantees, rowsToRun } from '../../../src/campaign/guarantees.ts'
import { harmOf } from '../../../checkers/catalogue/record-harms.ts'
import type { RowOutcome } from '../../../src/campaign/measure-row.ts'
import { storedPlans } from '../../../src/campaign/stored-plans.ts'
import { changedSettingsOf } from '../../../src/config/settings/plan-settings.ts'
import { withDefaults } from '../../../src/plan/shrink/shrink-settings.ts'
import { redrawn } from '../../../src/plan/shrink/slower-plans.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import type { ShrunkFailure } from '../../../src/trial/shrink-failure.ts'
import { findWorkload } from '../../../workloads/index.ts'

const options = new Command('check-counterexamples')
  .description('do the counterexamples of the table need the settings that they name, and no others?')
  .option('--seed <SEED...>', 'base seeds of the table; `stored` takes the stored plans', [
    'stored',
    '2',
    '3',
    '4',
    '5',
  ])
  .option('--row <ID...>', 'only these rows', [] as string[])
  .option('--reruns <N>', 'runs with other latencies for each setting', '20')
  .parse()
  .opts<{ seed: string[]; row: string[]; reruns: string }>()

const LATENCY = { kind: 'drawn', minUs: 200, maxUs: 2_500 } as const

async function checkNeeds({ plan, finding }: ShrunkFailure): Promise<string> {
  const { settings = [], hasShortTimeouts, isFragile } = plan.needs ?? {}
  if (plan.needs === undefined || hasShortTimeouts || isFragile) throw new Error('its needs are not established')
  const unnamed = changedSettingsOf(plan).find(({ name }) => !settings.includes(name))
  if (unnamed !== undefined) throw new Error(`it also has ${unnamed.name}=${unnamed.texts()[0]}`)
  for (const name of settings)
    for (let rerun = 0; rerun <= Number(options.reruns); rerun++) {
      const reset = withDefaults(plan, [name])
      const other = rerun === 0 ? reset : { ...redrawn(reset, rerun), latency: LATENCY }
      const { findings, drained } = await runTrial(other, findWorkload(plan.workload)!, { coverage: false })
      if (!drained || findings.some(({ anomaly }) => harmOf(anomaly) === harmOf(finding.anomaly)))
        throw new Error(`rerun ${rerun} is not free of ${finding.anomaly} without ${name}`)
    }
  return `needs ${settings.join(', ') || 'no setting'}`
}

const outcomeOf = ({ verdict, witness }: RowOutcome): string =>
  verdict === 'witnessed' ? String(harmOf(witness!.finding.anomaly)) : verdict

const first = new Map<string, string>()
for (const baseSeed of options.seed)
  await measureGuarantees({
    baseSeed,
    rows: rowsToRun(options.row, false),
    jobs: 1,
    timeMs: 0,
    withoutMechanism: false,
    plans: storedPlans('kraft'),
    isFresh: baseSeed !== 'stored',
    onRun: () => undefined,
    onRow: async outcome =>
      void (await check(`seed ${baseSeed}, ${outcome.row.id}`, async () => {
        const { row, verdict, witness } = outcome
        const own = outcomeOf(outcome)
        const expected = first.get(row.id) ?? outcomeOf(outcome)
        first.set(row.id, expected)
        if (own !== expected || (verdict !== 'holds' && verdict !== 'witnessed'))
          throw new Error(`its outcome is ${own}`)
        return witness === undefined ? own : `${own}; ${await checkNeeds(witness)}`
      })),
  })
console.log(`${counts.passed} checks passed, ${counts.failed} failed`)
process.exitCode = counts.failed === 0 ? 0 : 1
