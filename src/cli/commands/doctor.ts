/** `trial doctor [service...]`: runs each service without faults, and says how far it gets. */
import type { Command } from 'commander'
import { ExitCode, strongest } from '../../base/exit-code.ts'
import { TrialError } from '../../base/trial-error.ts'
import { diagnoseInThread } from '../../init/doctor/diagnose-in-thread.ts'
import { diagnosedWithProposals } from '../../init/doctor/diagnose.ts'
import { trialCommand } from '../../replay/shell-command.ts'
import { DEFAULT_OUT } from '../../replay/run-store/write-artifacts.ts'
import { maskedSentences } from '../../base/secrets/secrets.ts'
import { isIsolated } from '../../service/definition/isolation.ts'
import { requireConsent } from '../../service/hosting/process/network/consent.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import {
  followOutput,
  printError,
  printProposals,
  printRemarks,
  printStages,
  writeLog,
} from '../doctor/print-diagnosis.ts'
import { onInterrupt } from '../interrupt.ts'
import { consentWords, withIsolationFlags } from '../isolation-flags.ts'
import { loadWorkloads } from '../load-workloads.ts'
import type { CliOutput } from '../output.ts'
import { oneOf } from '../suggest.ts'
import { readSwitches } from '../../campaign/request/switches.ts'
import { supports } from '../../config/service-runtimes.ts'
import type { Switches } from '../../config/switches.ts'
import { metadataOption, metadataSetting } from '../metadata-option.ts'
import { isService } from '../../config/workload-kind.ts'

interface DoctorFlags extends CommonFlags, Switches {
  readonly out: string
  readonly metadata?: string
  readonly json?: boolean
}

const EXIT_CODES = { valid: ExitCode.Valid, invalid: ExitCode.Invalid, unknown: ExitCode.Unknown }

export function defineDoctor(command: Command): void {
  command.registeredArguments[0]!.description = 'default: all services of the config file'
  withIsolationFlags(command)
    .addOption(metadataOption())
    .option('--out <DIR>', 'where the log of each service goes', DEFAULT_OUT)
    .option('--json', 'print each diagnosis as one line of JSON')
    .addHelpText('after', '\nExit codes: 0 it works, 1 it fails without faults, 2 it does not work yet.\n')
    .action((names: string[], flags: DoctorFlags) => runAction(flags, output => doctor(names, flags, output)))
}

async function doctor(names: readonly string[], flags: DoctorFlags, output: CliOutput): Promise<ExitCode> {
  const { file, config, workloads } = await loadWorkloads(flags)
  const services = workloads.filter(isService)
  const why = file === undefined ? 'there is no config file in this folder' : `${file} defines no service`
  if (services.length === 0) throw new TrialError('usage', why, `run ${trialCommand('init')}`)
  const known = services.map(({ name }) => name)
  const chosen = names.map(name => oneOf('service', name, known))
  if (flags.json === true) output.keepForData()
  const switches = readSwitches(flags, config)
  const metadata = metadataSetting(flags.metadata, config)
  let code: ExitCode = ExitCode.Valid
  for (const workload of services.filter(({ name }) => chosen.length === 0 || chosen.includes(name))) {
    const { name, serviceDefinition: definition } = workload
    // The service is not at fault, so this is no diagnosis.
    if (workload.kind === 'command' && workload.setup === undefined && isIsolated(definition, switches))
      await requireConsent(`service '${name}'`, switches)
    const { onOutput, note, stop } = followOutput(name, output)
    const warn = (sentence: string): void => output.warn(`warning: ${name}: ${maskedSentences(sentence)}`)
    // Only real processes need to be stopped in order after an interrupt.
    const interrupt = supports(workload, 'deterministic') ? undefined : onInterrupt(output, '')
    const examining =
      interrupt === undefined
        ? diagnoseInThread({ configFile: file!, name, switches, metadata, proposes: true })
        : diagnosedWithProposals(workload, { switches, metadata, warn, note, onOutput, signal: interrupt.signal })
    const examined = await examining.finally(stop)
    interrupt?.done()
    if (interrupt?.code !== undefined) return interrupt.code
    const { diagnosis, log: text, warnings } = examined
    const log = writeLog(name, text, flags.out, output)
    warnings?.forEach(warn)
    code = strongest(code, EXIT_CODES[diagnosis.verdict])
    if (flags.json === true) output.json(JSON.stringify({ ...diagnosis, log }))
    else {
      printStages(diagnosis, output)
      printRemarks(diagnosis, output)
      printError(diagnosis, log, output)
      printProposals(diagnosis, output)
    }
  }
  const ofConfig = flags.config === undefined ? [] : ['--config', flags.config]
  if (flags.metadata !== undefined) ofConfig.push('--metadata', flags.metadata)
  ofConfig.push(...consentWords(flags))
  if (code !== ExitCode.Unknown && flags.json !== true)
    output.line(
      `next: ${trialCommand('run', ...names, ...ofConfig, ...(code === ExitCode.Valid ? [] : ['--faults', 'none']))}`,
    )
  return code
}
