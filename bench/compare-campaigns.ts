/**
 * `npm run bench:campaign`: the processor time of a project's default campaign with two builds. The campaigns run in
 * alternating turns, because the speed of a shared machine varies by more than most changes gain.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join, resolve } from 'node:path'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { Command } from 'commander'
import { ExitCode } from '../src/base/exit-code.ts'
import { PACKAGE } from '../src/base/package-folder.ts'
import { REPORTING_TIME } from './detect/processor-time.ts'

/** The earlier build is expected to take longer. Longer turns let both campaigns span about the same time. */
const TURN_MS = { build: 1_000, against: 3_000 }

const command = new Command('bench:campaign')
  .description('compare the processor time of default campaigns with two builds')
  .argument('<PROJECT...>', 'folders with a trial.config.ts and installed packages')
  .requiredOption('--against <DIR>', 'the built checkout or package to compare with')
  .option('--build <DIR>', 'the built checkout or package to measure', PACKAGE)
  .option('--seed <SEED>', 'base seed', '1')
  .parse()
const flags = command.opts<{ against: string; build: string; seed: string }>()

const mainOf = (build: string): string => resolve(build, 'dist/src/cli/main.js')

/** In the copy, the config imports the measured build, and no failure of an earlier campaign is replayed. */
function copyProject(project: string, build: string, copy: string): void {
  const modules = resolve(project, 'node_modules')
  const reports = resolve(project, 'reports')
  cpSync(resolve(project), copy, { recursive: true, filter: path => path !== modules && path !== reports })
  mkdirSync(join(copy, 'node_modules'))
  for (const name of readdirSync(modules).filter(one => one !== 'kafka-trial' && !one.startsWith('.')))
    symlinkSync(join(modules, name), join(copy, 'node_modules', name))
  symlinkSync(resolve(build), join(copy, 'node_modules/kafka-trial'))
}

/** The campaign runs only during its turns. */
function startCampaign(project: string, role: keyof typeof TURN_MS, folder: string) {
  const cwd = join(folder, role)
  copyProject(project, flags[role], cwd)
  const run = ['run', '--seed', flags.seed, '--jobs', '1', '--progress', 'none']
  const child = spawn(process.execPath, [REPORTING_TIME, mainOf(flags[role]), ...run], {
    cwd,
    stdio: ['ignore', 'pipe', 'inherit', 'pipe'],
  })
  child.kill('SIGSTOP')
  const ended = Promise.all([text(child.stdout!), text(child.stdio[3] as Readable), once(child, 'close')])
  return {
    child,
    isRunning: () => child.exitCode === null && child.signalCode === null,
    async takeTurn() {
      child.kill('SIGCONT')
      await Promise.race([sleep(TURN_MS[role]), ended])
      child.kill('SIGSTOP')
    },
    async printResult(): Promise<number> {
      const [output, seconds] = await ended
      console.log(`${flags[role]}: ${Number(seconds).toFixed(0)} processor seconds, exit code ${child.exitCode}`)
      console.log(output.trimEnd().replace(/^/gm, '    '))
      // A campaign that has found a failure or has crashed did other work than one that passes.
      return child.exitCode === ExitCode.Valid ? Number(seconds) : NaN
    },
  }
}

async function compare(project: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-bench-'))
  const campaigns = [startCampaign(project, 'build', folder), startCampaign(project, 'against', folder)] as const
  // A stopped process does not react to Ctrl-C.
  const interrupt = (): void => campaigns.forEach(({ child }) => child.kill('SIGKILL'))
  process.on('SIGINT', interrupt)
  while (campaigns.some(campaign => campaign.isRunning()))
    for (const campaign of campaigns) if (campaign.isRunning()) await campaign.takeTurn()
  process.off('SIGINT', interrupt)
  rmSync(folder, { recursive: true, force: true })
  if (campaigns.some(({ child }) => child.signalCode !== null)) process.exit(ExitCode.Interrupted)
  const ratio = (await campaigns[0].printResult()) / (await campaigns[1].printResult())
  const result = Number.isNaN(ratio) ? 'no ratio, because a campaign did not pass' : `${ratio.toFixed(2)} of the time`
  console.log(`${basename(resolve(project))}: ${result}`)
  if (Number.isNaN(ratio)) process.exitCode = ExitCode.Invalid
}

const refuse = (problem: string, hint: string): never =>
  command.error(`error: ${problem}\nhint: ${hint}`, { exitCode: ExitCode.Usage })

for (const build of [flags.build, flags.against])
  if (!existsSync(mainOf(build))) refuse(`'${build}' has no build of Kafka Trial`, 'run `npm run build` there')
for (const project of command.args)
  if (!existsSync(join(project, 'node_modules'))) refuse(`'${project}' has no packages`, 'run `npm install` there')
for (const project of command.args) await compare(project)
