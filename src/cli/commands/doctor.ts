/** `trial doctor [service...]`: runs each service once without faults, and says how far it gets. */
import type { Command } from 'commander'
import { ExitCode, strongest } from '../../base/exit-code.ts'
import { TrialError } from '../../base/trial-error.ts'
import { diagnose } from '../../doctor/diagnose.ts'
import { examine } from '../../doctor/examine.ts'
import { trialCommand } from '../../replay/shell-command.ts'
import { DEFAULT_OUT } from '../../run-store/write-artifacts.ts'
import { masked } from '../../secrets/secrets.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import { followOutput, printError, printRemarks, printStages, writeLog } from '../doctor/print-diagnosis.ts'
import { onInterrupt } from '../interrupt.ts'
import { type IsolationFlags, withIsolationFlags } from '../isolation-flags.ts'
import { loadWorkloads } from '../load-workloads.ts'
import type { CliOutput } from '../output.ts'
import { oneOf } from '../suggest.ts'

interface DoctorFlags extends CommonFlags, IsolationFlags {
  readonly out: string
  readonly json?: boolean
}

const EXIT_CODES = { valid: ExitCode.Valid, invalid: ExitCode.Invalid, unknown: ExitCode.Unknown }

export function defineDoctor(command: Command): void {
  command.registeredArguments[0]!.description = 'default: all services of the config file'
  withIsolationFlags(command)
    .option('--out <DIR>', 'where the log of each service goes', DEFAULT_OUT)
    .option('--json', 'print each diagnosis as one line of JSON')
    .addHelpText('after', '\nExit codes: 0 it works, 1 it fails without faults, 2 it does not work yet.\n')
    .action((names: string[], flags: DoctorFlags) => runAction(flags, output => doctor(names, flags, output)))
}

async function doctor(names: readonly string[], flags: DoctorFlags, output: CliOutput): Promise<ExitCode> {
  const { file, workloads } = await loadWorkloads(flags)
  const services = workloads.filter(({ serviceDefinition }) => serviceDefinition !== undefined)
  if (services.length === 0)
    throw new TrialError(
      'usage',
      `${file ?? 'no config file is here, so nothing'} defines ${file ? 'no' : 'a'} service`,
      `run ${trialCommand('init')}`,
    )
  const known = services.map(({ name }) => name)
  const chosen = names.map(name => oneOf('service', name, known))
  if (flags.json === true) output.keepForData()
  const interrupt = onInterrupt(output, '')
  let code: ExitCode = ExitCode.Valid
  for (const workload of services.filter(({ name }) => chosen.length === 0 || chosen.includes(name))) {
    const { name } = workload
    const { onOutput, stop } = followOutput(name, output)
    const warn = (sentence: string): void => output.warn(`warning: ${name}: ${masked(sentence)}`)
    const { isolate, allowRealServers } = flags
    const options = { isolate, allowRealServers, warn, onOutput, signal: interrupt.signal }
    const examined = await examine(workload, options).finally(stop)
    if (interrupt.code !== undefined) break
    const diagnosis = diagnose(name, examined)
    const log = writeLog(name, examined.observed, flags.out, output)
    examined.observed.process?.warnings?.forEach(warn)
    code = strongest(code, EXIT_CODES[diagnosis.verdict])
    if (flags.json === true) output.data(JSON.stringify({ ...diagnosis, log }))
    else {
      printStages(diagnosis, output)
      printRemarks(diagnosis, output)
      printError(diagnosis, log, output)
    }
  }
  interrupt.done()
  const config = flags.config === undefined ? [] : ['--config', flags.config]
  if (interrupt.code === undefined && code !== ExitCode.Unknown && flags.json !== true)
    output.line(
      `next: ${trialCommand('run', ...names, ...config, ...(code === ExitCode.Valid ? [] : ['--faults', 'none']))}`,
    )
  return interrupt.code ?? code
}
