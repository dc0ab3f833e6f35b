/**
 * `npm run test:e2e -- porcupine`: Porcupine must give the verdict of our linearizability checker for the histories of
 * register trials, and for the histories in a folder. It needs Go.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { Command } from 'commander'
import { askPorcupine } from '../../../bench/checkers/porcupine.ts'
import type { Verdict } from '../../../checkers/contract.ts'
import { checkLinearizability } from '../../../checkers/linearizability/check-linearizability.ts'
import { casRegister } from '../../../checkers/linearizability/models/cas-register.ts'
import { check, counts } from '../../../scripts/check-report.ts'
import { withHistoryFile } from '../../../src/history/history-file.ts'
import type { History } from '../../../src/history/operation.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { trialSeed } from '../../../src/plan/seed-random.ts'
import { runPlan } from '../../../src/trial/run-plan.ts'
import { registerLocalReads, registerLogReads } from '../../../workloads/register.ts'

const options = new Command('check-porcupine')
  .description('does Porcupine agree with our linearizability checker?')
  .option('--seeds <N>', 'register trials', '200')
  .option('--seed <SEED>', 'their base seed', '1')
  .option('--folder <DIR>', 'further histories of read, write and cas: files or run folders, as for `trial check`')
  .option('--independent', 'the values in these histories are [key, value] tuples')
  .parse()
  .opts<{ seeds: string; seed: string; folder?: string; independent?: true }>()

const KINDS = [
  [registerLogReads, 'safe'],
  [registerLocalReads, 'safe'],
  [registerLogReads, 'acks-1'],
  [registerLocalReads, 'any'],
] as const
/** Each verdict must have this share of the trials, or the agreement would say little about it. */
const LEAST_SHARE = 0.2
const LIMIT_SECONDS = 60

interface CheckedHistory {
  readonly name: string
  readonly history: History
  readonly ours: Verdict
}

const ofRegister = (history: History): History =>
  history.filter(({ process, f }) => process !== 'nemesis' && casRegister.functions.includes(f))

function checkGeneratedTrial(index: number): CheckedHistory {
  const [workload, profile] = KINDS[index % KINDS.length]!
  const seed = trialSeed(options.seed, index)
  const plan = generatePlan(seed, { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, profile }, workload)
  const { history, results } = runPlan(plan, workload)
  // The verdict of the trial also says whether the configuration allows the anomaly.
  const { counts: found } = results.find(({ checker }) => checker === 'cas-register')!
  const ours = found['nonlinearizable'] === undefined ? 'valid' : 'invalid'
  return { name: `${workload.name}, configuration ${profile}, seed ${seed}`, history: ofRegister(history), ours }
}

function checkFile(name: string, independent: boolean): CheckedHistory {
  const history = ofRegister(withHistoryFile(name, {}, reader => [...reader]))
  if (history.length === 0) throw new Error(`${name} has no read, write or cas`)
  return { name, history, ours: checkLinearizability(history, { model: casRegister, independent }).verdict }
}

function compare(all: readonly CheckedHistory[], independent: boolean, leastShare: number): string {
  if (all.length === 0) throw new Error('there is no history')
  const histories = all.map(({ history }) => history)
  const theirs = askPorcupine('cas', histories, independent, LIMIT_SECONDS).map(({ verdict }) => verdict)
  if (theirs.includes('unknown')) throw new Error(`Porcupine reached its limit for ${all[theirs.length - 1]!.name}`)
  const differences = all.flatMap(({ name, ours }, index) =>
    ours === theirs[index] && ours !== 'unknown' ? [] : `\n  ${name}: ${ours}, and for Porcupine ${theirs[index]}`,
  )
  if (differences.length > 0) throw new Error(`no agreement on${differences.join('')}`)
  const valid = all.filter(({ ours }) => ours === 'valid').length
  const uncertain = all.filter(({ history }) => history.some(({ type }) => type === 'info')).length
  const text = `both say ${valid} valid, ${all.length - valid} invalid; ${uncertain} have unknown outcomes`
  if (Math.min(valid, all.length - valid) < leastShare * all.length) throw new Error(`one verdict is too rare: ${text}`)
  return text
}

const { seeds, folder } = options
const independent = options.independent === true
if (Number(seeds) !== 0)
  await check(`${seeds} trials`, () => {
    const trials = Array.from({ length: Number(seeds) }, (_, index) => checkGeneratedTrial(index))
    return compare(trials, false, LEAST_SHARE)
  })
if (folder !== undefined)
  await check(folder, () => {
    const files = readdirSync(folder).map(name => checkFile(join(folder, name), independent))
    return compare(files, independent, 0)
  })
process.exitCode = counts.failed === 0 && counts.passed > 0 ? 0 : 1
