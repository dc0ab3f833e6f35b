/**
 * Tests faults that only affect transactional producers: producers with short timeouts, and producers that take over a
 * transactional id.
 */
import { expect, it } from 'vitest'
import { DEFAULT_PRODUCER_CONFIG } from '../../../src/config/client.ts'
import type { ClientSpec } from '../../../src/config/workload.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { drawnPlans } from '../fixture.ts'
import { LONG } from '../../long.ts'

type Application = Extract<ClientSpec, { kind: 'app' }>

/** Without side applications, whose ids end in `-app`. */
const applicationsOf = ({ clients }: Plan): readonly Application[] =>
  clients.filter(
    (client): client is Application =>
      client.kind === 'app' && client.producer.transactionalId?.endsWith('-app') === false,
  )
const waiting = (plans: readonly Plan[], word: string): readonly Plan[] =>
  plans.filter(({ swarm }) => swarm.includes(word))

it(
  'hasty producers give up before others would have got a response, and what one of them sends is held for as long',
  LONG,
  () => {
    const plans = waiting(drawnPlans(100, { workload: 'transactions' }), 'hasty producers')
    expect(plans.length).toBeGreaterThan(5)
    for (const plan of plans) {
      const held = plan.faults.findLast(({ when }) => 'on' in when && when.on.phase === 'begin' && !('host' in when.on))
      for (const { config, producer } of applicationsOf(plan)) {
        expect(producer.requestTimeoutMs).toBeLessThan(producer.deliveryTimeoutMs!)
        expect(producer.deliveryTimeoutMs).toBeLessThan(config.requestTimeoutMs! / 2)
        expect(held!.action).toMatchObject({ kind: 'clog', from: { role: 'subject' }, to: { role: 'leader' } })
        expect('durationUs' in held!.action && held!.action.durationUs / 1_000).toBeGreaterThan(
          producer.deliveryTimeoutMs!,
        )
      }
    }
  },
)

it('a takeover is slow only where an id is shared', LONG, () => {
  const plans = waiting(drawnPlans(100, { workload: 'transactions' }), 'a slow takeover')
  expect(plans.length).toBeGreaterThan(5)
  for (const plan of plans) {
    const ids = applicationsOf(plan).map(({ producer }) => producer.transactionalId)
    expect(new Set(ids).size).toBeLessThan(ids.length)
  }
})

it('none of this happens without partitions, or without transactions', LONG, () => {
  for (const plan of [
    ...drawnPlans(40, { workload: 'transactions', families: ['crash'] }),
    ...drawnPlans(40, { workload: 'produce-consume' }),
  ]) {
    expect(plan.swarm).not.toContain('hasty producers')
    expect(plan.swarm).not.toContain('a slow takeover')
  }
})

it('no producer has a delivery timeout below linger plus request timeout, which Kafka refuses', LONG, () => {
  const plans = [...drawnPlans(60), ...drawnPlans(100, { workload: 'transactions' })]
  const configs = plans.flatMap(({ clients }) =>
    clients.map(client => ({
      ...DEFAULT_PRODUCER_CONFIG,
      ...client.config,
      ...('producer' in client ? client.producer : {}),
    })),
  )
  expect(configs.filter(each => each.deliveryTimeoutMs < each.lingerMs + each.requestTimeoutMs)).toEqual([])
})
