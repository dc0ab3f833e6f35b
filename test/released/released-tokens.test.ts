/**
 * Tests that tokens of the released commit 8fd9719 still show their anomalies. `scripts/released-tokens.mjs` has let
 * that build find them, over all workloads, profiles and families of faults.
 */
import { expect, it } from 'vitest'
import { runAttributed } from '../../src/trial/attribution/attribute-findings.ts'
import { readPlanFile } from '../../src/trial/input/plan-file.ts'
import { resolveToken } from '../../src/trial/input/resolve-token.ts'
import { findWorkload, WORKLOADS } from '../../workloads/index.ts'
import tokens from './tokens.json' with { type: 'json' }
import { oneIn } from '../long.ts'

it('the release has left its tokens', () => expect(tokens.length).toBeGreaterThanOrEqual(100))

oneIn(128).each(tokens.map(({ token, anomaly }, index) => [index, anomaly, token] as const))(
  'released token %i shows %s',
  async (_, anomaly, token) => {
    const { plan } = await resolveToken(token, WORKLOADS)
    const { findings } = await runAttributed(plan, findWorkload(plan.workload)!, {})
    expect(
      findings.map(finding => finding.anomaly),
      token,
    ).toContain(anomaly)
  },
)

it('only plan files of the released version keep its timing of heartbeats', () => {
  const backsOff = (path: string) => readPlanFile(path).plan.cluster.server.backsOffHeartbeats
  expect(backsOff('test/released/run-folder/repro.trial.json')).toBe(true)
  expect(backsOff('test/corpus/kip-101-truncation-to-high-watermark.trial.json')).toBeUndefined()
})
