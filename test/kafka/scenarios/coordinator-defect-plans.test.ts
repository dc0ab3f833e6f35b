/**
 * Smallest plans in which clients notice a defect of coordinators or consumers: invalid with the defect, valid without
 * it.
 */
// @module-tag long
import { describe, expect, test } from 'vitest'
import type { DefectId } from '../../../src/catalogue/defects.ts'
import { expectationOf } from '../../../src/cli/commands/corpus.ts'
import { runAttributed } from '../../../src/trial/attribution/attribute-findings.ts'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { LONG } from '../../long.ts'

const SCENARIOS = [
  { defect: 'KAFKA-20031', file: 'kafka-20031-producer-id-twice', sees: 'lost-write' },
  { defect: 'KAFKA-18575', file: 'kafka-18575-next-transaction-unknown', sees: 'no-progress' },
  { defect: 'KAFKA-18464', file: 'kafka-18464-empty-abort-fences', sees: 'no-progress' },
  { defect: 'KAFKA-7747', file: 'kafka-7747-goes-on-in-another-log', sees: 'missed-truncation' },
] as const satisfies readonly { defect: DefectId; file: string; sees: string }[]

describe.each(SCENARIOS)('$defect', ({ defect, file, sees }) => {
  const { plan } = readPlanFile(`test/corpus/${file}.trial.json`)
  const workload = findWorkload(plan.workload)!

  test(`shows clients ${sees}`, async () => {
    expect(plan.defects).toEqual([defect])
    const result = await runAttributed(plan, workload, { checkers: ['black-box'] })
    expect([result.verdict, result.skippedFaults]).toEqual(['invalid', []])
    expect(expectationOf(result).anomalies).toContain(sees)
  })

  test('switched off shows nothing', LONG, async () => {
    const result = await runAttributed({ ...plan, defects: [] }, workload, {})
    expect([result.verdict, result.drained]).toEqual(['valid', true])
  })
})
