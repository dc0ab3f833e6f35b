/**
 * Reports the calls of `pause`, `resume`, `seek` and `disconnect` in kafkajs. No request shows them, so only the
 * library can tell why a consumer has stopped fetching a partition, or has gone back in it. It also reports the lines
 * that set up a consumer and commit, because a risk comes from a trial without a trace.
 */
import { withSlashes } from '../../../../base/files/native-path.ts'
import { lineNaming, lineOnStack } from '../user-lines.ts'
import type { Surroundings } from '../../runtime.ts'

/** The name of the virtual module that exports the `consumerHooks` of a process. */
export const CONSUMERS_MODULE = 'kafka-trial:consumers'

const FOLDER = '/node_modules/kafkajs/src/consumer/'

/** By file, each statement of kafkajs with the hook that is called after it. */
const PATCHES: Readonly<Record<string, readonly (readonly [string, string])[]>> = {
  'consumerGroup.js': [
    ['this.seekOffset.set(topic, partition, offset)', 'seek(this.groupId, topic, partition, offset)'],
    ['this.subscriptionState.pause(topicPartitions)', 'pause(this.groupId, topicPartitions)'],
    ['this.subscriptionState.resume(topicPartitions)', 'resume(this.groupId, topicPartitions)'],
  ],
  'index.js': [
    ["const logger = rootLogger.namespace('Consumer')", 'create(groupId)'],
    ['topics[t] = { fromBeginning }', 'subscribe(t, fromBeginning)'],
    ['const commitOffsets = async (topicPartitions = []) => {', 'commit(groupId)'],
  ],
}

/** kafkajs calls `disconnect` by itself after a crash, so the hook is in the object that the user gets. */
const EXPORTED_DISCONNECT = /^ +disconnect(?=,$)/m

/** A version that lacks one of the statements is left unchanged, because an unseen `resume` would look like a bug. */
export function withObservedConsumers(file: string, source: string): string {
  const patches = PATCHES[withSlashes(file).split(FOLDER)[1] ?? ''] ?? []
  if (!patches.every(([statement]) => source.includes(statement))) return source
  const hooks = `require('${CONSUMERS_MODULE}')`
  const observed = patches.reduce(
    (patched, [statement, hook]) => patched.replace(statement, `$&;${hooks}.${hook}`),
    source,
  )
  if (patches !== PATCHES['index.js']) return observed
  return observed.replace(EXPORTED_DISCONNECT, `$&: () => (${hooks}.disconnect(groupId), disconnect())`)
}

type Selection = readonly { readonly topic: string; readonly partitions?: readonly (number | string)[] }[]

export function consumerHooks({ controlsFetch, callsConsumer, disconnects }: Surroundings) {
  const hookFor = (call: 'pause' | 'resume') => (groupId: string, selection: Selection) => {
    for (const { topic, partitions } of selection)
      controlsFetch?.({ call, groupId, topic, partitions: partitions?.map(Number) ?? null })
  }
  return {
    create: (groupId: string) => callsConsumer?.('create', groupId, lineOnStack()),
    subscribe: (topic: string, fromBeginning: boolean) =>
      fromBeginning || callsConsumer?.('subscribe', topic, lineNaming(topic)),
    commit: (groupId: string) => callsConsumer?.('commit', groupId, lineOnStack()),
    disconnect: (groupId: string) => disconnects?.(groupId),
    pause: hookFor('pause'),
    resume: hookFor('resume'),
    seek: (groupId: string, topic: string, partition: number | string, offset: string) =>
      controlsFetch?.({ call: 'seek', groupId, topic, partitions: [Number(partition)], offset: Number(offset) }),
  }
}
