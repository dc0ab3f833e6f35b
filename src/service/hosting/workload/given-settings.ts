/** Collects what a service's definition says about its cluster and its topics, for the generator of plans. */
import { feederHosts, topicOnCluster } from '../../../../workloads/user/fed-topics.ts'
import { givenClusterOf } from '../../../../workloads/user/given-cluster.ts'
import { TrialError } from '../../../base/trial-error.ts'
import type { GivenSettings } from '../../../config/given-settings.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { lateTopicsOf } from '../../definition/feeds/options.ts'
import { CALLER_HOST } from '../requests/sent-requests.ts'
import { FEEDERS, writtenTopics } from './draw-service.ts'

export function givenOf(definition: ResolvedService, folder: string, warnings: readonly string[]): GivenSettings {
  const topics = [...definition.feeds, ...writtenTopics(definition)]
  const beside = { topics, lateTopics: lateTopicsOf(definition) }
  const refuse = (what: string, hint: string): never => {
    throw new TrialError('config', `service '${definition.name}' ${what}`, hint)
  }
  const { cluster, warnings: more } = givenClusterOf(definition.cluster, folder, beside, refuse)
  if (cluster === undefined) return { topics, warnings }
  if (cluster.producer.acks === 0)
    refuse(
      'has a cluster whose producer uses acks=0, but only acknowledged records can be checked',
      "leave out the producer's file, or add set: { acks: '1' }",
    )
  return {
    cluster,
    server: cluster.server,
    topics: topics.map(topic => topicOnCluster(topic, cluster)),
    clients: Object.fromEntries([...feederHosts(FEEDERS), CALLER_HOST].map(host => [host, cluster.producer])),
    warnings: [...warnings, ...more],
  }
}
