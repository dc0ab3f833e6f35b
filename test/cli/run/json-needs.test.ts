/** Tests that the JSON reporters give the settings that a failure needs. */
import { expect, it } from 'vitest'
import { withoutReport } from '../../../src/replay/run-store/report-failure.ts'
import type { CampaignOutcome } from '../../../src/campaign/campaign-outcome.ts'
import { emptyTotals } from '../../../src/campaign/subjects/totals.ts'
import { readRecord } from '../../../src/campaign/trial-record.ts'
import type { CliOutput } from '../../../src/cli/output.ts'
import { campaignJson, JSON_LINES } from '../../../src/cli/reporters/json-reporters.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import type { ShrunkFailure } from '../../../src/trial/shrink-failure.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { FINDING } from '../../reports/story/story-parts.ts'

const workload = findWorkload('produce-consume')!
const plan = generatePlan('a', { ...DEFAULT_GENERATE_OPTIONS, profile: 'acks-1', operations: 2 }, workload)
const campaign = { baseSeed: 'a', settings: '', trials: 1, shard: null, build: '' }

/** @returns `needs` of `json` and of `jsonl` */
function reported(anomaly: string): unknown[] {
  const shrunk = {
    plan: { ...plan, faults: [], needs: { anomaly: 'unseen', settings: ['acks'], hasShortTimeouts: true } },
    finding: { ...FINDING, anomaly },
    result: { findings: [], digests: { events: '' } },
  }
  const failure = withoutReport(shrunk as unknown as ShrunkFailure, workload)
  const printed: string[] = []
  const destination = { output: { json: (text: string) => void printed.push(text) } as CliOutput, path: undefined }
  const outcome: CampaignOutcome = {
    totals: emptyTotals(),
    workloads: {},
    failures: [{ ...failure, others: [] }],
    clusterBugs: [],
    unknownTrials: [],
    known: [],
    wallSeconds: null,
    campaign,
    planned: 1,
    ended: 'complete',
    problems: [],
    mistake: null,
  }
  printed.push(JSON.stringify(campaignJson(outcome)))
  const { trial } = readRecord({ index: 0, seed: 'a', workload: workload.name, verdict: 'invalid', failure }, '')
  JSON_LINES.create(destination).onResult!(trial, campaign)
  return [JSON.parse(printed[0]!).failures[0].needs, JSON.parse(printed[1]!).failure.needs]
}

it('gives the settings with their defaults, and what leaves them in doubt', () => {
  const needs = { settings: [{ name: 'acks', value: '1', standard: 'all' }], hasShortTimeouts: true }
  expect(reported('unseen')).toMatchObject([needs, needs])
})

it('gives none that were tested for another anomaly', () => {
  expect(reported('duplicate')).toEqual([undefined, undefined])
})
