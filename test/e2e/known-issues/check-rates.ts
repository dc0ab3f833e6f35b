/**
 * `npm run test:e2e -- known-issues`: fails if a known issue occurs much more often in default trials than
 * test/known-issue-rates.json records.
 *
 * A rate must have doubled beyond chance, so a small rise goes unnoticed, and an issue that was never recorded must
 * occur ten times. If plans only reach an issue more often, record the new rates with `--update`.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Command, Option } from 'commander'
import { ExitCode } from '../../../src/base/exit-code.ts'
import { PACKAGE } from '../../../src/base/package-folder.ts'
import { isEnd, readRecord, type TrialRecord } from '../../../src/campaign/trial-record.ts'
import type { MetadataMode } from '../../../src/config/cluster.ts'
import { countIssues, type IssueCounts, multipliedIssues } from './rates.ts'

const RATES = join(PACKAGE, 'test/known-issue-rates.json')

const { metadata, seed, seeds, jobs, update } = new Command('known-issues')
  .addOption(new Option('--metadata <MODE>').choices(['kraft', 'zookeeper']).default('kraft'))
  .option('--seed <BASE>', 'base seed of the campaign', 'rates')
  .option('--seeds <N>', 'number of trials', '2000')
  .option('--jobs <N>', 'worker threads')
  .option('--update', 'record the counts of this campaign')
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : ExitCode.Usage))
  .parse()
  .opts<{ metadata: MetadataMode; seed: string; seeds: string; jobs?: string; update?: true }>()

function runCampaign(): TrialRecord[] {
  const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-rates-'))
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }))
  const file = join(folder, 'trials.jsonl')
  // The learning search varies a plan many times, so its trials would not be independent.
  const flags = ['--search', 'random', '--metadata', metadata, '--seed', seed, '--seeds', seeds, '--no-shrink']
  const output = ['--progress', 'none', '--add-reporter', `jsonl=${file}`]
  const command = [join(PACKAGE, 'dist/src/cli/main.js'), 'run', ...flags, ...output, ...(jobs ? ['--jobs', jobs] : [])]
  const { status } = spawnSync(process.execPath, command, { stdio: 'inherit' })
  if (status !== 0) process.exit(status ?? ExitCode.Terminated)
  const lines = readFileSync(file, 'utf8').trim().split('\n')
  const values = lines.map((line): unknown => JSON.parse(line))
  return values.filter(value => !isEnd(value)).map(value => readRecord(value, file).trial)
}

const rates = JSON.parse(readFileSync(RATES, 'utf8')) as Record<MetadataMode, IssueCounts>
const trials = runCampaign()
const measured = countIssues(trials.map(({ known }) => known.map(({ fix }) => fix)))
if (update) {
  writeFileSync(RATES, `${JSON.stringify({ ...rates, [metadata]: measured }, null, 2)}\n`)
  console.log(`Recorded the known issues of ${measured.trials} trials in ${RATES}.`)
} else {
  const multiplied = multipliedIssues(rates[metadata], measured)
  for (const id of multiplied) {
    const rate = (counts: IssueCounts): string => `${counts.issues[id] ?? 0} of ${counts.trials} trials`
    console.error(`FAILED: ${id} occurs in ${rate(measured)}, but the recorded rate is ${rate(rates[metadata])}.`)
    const examples = trials.filter(({ known }) => known.some(({ fix }) => fix === id)).slice(0, 3)
    for (const { command } of examples) console.error(`  ${command}`)
  }
  if (multiplied.length === 0) console.log(`No known issue has multiplied in ${measured.trials} trials.`)
  else {
    console.error('hint: look for a new bug in these trials. If plans only reach the issue more often, use --update.')
    process.exitCode = ExitCode.Invalid
  }
}
