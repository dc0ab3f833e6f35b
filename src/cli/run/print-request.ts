/** Prints what `trial run` is about to do: its settings, its first trials, or the lines above a campaign. */
import { pathHere, withCommandName } from '../../replay/shell-command.ts'
import { buildId } from '../../trial/build-id.ts'
import { plannedJobs, planOfJob } from '../../subjects/simulation/jobs.ts'
import { ALL_FAMILIES, hasClusterFamilies } from '../../plan/generate-options.ts'
import { metadataOf } from '../../plan/metadata-mode.ts'
import { allowsTypical } from '../../plan/service/typical-cluster.ts'
import { positionAt, sweptFaults } from '../../plan/sweep/sweep-turns.ts'
import { FAULT_NAMES, faultNamed } from '../../plan/sweep/fault-catalogue.ts'
import { experimentText } from '../../plan/sweep/experiment.ts'
import { releaseOfBuild } from '../../trial/released/releases.ts'
import { BLOCK_TRIALS } from '../../subjects/simulation/search/blocks.ts'
import { packageVersion } from '../command-context.ts'
import { ExitCode } from '../../base/exit-code.ts'
import type { CliOutput } from '../output.ts'
import { earlierTrials, isShardWithoutBlock } from '../../campaign/campaign-request.ts'
import type { RunRequest } from './run-request.ts'
import { count, timeSpan } from '../../base/words.ts'
import { supports } from '../../config/service-runtimes.ts'

const MAX_LISTED = 1_000

/** `--print-config`. */
export function printConfig(request: RunRequest, output: CliOutput): ExitCode {
  const { workloads, baseSeed, trials, timeMs, jobs, shard, checkers, shrinkBudget, verifyEvery, generate } = request
  const settings = {
    workloads: workloads.map(({ name }) => name),
    baseSeed,
    trials: Number.isFinite(trials) ? trials : 'until stopped',
    timeMs,
    jobs,
    shard,
    search: request.search,
    checkers: checkers ?? ['all'],
    shrinkBudget,
    verifyEvery,
    maxFailures: request.maxFailures,
    unknown: request.unknown,
    failOnClusterBug: request.failOnClusterBug,
    requireMarks: request.thresholds,
    report: request.writesReports,
    trace: request.keepsTraces ? 'full' : 'off',
    generate,
    // The words of a command are left out, because they may hold passwords.
    ...(workloads.some(one => supports(one, 'real-processes')) && {
      commands: { ...request.commands, words: undefined },
    }),
    ...(request.starter === undefined ? {} : { redis: request.starter.shown }),
    ...(request.kafka === undefined ? {} : { backend: 'kafka', kafkaHome: request.kafka.home ?? null }),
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
        `${plan.swarm.join(', ')}${workload.isService === true ? replacementOf(job.index, request) : ''}`,
    )
  }
  if (search === 'learning')
    output.warn('further trials depend on the results of these; with --search random all are known in advance')
  return listed === 0 ? ExitCode.NothingRun : ExitCode.Valid
}

/** The length of a sweep is known only after the baseline, which `--list` does not run. */
function replacementOf(index: number, { generate, workloads, search, kafka }: RunRequest): string {
  if (generate.scenario !== undefined) return `; the scenario replaces these faults`
  const hasSweep = search === 'random' && kafka === undefined && sweptFaults(generate).length > 0
  const position = hasSweep ? positionAt(Math.floor(index / workloads.length), generate) : undefined
  return position === undefined ? '' : `; experiment ${position + 1} of the sweep replaces these faults, if it exists`
}

/** The lines above a campaign: what is needed to run the same one again. */
export function printHeader(request: RunRequest, output: CliOutput): void {
  const { baseSeed, trials, workloads, isOwn, jobs, shard, generate, configFile, flags, stored } = request
  const planned = Number.isFinite(trials) ? count(trials, 'trial') : 'trials'
  const names = workloads.map(({ name }) => name).join(', ')
  const until = Number.isFinite(trials)
    ? ''
    : request.timeMs > 0
      ? ` for ${timeSpan(request.timeMs)}`
      : ' until stopped'
  const part = shard === undefined ? '' : `; shard ${shard.index + 1} of ${shard.of}`
  const {
    families,
    faultRate,
    profile,
    defects,
    mends: fixes,
    wire,
    beyondBudget,
    experiments = [],
    scenario,
  } = generate
  output.note(`kafka-trial ${packageVersion()}, build ${buildId()}, Node ${process.versions.node}`)
  const workers = request.starter === undefined ? count(jobs, 'worker') : `the workers of ${request.starter.shown}`
  output.note(`base seed ${baseSeed}; ${planned} of ${names}${until}; ${workers}${part}`)
  if (isOwn)
    output.note(
      withCommandName(`only the workloads of ${pathHere(configFile!)}; \`trial run all\` adds those that ship`),
    )
  const typical = allowsTypical(generate) ? workloads.filter(({ isService }) => isService === true) : []
  const areAllTypical = typical.length === workloads.length
  const hasServices = workloads.some(({ isService }) => isService === true)
  const hasAll = hasServices ? families.length === ALL_FAMILIES.length : hasClusterFamilies(families)
  const withCluster = workloads.filter(({ given }) => given?.cluster !== undefined).map(({ name }) => name)
  const usual = areAllTypical ? 'safe' : profile
  const isAllGiven = withCluster.length === workloads.length
  const all = areAllTypical ? 'typical' : 'all'
  output.note(
    [
      ...(metadataOf(generate) === 'zookeeper' ? ['ZooKeeper mode'] : []),
      ...(withCluster.length === 0 ? [] : [`the cluster of its files for ${withCluster.join(', ')}`]),
      ...(typical.every(({ name }) => withCluster.includes(name))
        ? []
        : ['typical cluster for services (more with --exotic)']),
      scenario === undefined
        ? `faults ${hasAll ? all : [...families, ...FAULT_NAMES.filter(name => experiments.includes(faultNamed(name)))].join(',') || 'none'} at ${faultRate} rate`
        : `scenario ${experimentText(scenario)}`,
      ...(isAllGiven ? [] : [`configuration ${usual}`]),
      `defects ${defects.join(',') || 'none'}`,
      `fixes ${fixes.join(',') || 'none'}`,
      `wire ${wire}`,
      ...(beyondBudget ? ['beyond the survivability budget'] : []),
    ].join('; '),
  )
  if (request.search === 'learning') printSearch(request, output)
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

function printSearch(request: RunRequest, output: CliOutput): void {
  const { corpus, flags } = request
  const start =
    flags.corpus === undefined ? '' : `, beginning with ${count(corpus.length, 'plan')} of '${flags.corpus}'`
  output.note(`the search learns in blocks of ${BLOCK_TRIALS} trials${start}`)
  if (isShardWithoutBlock(request))
    output.warn('this shard has no block to run; take fewer shards, more trials, or --search random')
}
