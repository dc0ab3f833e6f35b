/** Names of the simulated machines of real clients. */
import { expect, it } from 'vitest'
import { isHarness } from '../../../reports/story/host-names.ts'
import { RESERVED_HOSTS } from '../../../src/backend/reserved-hosts.ts'
import { createTopic, produce } from './clients.ts'
import { runSession } from './served-session.ts'

it('serves clients whose ids are those of machines of the trial', async () => {
  const ids = RESERVED_HOSTS.map(host => host.replace('client-', ''))
  const result = await runSession({}, session => {
    createTopic(session, 'orders')
    for (const id of [...ids, 'shop']) produce(session.toLeader('orders', 0, id), 'orders', [id])
    // Of these machines some start only now.
    session.inject({
      kind: 'alter-config',
      topic: 'orders',
      name: 'retention.ms',
      value: '86400000',
      former: null,
      durationUs: 1_000,
    })
    session.pass(1_000_000)
    const { clients } = session.trial.world
    expect(clients).toEqual(expect.arrayContaining(['client-shop', ...RESERVED_HOSTS.map(host => `outside-${host}`)]))
  })
  expect(result.verdict).toBe('valid')
  expect(result.history.filter(({ f, type }) => f === 'send' && type === 'ok')).toHaveLength(ids.length + 1)
})

it('tells real clients in stories, also those with an id that begins like one of the trial', () => {
  expect(['client-setup', 'client-drain', 'client-setup-tool', 'outside-client-drain'].map(isHarness)).toEqual([
    true,
    true,
    false,
    false,
  ])
})
