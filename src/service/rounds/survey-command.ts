/** Runs a service with a `command` without faults, and tells what it did. `trial init` writes a definition from that. */
import type { Workload } from '../../../workloads/contract.ts'
import { placeCountsOf } from '../../trial/users/place-counts.ts'
import type { ServiceOptions } from '../definition.ts'
import { isOwnTopic } from '../workload/command-workload.ts'
import { serviceIn } from '../workload/define-service.ts'
import { failureOf } from './confirm.ts'
import type { CommandSurvey } from './round.ts'
import { readTopics, runPass } from './run-pass.ts'

/** @throws TrialError('config') for a definition that cannot be used, or a program that does not exist */
export function surveyCommand(options: ServiceOptions, folder: string, signal?: AbortSignal): Promise<CommandSurvey> {
  return surveyOf(serviceIn(folder, options), options.instances ?? 2, signal)
}

async function surveyOf(workload: Workload, wanted: number, signal: AbortSignal | undefined): Promise<CommandSurvey> {
  const only = { rounds: [], instances: wanted }
  const { verdict, reason, pass, sessions, instances, feeds } = await runPass(workload, {
    seed: 'init',
    faults: [],
    only,
    signal,
  })
  const session = sessions.at(-1)
  const { places = [] } = (session && placeCountsOf(session.result.results)) ?? {}
  const { reads = new Set<string>(), writes = [] } = session?.topics ?? {}
  const rejected = session?.rejectedFeeds() ?? []
  const idle = feeds.filter(name => session?.busyFeeds.has(name) !== true || rejected.includes(name))
  const isRejected = rejected.length > 0 && idle.length === feeds.length
  return {
    verdict,
    reason: reason ?? (session && failureOf(session)?.title),
    anomaly: session && failureOf(session)?.anomaly,
    idle,
    reads: session === undefined ? [] : readTopics(session.topics),
    writes: [...writes].filter(name => !reads.has(name) && !isOwnTopic(name)),
    places: places.flatMap(({ place, reached }) => (reached > 0 && !isRejected ? [place] : [])),
    moments: pass.moments,
    instances,
    output: session?.output ?? [],
  }
}
