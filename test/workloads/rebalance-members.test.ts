/** Drawn plans of `rebalance` reach what their additions are for, and hold. */
// @module-tag long
import { expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { trialSeed } from '../../src/plan/seed-random.ts'
import { runAttributed } from '../../src/trial/attribution/attribute-findings.ts'
import { rebalance } from '../../workloads/pipeline-workload.ts'

const OPTIONS = { ...DEFAULT_GENERATE_OPTIONS, workload: rebalance.name, families: [] }
const MAX_TRIALS = 8

function* plansWith(word: string, protocol: string): Generator<Plan> {
  for (let index = 0, found = 0; index < 500 && found < MAX_TRIALS; index++) {
    const plan = generatePlan(trialSeed('members', index), OPTIONS, rebalance)
    const app = plan.clients.find(client => client.kind === 'app')
    if (!plan.swarm.includes(word) || app?.consumer.groupProtocol !== protocol) continue
    found++
    yield plan
  }
}

it.each([
  ['changing subscription', 'classic', 'subscription-drops-assigned-topic'],
  ['busy members', 'consumer', 'two-assignments-between-polls'],
  ['topic created again', 'consumer', 'assigned-topic-replaced'],
])('a plan with "%s" (%s protocol) reaches %s', async (word, protocol, mark) => {
  let reached = 0
  for (const plan of plansWith(word, protocol)) {
    const { verdict, marks } = await runAttributed(plan, rebalance, {})
    expect(verdict).toBe('valid')
    reached = marks[mark] ?? 0
    if (reached > 0) break
  }
  expect(reached).toBeGreaterThan(0)
})
