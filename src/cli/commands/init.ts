/**
 * `trial init`: writes a config file, and a workflow for GitHub if wanted. The config file tests the service that the
 * project holds. Only a project without a Kafka client gets the example in `examples`, with a consumer to start from.
 * Existing files stay as they are.
 */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Command } from 'commander'
import { trialCommand } from '../../artifacts/shell-command.ts'
import { PACKAGE } from '../../base/package-folder.ts'
import { prepareOut } from '../../artifacts/write-artifacts.ts'
import { writeWhole } from '../../artifacts/write-file.ts'
import { CONFIG_FILES, hasOwnPackage } from '../../trial/input/load-config.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import { ExitCode } from '../../base/exit-code.ts'
import { TrialError } from '../../base/trial-error.ts'
import { initService } from '../init/init-service.ts'
import { initWorkflow, WORKFLOW } from '../init/init-workflow.ts'
import { realServersOption } from '../isolation-flags.ts'
import type { CliOutput } from '../output.ts'

interface InitFlags extends CommonFlags {
  readonly workflow?: boolean
  readonly service?: string
  readonly try: boolean
  readonly allowRealServers?: boolean
}

export function defineInit(command: Command): void {
  command
    .option('--workflow', `also write ${WORKFLOW}, which builds the project and runs trials on GitHub`)
    .option('--service <NAME>', 'which of several consumers to test: its name, its folder or its main file')
    .option('--no-try', 'do not run the service: write only what its source plainly says')
    .addOption(realServersOption())
    .addHelpText(
      'after',
      '\nExisting files stay as they are. --config FILE writes the config file there.\n' +
        'Exit code 2: the config file does not work yet, or none could be written.\n',
    )
    .action((flags: InitFlags) => runAction(flags, output => init(flags, output)))
}

async function init(flags: InitFlags, output: CliOutput): Promise<ExitCode> {
  const { config, workflow, service, try: isTried, allowRealServers } = flags
  const file = config ?? CONFIG_FILES.find(name => existsSync(name)) ?? CONFIG_FILES[0]!
  const isInstalled = hasOwnPackage(file)
  const isNew = !existsSync(file)
  if (!isNew && service !== undefined)
    throw new TrialError('usage', `${file} exists and stays as it is`, 'remove it, or name another file with --config')
  const run = trialCommand('run', ...(config === undefined ? [] : ['--config', config]))
  const writeAll = (text: string, { needsPackage } = { needsPackage: true }): void => {
    write(file, text, output)
    if (needsPackage && !isInstalled)
      output.warn(
        `${file} imports the package kafka-trial, which this project does not have: install it with ` +
          '`npm install --save-dev`, by the URL of its repository or the path of its package file',
      )
  }
  const request = { file, wanted: service, isTried, allowRealServers, isInstalled, run, write: writeAll }
  const code = isNew ? await initService(request, output) : undefined
  if (code === undefined) writeAll(example('billing.config.ts'))
  if (workflow === true && existsSync(file)) {
    const { path, text, missing } = await initWorkflow(file, config !== undefined)
    if (!existsSync(path)) for (const sentence of missing) output.warn(`for the workflow, ${sentence}`)
    write(path, text, output)
  }
  if (code !== undefined) return code
  if (isNew) output.line(`next: replace the client and the check in ${file} by yours, and test them with: ${run}`)
  return ExitCode.Valid
}

const example = (name: string): string => readFileSync(join(PACKAGE, 'examples', name), 'utf8')

function write(file: string, text: string, output: CliOutput): void {
  if (existsSync(file)) return output.line(`${file} exists and stays as it is`)
  prepareOut(dirname(file))
  writeWhole(file, text)
  output.line(`wrote ${file}`)
}
