/**
 * Collects the facts about a service, such as its feeds and databases, from which the plan generator decides which
 * conditions (a backlog, a rewind, and so on) apply to it.
 */
import type { ServiceFacts } from '../../config/conditions.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import type { Program } from '../definition/programs.ts'
import { feedingOf } from '../feeds/options.ts'
import type { InputDefinition } from '../input/generate-entity.ts'
import { inputFacts } from '../input/input-facts.ts'
import { parseSink } from '../../base/sink-name.ts'
import { isIdempotent } from '../../config/client-problems.ts'
import type { GivenCluster } from '../../config/given-settings.ts'
import { resultTopicsOf } from '../definition/sinks.ts'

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
    keepsLogStarts:
      feeds.length > 0 && feeds.every(({ configs }) => configs?.['cleanup.policy']?.includes('delete') === false),
    onlyForwards: databases.length === 0 && hasOnlyTopics(definition),
    lacksTransactions: cluster !== undefined && !hasTransactions(cluster),
    databases: databases.map(({ name }) => name),
    restarts: programs.every(program => program.definition.restart !== 'never'),
  }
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
