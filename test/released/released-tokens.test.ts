/**
 * Tests that tokens of the released commit 8fd9719 still show their anomalies. `scripts/released-tokens.mjs` has let
 * that build find them, over all workloads, profiles and families of faults.
 */
import { expect, it } from 'vitest'
import { runExcused } from '../../src/trial/attribution/attribute-findings.ts'
import { readPlanFile } from '../../src/trial/input/plan-file.ts'
import { resolveToken } from '../../src/trial/input/resolve-token.ts'
import { findWorkload, WORKLOADS } from '../../workloads/index.ts'
import tokens from './tokens.json' with { type: 'json' }

/** Every tenth is tried each time; `RELEASED_TOKENS=all` runs all. */
const EVERY = process.env.RELEASED_TOKENS === 'all' ? 1 : 10

it('released tokens show the anomaly recorded beside them', async () => {
  expect(tokens.length).toBeGreaterThanOrEqual(100)
  for (const { token, anomaly } of tokens.filter((_, index) => index % EVERY === 0)) {
    const { plan } = await resolveToken(token, WORKLOADS)
    const { findings } = await runExcused(plan, findWorkload(plan.workload)!, {})
    expect(
      findings.map(finding => finding.anomaly),
      token,
    ).toContain(anomaly)
  }
})

it('only plan files of the released version keep its timing of heartbeats', () => {
  const backsOff = (path: string) => readPlanFile(path).plan.cluster.server.backsOffHeartbeats
  expect(backsOff('test/released/run-folder/repro.trial.json')).toBe(true)
  expect(backsOff('test/corpus/kip-101-truncation-to-high-watermark.trial.json')).toBeUndefined()
})
