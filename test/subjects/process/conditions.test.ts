/** Real processes under conditions: the runs that a sweep plans, the mistakes that they show, and failure or risk. */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import type { CampaignLimits } from '../../../src/subjects/core/scheduler.ts'
import { runSubjects } from '../../../src/subjects/core/run-subjects.ts'
import type { Conditions } from '../../../src/config/conditions.ts'
import { defineService, type ServiceOptions } from '../../../src/index.ts'
import { CATALOGUE } from '../../../src/plan/conditions/catalogue.ts'
import type { Experiment } from '../../../src/plan/sweep/experiment.ts'
import { BASIC_FAULTS } from '../../../src/plan/sweep/fault-catalogue.ts'
import { commandOf } from '../../../src/service/workload/command-workload.ts'
import { generateBatches, sendsOf } from '../../../src/subjects/process/batches.ts'
import { processSubject } from '../../../src/subjects/process/campaign/run-command.ts'
import { experimentToken, readExperimentToken } from '../../../src/subjects/process/experiment-token.ts'
import { chooseNetwork } from '../../../src/service/runtime/process/network/choose-network.ts'
import { ProcessReferences } from '../../../src/subjects/process/process-references.ts'
import { type ProcessRun, runProcesses } from '../../../src/subjects/process/run-processes.ts'
import { failuresOf, verdictOf } from '../../../src/subjects/process/sweep-results.ts'
import type { SweepOptions } from '../../../src/subjects/process/sweep-options.ts'
import type { TrialSummary } from '../../../src/subjects/trial-summary.ts'
import { emptyFolder, removeFolders } from '../../cli/run-cli.ts'
import { NIGHTLY, variants } from '../../long.ts'

const BATCHER = fileURLToPath(new URL('../../service/programs/real-batcher.cjs', import.meta.url))
const OF_COMMAND = CATALOGUE.flatMap(({ name, runtimes }) => (runtimes.includes('command') ? name : []))
const ALL_OFF = Object.fromEntries(OF_COMMAND.map(name => [name, false]))
type Fields = Partial<ServiceOptions>

afterAll(removeFolders)

const batcher = (mistake = '', fields: Fields = {}) =>
  defineService({
    name: 'batcher',
    command: [process.execPath, BATCHER],
    instances: 1,
    feeds: [{ name: 'orders' }],
    sinks: {},
    ...fields,
    env: { MAIL_URL: 'http://mail.example.com/send', MISTAKE: mistake, ...fields.env },
  })

describe('the runs with conditions', () => {
  it('keep their conditions and records in a token', () => {
    const conditions = { backlog: 5, fullBatches: 4, brokenRecords: 1, abortedRecords: 1, repeatedEvents: 1 }
    const input = generateBatches(commandOf(batcher())!, 'a', 1, conditions)
    const ids = sendsOf(input).map(({ id }) => id)
    expect(ids).toEqual(ids.toSorted((a, b) => a - b))
    const pinned = { workload: 'batcher', anomaly: 'never-handled', instances: 1, experiments: [[]], input, conditions }
    expect(experimentToken(pinned)).toMatch(/^r3-/)
    expect(readExperimentToken(experimentToken(pinned))).toEqual(pinned)
    const wrong = experimentToken({ ...pinned, conditions: { backlog: -1 } })
    expect(() => readExperimentToken(wrong)).toThrow(expect.objectContaining({ code: 'token' }))
    const released = {
      ...pinned,
      conditions: undefined,
      input: input.with(2, { ...input[2]!, records: [], targets: [] }),
    }
    expect(experimentToken(released)).toMatch(/^r2-/)
    expect(readExperimentToken(experimentToken(released))).toEqual(released)
  })
})

interface Mistake {
  readonly mistake: string
  readonly conditions: Conditions
  readonly anomaly?: string
  readonly experiment?: Experiment
  readonly fields?: Fields
}

const MISTAKES: readonly Mistake[] = [
  {
    mistake: 'commits-batch',
    conditions: { fullBatches: 8 },
    experiment: [{ fault: 'kill', point: 'before POST /send' }],
  },
  { mistake: 'drops-overflow', conditions: { backlog: 40 } },
  {
    mistake: 'gives-up',
    conditions: { kafkaOutage: 6_000 },
    fields: { env: { FORWARDS: '1', SENT_DIR: '{disk}' }, writes: [{ name: 'mails' }], allowed: ['handled-twice'] },
  },
  { mistake: 'counts-offsets', conditions: { offsetGaps: 1, transactionMarkers: 1, logStartOffset: 1 } },
  { mistake: 'drops-batch', conditions: { brokenRecords: 1 } },
  { mistake: 'runs-out-of-time', conditions: { latency: 800 } },
  { mistake: 'all-at-once', conditions: { ordered: 1, keyBursts: 8, jitter: 20 }, anomaly: 'out-of-order' },
  { mistake: 'keys-by-offset', conditions: { repeatedEvents: 1 }, anomaly: 'handled-twice' },
  { mistake: 'reads-uncommitted', conditions: { abortedRecords: 1 }, anomaly: 'handled-uncommitted' },
  {
    mistake: 'stays-up',
    conditions: { startWithoutKafka: 5_000 },
    anomaly: 'no-progress',
    fields: { recoveryMs: 8_000 },
  },
]

describe.skipIf(process.platform === 'win32')('a real process', () => {
  async function runnerOf({ mistake, experiment = [], fields }: Mistake) {
    const workload = batcher(mistake, fields)
    const service = commandOf(workload)!
    const network = await chooseNetwork(service, {}, () => {})
    const common = { seed: 'a', feeds: service.definition.feeds, network, references: new ProcessReferences(workload) }
    return (conditions: Conditions, baseline?: ProcessRun['baseline']) =>
      runProcesses(workload, {
        ...common,
        instances: 1,
        maxExperiments: 1,
        next: () => experiment,
        conditions,
        baseline,
      })
  }
  const outcomeOf = (run: ProcessRun) => failuresOf(run)[0]?.anomaly ?? (verdictOf(run).reason || run.result.verdict)

  variants.each(MISTAKES)('that $mistake fails only under its conditions, and its twin passes', async one => {
    const [wrong, twin] = [await runnerOf(one), await runnerOf({ ...one, mistake: '' })]
    const plain = await wrong({})
    const runs = [plain, await wrong(one.conditions, plain.baseline), await twin(one.conditions, plain.baseline)]
    expect(runs.map(outcomeOf)).toEqual(['valid', one.anomaly ?? 'never-handled', 'valid'])
    expect(runs.map(({ finished }) => finished[0]?.isInjected)).toEqual([true, true, true])
  })
})

describe.skipIf(process.platform === 'win32')('a sweep', NIGHTLY, () => {
  async function sweep(mistake: string, fields: Fields, options: Partial<SweepOptions>, limits: CampaignLimits = {}) {
    const output = { note() {}, warn() {}, progress() {}, attempt: (write: () => unknown) => (write(), true) }
    const reports = { out: emptyFolder(), writesReports: true, keepsTraces: false, configFile: undefined, words: [] }
    const run = { ...reports, seed: 'a', faults: BASIC_FAULTS, switches: {}, ...options }
    let summary!: Omit<TrialSummary, 'index'>
    await runSubjects([processSubject(batcher(mistake, fields), run, output as never, own => (summary = own))], limits)
    return summary
  }

  it('fails within the bounds, with the smallest conditions that the failure needs', async () => {
    const fields = { conditions: { ...ALL_OFF, backlog: 100, latency: 10 } }
    const { verdict, reported, conditions } = await sweep('drops-overflow', fields, { faults: [] })
    expect(verdict).toBe('invalid')
    expect(readExperimentToken(reported!.token!).conditions).toEqual({ backlog: 50 })
    expect(conditions!.runs).toContainEqual({ conditions: { backlog: 20 }, isValid: true })
    expect(readFileSync(reported!.report!, 'utf8')).toContain('id="conditions"')
  })

  it('tries named conditions also without any fault', async () => {
    const named = { faults: [], conditions: { brokenRecords: 1 }, shrinks: false }
    expect((await sweep('drops-batch', {}, named)).verdict).toBe('invalid')
  })

  it('stays valid and complete beside a risk', async () => {
    // This shard gets the run with broken records, and hardly any experiment.
    const { conditions, ...summary } = await sweep('drops-batch', {}, {}, { shard: { index: 1, of: 1_000 } })
    expect(summary).toMatchObject({ verdict: 'valid', pass: { isComplete: true } })
    expect(summary.anomalies).toEqual({})
    expect(conditions!.risks).toMatchObject([{ anomaly: 'never-handled', conditions: { brokenRecords: 1 } }])
    expect(conditions!.notTried).toHaveProperty('clockSkew')
  })

  it('looks for no risk after --rounds has limited it', async () => {
    const { verdict, conditions } = await sweep('drops-batch', {}, { rounds: 1 })
    expect({ verdict, ...conditions }).toMatchObject({ verdict: 'valid', runs: [], risks: [] })
    expect(conditions!.notTried).toHaveProperty('brokenRecords')
  })
})
