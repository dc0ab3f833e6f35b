/**
 * Reports the calls of `pause`, `resume` and `seek` in kafkajs. They send no request, so only the library can show why
 * a consumer has stopped fetching a partition, or has gone back in it.
 */
import { withSlashes } from '../../../../base/native-path.ts'
import type { Surroundings } from '../../runtime.ts'

/** The name of the virtual module that exports the `consumerHooks` of a process. */
export const CONSUMERS_MODULE = 'kafka-trial:consumers'

const FILE = '/node_modules/kafkajs/src/consumer/consumerGroup.js'

/** Each statement of kafkajs, with the hook that is called after it. */
const PATCHES = [
  ['this.seekOffset.set(topic, partition, offset)', 'seek(this.groupId, topic, partition, offset)'],
  ['this.subscriptionState.pause(topicPartitions)', 'pause(this.groupId, topicPartitions)'],
  ['this.subscriptionState.resume(topicPartitions)', 'resume(this.groupId, topicPartitions)'],
] as const

/** A version that lacks one of the statements is left unchanged, because an unseen `resume` would look like a bug. */
export function withObservedConsumers(file: string, source: string): string {
  if (!withSlashes(file).endsWith(FILE) || !PATCHES.every(([statement]) => source.includes(statement))) return source
  return PATCHES.reduce(
    (patched, [statement, hook]) => patched.replace(statement, `$&;require('${CONSUMERS_MODULE}').${hook}`),
    source,
  )
}

type Selection = readonly { readonly topic: string; readonly partitions?: readonly (number | string)[] }[]

export function consumerHooks({ controlsFetch }: Surroundings) {
  const hookFor = (call: 'pause' | 'resume') => (groupId: string, selection: Selection) => {
    for (const { topic, partitions } of selection)
      controlsFetch?.({ call, groupId, topic, partitions: partitions?.map(Number) ?? null })
  }
  return {
    pause: hookFor('pause'),
    resume: hookFor('resume'),
    seek: (groupId: string, topic: string, partition: number | string, offset: string) =>
      controlsFetch?.({ call: 'seek', groupId, topic, partitions: [Number(partition)], offset: Number(offset) }),
  }
}
