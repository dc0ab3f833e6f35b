/**
 * `trial init`: writes a config file, and a workflow for GitHub if wanted. The config file tests the service that the
 * project holds. Only a project without a Kafka client gets the example in `examples`, with a consumer to start from.
 * Existing files stay as they are.
 */
import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join, resolve } from 'node:path'
import type { Command } from 'commander'
import { trialCommand } from '../../artifacts/shell-command.ts'
import { PACKAGE } from '../../base/package-folder.ts'
import { prepareOut } from '../../artifacts/write-artifacts.ts'
import { writeWhole } from '../../artifacts/write-file.ts'
import { CONFIG_FILES } from '../../trial/input/load-config.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import { ExitCode } from '../../base/exit-code.ts'
import { feedsToWrite } from '../../service/init/draft-config.ts'
import { learnTraffic, mustBeStarted } from '../../service/init/learn-traffic.ts'
import { environmentOf } from '../../service/init/service-environment.ts'
import type { FoundService } from '../../service/init/survey.ts'
import { assumptionsOf, doubtsOf } from '../init/tell-assumptions.ts'
import { tellError, tellLog, tellTry } from '../init/tell-try.ts'
import { serviceConfig, servicesIn } from '../../service/init/write-service-config.ts'
import type { Output } from '../output.ts'

interface InitFlags extends CommonFlags {
  readonly workflow?: boolean
  readonly try: boolean
}

const WORKFLOW = join('.github', 'workflows', 'kafka-trial.yml')

export function defineInit(command: Command): void {
  command
    .option('--workflow', `also write ${WORKFLOW}, which runs trials on GitHub for each push`)
    .option('--no-try', 'do not run the service to find its topics and to see whether the config file fits')
    .addHelpText('after', '\nExisting files stay as they are. --config FILE writes the config file there.\n')
    .action((flags: InitFlags) => runAction(flags, output => init(flags, output)))
}

async function init({ config, workflow, try: isTried }: InitFlags, output: Output): Promise<ExitCode> {
  const file = config ?? CONFIG_FILES.find(name => existsSync(name)) ?? CONFIG_FILES[0]!
  const isInstalled = isInstalledFor(file)
  const mayRun = isTried && isInstalled
  const [found, ...others] = existsSync(file) ? [] : servicesIn('.')
  const service = found !== undefined && mayRun && mustBeStarted(found) ? await started(found, file, output) : found
  const isNew = write(file, service === undefined ? example('billing.config.ts') : configOf(service, file), output)
  if (service !== undefined) tellService(service, others, output)
  if (workflow === true) write(WORKFLOW, example('kafka-trial.yml'), output)
  if (!isInstalled)
    output.warn(
      `${file} imports the package kafka-trial, which this project does not have: install it with ` +
        '`npm install --save-dev`, by the URL of its repository or the path of its package file',
    )
  if (!isNew) return ExitCode.Valid
  const run = trialCommand('run', ...(config === undefined ? [] : ['--config', config]))
  if (service === undefined)
    output.line(`next: replace the client and the check in ${file} by yours, and test them with: ${run}`)
  else if (service.traffic.reads.length === 0) tellMissing(service, file, output)
  else if (mayRun && !(await tellTry(file, output)))
    output.line(`next: correct ${file}, and try it with: ${run} --faults none --seeds 1`)
  else output.line(`next: ${run}`)
  return ExitCode.Valid
}

const configOf = (service: FoundService, file: string): string => serviceConfig(service, '.', dirname(file))

/** The service with the topics and groups that its requests name. */
async function started(service: FoundService, file: string, output: Output): Promise<FoundService> {
  output.progress('starting it, to see which topics it asks for', true)
  try {
    // Paths in the config begin at its folder.
    prepareOut(dirname(file))
    const { traffic, log } = await learnTraffic(service, file, one => configOf(one, file))
    if (traffic.reads.length === 0) {
      output.line(`started ${service.entry.file}, and it subscribed to no topic`)
      tellLog(log, output)
    }
    return { ...service, traffic }
  } catch (error) {
    tellError(`could not start ${service.entry.file}`, error, output)
    return service
  }
}

function tellMissing(service: FoundService, file: string, output: Output): void {
  const hasEntry = service.entry.file !== ''
  output.line(
    `nothing can be tested yet: a trial fills the topics that a service reads. ` +
      `Name ${hasEntry ? 'them' : 'them and the program'} in ${file}:`,
  )
  if (!hasEntry) output.line("  entry: './YOUR_PROGRAM.js',")
  output.line(`  ${feedsToWrite(service)}`)
}

const example = (name: string): string => readFileSync(join(PACKAGE, 'examples', name), 'utf8')

/** Returns false if the file exists already. */
function write(file: string, text: string, output: Output): boolean {
  if (existsSync(file)) {
    output.line(`${file} exists and stays as it is`)
    return false
  }
  prepareOut(dirname(file))
  writeWhole(file, text)
  output.line(`wrote ${file}`)
  return true
}

function tellService(service: FoundService, others: readonly FoundService[], output: Output): void {
  output.line('it assumes:')
  for (const line of [...assumptionsOf(service, environmentOf(service)), ...doubtsOf(service, others)])
    output.line(line)
}

function isInstalledFor(file: string): boolean {
  try {
    createRequire(resolve(file)).resolve('kafka-trial')
    return true
  } catch {
    return false
  }
}
