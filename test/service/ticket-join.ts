/** Defines and runs a service whose entities come from samples in two topics. */
import { fileURLToPath } from 'node:url'
import { expect } from 'vitest'
import { defineService, type ServiceOptions } from '../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import type { Experiment } from '../../src/plan/sweep/experiment.ts'
import { runTrial } from '../../src/trial/run-plan.ts'
import { planOfSeed, wasInjected } from '../../src/trial/users/scenario-trial.ts'
import type { Workload } from '../../workloads/contract.ts'

const pathOf = (name: string): string => fileURLToPath(new URL(`programs/${name}`, import.meta.url))
const file = pathOf('ticket-join.jsonl')

export const ticketJoin = (MISTAKE: string, more: Partial<ServiceOptions> = {}) =>
  defineService({
    name: 'ticket-join',
    entry: pathOf('ticket-join.cjs'),
    env: { MISTAKE, DATABASE_URL: '{postgres}', BROKERS: '{kafka}' },
    feeds: [
      { name: 'tickets', samples: { file, ids: ['value.ticketId', 'key'] } },
      { name: 'ticket-lines', samples: { file, ids: ['value.lineId', 'value.ticketId', 'key'] } },
    ],
    entities: [
      {
        name: 'ticket',
        steps: [
          { topic: 'tickets', sample: 1 },
          { topic: 'ticket-lines', sample: 2 },
          { topic: 'ticket-lines', sample: 3 },
        ],
      },
    ],
    postgres: {
      migrations: `CREATE TABLE tickets (ticket_id text PRIMARY KEY, shop text);
        CREATE TABLE lines (line_id text PRIMARY KEY, ticket_id text);
        CREATE TABLE sales (line_id text PRIMARY KEY, shop text)`,
    },
    sinks: { 'table tickets': {}, 'table sales': {}, ...(MISTAKE !== 'drops-early' && { 'table lines': {} }) },
    records: [12, 12],
    outageMs: 2_000,
    ...more,
  })

export async function findingsOf(workload: Workload, scenario: Experiment) {
  const plan = await planOfSeed('a', { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, scenario }, workload)
  const result = await runTrial(plan, workload)
  expect([wasInjected(plan, result), result.verdict]).toEqual([true, result.findings[0] ? 'invalid' : 'valid'])
  return result.findings
}
