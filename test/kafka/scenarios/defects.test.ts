/**
 * For each historical defect, test/corpus holds a smallest plan in which clients notice it without white-box
 * invariants. The plan must be invalid with the defect and valid without it. It is stored completely, so changes to the
 * generation of plans do not affect it.
 */
import { describe, expect, test } from 'vitest'
import { type DefectId, historicalDefects } from '../../../src/catalogue/defects.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { expectationOf } from '../../../src/cli/commands/corpus.ts'
import { runAttributed } from '../../../src/trial/attribution/attribute-findings.ts'
import { sizeOf } from '../../../src/trial/plan-size.ts'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'
import type { TrialResult } from '../../../src/trial/trial-result.ts'
import { produceConsume } from '../../../workloads/produce-consume.ts'
import { GUARD, LONG } from '../../long.ts'

const SCENARIOS = [
  { defect: 'KAFKA-7128', file: 'kafka-7128-isr-below-epoch-start', sees: 'unseen' },
  { defect: 'KIP-101', file: 'kip-101-truncation-to-high-watermark', sees: 'unseen' },
  { defect: 'KIP-279', file: 'kip-279-fast-failover', sees: 'lost-write' },
  { defect: 'KIP-497', file: 'kip-497-unconfirmed-isr', sees: 'unseen' },
  { defect: 'KAFKA-12619', file: 'kafka-12619-raft-early-commit', sees: 'unseen' },
  { defect: 'KAFKA-7164', file: 'kafka-7164-missed-epoch', sees: 'lost-write' },
  { defect: 'KAFKA-7415', file: 'kafka-7415-epoch-start-not-recorded', sees: 'lost-write' },
  { defect: 'KAFKA-5494', file: 'kafka-5494-duplicate-window', sees: 'duplicate' },
  { defect: 'KIP-903', file: 'kip-903-reborn-replica-joins', sees: 'unseen' },
  { defect: 'KAFKA-15221', file: 'kafka-15221-restart-between-two-checks', sees: 'unseen' },
  { defect: 'KAFKA-10471', file: 'kafka-10471-torn-log-taken-for-clean', sees: 'no-progress' },
  { defect: 'KIP-966', file: 'kip-966-unclean-restart-stays-eligible', sees: 'lost-write' },
  { defect: 'KAFKA-16540', file: 'kafka-16540-elr-outlives-min-isr', sees: 'lost-write' },
  { defect: 'Redpanda-5090', file: 'redpanda-5090-leader-answers-too-early', sees: 'offset-regression' },
  { defect: 'KAFKA-15489', file: 'kafka-15489-nobody-leaves-the-lost-leader', sees: 'no-progress' },
] as const satisfies readonly { defect: DefectId; file: string; sees: string }[]

const fileOf = (name: string) => readPlanFile(`test/corpus/${name}.trial.json`)

function seenByClients(plan: Plan): Promise<TrialResult> {
  return runAttributed(plan, produceConsume, { checkers: ['black-box'] })
}

describe.each(SCENARIOS)('$defect', ({ defect, file, sees }) => {
  const { plan } = fileOf(file)

  test('is what the plan is about, and nothing in it is random', () => {
    expect(plan.defects).toEqual([defect])
    expect([plan.latency.kind, plan.fsync.kind, plan.choices.mode]).toEqual(['constant', 'constant', 'explicit'])
  })

  test(`shows clients ${sees}`, GUARD, async () => {
    const result = await seenByClients(plan)
    expect([result.verdict, result.skippedFaults]).toEqual(['invalid', []])
    expect(expectationOf(result).anomalies).toContain(sees)
  })

  test('switched off shows nothing', LONG, async () => {
    const result = await runAttributed({ ...plan, defects: [] }, produceConsume, {})
    expect([result.verdict, result.drained, expectationOf(result).known]).toEqual(['valid', true, []])
  })
})

/**
 * This workload has no groups or transactions. Defects of these parts and of consumers have tests beside their code.
 */
const ELSEWHERE: readonly string[] = ['group', 'transaction', 'consumer']

/**
 * No known plan makes these defects visible to clients. Tests of a single log, partition or controller show their
 * effects.
 */
const NOT_YET: readonly string[] = ['KIP-320', 'KAFKA-14034']
/** Need a compacted topic: test/workloads/compacted-table.test.ts, test/kafka/storage/cleaner/transactions.test.ts. */
const COMPACTED: readonly string[] = ['KAFKA-13727', 'KAFKA-14055']
/** Seen by a client that lists producers: test/plan/scenarios/cluster/expiry.test.ts. */
const WATCHED: readonly string[] = ['KAFKA-5829']

test('every historical defect that costs clients of this workload their records has its plan', () => {
  expect(
    // A torn log costs clients their records by making them unreadable.
    SCENARIOS.filter(({ defect, sees }) => sees !== 'no-progress' || defect === 'KAFKA-10471')
      .map(({ defect }) => defect)
      .sort(),
  ).toEqual(
    historicalDefects('kraft')
      .filter(
        ({ id, area, oracle }) =>
          oracle === 'S' && !ELSEWHERE.includes(area) && ![...NOT_YET, ...COMPACTED, ...WATCHED].includes(id),
      )
      .map(({ id }) => id)
      .sort(),
  )
})

test('KAFKA-7128 takes four faults and ten operations at most', () => {
  const { operations, faults } = sizeOf(fileOf('kafka-7128-isr-below-epoch-start').plan, 0)
  expect(faults).toBeLessThanOrEqual(4)
  expect(operations).toBeLessThanOrEqual(10)
})
