/**
 * Chooses the feeds (the topics that get input records) when a service's definition has no `feeds`, from the topics
 * that its real processes were seen to request.
 */
import type { ResolvedService } from '../../service/definition/resolved-service.ts'
import { FAILURE_WORD } from '../../service/definition/failure-names.ts'
import type { RequestedTopics } from '../../service/hosting/traffic/requested-topics.ts'
import { isOwnTopic } from '../../service/definition/sinks.ts'

/**
 * Lists the topics that the service reads and has not written, without the internal topics of Kafka Streams. If it has
 * fetched nothing, the topics whose metadata it has requested count instead.
 */
export const inputTopics = ({ reads, lookedUp, writes, groups }: RequestedTopics): readonly string[] =>
  [...(reads.size > 0 ? reads : lookedUp)].filter(name => !writes.has(name) && !isOwnTopic(name, groups))

/** For `trial init`, leaves out topics that are named like retry or dead-letter topics, unless the service reads no others. */
export function guessedFeeds(topics: RequestedTopics): readonly string[] {
  const all = inputTopics(topics)
  const regular = all.filter(name => !FAILURE_WORD.test(name) && !/retry/i.test(name))
  return regular.length > 0 ? regular : all
}

/** All input topics are fed, except those that the definition lists as sinks. */
export const learnedFeeds = (topics: RequestedTopics, { sinks }: Pick<ResolvedService, 'sinks'>): readonly string[] =>
  inputTopics(topics).filter(name => !(`topic ${name}` in sinks))

/** Looks feeds up by their names. A worker thread gets only the names, since functions cannot be sent to it. */
export const feedsNamed = (names: readonly string[], { feeds }: ResolvedService): ResolvedService['feeds'] =>
  names.map(name => feeds.find(feed => feed.name === name) ?? { name })
