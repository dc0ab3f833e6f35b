/**
 * `npm run generate:guarantee-plans -- [--metadata MODE] [--seed SEED] [ROW...]`: searches for the plans of
 * `trial guarantees` again, and stores them. A row for which the search fails keeps its plan.
 */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { Argument, Command, Option } from 'commander'
import { GUARANTEE_PLANS } from '../src/campaign/generated/guarantee-plans.ts'
import type { GuaranteeRow } from '../src/campaign/guarantee-row.ts'
import { ROWS_BY_MODE, rowsToRun } from '../src/campaign/guarantees.ts'
import { RowMeasurement } from '../src/campaign/measure-row.ts'
import { storedPlans, withMechanism } from '../src/campaign/stored-plans.ts'
import type { MetadataMode } from '../src/config/cluster.ts'
import { encodeToken } from '../src/stored/tokens/token.ts'
import { writeWhole } from '../src/base/files/write-file.ts'

const FILE = fileURLToPath(new URL('../src/campaign/generated/guarantee-plans.ts', import.meta.url))
const MODES = Object.keys(ROWS_BY_MODE) as MetadataMode[]
const NO_RESULT = { eventBits: 0, historyBits: 0, buildBits: 0, witnessBits: 0 }

const command = new Command('npm run generate:guarantee-plans --')
  .addArgument(new Argument('[rows...]', 'default: all').choices(ROWS_BY_MODE.zookeeper.map(({ id }) => id)))
  .addOption(new Option('--metadata <MODE>', 'default: both').choices(MODES))
  .option('--seed <SEED>', 'base seed of the search', '1')
  .parse()
const { metadata, seed } = command.opts<{ metadata?: MetadataMode; seed: string }>()

async function renew(row: GuaranteeRow, mode: MetadataMode): Promise<void> {
  const plans = storedPlans(mode)
  plans.delete(row.id)
  const lane = { pool: undefined, baseSeed: seed, signal: undefined, onRun: () => undefined }
  const measurement = new RowMeasurement(row, lane, { plans, isFresh: false, withoutMechanism: false })
  const { verdict, witness, control } = await measurement.measure()
  if (verdict !== 'holds' && verdict !== 'witnessed') {
    console.log(`${mode} ${row.id}: FAILED, the row is ${verdict}`)
    process.exitCode = 1
    return
  }
  const { plan, finding } = control ?? witness!
  GUARANTEE_PLANS[mode][row.id] = encodeToken({ plan: control ? withMechanism(plan, row) : plan, ...NO_RESULT })
  writeWhole(FILE, `${readFileSync(FILE, 'utf8').split(' = ')[0]} = ${JSON.stringify(GUARANTEE_PLANS, null, 2)}\n`)
  console.log(`${mode} ${row.id}: ${finding.anomaly}${control ? ' without its mechanism' : ''}`)
}

for (const mode of metadata === undefined ? MODES : [metadata]) {
  const rows = rowsToRun(command.args, false, mode).filter(({ lacks }) => lacks === undefined)
  // Safe rows come last, because they face the plans of the others.
  for (const row of rows.filter(({ without }) => without === undefined)) await renew(row, mode)
  for (const row of rows.filter(({ without }) => without !== undefined)) await renew(row, mode)
}
