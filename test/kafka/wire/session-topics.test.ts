/** By which settings the topics of a served cluster are checked after an administrator has changed those of brokers. */
import { expect, it } from 'vitest'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import type { IncrementalAlterConfigsResponse } from '../../../src/kafka/protocol/generated/types.ts'
import { createTopic } from './clients.ts'
import { runSession, type Session } from './served-session.ts'

const BROKER = 4

/** `broker` empty: all brokers. */
function setOnBroker(session: Session, broker: string, name: string, value: string): void {
  const admin = session.connect(`broker-${broker || 1}`, 'admin')
  const configs = [{ name, value, configOperation: 0 }]
  const { responses } = admin.request<IncrementalAlterConfigsResponse>(ApiKey.IncrementalAlterConfigs, 1, {
    resources: [{ resourceType: BROKER, resourceName: broker, configs }],
    validateOnly: false,
  })
  expect(responses[0]).toMatchObject({ errorCode: 0 })
  admin.close()
}

it.each([
  ['all brokers', ''],
  ['one broker', '2'],
])('a topic counts as compacted when this is the default of %s', async (_, broker) => {
  await runSession({}, session => {
    const cleanupOf = (topic: string): string | undefined => session.trial.driver.guaranteesOf!(topic)?.config.cleanup
    createTopic(session, 'orders')
    createTopic(session, 'deleted', { configs: { 'cleanup.policy': 'delete' } })
    expect(cleanupOf('orders')).toBe('delete')
    setOnBroker(session, broker, 'log.cleanup.policy', 'compact')
    createTopic(session, 'later')
    expect(['orders', 'later', 'deleted'].map(cleanupOf)).toEqual(['compact', 'compact', 'delete'])
  })
})

it('a setting of one broker allows no unclean election, because controllers ignore it', async () => {
  await runSession({}, session => {
    const isUnclean = (): boolean => session.trial.driver.guaranteesOf!('orders')!.config.uncleanLeaderElection
    createTopic(session, 'orders')
    setOnBroker(session, '2', 'unclean.leader.election.enable', 'true')
    expect(isUnclean()).toBe(false)
    setOnBroker(session, '', 'unclean.leader.election.enable', 'true')
    expect(isUnclean()).toBe(true)
  })
})
