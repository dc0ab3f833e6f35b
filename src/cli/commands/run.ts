/** `trial run [workload...]`: runs trials with new seeds until a budget is spent. */
import { wholeProcessors } from '../../base/runtime/machine-limits.ts'
import type { Command } from 'commander'
import { CHECKER_GROUPS, CHECKERS } from '../../../checkers/index.ts'
import { CAMPAIGN_PAGE, keepCampaignPage } from '../../stored/run-folders/campaign-page.ts'
import { campaignPage } from '../reporters/html-reporter.ts'
import { pruneRuns } from '../../stored/run-folders/prune-runs.ts'
import { trialCommand } from '../../replay/shell-command.ts'
import { DEFAULT_OUT, prepareOut } from '../../replay/run-store/write-artifacts.ts'
import { clusterBugOption } from '../cluster-bug-option.ts'
import { runAction } from '../command-context.ts'
import type { ExitCode } from '../../base/exit-code.ts'
import { withGenerateFlags } from '../generate-flags.ts'
import { onInterrupt } from '../interrupt.ts'
import { CliOutput } from '../output.ts'
import { CAMPAIGN_REPORTERS, REPORTER_NAMES } from '../reporters/index.ts'
import { openReporters, reporterOption } from '../reporters/reporter-option.ts'
import { switchedOffBy } from '../../campaign/switched-off.ts'
import { CampaignRecord } from '../../campaign/campaign-record.ts'
import { type RunRequest, runRequestOf, type RunFlags } from '../run/run-request.ts'
import { pruneCampaigns } from '../../campaign/campaign-state.ts'
import { KAFKA_HOME_HELP, prepareKafka } from '../run/kafka-request.ts'
import { type CampaignReporters, outcomeOfCampaign, printOutcome } from '../run/print-outcome.ts'
import { listTrials, printConfig, printHeader, settingTexts } from '../run/print-request.ts'
import { isShortCampaign, optimiseLess } from '../../campaign/short-campaign.ts'
import { watchRuns } from '../watch/watch-runs.ts'
import { keepWarm, repeatIfWatched, seedOfWatch, watchedExecutor, watchedFailures } from '../watch/watched-run.ts'
import { TrialError } from '../../base/trial-error.ts'
import { loadWorkloads } from '../load-workloads.ts'
import { hasServiceFlags, SERVICE_FLAGS, typedService, withServiceFlags, wordsBehindDashes } from '../service-flags.ts'
import { amongNames, ValueOption } from '../value-option.ts'
import { groupOptions, type OptionGroups } from '../option-groups.ts'
import { addShortHelp, type ShortHelp } from '../short-help.ts'
import { supports } from '../../config/service-runtimes.ts'
import { EarlierFailures, type EarlierOptions } from '../../campaign/earlier/earlier-failures.ts'
import { checkRequest } from '../../campaign/run-request.ts'
import type { Workload } from '../../../workloads/contract.ts'
import type { CommandSurvey } from '../../trial/process/survey-result.ts'
import type { CampaignOutcome } from '../../campaign/campaign-outcome.ts'
import { provesNothing } from '../../campaign/subjects/totals.ts'
import { isService } from '../../config/workload-kind.ts'

const GROUPS: OptionGroups = {
  'How many trials:': ['--seeds', '--time', '--until-failure', '--max-failures', '--seed', '--watch'],
  'A service in any language, after --:': [...SERVICE_FLAGS, '--rounds'],
  'Faults and cluster:': [
    '--faults',
    '--scenario',
    '--conditions',
    '--variant',
    '--no-risks',
    '--fault-rate',
    '--beyond-budget',
    '--exotic',
    '--configuration',
    '--metadata',
    '--brokers',
    '--ops',
    '--sim-time',
    '--wire',
    '--defect',
    '--fix',
  ],
  'Real brokers:': ['--backend', '--kafka-home', '--bootstrap-server', '--command-config'],
  'Checking and shrinking:': [
    '--checkers',
    '--unknown',
    '--fail-on-cluster-bug',
    '--require-marks',
    '--verify-determinism',
    '--shrink-budget',
    '--no-shrink',
  ],
  'Reports:': ['--reporter', '--add-reporter', '--out', '--no-report', '--trace', '--marks'],
  'Long campaigns:': ['--jobs', '--redis', '--shard', '--resume', '--search', '--corpus', '--save-corpus'],
  'Settings:': ['--config', '--profile', '--print-config', '--list'],
}

const SHORT_HELP: ShortHelp = {
  options: [
    '--seeds',
    '--time',
    '--until-failure',
    '--seed',
    '--watch',
    ['--faults', 'which faults, such as crash,partition; all or none'],
    '--feed',
    '--writes',
    ['--reporter', 'pretty, json, junit and others; NAME=PATH writes a file'],
    '--jobs',
    '--config',
  ],
  examples: [
    '--seeds 1000',
    '--time 10m --reporter pretty junit=results.xml',
    '--feed orders --writes shipments -- java -jar app.jar',
  ],
}

const EXAMPLES = `
Examples:
  ${trialCommand('run', '--seeds', '1000')}
  ${trialCommand('run', 'produce-consume', '--defect', 'KAFKA-7128', '--until-failure')}
  ${trialCommand('run', '--feed', 'orders', '--writes', 'shipments', '--', 'java', '-jar', 'app.jar')}
  ${trialCommand('run', '--profile', 'ci', '--reporter', 'junit=results.xml')}
`

export function defineRun(command: Command): void {
  command.registeredArguments[0]!.description =
    'what to run, or all; default: the workloads of the config file, or else those that ship'
  withServiceFlags(withGenerateFlags(command))
    .option(
      '--rounds <N>',
      'experiments for a command, besides conditions; default: each fault at each injection point, and a few pairs',
    )
    .option('--seeds <N>', 'number of simulated trials; without it, a service gets its whole schedule', '100')
    .option('--seed <SEED>', 'base seed: any text, or @git for the commit of this folder; default: random, and printed')
    .option(
      '--time <TIME>',
      'start no more trials, experiments or shrinking after this time, such as 10m; running ones finish',
    )
    .option('--until-failure', 'run until the first failure, or until --seeds or --time are spent')
    .option(
      '-x, --max-failures <N>',
      'stop after N failing trials; a sweep looks for losses before it stops for a duplicate',
    )
    .option(
      '--jobs <N>',
      'worker threads, a number or a percentage of the processors; default: as many as processors, memory and trials allow',
    )
    .option('--backend <KIND>', 'simulated, or kafka: real brokers, with 10 trials and one job by default')
    .option('--kafka-home <DIR>', KAFKA_HOME_HELP)
    .option('--bootstrap-server <HOST:PORT>', 'run the trials on this disposable cluster, which already runs')
    .option('--command-config <FILE>', "TLS and SASL settings for that cluster, as for Kafka's tools")
    .option('--redis <URL>', 'run the trials on the workers of this Redis or Valkey (see `trial worker`)')
    .option('--shard <I/N>', 'run the I-th of N parts of the same campaign')
    .option('--search <KIND>', 'random or learning; default: random, but learning with a corpus')
    .option('--corpus <FILE>', 'plans of an earlier campaign, with which the search that learns begins')
    .option('--save-corpus <FILE>', 'write the plans that have reached the rarest situations')
    .addOption(
      new ValueOption(
        '--checkers <NAMES...>',
        'checkers and groups (all, black-box, invariants); default: all',
        amongNames([...CHECKERS.map(({ name }) => name), ...Object.keys(CHECKER_GROUPS)]),
      ),
    )
    .option('--no-risks', 'leave out the runs of a service that only look for risks')
    .option('--no-shrink', 'do not shrink failures')
    .option('--shrink-budget <N>', 'limit of executions for shrinking a failure', '400')
    .addOption(
      new ValueOption(
        '--verify-determinism [K]',
        'run every K-th trial twice (default: every one) and compare digests',
        word => /^\d/.test(word),
      ),
    )
    .option('--require-marks <FILE>', 'JSON file with required counts of marks; exit code 4 if a campaign has fewer')
    .option('--unknown <WHAT>', 'what an unknown verdict means: fail, warn or ignore', 'fail')
    .addOption(clusterBugOption())
    .addOption(reporterOption(REPORTER_NAMES).default(['pretty']))
    .addOption(reporterOption(REPORTER_NAMES, '--add-reporter', 'an additional reporter'))
    .option('--out <DIR>', 'where reports go', DEFAULT_OUT)
    .option('--no-report', 'write no reports')
    .option('--trace <KIND>', 'full or off: keep traces beside reports', 'full')
    .option('--marks', 'print how often each mark was reached')
    .option('--resume', 'resume a campaign that was killed or interrupted')
    .option('--profile <NAME>', 'dev, ci, nightly or one of the config file')
    .option('--watch', 'run again when the service or its config changes, failed trials first')
    .option('--list', 'print the trials without running them')
    .option('--print-config', 'print the merged settings without running trials')
    .action((names: string[], flags: RunFlags) =>
      repeatIfWatched(() => runAction(flags, output => run(command, names, flags, output))),
    )
  groupOptions(command, GROUPS)
  addShortHelp(command, SHORT_HELP, EXAMPLES)
}

/** What follows `--` is a command, unless it only names workloads. */
async function withService(words: readonly string[], flags: RunFlags): Promise<[readonly string[], RunFlags]> {
  const behind = wordsBehindDashes()
  const known = behind.length === 0 || hasServiceFlags(flags) ? [] : (await loadWorkloads(flags)).workloads
  const areNames = known.length > 0 && behind.every(word => word === 'all' || known.some(({ name }) => name === word))
  const service = await typedService(flags, areNames ? [] : behind)
  if (service === undefined) return [words, flags]
  if (words.length > behind.length)
    throw new TrialError('usage', `'${words[0]}' names a workload, and -- a command`, 'give one of them')
  return [[service.workload.name], { ...flags, ownService: service }]
}

async function run(command: Command, words: readonly string[], typed: RunFlags, output: CliOutput): Promise<ExitCode> {
  const [names, given] = await withService(words, typed)
  // True in a process that `--watch` has started.
  const isWatched = seedOfWatch() !== undefined
  if (given.watch === true && !isWatched) return watchRuns(given.config, output)
  const asked = await runRequestOf(command, names, given, output)
  const hasPage = asked.writesReports && asked.workloads.some(isService)
  const request = { ...asked, ...(hasPage && { campaignPage: CAMPAIGN_PAGE }) }
  // The environment and the config file may also set `watch`.
  if (request.flags.watch === true && !isWatched) return watchRuns(given.config, output)
  const { flags, writesReports } = request
  // The folder must exist before the reporters are created, because they may write files beside the reports.
  if (writesReports && flags.printConfig !== true && flags.list !== true) prepareOut(flags.out)
  const reporter = [...flags.reporter, ...(flags.addReporter ?? [])]
  const inputs = [request.configFile, flags.corpus, flags.requireMarks, ...(request.kafka?.running?.access.files ?? [])]
  const reporters = openReporters({ reporter }, output, inputs, CAMPAIGN_REPORTERS)
  checkRequest(request, output)

  // These two print to standard output, whichever reporter has taken it.
  if (flags.printConfig === true) return printConfig(request, new CliOutput(typed))
  if (flags.list === true) return listTrials(request, new CliOutput(typed))
  printHeader(request, output)
  if (request.kafka?.running !== undefined) {
    const { aroundCampaign } = await import('../run/cluster-request.ts')
    return aroundCampaign(request, output, () => runAndReport(request, reporters, output))
  }
  if (request.kafka !== undefined) await prepareKafka(request, output)
  return runAndReport(request, reporters, output).finally(() => request.starter?.close())
}

async function runAndReport(request: RunRequest, reporters: CampaignReporters, output: CliOutput): Promise<ExitCode> {
  const { flags, writesReports, starter } = request
  const executor = watchedExecutor(request)
  const fleet = await starter?.start(request)
  const earlier = new EarlierFailures(request, earlierOptions(request), output)
  const listeners = [earlier, ...reporters.listeners]
  const record = new CampaignRecord(request, listeners, output, flags.verbose === true, fleet?.keeper)
  const interrupt = onInterrupt(output, fleet && 'interrupted: keeping the results so far; once more to stop at once')
  const where =
    fleet?.options(interrupt.signal, text => record.showWorkers(text)) ?? (executor === undefined ? {} : { executor })
  const isShort =
    starter === undefined &&
    request.workloads.some(one => supports(one, 'deterministic')) &&
    isShortCampaign(request, wholeProcessors(), process.versions.node)
  // Shrinking takes hundreds of executions, so it restores full optimisation.
  const onShrinking = isShort ? optimiseLess() : () => {}
  const surveys = new Map<Workload, CommandSurvey>()
  const execution = { ...where, onShrinking, signal: interrupt.signal, onFailedBaseline: surveys.set.bind(surveys) }
  const outcome = await earlier
    .runCampaign(record, execution)
    .catch((error: unknown) => Promise.resolve(fleet?.end(false)).then(() => Promise.reject(error)))
    .finally(() => interrupt.done())
  if (fleet === undefined) keepWarm(request)
  if (writesReports) for (const sentence of pruneOut(flags.out)) output.warn(sentence)
  if (
    outcome.ended === 'interrupted' &&
    request.kafka?.running === undefined &&
    request.workloads.every(one => supports(one, 'deterministic')) &&
    (writesReports || starter !== undefined)
  ) {
    const config = flags.config === undefined ? [] : ['--config', flags.config]
    const place = starter === undefined ? [] : ['--redis', starter.shown, '--seed', request.baseSeed, ...config]
    const out = flags.out === DEFAULT_OUT ? [] : ['--out', flags.out]
    // Shards may share that folder.
    const shard = flags.shard === undefined ? [] : ['--shard', flags.shard]
    output.note(`to go on: ${trialCommand('run', ...place, ...out, ...shard, '--resume')}`)
  }
  if (interrupt.code === undefined) await diagnoseFailures(request, outcome, record.hopelessWorkloads, surveys, output)
  const code = interrupt.code ?? record.exitCode()
  const described = outcomeOfCampaign({ ...outcome, settings: settingTexts(request, true) }, code)
  const page =
    request.campaignPage !== undefined
      ? keepCampaignPage(flags.out, campaignPage(described, flags.out), sentence => output.warn(sentence))
      : undefined
  const summary = { page, linesAbove: earlier.hasReplayed ? 2 : 1, switchedOff: switchedOffBy(request) }
  printOutcome(described, { ...summary, showsMarks: flags.marks === true }, reporters, output)
  await fleet?.end(outcome.ended !== 'interrupted')
  record.printMistake()
  return code
}

/** A campaign that others can repeat or share must not depend on what has run on this machine before. */
function earlierOptions(request: RunRequest): EarlierOptions {
  const { flags, shard, stored, starter, writesReports, out } = request
  const folder = writesReports ? out : undefined
  if (stored !== undefined || starter !== undefined) return { folder, replays: false }
  return watchedFailures(request) ?? { folder, replays: flags.seed === undefined && shard === undefined }
}

/** The verdict and its files must not depend on the diagnosis, so its own errors are only printed. */
async function diagnoseFailures(
  { workloads, flags, switches, writesReports, configFile, generate }: RunRequest,
  outcome: CampaignOutcome,
  hopeless: ReadonlySet<string>,
  surveys: ReadonlyMap<Workload, CommandSurvey>,
  output: CliOutput,
): Promise<void> {
  const isIdle = (name: string): boolean => name in outcome.workloads && provesNothing(outcome.workloads[name]!)
  const failed = workloads.filter(one => surveys.has(one) || hopeless.has(one.name) || isIdle(one.name))
  if (failed.length === 0) return
  const { printFailedBaselines } = await import('../doctor/failed-baselines.ts')
  const options = { out: writesReports ? flags.out : undefined, configFile, switches, metadata: generate.metadata }
  await printFailedBaselines(failed, surveys, options, output).catch((error: unknown) => output.error(error, false))
}

function pruneOut(out: string): string[] {
  const now = Date.now()
  pruneCampaigns(out, now)
  return pruneRuns(out, now)
}
