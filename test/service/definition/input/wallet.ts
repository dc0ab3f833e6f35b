/** The service of the tests of generated input, and plans for it. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import { defineService, type JudgedTrial, type ServiceOptions, type Workload } from '../../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'

export const event = (id: number) => fc.record({ id: fc.constant(id), cents: fc.nat(100), note: fc.string() })

export const recordsOf = ({ log }: JudgedTrial, topic: string) =>
  Object.entries(log).flatMap(([partition, records]) => (partition.startsWith(`${topic}-`) ? records : []))

export function paysOnce(trial: JudgedTrial): void {
  const transfers = recordsOf(trial, 'transfers')
  assert.equal(new Set(transfers.map(({ key }) => key)).size, new Set(transfers.map(({ value }) => value)).size)
}

export const WALLET = {
  name: 'wallet',
  env: { LARGE: '50', TOPICS: 'events' },
  instances: 1,
  feeds: [{ name: 'events', partitions: 1, value: event }],
  writes: [{ name: 'transfers', partitions: 1 }],
}

export const wallet = (more: Partial<ServiceOptions> = {}): Workload =>
  defineService({ ...WALLET, entry: '../../programs/wallet.cjs', ...more })

export const planOf = (workload: Workload, seed = 'a', exotic = false) =>
  generatePlan(seed, { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, exotic }, workload)
