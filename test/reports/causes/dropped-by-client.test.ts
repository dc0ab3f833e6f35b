/** Tests whose fault it is if a send of kafkajs to two partitions loses a record after a leader change. */
import { expect, it } from 'vitest'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { baselinePlan } from '../../../src/trial/users/control-runs.ts'
import { LONG } from '../../long.ts'
import { run, sent, service } from '../planted-mistakes.ts'

/** After the first record, the leader of the second partition also gets the first one. */
function afterLeaderChange(MODE: string) {
  const writes = [{ name: 'bills', partitions: 2 }]
  const workload = service({ entry: '../service/programs/batch-send.cjs', env: { MODE }, writes })
  const target = { role: 'leader', pick: 0, topic: 'bills', partition: 1 } as const
  const action = { kind: 'move-leader', target, scope: 'all' } as const
  // The revision decides on which brokers the partitions lie.
  const base = baselinePlan(workload, 3)
  const plan = { ...base, cluster: { ...base.cluster, revision: 5 } }
  return run('a', [{ when: sent(ApiKey.OffsetCommit, 1, 20_000), action }], workload, plan)
}

it('names kafkajs if the send has resolved', LONG, async () => {
  expect(await afterLeaderChange('together')).toMatchObject({
    anomaly: 'never-handled',
    causes: [{ code: 'client-drops-records', evidence: { software: 'kafkajs 2.2.4', topic: 'bills' } }],
  })
})

it('loses nothing with the recommended fix', LONG, async () => {
  const { result } = await afterLeaderChange('singly')
  expect(result.faults).toHaveLength(1)
  expect(result.verdict).toBe('valid')
})

it.each(['swallows', 'empties', 'aborts'])('does not name kafkajs if the service %s', LONG, async mode => {
  const { anomaly, causes } = await afterLeaderChange(mode)
  expect(anomaly).toBe('never-handled')
  expect(causes.map(({ code }) => code)).not.toContain('client-drops-records')
})
