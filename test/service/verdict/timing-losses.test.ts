/** Tests that neither the timing of a service's input, nor rows that vary with it, excuse a result. */
import { describe, expect, it } from 'vitest'
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import { byPartition } from '../../../src/service/verdict/baseline/commit-order.ts'
import { GUARD } from '../../long.ts'
import { findingsOf, ticketJoin } from '../ticket-join.ts'
import { memberOf, memberService, OVERTAKEN } from './member-service.ts'
import {
  type Handler,
  idOf,
  type Model,
  outcomeOf,
  requestOf,
  runModel,
  upTo,
  verdictOf,
  worstReportOf,
} from './model-service.ts'

describe('a record that overtakes an earlier one of its entity', () => {
  const withEarlyDevices =
    (handleEarly: Handler): Handler =>
    (record, world) => {
      const { n, id } = record
      if (n % 2 === 0) world.put('members', { key: memberOf(n), id })
      else if (world.get('members', memberOf(n))) world.put('devices', { key: id })
      else handleEarly(record, world)
    }
  const sinks = { 'table members': {}, 'table devices': {} }
  const DROPS = {
    ...memberService(
      withEarlyDevices(() => {}),
      false,
    ),
    sinks,
  }

  it('fails a trial in which it came in order, if it would be lost', async () => {
    const { findings } = await verdictOf(DROPS, upTo(6))
    expect(findings.map(({ title }) => title)).toEqual(
      [1, 3, 5].map(
        n =>
          `Record ${idOf(n)} of topic orders misses table devices if it overtakes record ${idOf(n - 1)} of topic orders.`,
      ),
    )
    expect(findings[0]).toMatchObject({
      anomaly: 'never-handled',
      because: expect.stringContaining('conditions: { overtakingSteps: false }'),
      evidence: { id: idOf(1), overtaken: { id: idOf(0) } },
    })
  })

  it('is reported first and once, and as no risk, if the trial has lost it', async () => {
    const { findings, risks } = await verdictOf(DROPS, OVERTAKEN)
    expect([findings.map(one => serviceEvidence(one).id), risks]).toEqual([[3, 1, 5].map(idOf), []])
  })

  it('leaves a trial unknown whose own input cannot show the loss', async () => {
    const { outcome, whyPartlyChecked } = await verdictOf(DROPS, [0, 2])
    expect([outcome, whyPartlyChecked?.reason]).toEqual(['unknown', expect.stringContaining('overtakingSteps: false')])
  })

  it('fails although an inbox has its id', async () => {
    const handle: Handler = (record, world) => world.claim('inbox', record.id) && DROPS.handle(record, world)
    expect(await outcomeOf({ ...DROPS, handle }, upTo(6))).toBe('never-handled')
  })

  const handwritten: Model = { ...DROPS, origin: n => n % 2 === 1 && { follows: idOf(n - 1) } }
  it.each<[string, Model]>([
    ['upstream waits', { ...DROPS, conditions: { overtakingSteps: false } }],
    ['upstream waits for handwritten steps', { ...handwritten, conditions: { overtakingSteps: false } }],
    ['its sink is optional', { ...DROPS, sinks: { ...sinks, 'table devices': { optional: true } } }],
    ['it goes to another sink', { ...DROPS, handle: withEarlyDevices(({ id }, world) => world.claim('early', id)) }],
    ['it is stored anyway', { ...DROPS, handle: withEarlyDevices(({ id }, world) => world.claim('devices', id)) }],
  ])('passes if %s', async (_, model) => {
    expect(await worstReportOf([model, upTo(6)])).toBe('nothing')
    if (model.conditions) expect(await worstReportOf([model, OVERTAKEN])).toBe('nothing')
  })

  it('passes no request of its entity', () => {
    const follows: Record<number, number> = { 1: 0, 4: 3 }
    const { steps } = runModel(
      {
        handle() {},
        origin: n => n in follows && { follows: idOf(follows[n]!) },
        step: n => n === 3 && { ...requestOf(n, 200), record: undefined },
      },
      upTo(6),
    ).trial
    const order = steps.map(({ id }) => ({ id, partition: undefined, at: 0 }))
    expect(byPartition(order, steps).map(one => one.map(({ id }) => id - idOf(0)))).toEqual([
      [0, 2, 1, 3, 4, 5],
      [1, 0, 2, 3, 5, 4],
    ])
  })
})

describe('a service that drops a record after a pause', () => {
  const FORGETS: Model = {
    handle({ id }, world) {
      const last = world.memory.at(-1) ?? world.now
      world.memory.push(world.now)
      world.claim('inbox', id)
      if (world.now - last < 200_000 || world.now - last > 500_000) world.send('bills', id)
    },
  }

  it('fails, although the trial has all results', async () => {
    const { outcome, findings } = await verdictOf(FORGETS, upTo(4))
    expect([outcome, findings[0]]).toMatchObject([
      'never-handled',
      {
        title: `Record ${idOf(1)} of topic orders misses topic bills with some timing, even without faults.`,
        evidence: { accept: "'topic bills': { optional: true }" },
      },
    ])
  })

  it('passes with the printed entry', async () => {
    expect(await outcomeOf({ ...FORGETS, sinks: { 'topic bills': { optional: true } } }, upTo(4))).toBe('valid')
  })
})

it('a result whose rows vary leaves the trial unknown, until the definition says so', async () => {
  const handle: Handler = ({ id }, world) => world.claim('inbox', id) && world.random() % 2 && world.send('sample', id)
  const { outcome, whyPartlyChecked } = await verdictOf(
    { handle, sinks: { 'topic sample': { optional: true } } },
    upTo(12),
  )
  expect([outcome, whyPartlyChecked]).toMatchObject([
    'unknown',
    {
      reasonCode: 'rows-vary',
      reason: expect.stringContaining("'topic sample': { optional: true, allowed: ['wrong-state'] }"),
    },
  ])
  const sinks = { 'topic sample': { optional: true, allowed: ['wrong-state'] } } as const
  expect(await outcomeOf({ handle, sinks }, upTo(12))).toBe('valid')
})

it('a simulated join that drops an early line fails without any fault, and its twin passes', GUARD, async () => {
  const [finding] = await findingsOf(ticketJoin('drops-early'), [])
  expect(finding).toMatchObject({ anomaly: 'never-handled', evidence: { overtaken: { topic: 'tickets' } } })
  expect(await findingsOf(ticketJoin('drops-early', { conditions: { overtakingSteps: false } }), [])).toEqual([])
  expect(await findingsOf(ticketJoin('none'), [])).toEqual([])
})
