/** Drawn plans reach the two ways in which Kafka skips records after a topic has changed, and are checked as known. */
import { expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import { trialSeed } from '../../src/plan/seed-random.ts'
import { runAttributed } from '../../src/trial/attribution/attribute-findings.ts'
import { findWorkload } from '../../workloads/index.ts'
import { LONG } from '../long.ts'

const MAX_PLANS = 100

it.each([
  ['rebalance', 'import job', 'recreated-topic-records-skipped', 'missing-output by offsets-by-name'],
  ['share-queue', 'partition added', 'added-partition-records-skipped', 'undelivered-record by KAFKA-20742'],
])('a plan of %s with "%s" reaches %s: %s', LONG, async (name, word, mark, known) => {
  const workload = findWorkload(name)!
  const options = { ...DEFAULT_GENERATE_OPTIONS, workload: name, families: [] }
  let attributed: readonly string[] = []
  for (let index = 0; index < MAX_PLANS && attributed.length === 0; index++) {
    const plan = generatePlan(trialSeed('skipped', index), options, workload)
    if (!plan.swarm.includes(word)) continue
    const { verdict, marks, findings } = await runAttributed(plan, workload, {})
    expect(verdict).toBe('valid')
    if ((marks[mark] ?? 0) > 0)
      attributed = findings.flatMap(({ anomaly, known: by }) => (by === undefined ? [] : [`${anomaly} by ${by.fix}`]))
  }
  expect([...new Set(attributed)]).toEqual([known])
})
