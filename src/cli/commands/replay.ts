/** `trial replay TOKEN|SEED|FILE|RUN`: its flags, and which of them act on which kind of run. */
import type { Command } from 'commander'
import { isShipped } from '../../../workloads/index.ts'
import { isExperimentToken, isLibraryToken, isPortableSeed, isToken } from '../../base/names/token-form.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { UnusedOptions } from '../../base/unused-options.ts'
import { generateOptionsOf } from '../../replay/generate-settings.ts'
import { readSwitches } from '../../campaign/request/switches.ts'
import { unusedByFaults, withoutIsolation } from '../../campaign/request/unused-settings.ts'
import { isPin } from '../../replay/replay-pin.ts'
import type { Reproduction } from '../../replay/reproduction.ts'
import { findTarget, type ReplayTarget } from '../../campaign/replay/find-target.ts'
import { showBaseline } from '../../campaign/replay/replay-progress.ts'
import { findOrigin } from '../../replay/run-store/find-seed.ts'
import { shortSeedIn } from '../../stored/seeds/short-seed.ts'
import { LATEST } from '../../stored/run-folders/stored-runs.ts'
import { DEFAULT_OUT } from '../../replay/run-store/write-artifacts.ts'
import { takesRuns } from '../takes-runs.ts'
import { PROGRAM_FLAGS, withProgramFlags } from '../client/program-flags.ts'
import { clusterBugOption } from '../cluster-bug-option.ts'
import { runAction } from '../command-context.ts'
import { checkFlags, givenFlags } from '../given-flags.ts'
import { inspectOption } from '../inspect.ts'
import { CONSENT_FLAGS, ISOLATION_FLAGS } from '../isolation-flags.ts'
import { loadWorkloads } from '../load-workloads.ts'
import { findRun, foldersOfRuns, type NamedRun } from '../named-run.ts'
import type { CliOutput } from '../output.ts'
import { findRunOfTest, runInTest, unusedInTest } from '../replay/run-in-test.ts'
import { isLook, type ReplayFlags, showReplay } from '../replay/show-replay.ts'
import { withReporters } from '../reporters/reporter-option.ts'
import {
  besidePlainSeed,
  besideShortSeed,
  isLoggedWith,
  optionsBesideSeed,
  originOfFlags,
  type SeedFlags,
  withoutWorkload,
  withSeedFlags,
} from '../seed-flags.ts'
import {
  SERVICE_FLAGS,
  type ServiceFlags,
  typedService,
  withServiceFlags,
  wordsBehindDashes,
} from '../service-flags.ts'
import { addShortHelp, type ShortHelp } from '../short-help.ts'
import { supports } from '../../config/service-runtimes.ts'
import { isService } from '../../config/workload-kind.ts'
import { asService } from '../../../workloads/kinds.ts'

type Flags = ReplayFlags & ServiceFlags & SeedFlags

const SHORT_HELP: ShortHelp = {
  options: [
    '--until',
    '--step',
    '--inspect-brk',
    ['--fix', 'correct known issues of Kafka, such as KAFKA-14359'],
    '--exact',
    '--write',
    '--workload',
    '--out',
    '--config',
  ],
  examples: ['latest', 'latest --until 2.4s', 'latest --inspect-brk'],
}

const EXIT_CODES = `
Exit code 1: the anomaly of the token or file occurs again. 2: no verdict, or one of its faults cannot fire.
3: the run differs from the recorded run.
With --until or --step the exit code is 0, or 3.
`

export function defineReplay(command: Command): void {
  addShortHelp(command, SHORT_HELP, EXIT_CODES)
  withSeedFlags(withServiceFlags(takesRuns(command)))
    .allowExcessArguments(wordsBehindDashes().length > 0)
    .option('--out <DIR>', 'where reports go', DEFAULT_OUT)
    .option('--no-report', 'write no report')
    .option('--trace <KIND>', 'full or off: keep the trace beside the report', 'full')
    .option('--exact', 'run the plan only as written: do not move its faults when your code has changed')
    .option(
      '--what-if <N>',
      'runs without one fault or operation that the report compares, at most; default: 8, fewer of long runs, and none of a service',
    )
    .option('--write <FILE>', 'write the plan with its digests as a .trial.json file')
    .addOption(clusterBugOption())
    .option('--until <TIME>', 'show the cluster at a virtual time, such as 2.4s or 2400ms; writes no report')
    .option('--step', 'go from event to event and look at the cluster; h lists the commands; writes no report')
    .addOption(inspectOption())
  withReporters(command)
  withProgramFlags(command.optionsGroup('For a token of `trial client`:')).optionsGroup('')
  command.action((input: string, typed: Flags) =>
    runAction(typed, async output => {
      // `--` may also stand before the name of the run.
      const words = wordsBehindDashes().slice(command.args.length > wordsBehindDashes().length ? 0 : 1)
      const flags = { ...typed, ownService: await typedService(typed, words) }
      const isGenerated = flags.workload !== undefined
      const short = shortSeedIn(input)
      const ofSeed = withoutWorkload(command)
      const takesOptions = short !== undefined && short.settingsBits !== 0
      const unused = isGenerated ? besidePlainSeed : takesOptions ? besideShortSeed : ofSeed
      checkFlags(command, output, [unused, ...conflicts(flags)])
      const ofTest = isGenerated ? undefined : await findRunOfTest(input, flags)
      if (ofTest !== undefined) {
        checkFlags(command, output, [unusedInTest(command, ['--exact', '--inspect-brk'])])
        return runInTest(ofTest, { isExact: flags.exact === true, inspectBrk: flags.inspectBrk }, output)
      }
      const named = await (isGenerated ? findGenerated : findRun)(input, flags, output)
      // A log here may have the seed, but flags that contradict it must not be ignored.
      const hasOptions = takesOptions && givenFlags(command).some(flag => ofSeed.flags.includes(flag))
      const source = hasOptions && !(await isLoggedWith(flags, named)) ? { word: input, short } : named.source
      const endProgress = showBaseline(output)
      const target = await findTarget({ ...named, source, options: optionsBesideSeed(flags) }, text =>
        output.warn(text),
      ).finally(endProgress)
      checkFlags(command, output, unusedBy(target, named, flags))
      // A generated plan already has its fixes.
      const ofCampaign = takesOptions && target.kind === 'plan' && target.reproduction.origin?.place?.settings?.['fix']
      return showReplay(
        target,
        named,
        isGenerated || ofCampaign === flags.fix?.join() ? { ...flags, fix: [] } : flags,
        output,
      )
    }),
  )
}

async function findGenerated(seed: string, flags: Flags, output: CliOutput): Promise<NamedRun> {
  if (isToken(seed) || isExperimentToken(seed) || isLibraryToken(seed) || !/^[\w-]+$/.test(seed) || seed === LATEST)
    throw new TrialError('usage', '--workload is only for a seed', 'tokens and run folders name their workload')
  if (isPortableSeed(seed))
    throw new TrialError('usage', 'this seed names its workload', 'give it as it is printed, without --workload')
  const loaded = await loadWorkloads(flags)
  const origin = originOfFlags(seed, flags, loaded.workloads)
  return { ...loaded, source: findOrigin(origin, foldersOfRuns(flags.out, loaded.config), text => output.warn(text)) }
}

function conflicts(flags: Flags): (UnusedOptions | false)[] {
  const looks = isLook(flags)
  if (!looks && flags.report !== false) return []
  const why = 'is for the HTML report, which this replay does not write'
  const hint = `leave out ${looks ? '--until and --step' : '--no-report'}`
  return [
    { flags: ['--what-if'], why, hint, isRefused: true },
    { flags: ['--trace'], why },
    looks && { flags: ['--write'], why: 'names a file, and --until and --step write no files', hint, isRefused: true },
    looks && { flags: ['--reporter', '--fail-on-cluster-bug'], why: 'is for a replay that gives a verdict', hint },
  ]
}

function unusedBy(target: ReplayTarget, { workloads, config }: NamedRun, flags: Flags): (UnusedOptions | false)[] {
  const { kind } = target
  const services = flags.ownService === undefined ? workloads : [flags.ownService.workload]
  const hasCommand = kind === 'plan' ? supports(target.reproduction.workload, 'real-processes') : kind === 'service'
  return [
    hasCommand && {
      flags: ['--inspect-brk'],
      why: 'cannot debug a service with a `command`, which runs in real time in its own processes',
      hint: 'leave it out, or define a service for Node with `entry`',
      isRefused: true,
    },
    kind !== 'plan' && {
      flags: ['--fix', '--exact', '--write', '--until', '--step', '--what-if', '--inspect-brk'],
      why: 'needs a recording, and this token starts real processes',
      hint: 'give the folder of the report',
      isRefused: true,
    },
    !hasCommand && {
      flags:
        kind === 'plan'
          ? unusedBySetup(target.reproduction, SERVICE_FLAGS)
          : SERVICE_FLAGS.filter(flag => !CONSENT_FLAGS.includes(flag)),
      why: 'is for a service with a `command`',
    },
    ...(kind === 'plan' ? unusedByPlan(target.reproduction, flags) : []),
    ...(kind === 'service' ? withoutIsolation(services, target.isolate || readSwitches(flags, config).isolate) : []),
    kind !== 'library' && { flags: PROGRAM_FLAGS, why: 'is for a token of `trial client`' },
  ]
}

/** The commands of `setup` are real processes, also for a simulated service or a recording. */
const unusedBySetup = ({ workload }: Reproduction, flags: readonly string[]): string[] =>
  flags.filter(flag => asService(workload)?.setup === undefined || flag !== '--allow-real-servers')

function unusedByPlan(reproduction: Reproduction, flags: Flags): (UnusedOptions | false)[] {
  const { workload, plan } = reproduction
  return [
    { flags: unusedBySetup(reproduction, ISOLATION_FLAGS), why: 'is for real processes, and a recording starts none' },
    !isService(workload) && { flags: ['--exotic', '--conditions', '--variant', '--input'], why: 'is for services' },
    !isPin(reproduction) && { flags: ['--exact'], why: 'is for a stored plan that runs your own code' },
    isShipped(workload) &&
      plan.served === undefined && { flags: ['--fail-on-cluster-bug'], why: 'is for your own workloads' },
    ...unusedByFaults(generateOptionsOf(flags, workload.name, isService(workload))),
  ]
}
