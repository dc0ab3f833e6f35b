/** Runs a service with a `command` without faults, and tells `trial init` what it did. */
import { placeCountsOf } from '../../trial/users/place-counts.ts'
import { canIsolate } from '../runtime/process/network/choose-network.ts'
import { knowsCallers } from '../runtime/process/network/fixed-ports.ts'
import type { ServiceOptions } from '../definition/definition.ts'
import { isOwnTopic } from '../definition/sinks.ts'
import { serviceIn } from '../workload/define-service.ts'
import { guessedFeeds } from './learned-feeds.ts'
import { failureOf } from './confirm.ts'
import type { CommandSurvey, NetworkAbilities } from './round.ts'
import { type PassOptions, runPass } from './run-pass.ts'
import { rejectedFeeds } from './survey-rejections.ts'
import { TRACES } from '../traces.ts'

export const networkAbilities = async (): Promise<NetworkAbilities> => ({
  canIsolate: await canIsolate(),
  canSharePorts: knowsCallers(),
})

/** @throws TrialError('config') for a definition that cannot be used, or a program that does not exist */
export async function surveyCommand(
  options: ServiceOptions,
  folder: string,
  more: Pick<PassOptions, 'allowRealServers' | 'warn'> = {},
): Promise<CommandSurvey> {
  const { verdict, reason, pass, sessions, instances, feeds, warnings } = await runPass(serviceIn(folder, options), {
    ...more,
    isolate: true,
    isSurvey: true,
    seed: 'init',
    faults: [],
    only: { rounds: [], instances: options.instances ?? 2 },
  })
  const session = sessions.at(-1)
  const { places = [], state = [] } = (session && placeCountsOf(session.result.results)) ?? {}
  const { reads = new Set<string>(), writes = [] } = session?.topics ?? {}
  const rejections = session ? [...rejectedFeeds(session.checkedRecords, TRACES.in(session.outside))] : []
  const rejected = rejections.map(([feed]) => feed)
  const [rejection] = rejections.map(
    ([feed, sink]) => `records of ${feed} reach ${sink}, so the service seems to reject them`,
  )
  const idle = feeds.filter(name => session?.busyFeeds.has(name) !== true || rejected.includes(name))
  const isRejected = rejected.length > 0 && idle.length === feeds.length
  const withIds = places.flatMap(({ place, reached }) => (reached > 0 ? place : []))
  const compared = state.flatMap(({ sink, method }) => (method === undefined ? [] : sink))
  return {
    verdict: verdict === 'valid' && rejection !== undefined ? 'unknown' : verdict,
    reason: reason ?? (session && failureOf(session)?.title) ?? rejection,
    anomaly: session && failureOf(session)?.anomaly,
    idle,
    reads: session === undefined ? [] : guessedFeeds(session.topics),
    writes: [...writes].filter(name => !reads.has(name) && !isOwnTopic(name)),
    places: isRejected ? [] : [...new Set([...withIds, ...compared])],
    moments: pass.moments,
    instances,
    output: session?.output ?? [],
    refused: pass.network!.refused,
    warnings,
  }
}
