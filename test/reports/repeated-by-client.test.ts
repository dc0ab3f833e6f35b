/** Tests whose fault it is if an idempotent producer of kafkajs stores a record twice. */
import { expect, it } from 'vitest'
import { ApiKey } from '../../src/kafka/protocol/api-keys.ts'
import { LONG, NIGHTLY } from '../long.ts'
import { run, sent, service } from './planted-mistakes.ts'

const billing = (MODE: string) =>
  service({
    entry: '../service/programs/batch-send.cjs',
    env: { MODE, IDEMPOTENT: 'true' },
    writes: [{ name: 'bills', partitions: 2 }],
  })

/** The request for the second partition fails at once, while that for the first waits for the followers. */
function withSlowLeader(mode: string) {
  const target = { role: 'leader', pick: 0, topic: 'bills', partition: 0 } as const
  const faults = [
    { when: sent(ApiKey.OffsetCommit, 1, 20_000), action: { kind: 'move-leader', target, scope: 'all' } },
    { when: sent(ApiKey.OffsetCommit, 1, 300_000), action: { kind: 'stall-replication', target, durationUs: 2e6 } },
  ] as const
  return run('a', faults, billing(mode))
}

const sequencesIn = (story: string): number[] =>
  [...story.matchAll(/producer id \d+, epoch 0, sequence (\d+)/g)].map(([, sequence]) => Number(sequence))

it('names kafkajs if one send has stored both copies', LONG, async () => {
  const { anomaly, causes, story, model } = await withSlowLeader('together')
  expect(anomaly).toBe('handled-twice')
  expect(causes).toMatchObject([
    { code: 'client-repeats-records', evidence: { software: 'kafkajs 2.2.4', offsets: [1, 2], sequences: [1, 2] } },
  ])
  expect(sequencesIn(story)).toEqual([1, 2])
  expect(model.verdict.whatHappened.filter(({ isDecisive }) => isDecisive)).toHaveLength(1)
})

it('repeats nothing with the recommended fix', NIGHTLY, async () => {
  const { result } = await withSlowLeader('singly')
  expect(result.faults).toHaveLength(2)
  expect(result.verdict).toBe('valid')
})

it('shows both sequence numbers, and does not name kafkajs, if the service sends twice', LONG, async () => {
  const { anomaly, causes, story } = await run('a', [], billing('twice'))
  expect(anomaly).toBe('handled-twice')
  expect(causes.map(({ code }) => code)).not.toContain('client-repeats-records')
  expect(sequencesIn(story)).toEqual([0, 1])
})
