/**
 * Writes outputs to another topic with an idempotent producer without transactions, and commits the position after
 * their acknowledgement. Idempotence prevents duplicates within one producer session only. When an instance crashes
 * before its commit, the next owner of the partition writes the outputs again: at least once.
 */
import { all, type Task } from '../../src/base/task.ts'
import type { ConsumerRecord } from '../../src/kafka/client/completed-fetch.ts'
import { Producer } from '../../src/kafka/client/producer/producer.ts'
import { DEFAULT_PRODUCER_CONFIG } from '../../src/config/client.ts'
import { encodeOutput, nextOutputId } from './copy-sink.ts'
import type { GroupMember } from '../clients/group-member.ts'
import {
  commitProcessed,
  type Instance,
  recordOutputs,
  type PipelineSink,
  type PipelineStep,
  work,
} from './pipeline.ts'

export function idempotentCopySink(
  instance: Instance,
  output: { readonly topic: string; readonly partitions: number },
): PipelineSink {
  const { env, recorder, name, runState, payload } = instance
  const producer = new Producer(env, { ...DEFAULT_PRODUCER_CONFIG, ...instance.producer })
  return {
    *process(records: readonly ConsumerRecord[], member: GroupMember): Task<PipelineStep> {
      const opened = recordOutputs(recorder, records)
      const sent = records.map(record => {
        const id = nextOutputId(runState)
        const partition = record.partition % output.partitions
        const invoked = recorder.invoke('send', [['send', `${output.topic}-${partition}`, id]], { producer: name })
        const acknowledged = producer.send({ topic: output.topic, partition, ...encodeOutput(id, record, payload) })
        acknowledged.onSettled(() => {
          const result = acknowledged.result()
          if (result.ok) invoked.ok([['send', `${output.topic}-${partition}`, [result.offset, id]]])
          else if (result.definite) invoked.fail(result.error)
          else invoked.info(result.error)
        })
        return acknowledged
      })
      const results = yield* all(sent)
      results.forEach((result, index) => {
        if (result.ok) opened[index]!.ok(null)
        else if (result.definite) opened[index]!.fail(result.error)
        else opened[index]!.info(result.error)
      })
      // Outputs without an acknowledgement must be written again.
      if (results.some(({ ok }) => !ok)) return 'rewind'
      yield* work(instance)
      yield* commitProcessed(instance, member, records)
      return 'on'
    },

    *close(): Task<void> {
      yield* producer.close(0)
    },
  }
}
