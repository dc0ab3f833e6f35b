/**
 * `npm run test:e2e -- outbox`: Debezium publishes the outbox of the example from a real PostgreSQL. The planted
 * mistake must be found, its run folder must replay without a server, and the right program must pass.
 */
import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Command } from 'commander'
import { check, counts } from '../../../scripts/check-report.ts'
import { campaign, expectValid, trial } from '../stores/projects.ts'

const EXAMPLES = fileURLToPath(new URL('../../../examples', import.meta.url))
/** What a user may have added by trying the example in its own folder. */
const NOT_COPIED = ['.venv', 'target', 'reports']

const { rounds } = new Command('check-outbox')
  .description('is the mistake in the outbox example found, and does the right program pass?')
  .option('--rounds <N>', 'rounds of the right program (default: one full pass)')
  .parse()
  .opts<{ rounds?: string }>()

const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-outbox-'))
const config = readFileSync(join(EXAMPLES, 'outbox.config.ts'), 'utf8')

function build(): string {
  const cwd = join(folder, 'outbox')
  cpSync(join(EXAMPLES, 'outbox'), cwd, { recursive: true, filter: path => !NOT_COPIED.includes(basename(path)) })
  writeFileSync(join(folder, 'trial.config.ts'), config)
  writeFileSync(join(folder, 'bare.config.ts'), config.replace("server: 'postgres'", "server: './missing'"))
  execFileSync('python3', ['-m', 'venv', '.venv'], { cwd })
  execFileSync('.venv/bin/pip', ['install', '--quiet', '-r', 'requirements.txt'], { cwd })
  execFileSync('mvn', ['--batch-mode', '--quiet', 'package'], { cwd })
  return 'built'
}

async function findsMistake(): Promise<string> {
  const outcome = await campaign(folder, ['debezium-two-transactions', '--seed', 'outbox', '--faults', 'kill'])
  const [failure] = outcome.failures
  if (failure?.anomaly !== 'never-handled') throw new Error(`the loss was not found: ${JSON.stringify(outcome)}`)
  const run = dirname(resolve(folder, failure.report!))
  const { code, stdout, stderr } = await trial(folder, ['replay', run, '--config', 'bare.config.ts', '--no-report'])
  if (code !== 1) throw new Error(`the replay without a server ended with ${code}\n${stdout}${stderr}`)
  return `${failure.title} Its run folder replays without a server.`
}

async function passes(): Promise<string> {
  const flags = ['--seed', 'outbox', '--conditions', 'none', ...(rounds ? ['--rounds', rounds] : [])]
  expectValid(await campaign(folder, ['debezium', ...flags]), 1)
  return 'valid'
}

if (await check('the example', build)) {
  await check('debezium-two-transactions', findsMistake)
  await check('debezium', passes)
}
if (counts.failed === 0) rmSync(folder, { recursive: true, force: true })
else console.log(`the example and its reports are in ${folder}`)
console.log(`${counts.passed} checks passed, ${counts.failed} failed`)
process.exitCode = counts.failed === 0 ? 0 : 1
