/**
 * Tests shrinking of a failure in users' code: everything that the code relies on stays, and a smaller plan counts only
 * if it fails for the same reason.
 */
import { describe, expect, it } from 'vitest'
import type { Finding } from '../../checkers/contract.ts'
import { defineWorkload, type ScriptContext, type Workload } from '../../src/index.ts'
import type { Fault } from '../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import { runAttributed } from '../../src/trial/attribution/attribute-findings.ts'
import { type ShrunkFailure, shrinkFailure } from '../../src/trial/shrink-failure.ts'
import { shapeOf } from '../../src/base/text/text-shape.ts'
import { reasonOf, sameReason } from '../../src/trial/same-failure.ts'
import { firstBad } from '../../src/trial/trial-result.ts'
import { LONG } from '../long.ts'

const S = 1_000_000
const CRASH: Fault = {
  id: 0,
  when: { at: S },
  action: { kind: 'crash', target: { host: 'client-3' }, machine: false, durationUs: S / 2 },
}
const PAUSE: Fault = {
  id: 1,
  when: { at: S / 2 },
  action: { kind: 'pause', target: { host: 'broker-1' }, durationUs: S / 10 },
}

/** Shrinks the failure of a plan in which the client crashes a second after its start. */
async function shrunk(workload: Workload): Promise<ShrunkFailure> {
  const drawn = generatePlan(
    'x',
    { ...DEFAULT_GENERATE_OPTIONS, families: [], chaosMs: 4_000, brokers: 3, workload: workload.name },
    workload,
  )
  const plan = { ...drawn, faults: [PAUSE, CRASH] }
  const result = await runAttributed(plan, workload, {})
  return shrinkFailure({ plan, workload, result, finding: firstBad(result)! }, { shrinkBudget: 60 })
}

const both = [0, 1].map(partition => ({ topic: 'events', partition }))

describe("a failure of a user's client that dies", () => {
  it('is told with that fault, and with every partition that the script names', LONG, async () => {
    const { plan, finding, remaining } = await shrunk(
      defineWorkload({
        name: 'done-once',
        topics: [{ name: 'events', partitions: 2 }],
        clients: {
          async job(context) {
            await context.consumer({ defaultApiTimeoutMs: 1_000 }).endOffsets(both)
            await context.sleep(2_000)
            if (context.incarnation === 0) await context.transaction(tx => tx.put('done', 1))
          },
        },
        *check({ database }) {
          if (!database.has('done')) yield { anomaly: 'never-done', title: 'The job was never done.' }
        },
      }),
    )
    expect(finding.anomaly).toBe('never-done')
    expect(plan.faults.map(({ action }) => action.kind)).toEqual(['crash'])
    expect(plan.topics).toMatchObject([{ name: 'events', partitions: 2 }])
    expect(plan.operations.map(({ f }) => f)).toEqual(['run'])
    expect(remaining.find(({ element }) => element.kind === 'fault')?.without).toBe('passes')
  })

  it(
    'is not taken for another one that needs no fault: a script that waits for records which are left out',
    LONG,
    async () => {
      const { plan, finding } = await shrunk(
        defineWorkload({
          name: 'counts',
          topics: [{ name: 'events', partitions: 1 }],
          records: [8, 8],
          clients: {
            async reader(context: ScriptContext) {
              const consumer = context.consumer()
              consumer.assign([{ topic: 'events', partition: 0 }])
              let seen = 0
              while (!context.isStopping) seen += (await consumer.poll(100)).length
              // The count is lost when the process crashes, and never reaches eight when records are left out of the
              // plan.
              if (context.incarnation === 0 && seen >= 8) await context.transaction(tx => tx.put('eight', 1))
            },
          },
          *check({ database }) {
            if (!database.has('eight')) yield { anomaly: 'no-eight', title: 'Eight records were never counted.' }
          },
        }),
      )
      expect(finding.anomaly).toBe('no-eight')
      expect(plan.faults.map(({ action }) => action.kind)).toEqual(['crash'])
      expect(plan.operations.filter(({ f }) => f === 'send')).toHaveLength(8)
    },
  )
})

describe('two findings have the same reason', () => {
  const finding = (change: Partial<Finding>): Finding => ({
    anomaly: 'lost',
    checker: 'mine',
    status: 'bad',
    title: 'Order 17 was lost.',
    guarantee: null,
    evidence: null,
    steps: [],
    contradiction: '',
    ...change,
  })
  const same = (a: Partial<Finding>, b: Partial<Finding>): boolean => sameReason('mine', finding(a), finding(b))

  it("when a user's check says the same of other numbers", () => {
    expect(same({}, { title: 'Order 4 was lost.' })).toBe(true)
    expect(same({}, { title: 'Order 17 was refused: NOT_COORDINATOR.' })).toBe(false)
    expect(same({}, { anomaly: 'twice' })).toBe(false)
    expect(shapeOf('saw 3 of 10: 1 2 3, id 0f9c2d1e-aaaa')).toBe(shapeOf('saw 1 of 4: 7, id 11112222-bbbb'))
  })

  it('in a campaign, however often a record is repeated in one sink', () => {
    const reason = (times: string, place: string): string =>
      reasonOf('mine', finding({ title: `Record 4 was handled ${times}: it is there ${times}.`, evidence: { place } }))
    expect(reason('3 times', 'topic a')).toBe(reason('twice', 'topic a'))
    expect(reason('3 times', 'topic b')).not.toBe(reason('twice', 'topic a'))
  })

  it('in a campaign, whichever partitions a stall lists', () => {
    const reasons = (change: Partial<Finding>): number => {
      const titles = ['It stops at orders-0.', 'It stops at orders-1 and refunds-2.']
      return new Set(titles.map(title => reasonOf('mine', finding({ title, ...change })))).size
    }
    expect(reasons({ anomaly: 'no-progress', isBuiltIn: true })).toBe(1)
    expect(reasons({ anomaly: 'no-progress' })).toBe(2)
    expect(reasons({ anomaly: 'never-handled', isBuiltIn: true })).toBe(2)
  })

  it('when a check names records by their default values, with a key or without', () => {
    const lost = (value: object): Partial<Finding> => ({ title: `${JSON.stringify(value)} was never billed.` })
    expect(same(lost({ id: 20, key: 'k17' }), lost({ id: 94, key: null }))).toBe(true)
    expect(same(lost({ id: 20, key: { id: 'k1' } }), lost({ id: 94, key: null }))).toBe(true)
    expect(same(lost({ id: 20 }), { title: '{"id":20} was billed twice.' })).toBe(false)
  })

  it('when a client dies of the same error at the same place', () => {
    const died = (title: string, place: string): Partial<Finding> => ({
      anomaly: 'client-error',
      checker: 'broker-assertion',
      title,
      evidence: { place },
    })
    expect(same(died('x is 5', 'a.ts:1:2'), died('x is 6', 'a.ts:1:2'))).toBe(true)
    expect(same(died('x is 5', 'a.ts:1:2'), died('x is 5', 'a.ts:9:2'))).toBe(false)
    expect(same(died('x is 5', 'a.ts:1:2'), died('y is gone', 'a.ts:1:2'))).toBe(false)
  })

  it('when checkers of Kafka say the same anomaly of the same guarantee, in whatever words', () => {
    expect(same({ checker: 'kafka-log' }, { checker: 'kafka-log', title: 'Another sentence.' })).toBe(true)
  })
})
