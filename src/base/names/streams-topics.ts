/** Recognizes the internal topics of Kafka Streams by their names (Kafka: StreamsResetter#isInferredInternalTopic). */

/** What follows the application id: a store or an operator with the kind of topic, or an unnamed foreign-key join. */
const INTERNAL_FORMATS = [
  /.-(?:changelog|repartition|subscription-(?:registration|response)-topic)$/,
  /(?:^|-)KTABLE-FK-JOIN-SUBSCRIPTION-(?:REGISTRATION|RESPONSE)-\d+-topic$/,
]

/**
 * A user's own topic may have the same ending, so the name must also begin with the application id.
 * @param groups the consumer groups of the service. Kafka Streams uses its application id as the group id.
 */
export const isStreamsTopic = (topic: string, groups: Iterable<string>): boolean =>
  [...groups].some(
    id => topic.startsWith(`${id}-`) && INTERNAL_FORMATS.some(format => format.test(topic.slice(id.length + 1))),
  )

export const isChangelog = (topic: string, groups: Iterable<string>): boolean =>
  topic.endsWith('-changelog') && isStreamsTopic(topic, groups)
