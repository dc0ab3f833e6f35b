/**
 * `trial init`: writes a config file, and a workflow for GitHub if wanted. The config file tests the service that the
 * project holds. Only a project without a Kafka client gets the example in `examples`, with a consumer to start from.
 * Existing files stay as they are, except an unfinished draft that nobody has edited.
 */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Command } from 'commander'
import { trialCommand } from '../../replay/shell-command.ts'
import { PACKAGE } from '../../base/package-folder.ts'
import { prepareOut } from '../../replay/run-store/write-artifacts.ts'
import { writeWhole } from '../../base/files/write-file.ts'
import { CONFIG_FILES, hasOwnPackage } from '../../trial/input/load-config.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import { ExitCode } from '../../base/exit-code.ts'
import { TrialError } from '../../base/trial-error.ts'
import { askForRecords, canAsk } from '../init/ask-samples.ts'
import { howToDecide, tellUndecided } from '../init/conclude.ts'
import { isUneditedDraft, writeConfig } from '../../init/draft-file.ts'
import { initService } from '../init/init-service.ts'
import { initWorkflow, WORKFLOW } from '../init/init-workflow.ts'
import { CONSENT_FLAGS, consentWords, withConsentFlags } from '../isolation-flags.ts'
import type { CliOutput } from '../output.ts'
import { wordsBehindDashes } from '../service-flags.ts'
import { checkFlags } from '../given-flags.ts'
import { readSwitches } from '../../campaign/request/switches.ts'
import type { Switches } from '../../config/switches.ts'
import { metadataMode, metadataOption } from '../metadata-option.ts'

interface InitFlags extends CommonFlags, Switches {
  readonly workflow?: boolean
  readonly metadata?: string
  readonly service?: string
  readonly record?: readonly string[]
  readonly request?: readonly string[]
  readonly program?: readonly string[]
  readonly envFile?: readonly string[]
  readonly env?: readonly string[]
  readonly setup?: readonly string[]
  readonly try: boolean
}

export function defineInit(command: Command): void {
  command
    .usage('[options] [-- COMMAND]')
    .allowExcessArguments(wordsBehindDashes().length > 0)
    .option('--record <[TOPIC=]FILE...>', 'sample records: JSON, JSON Lines, or the output of kcat -J')
    .option('--request <[ROUTE=]FILE...>', "sample requests, as in 'POST /orders=order.json', or an OpenAPI file")
    .option('--env-file <FILE...>', 'files with its environment variables, such as .env.example')
    .option('--env <NAME=TEXT...>', 'further variables')
    .option('--setup <COMMAND...>', "commands that prepare its databases, as in 'npm run migrate'")
    .option('--program <NAME=COMMAND...>', 'the programs of a system; NAME alone keeps the command that was found')
    .option('--workflow', `also write ${WORKFLOW}, which builds the project and runs trials on GitHub`)
    .option('--service <NAME>', 'which of several consumers to test: its name, its folder or its main file')
    .option('--no-try', 'do not run the service: write only what its source plainly says')
    .addOption(metadataOption())
  withConsentFlags(command)
    .addHelpText(
      'after',
      '\nA command after -- starts the service as a real process.\n' +
        'Existing files stay as they are. --config FILE writes the config file there.\n' +
        'Exit code 2: the config file does not work yet, leaves out input, has a line to decide, or was not written.\n',
    )
    .action((flags: InitFlags) =>
      runAction(flags, output => {
        checkFlags(command, output, [!flags.try && { flags: CONSENT_FLAGS, why: 'is not used with --no-try' }])
        return init(flags, command.args, output)
      }),
    )
}

async function init(flags: InitFlags, words: readonly string[], output: CliOutput): Promise<ExitCode> {
  const { config, workflow, service, try: isTried } = flags
  const switches = readSwitches(flags)
  const metadata = flags.metadata === undefined ? undefined : metadataMode(flags.metadata)
  const file = config ?? CONFIG_FILES.find(name => existsSync(name)) ?? CONFIG_FILES[0]!
  const isInstalled = hasOwnPackage(file)
  const { record: records = [], request: requests = [], program: programs = [] } = flags
  const { envFile: envFiles = [], env = [], setup = [] } = flags
  const command = wordsBehindDashes()
  if (words.length > command.length)
    throw new TrialError('usage', `init takes no argument '${words[0]}'`, 'put the command last, after --')
  const isNew = !existsSync(file) || isUneditedDraft(file)
  const ofConfig = config === undefined ? [] : ['--config', config]
  const doctor = trialCommand('doctor', ...ofConfig, ...consentWords(flags))
  if (
    !isNew &&
    (service ?? flags.metadata ?? [records, requests, programs, command, envFiles, env, setup].flat()[0]) !== undefined
  )
    throw new TrialError(
      'usage',
      `${file} exists and stays as it is`,
      `\`${doctor}\` prints the lines to add. To begin again, remove the file, or name another with --config`,
    )
  const run = trialCommand('run', ...ofConfig, ...consentWords(flags))
  const writeAll = (text: string, { needsPackage, isFinished } = { needsPackage: true, isFinished: true }): void => {
    output.line(writeConfig(file, text, isFinished) ? `wrote ${file}` : `${file} exists and stays as it is`)
    if (needsPackage && !isInstalled)
      output.warn(
        `${file} imports the package kafka-trial, which this project does not have: install it with ` +
          '`npm install --save-dev`, by the URL of its repository or the path of its package file',
      )
  }
  let lacking: readonly string[] = []
  const lacksRecords = (topics: readonly string[]): void => void (lacking = topics)
  const given = { file, wanted: service, records, requests, programs, command, isTried, switches, metadata }
  const request = { ...given, envFiles, env, setup, isInstalled, run, doctor, write: writeAll, lacksRecords }
  let code = isNew ? await initService(request, output) : undefined
  const answers = canAsk(output) ? await askForRecords(lacking, output) : []
  if (answers.length > 0) code = await initService({ ...request, records: [...answers, ...records] }, output)
  if (code === undefined) writeAll(example('billing.config.ts'))
  if (workflow === true && existsSync(file)) {
    const { path, text, missing } = await initWorkflow(file, config !== undefined)
    if (!existsSync(path)) for (const sentence of missing) output.warn(`for the workflow, ${sentence}`)
    write(path, text, output)
  }
  if (code !== undefined) return code
  if (tellUndecided(file, output)) {
    output.line(howToDecide(run))
    return ExitCode.Unknown
  }
  if (!isNew && workflow !== true) output.line(`to see whether its service works: ${doctor}`)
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
