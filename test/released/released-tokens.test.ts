/**
 * Tests that tokens of the released commit 8fd9719 still show their anomalies. That build has found them,
 * over all workloads, profiles and families of faults.
 */
// @module-tag long
import { behaviourOf } from '../../src/config/revision.ts'
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { runAttributed } from '../../src/trial/attribution/attribute-findings.ts'
import { readPlanFile } from '../../src/stored/plans/plan-file.ts'
import { resolveToken } from '../../src/trial/input/resolve-token.ts'
import { findWorkload, WORKLOADS } from '../../workloads/index.ts'
import manifest from '../../package.json' with { type: 'json' }
import tokens from './tokens.json' with { type: 'json' }

it('the release has left its tokens', () => expect(tokens.length).toBeGreaterThanOrEqual(100))

it.each(tokens.map(({ token, anomaly }, index) => [index, anomaly, token] as const))(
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

it('the old engine imports the packages that generate its plans, and their versions are pinned', () => {
  const engine = readFileSync('compat/8fd9719/engine.mjs', 'utf8')
  const imported = [...engine.matchAll(/from"([a-z-]+)"/g)].map(([, name]) => name)
  expect(imported.toSorted()).toEqual(['fast-check', 'seedrandom'])
  expect(manifest.dependencies).toMatchObject({ 'fast-check': '4.10.2', 'pure-rand': '8.4.2', seedrandom: '3.0.5' })
})

it('only plan files of the released version keep its timing of heartbeats', () => {
  const backsOff = (path: string) => behaviourOf(readPlanFile(path).plan.cluster).backsOffHeartbeats
  expect(backsOff('test/released/run-folder/repro.trial.json')).toBe(true)
  expect(backsOff('test/corpus/kip-101-truncation-to-high-watermark.trial.json')).toBe(false)
})
