/**
 * Runs a service's real processes once without faults (a survey), and summarizes what they read, wrote and rejected.
 * `trial init` and `trial doctor` use the survey to propose or diagnose a definition.
 */
import { runSubjects } from '../core/run-subjects.ts'
import { sinkCountsOf } from '../../../trial/users/sink-counts.ts'
import { canIsolate } from '../../../service/hosting/process/network/choose-network.ts'
import { knowsCallers } from '../../../service/hosting/process/network/fixed-ports.ts'
import { isOwnTopic } from '../../../service/definition/sinks.ts'
import { commandOf } from '../../../service/hosting/workload/command-workload.ts'
import type { SubjectResult } from '../core/subject.ts'
import { guessedFeeds } from '../../../trial/process/learned-feeds.ts'
import { failuresOf } from './sweep-results.ts'
import type { CommandSurvey, NetworkAbilities } from '../../../trial/process/survey-result.ts'
import { ProcessSubject } from './process-subject.ts'
import { commitsRarely } from '../../../trial/process/experiments/record-waits.ts'
import type { SweepOptions } from './sweep-options.ts'
import { rejectedFeeds, rejectedRecords } from './survey-rejections.ts'
import type { CommandWorkload } from '../../../../workloads/kinds.ts'

export const networkAbilities = async (): Promise<NetworkAbilities> => ({
  canIsolate: await canIsolate(),
  canSharePorts: knowsCallers(),
})

export type SurveyOptions = Pick<SweepOptions, 'switches' | 'metadata' | 'warn' | 'note' | 'onOutput' | 'signal'>

/** @throws TrialError('config') for a program that does not exist, or a database that cannot be prepared */
export async function surveyCommand(workload: CommandWorkload, options: SurveyOptions): Promise<CommandSurvey> {
  const instances = Math.max(...commandOf(workload).programs.map(({ hosts }) => hosts.length))
  const only = { experiments: [], instances }
  const subject = new ProcessSubject(workload, { ...options, isSurvey: true, seed: 'init', faults: [], only })
  return surveyOf(subject, (await runSubjects([subject], { signal: options.signal }))[0]!)
}

/** Summarizes the last run of the service. */
export function surveyOf(subject: ProcessSubject, { verdict, reason }: SubjectResult): CommandSurvey {
  const { sweep, runs, runner, warnings } = subject
  const feeds = runner.feeds.map(({ name }) => name)
  const run = runs.at(-1)
  const baseline = run?.baseline
  const failure = run && failuresOf(run)[0]
  // `places` and `place` are the names of sinks in the JSON output.
  const { places: sinkCounts = [], state = [], filtered } = (run && sinkCountsOf(run.result.results)) ?? {}
  const { reads = new Set<string>(), writes = [], groups = [] } = run?.topics ?? {}
  const rejections = run ? [...rejectedFeeds(run.checkedRecords, run.record.effects)] : []
  const rejected = rejections.map(([feed]) => feed)
  const [rejection] = rejections.map(
    ([feed, sink]) => `records of ${feed} reach ${sink}, so the service seems to reject them`,
  )
  const idle = feeds.filter(name => run?.busyFeeds.has(name) !== true || rejected.includes(name))
  const rejectsAllInput = rejected.length > 0 && idle.length === feeds.length
  const sinksWithIds = sinkCounts.flatMap(({ place: sink, reached }) => (reached > 0 ? sink : []))
  const comparedSinks = state.flatMap(({ sink, method }) => (method === undefined ? [] : sink))
  // The commit of a record that fails waits for the backoff of its retries, which is no commit interval.
  const hasRareCommits = commitsRarely(baseline) && verdict === 'valid' && rejection === undefined
  return {
    verdict: verdict === 'valid' && rejection !== undefined ? 'unknown' : verdict,
    reason: reason ?? failure?.title ?? rejection,
    anomaly: failure?.anomaly,
    failures: run && failuresOf(run),
    results: run?.result.results,
    idle,
    reads: run === undefined ? [] : guessedFeeds(run.topics),
    writes: [...writes].filter(name => !reads.has(name) && !isOwnTopic(name, groups)),
    lastTopics: [...writes].filter(
      name => run?.lastTopics?.includes(name) && !feeds.includes(name) && !isOwnTopic(name, groups),
    ),
    sinks: rejectsAllInput ? [] : [...new Set([...sinksWithIds, ...comparedSinks])],
    instances: runner.instances,
    output: run?.output ?? [],
    refused: sweep.network?.refused ?? [],
    unusedDatabases: sweep.network?.unusedDatabases ?? [],
    warnings,
    filtered,
    rejectedIds: new Set(run && rejectedRecords(run.checkedRecords, run.record.effects)),
    isBlocked: verdict !== 'valid' && run !== undefined && run.runState.experiments.uncommitted.size > 0,
    ...(hasRareCommits && { rareCommits: { waitMs: baseline!.commitMs!, hasStreams: baseline!.hasStreams === true } }),
    run: run && {
      // `trial init` learns what it can also from a run whose drain has not ended.
      record: { ...run.record, history: run.result.history, isDrained: true },
      runState: run.runState,
      topics: run.topics,
    },
  }
}
