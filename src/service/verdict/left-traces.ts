/** Collects what the services of a finished run have left, as the default check takes it. */
import type { History } from '../../history/operation.ts'
import { DRAINED_LOG } from '../../../workloads/user/scripts/finished-trial.ts'
import { withoutFruitlessCalls } from './call-effects.ts'
import { type LeftTraces, sentIds } from './default-check.ts'
import type { ServiceDefinition } from '../definition/definition.ts'
import { leftRequests } from './check-requests.ts'
import { SERVICE_ACTIVITY, type ServiceActivity } from '../service-activity.ts'
import type { ServiceTraffic } from '../traffic/service-traffic.ts'
import { DEAD_LETTERS, idsIn, type Trace, TRACES } from '../traces.ts'
import type { ReadonlyOutside } from '../../../workloads/outside.ts'
import { BROKEN_IDS } from '../feeds/broken-records.ts'
import { TRIAL_FEEDS } from '../feeds/trial-feeds.ts'

/** Configurations with which Kafka removes records by itself. */
const REMOVES = /^(?:retention\.|cleanup\.policy$)/

export function leftTraces(
  definition: ServiceDefinition,
  history: History,
  outside: ReadonlyOutside,
  traffic: ServiceTraffic,
): LeftTraces {
  const { feeds, writes = [] } = definition
  const requests = leftRequests(definition, outside)
  const declared = new Set([...feeds, ...writes].map(({ name }) => name))
  return {
    log: DRAINED_LOG.in(outside).records,
    history,
    traces: finalTraces(
      TRACES.in(outside),
      intermediateTopics(feeds, traffic.readTopics),
      new Set([...sentIds(history), ...requests.map(({ id }) => id)]),
    ),
    requests,
    kinds: TRIAL_FEEDS.in(outside)?.stepKinds,
    fed: new Set(feeds.map(({ name }) => name)),
    unchecked: new Set(feeds.flatMap(({ name, checked }) => (checked === false ? [name] : []))),
    broken: new Set([...BROKEN_IDS.in(outside), ...(TRIAL_FEEDS.in(outside)?.uncheckedSteps ?? [])]),
    times: new Map(feeds.map(({ name, times = {} }) => [name, times])),
    ...(traffic.groups === undefined ? {} : { resets: traffic.groups.resets }),
    isKept: !feeds.some(({ configs = {} }) => Object.keys(configs).some(config => REMOVES.test(config))),
    // All records of a topic that appears later are younger than the service.
    beginnings: new Map(
      [...traffic.beginnings].filter(([name]) => !traffic.groups?.lateTopics.has(name.replace(/-\d+$/, ''))),
    ),
    undeclared: [...traffic.writtenTopics].filter(topic => !declared.has(topic)),
    ...(isStuck(traffic, SERVICE_ACTIVITY.in(outside)) ? { stuckAt: traffic.committedOffsets } : {}),
    // The services were stopped in the middle of their work, so all records may still wait.
    ...(traffic.livelock && { stuckAt: new Map() }),
  }
}

/** The services had not finished their work when their time was over. */
export const isStuck = ({ neverRead = [], wasRebalancing }: ServiceTraffic, activity: ServiceActivity): boolean =>
  neverRead.length > 0 || activity.failedPrograms.length > 0 || wasRebalancing

/**
 * The topics from which a service has to take a record further. A dead-letter topic is none if its reader owes no side
 * effect, as one that only logs.
 */
export function intermediateTopics(
  feeds: readonly { readonly name: string; readonly checked?: boolean | undefined }[],
  readTopics: ReadonlySet<string>,
): ReadonlySet<string> {
  const ends = feeds.filter(({ name, checked }) => checked === false && DEAD_LETTERS.test(name))
  return new Set([...readTopics].filter(topic => !ends.some(({ name }) => name === topic)))
}

/**
 * Traces with an id. What one service writes for another to read is no result yet, unless nothing else carries an id.
 */
function finalTraces(
  traces: readonly Trace[],
  intermediate: ReadonlySet<string>,
  sent: ReadonlySet<number>,
): readonly Trace[] {
  const named = traces.filter(({ text }) => [...idsIn(text)].some(id => sent.has(id)))
  const final = named.filter(({ place }) => ![...intermediate].some(topic => place === `topic ${topic}`))
  return withoutFruitlessCalls(final.length > 0 ? final : named)
}
