/**
 * Collects the facts about a service, such as its feeds and databases, from which the plan generator decides which
 * conditions (a backlog, a rewind, and so on) apply to it.
 */
import type { Millis } from '../../../base/time.ts'
import { DEFAULT_SERVER_CONFIG, type ServerConfig } from '../../../config/cluster.ts'
import { resolveTopicConfig } from '../../../config/topic.ts'
import type { ServiceFacts } from '../../../config/conditions.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import type { Program } from '../../definition/programs.ts'
import { feedingOf } from '../../definition/feeds/options.ts'
import type { InputDefinition } from '../../definition/input/generate-entity.ts'
import { inputFacts } from '../../definition/input/input-facts.ts'
import { parseSink } from '../../../base/names/sink-name.ts'
import { isIdempotent } from '../../../config/client-problems.ts'
import type { GivenCluster } from '../../../config/given-settings.ts'
import { resultTopicsOf } from '../../definition/sinks.ts'
import { loadedSamplesOf } from '../../definition/feeds/samples/sampled-input.ts'
import { switchedOff } from '../../definition/variants/switched-off.ts'

/** @throws TrialError('config') */
export function factsOf(
  service: InputDefinition,
  programs: readonly Program[],
  databases: readonly { readonly name: string }[],
  cluster?: GivenCluster,
): ServiceFacts {
  const { definition } = service
  const { feeds, requests = [], inputCounts } = definition
  return {
    conditions: definition.resolvedConditions,
    feeds: feeds.map(({ name }) => name),
    feeding: feedingOf(definition, inputCounts.records[1]),
    input: inputFacts(service),
    hasRequests: requests.length > 0,
    hasApi: definition.api !== undefined,
    hasCheck: definition.check !== undefined,
    switchedOff: () => switchedOff(service),
    smallInput: smallInputOf(definition),
    keepsLogStarts:
      feeds.length > 0 && feeds.every(({ configs }) => configs?.['cleanup.policy']?.includes('delete') === false),
    onlyForwards: databases.length === 0 && hasOnlyTopics(definition),
    lacksTransactions: cluster !== undefined && !hasTransactions(cluster),
    retentionsMs: retentionsOf(definition, { ...DEFAULT_SERVER_CONFIG, ...cluster?.server }),
    databases: databases.map(({ name }) => name),
    restarts: programs.every(program => program.definition.restart !== 'never'),
  }
}

/** The mixed input needs this many records of a feed for its entities, and for some single records between them. */
const RECORDS_PER_SOURCE = 14
const RECORDS_PER_SAMPLE = 3

/** The checker of an API needs many calls, and a user who sets `records` may know that a bug needs that many. */
function smallInputOf({
  feeds,
  requests = [],
  records,
  api,
  generator,
  inputCounts,
}: ResolvedService): number | undefined {
  if ((records ?? api ?? generator) !== undefined) return undefined
  const needs = (source: Parameters<typeof loadedSamplesOf>[0]): number =>
    Math.max(RECORDS_PER_SOURCE, RECORDS_PER_SAMPLE * (loadedSamplesOf(source)?.samples.length ?? 0))
  // Feeds and requests each get the whole number.
  const sums = [feeds, requests].map(all => all.map(needs).reduce((sum, count) => sum + count, 0))
  return Math.min(Math.max(RECORDS_PER_SOURCE, ...sums), inputCounts.records[1])
}

function retentionsOf({ feeds }: ResolvedService, server: ServerConfig): readonly Millis[] {
  const ofFeeds = feeds
    .map(({ configs = {} }) => resolveTopicConfig(server, new Map(Object.entries(configs))))
    .flatMap(({ cleanupPolicy, retentionMs }) =>
      cleanupPolicy.includes('delete') && retentionMs >= 0 ? retentionMs : [],
    )
  return [server.offsetsRetentionMs, ...ofFeeds]
}

function hasOnlyTopics(definition: ResolvedService): boolean {
  const { sqlite, sinks } = definition
  const hasOthers = sqlite !== undefined || Object.keys(sinks).some(sink => parseSink(sink).kind !== 'topic')
  return !hasOthers && resultTopicsOf(definition).length > 0
}

function hasTransactions({ servers, server, producer }: GivenCluster): boolean {
  const { length } = servers.filter(({ roles }) => roles.includes('broker'))
  return (
    (server.transactionStateLogReplicationFactor ?? 1) <= length &&
    (producer.enableIdempotence ?? isIdempotent(producer))
  )
}
