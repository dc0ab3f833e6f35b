/** Prints what `trial run` is about to do: its settings, its first trials, or the lines above a campaign. */
import { pathHere, withCommandName } from '../../replay/shell-command.ts'
import { buildId } from '../../stored/build-id.ts'
import { plannedJobs, planOfJob } from '../../campaign/subjects/simulation/jobs.ts'
import { hasSweep } from '../../campaign/subjects/simulation/sweep-trials.ts'
import { conditionsText } from '../../plan/conditions/named-conditions.ts'
import { ALL_FAMILIES, hasClusterFamilies } from '../../plan/generate-options.ts'
import { metadataOf } from '../../plan/metadata-mode.ts'
import { allowsTypical } from '../../plan/service/typical-cluster.ts'
import { hasRandomTrials } from '../../plan/sweep/sweep-turns.ts'
import { SIMULATED_FAULT_NAMES, faultNamed } from '../../plan/sweep/fault-catalogue.ts'
import { experimentText } from '../../plan/sweep/experiment.ts'
import { releaseOfBuild } from '../../stored/migrations/releases.ts'
import { BLOCK_TRIALS } from '../../campaign/subjects/simulation/search/blocks.ts'
import { packageVersion } from '../command-context.ts'
import { ExitCode } from '../../base/exit-code.ts'
import type { CliOutput } from '../output.ts'
import { earlierTrials, endsWithSchedule, isShardWithoutBlock } from '../../campaign/campaign-request.ts'
import type { RunRequest } from './run-request.ts'
import { count, timeSpan } from '../../base/text/words.ts'
import { supports } from '../../config/service-runtimes.ts'
import { faultList } from '../../plan/sweep/chosen-faults.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { hasSimulatedUserCode, hasUserCode, isService } from '../../config/workload-kind.ts'

const MAX_LISTED = 1_000
/** The header only counts the workloads if there are more. */
const MAX_NAMED = 5

/** `--print-config`. */
export function printConfig(request: RunRequest, output: CliOutput): ExitCode {
  const { workloads, baseSeed, trials, timeMs, jobs, shard, checkers, shrinkBudget, verifyEvery, generate } = request
  const { failOnClusterBug, isolate, allowUnisolated, allowRealServers } = request.switches
  const settings = {
    workloads: workloads.map(({ name }) => name),
    baseSeed,
    trials: Number.isFinite(trials) ? trials : 'until stopped',
    ...(endsWithSchedule(request) && { endsWithSchedule: true }),
    timeMs,
    jobs,
    shard,
    search: request.search,
    checkers: checkers ?? ['all'],
    shrinkBudget,
    verifyEvery,
    maxFailures: request.maxFailures,
    risks: request.skipsRisks !== true,
    unknown: request.unknown,
    failOnClusterBug,
    requireMarks: request.thresholds,
    report: request.writesReports,
    trace: request.keepsTraces ? 'full' : 'off',
    generate,
    // The words of a command are left out, because they may hold passwords.
    ...(workloads.some(one => supports(one, 'real-processes')) && {
      commands: { ...request.commands, words: undefined, isolate, allowUnisolated, allowRealServers },
    }),
    ...(request.starter === undefined ? {} : { redis: request.starter.shown }),
    ...(request.kafka?.running !== undefined
      ? { bootstrapServer: request.flags.bootstrapServer }
      : request.kafka && { backend: 'kafka', kafkaHome: request.kafka.home ?? null }),
    out: request.out,
    configFile: request.configFile ?? null,
  }
  output.row(JSON.stringify(settings, null, 2))
  return ExitCode.Valid
}

/** `--list`. */
export function listTrials(request: RunRequest, output: CliOutput): ExitCode {
  const { workloads, generate, search } = request
  let listed = 0
  for (const job of plannedJobs({ ...request, workloads: workloads.map(({ name }) => name) })) {
    if (listed++ === MAX_LISTED) {
      output.warn(`the first ${MAX_LISTED} trials are listed`)
      break
    }
    const { seed } = job
    const workload = workloads.find(({ name }) => name === job.workload)!
    const plan = planOfJob(job, { ...generate, workload: workload.name }, workload)
    output.line(
      `${seed} ${workload.name}: ${count(plan.operations.length, 'operation')}, ` +
        `${count(plan.faults.length, 'fault')}; ` +
        `${plan.swarm.join(', ')}${hasSimulatedUserCode(workload) ? replacementOf(job.index, request, workload) : ''}`,
    )
  }
  if (endsWithSchedule(request))
    output.warn('a service gets more or fewer trials than these: its schedule follows from its baseline')
  if (search === 'learning')
    output.warn('further trials depend on the results of these; with --search random all are known in advance')
  return listed === 0 ? ExitCode.NothingRun : ExitCode.Valid
}

/** The length of a sweep is known only after the baseline, which `--list` does not run. */
function replacementOf(index: number, { generate, workloads, search, kafka }: RunRequest, workload: Workload): string {
  if (generate.scenario !== undefined) return `; the scenario replaces these faults`
  const isSwept = kafka === undefined && hasSweep({ generate, search }, workload)
  const isRandom = !isSwept || (index < workloads.length && hasRandomTrials(generate))
  return isRandom ? '' : '; an experiment of the sweep may replace these faults'
}

const hasTrials = (workload: Workload): boolean => supports(workload, 'deterministic')
const namesOf = (workloads: readonly Workload[]): string => workloads.map(({ name }) => name).join(', ')

type Setting = readonly [text: string, isDefault: boolean]

function trialSettings(request: RunRequest): readonly Setting[] {
  const { generate, search, corpus, flags } = request
  const { families, faultRate, profile, defects, fixes, wire, beyondBudget, experiments = [], scenario } = generate
  const workloads = request.workloads.filter(hasTrials)
  if (workloads.length === 0) return []
  if (request.kafka?.running !== undefined) return (request.notTried ?? []).map(what => [`not tried: ${what}`, false])
  const services = workloads.filter(isService)
  const typical = allowsTypical(generate) ? services : []
  const areAllTypical = typical.length === workloads.length
  const hasAll = services.length > 0 ? families.length === ALL_FAMILIES.length : hasClusterFamilies(families)
  const withCluster = workloads.filter(hasUserCode).filter(({ given }) => given.cluster !== undefined)
  const chosen = [...families, ...SIMULATED_FAULT_NAMES.filter(name => experiments.includes(faultNamed(name)))]
  const configuration = generate.givesRequired ? 'required' : profile
  const all = areAllTypical ? 'typical' : 'all'
  const start =
    flags.corpus === undefined ? '' : `, beginning with ${count(corpus.length, 'plan')} of '${flags.corpus}'`
  const settings: readonly (Setting | false)[] = [
    metadataOf(generate) === 'zookeeper' && ['ZooKeeper mode', false],
    withCluster.length > 0 && [`the cluster of its files for ${namesOf(withCluster)}`, false],
    typical.some(one => !withCluster.includes(one)) && ['typical cluster for services (more with --exotic)', true],
    scenario === undefined
      ? [`faults ${hasAll ? all : chosen.join(', ') || 'none'}`, hasAll && typical.length === services.length]
      : [`scenario ${experimentText(scenario)}`, false],
    scenario === undefined && [`${faultRate} fault rate`, faultRate === 'normal'],
    withCluster.length < workloads.length && [
      `configuration ${areAllTypical ? 'safe' : configuration}`,
      profile === 'any',
    ],
    [`defects ${defects.join(', ') || 'none'}`, defects.length === 0],
    [`fixes ${fixes.join(', ') || 'none'}`, fixes.length === 0],
    [
      wire === 'bytes' ? 'messages encoded as bytes' : 'messages not encoded (--wire bytes encodes them)',
      wire === 'objects',
    ],
    beyondBudget && ['beyond the survivability budget', false],
    search === 'learning' && [`the search learns in blocks of ${BLOCK_TRIALS} trials${start}`, start === ''],
  ]
  return settings.filter(setting => setting !== false)
}

function processSettings({ workloads, commands: { scenario, faults } }: RunRequest): readonly Setting[] {
  if (workloads.every(hasTrials)) return []
  if (scenario !== undefined) return [[`scenario ${experimentText(scenario)}`, false]]
  const whose = workloads.some(hasTrials) ? ' for real processes' : ''
  return [[`faults ${faultList(faults)}${whose}`, faultList(faults) === 'all']]
}

/** @param withDefaults false: only the settings that differ from the defaults */
export function settingTexts(request: RunRequest, withDefaults: boolean): readonly string[] {
  const { shard, starter, jobs, isOwn, configFile } = request
  const { conditions, variant } = request.generate
  const settings: readonly (Setting | false)[] = [
    conditions !== undefined && [`conditions ${conditionsText(conditions)}`, false],
    variant !== undefined && [`variant ${variant}`, false],
    shard !== undefined && [`shard ${shard.index + 1} of ${shard.of}`, false],
    starter === undefined
      ? [`${request.hasDefaultJobs && jobs > 1 ? 'up to ' : ''}${count(jobs, 'worker')}`, true]
      : [`the workers of ${starter.shown}`, false],
    ...trialSettings(request),
    ...processSettings(request),
    [`build ${buildId()}, Node ${process.versions.node}`, true],
    isOwn &&
      configFile !== undefined && [
        withCommandName(`only the workloads of ${pathHere(configFile)}; \`trial run all\` adds those that ship`),
        true,
      ],
  ]
  return [...new Set(settings.flatMap(one => (one !== false && (withDefaults || !one[1]) ? one[0] : [])))]
}

/** The lines above a campaign: what is needed to run the same one again. */
export function printHeader(request: RunRequest, output: CliOutput): void {
  const { baseSeed, trials, timeMs, maxFailures, workloads, flags, stored } = request
  const simulated = workloads.filter(hasTrials)
  const real = workloads.filter(one => !hasTrials(one))
  const names = simulated.length > MAX_NAMED && !output.verbose ? `${simulated.length} workloads` : namesOf(simulated)
  const until = maxFailures > 0 ? `until ${count(maxFailures, 'failure')}` : 'until stopped'
  const all = `${endsWithSchedule(request) ? 'all planned trials' : count(trials, 'trial')} of ${names}`
  const planned = Number.isFinite(trials) ? all : `trials of ${names} ${timeMs > 0 ? `for ${timeSpan(timeMs)}` : until}`
  const subjects = [
    ...(real.length === 0 ? [] : [`real processes of ${namesOf(real)}`]),
    ...(simulated.length === 0 ? [] : [planned]),
  ]
  const title = `kafka-trial ${packageVersion()}: ${subjects.join(' and ')}, seed ${baseSeed}`
  const mayStopEarly = simulated.length > 0 && Number.isFinite(trials) && maxFailures > 0 && maxFailures < trials
  const limit = mayStopEarly ? [`the run stops after ${count(maxFailures, 'failure')}`] : []
  output.note([title, ...settingTexts(request, output.verbose), ...limit].join('; '))
  if (simulated.length === 0) return
  if (request.search === 'learning' && isShardWithoutBlock(request))
    output.warn('this shard has no block to run; take fewer shards, more trials, or --search random')
  if (stored !== undefined) output.note(`going on after ${count(earlierTrials(request), 'finished trial')}`)
  else if (flags.resume === true)
    output.note(
      `'${request.starter?.shown ?? flags.out}' holds no such campaign to go on with, so this one begins at its first trial`,
    )
  const release = stored === undefined ? undefined : releaseOfBuild(stored.request.build)
  if (release !== undefined)
    output.warn(
      `release ${release} began this campaign, and its verdicts are kept; without --resume all trials run again`,
    )
}
