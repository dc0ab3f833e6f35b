/**
 * Tests the description of faults in findings: full sentences, while the recorded history keeps the texts that its
 * digest covers.
 */
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import type { CheckResult } from '../../checkers/contract.ts'
import { readPlanFile } from '../../src/stored/plans/plan-file.ts'
import { runPlan } from '../../src/trial/run-plan.ts'
import { wordFaults } from '../../src/trial/word-faults.ts'
import { findWorkload } from '../../workloads/index.ts'

it('puts the sentence of a fault in the place of its recorded text, and leaves all other steps as they are', () => {
  const faults = ['process crash of broker-2 for 5 ms', 'of another world'].map((recorded, id) => ({
    text: `Fault: ${recorded}.`,
    fact: { code: 'fault', id, recorded },
  }))
  const steps = [...faults, { text: 'client-1 sends record 1.' }]
  const result = { findings: [{ title: 'a', steps }] } as unknown as CheckResult
  const { findings } = wordFaults(result, recorded =>
    recorded === 'process crash of broker-2 for 5 ms' ? 'broker-2 crashes' : undefined,
  )
  expect(findings[0]!.steps.map(({ text }) => text)).toEqual([
    'Fault: broker-2 crashes.',
    'Fault: of another world.',
    'client-1 sends record 1.',
  ])
})

it('says in findings how long faults have lasted, while the history has the texts that digests cover', () => {
  const { plan } = readPlanFile(
    fileURLToPath(new URL('../corpus/kip-101-truncation-to-high-watermark.trial.json', import.meta.url)),
  )
  const { findings, faults, history } = runPlan(plan, findWorkload(plan.workload)!)
  expect(findings[0]!.steps.map(({ text }) => text)).toEqual(
    expect.arrayContaining(['Fault: broker-2 crashes and restarts after 3.6 s.']),
  )
  expect(faults.at(-1)!.text).toBe(
    '1 ms after the first leader election of orders-0, broker-3 crashes and restarts after 2.53 s',
  )
  expect(history.filter(({ f }) => f === 'fault-start').map(({ value }) => value)).toContainEqual({
    id: expect.any(Number),
    text: 'process crash of broker-2 for 9000 ms',
  })
})
