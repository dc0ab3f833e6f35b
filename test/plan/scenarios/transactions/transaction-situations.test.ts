/** Situations around transactions: which plans have them, what they reach, and what clients then see of defects. */
import { expect, it } from 'vitest'
import type { DefectId } from '../../../../src/catalogue/defects.ts'
import type { GenerateOptions } from '../../../../src/plan/generate-options.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import { runAttributed } from '../../../../src/trial/attribution/attribute-findings.ts'
import { runPlan } from '../../../../src/trial/run-plan.ts'
import { findWorkload } from '../../../../workloads/index.ts'
import { drawn } from '../../fixture.ts'
import { LONG } from '../../../long.ts'

const TV1 = { workload: 'bank', profile: 'transactions-tv1' } as const
const TV2 = { workload: 'bank', profile: 'transactions-tv2' } as const
const COPY = { ...TV2, workload: 'copy-exactly-once' } as const
const MAX_PLANS = 400
const MAX_RUNS = 12

function* plansWith(word: string, options: Partial<GenerateOptions>): Generator<Plan> {
  for (let index = 0, found = 0; index < MAX_PLANS && found < MAX_RUNS; index++) {
    const plan = drawn(index, options)
    if (!plan.swarm.includes(word)) continue
    found++
    yield plan
  }
}

it.each<[string, DefectId, string, Partial<GenerateOptions>]>([
  ['a producer beyond its timeout', 'KAFKA-6119', 'producer-goes-on-after-timeout', TV1],
  ['a zombie producer', 'KAFKA-9600', 'zombie-goes-on-during-takeover', TV1],
  ['a request after its transaction', 'KAFKA-14402', 'batch-after-end-of-transaction', TV1],
  ['a producer whose epochs run out', 'KAFKA-18660', 'new-producer-id-resumed-after-failover', TV2],
  ['a group coordinator that lags behind markers', 'KAFKA-17507', 'transaction-abort', COPY],
  ['slow completion of transactions', 'KAFKA-10080', 'stalled-at-markers-counted', TV2],
])('%s shows %s to clients, and reaches %s without it', LONG, async (word, defect, mark, options) => {
  const workload = findWorkload(options.workload!)!
  let shown = false
  for (const plan of plansWith(word, options)) {
    if (runPlan({ ...plan, defects: [defect] }, workload, { checkers: ['black-box'] }).verdict !== 'invalid') continue
    const { verdict, marks } = await runAttributed(plan, workload, {})
    expect(verdict).toBe('valid')
    shown = mark in marks
    if (shown) break
  }
  expect(shown).toBe(true)
})

it('delivers a held marker', LONG, () => {
  const workload = findWorkload('bank')!
  let reached = false
  for (const plan of plansWith('a repeated marker', TV2))
    if ((reached = 'held-marker-delivered' in runPlan(plan, workload).marks)) break
  expect(reached).toBe(true)
})

const sideIds = ({ clients }: Plan): string[] =>
  clients.flatMap(client => (client.kind === 'app' ? [client.producer.transactionalId!] : [])).filter(isSide)
const isSide = (id: string): boolean => id.endsWith('-app')
const plans = (options: Partial<GenerateOptions>): Plan[] =>
  Array.from({ length: 8 }, (_, index) => drawn(index, { ...TV1, ...options }))

it('draws no side application for a low rate of faults or a given number of operations', () => {
  expect(plans({}).flatMap(sideIds)).not.toEqual([])
  expect([...plans({ faultRate: 'low' }), ...plans({ operations: 5 })].flatMap(sideIds)).toEqual([])
})

it('keeps to the families of faults and the length that were asked for', () => {
  const restricted = plans({ families: [], chaosMs: 2_000 })
  expect(restricted.flatMap(sideIds)).toContain('twin-app')
  for (const { faults, timing } of restricted) expect([faults, timing.chaosUs]).toEqual([[], 2_000_000])
})
