/**
 * Tests real processes under conditions, such as a backlog: the input that a sweep generates, the bugs that each
 * condition reveals, and whether a violation is a failure or only a risk.
 */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import { without } from '../../../../src/base/without.ts'
import type { CampaignLimits } from '../../../../src/campaign/subjects/core/scheduler.ts'
import { runSubjects } from '../../../../src/campaign/subjects/core/run-subjects.ts'
import type { Conditions } from '../../../../src/config/conditions.ts'
import { defineService, type ServiceOptions } from '../../../../src/index.ts'
import { CATALOGUE } from '../../../../src/plan/conditions/catalogue.ts'
import { DAY } from '../../../../src/plan/conditions/units.ts'
import type { Experiment } from '../../../../src/plan/sweep/experiment.ts'
import { BASIC_FAULTS } from '../../../../src/plan/sweep/fault-catalogue.ts'
import { REJECTED_LARGE } from '../../../../src/service/verdict/exemptions/large-records.ts'
import { commandOf } from '../../../../src/service/hosting/workload/command-workload.ts'
import { allInputOf, generateBatches } from '../../../../src/trial/process/input-batches.ts'
import { processSubject } from '../../../../src/campaign/subjects/process/campaign/run-command.ts'
import { experimentToken, readExperimentToken } from '../../../../src/stored/tokens/experiment-token.ts'
import { chooseNetwork } from '../../../../src/service/hosting/process/network/choose-network.ts'
import { partitionForKey } from '../../../../src/kafka/protocol/murmur2.ts'
import { FIRST_ID } from '../../../../src/service/side-effects.ts'
import { countSlowFetches } from '../../../../src/trial/process/experiments/slow-batch.ts'
import { processPlan } from '../../../../src/trial/process/process-plan.ts'
import { RecordTracker } from '../../../../src/trial/process/traffic/record-tracker.ts'
import { ProcessReferences } from '../../../../src/trial/process/process-references.ts'
import { type ProcessRun, runProcesses } from '../../../../src/trial/process/run-processes.ts'
import { failuresOf, verdictOf } from '../../../../src/campaign/subjects/process/sweep-results.ts'
import type { SweepOptions } from '../../../../src/campaign/subjects/process/sweep-options.ts'
import type { TrialSummary } from '../../../../src/campaign/subjects/trial-summary.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { emptyFolder, removeFolders } from '../../../cli/run-cli.ts'
import { LONG } from '../../../long.ts'
import { ofCommand } from '../../../workloads/of-kind.ts'

const BATCHER = fileURLToPath(new URL('../../../service/programs/real-batcher.cjs', import.meta.url))
const COMMAND_CONDITIONS = CATALOGUE.flatMap(({ name, runtimes }) => (runtimes.includes('command') ? name : []))
const ALL_OFF = Object.fromEntries(COMMAND_CONDITIONS.map(name => [name, false]))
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

describe('the token of a run under conditions', () => {
  it('keeps the conditions and records', () => {
    const conditions = { backlog: 5, fullBatches: 4, brokenRecords: 1, abortedRecords: 1, repeatedEvents: 1 }
    const input = generateBatches(commandOf(ofCommand(batcher())), 'a', 1, conditions)
    const ids = allInputOf(input).map(({ id }) => id)
    expect(ids).toEqual(ids.toSorted((a, b) => a - b))
    const pinned = { workload: 'batcher', anomaly: 'never-handled', instances: 1, experiments: [[]], input, conditions }
    expect(readExperimentToken(experimentToken(pinned))).toEqual(pinned)
    const rewound = { ...pinned, conditions: { rewind: 1, recordSize: 2_000 } }
    expect(readExperimentToken(experimentToken(rewound))).toEqual(rewound)
    const wrong = experimentToken({ ...pinned, conditions: { backlog: -1 } })
    expect(() => readExperimentToken(wrong)).toThrow(expect.objectContaining({ code: 'token' }))
  })

  it('of format 2 has its backlog as a batch of its own', () => {
    const { input } = readExperimentToken(
      'r2-NccxCoAwDAXQu_w5Dq69SsgQ21DF0EIsXcS7u-jbHkNBaDYtll1bcSuglZhFiG-E5R7lQmIhDI1q40_o4RbfNOKY6kjYNJ_eKx6RFw',
    )
    expect(input).toEqual([{ records: [], targets: [], trailers: [], backlog: [] }])
  })
})

describe('the input under conditions', () => {
  function planOf(conditions: Conditions, fields: Fields = {}, seed = 'a') {
    const service = commandOf(ofCommand(batcher('', fields)))
    return processPlan(service, { seed, feeds: service.definition.feeds, instances: 1, experiments: 5, conditions })
  }

  it('is the same for every seed, so that a token needs only the conditions', () => {
    const conditions = { idlePartitions: 1, recordSize: 2_000, recordAge: DAY, addedPartitions: 1, lateTopics: 1 }
    const { batches, input } = planOf(conditions)
    expect(batches).not.toEqual(input)
    expect(batches).toEqual(planOf(conditions, {}, 'b').batches)
    expect(input).toEqual(planOf({}).batches)
  })

  it('leaves a partition empty without moving the keys of a feed', () => {
    const fields = { feeds: [{ name: 'orders', key: (id: number) => `order-${id}` }] }
    const { batches } = planOf({ idlePartitions: 1 }, fields)
    const sends = allInputOf(batches).filter(step => step.f === 'send')
    expect(sends.filter(({ partition }) => partition !== null)).toEqual([])
    expect(new Set(sends.map(({ id }) => partitionForKey(Buffer.from(`order-${FIRST_ID + id}`), 3))).size).toBe(2)
    for (const { records, targets } of batches) expect(targets).toEqual([FIRST_ID + records[0]!.id])
  })
})

it('repeated fetches count as a slow batch only if they are a timeout apart and follow the last commit', () => {
  let now = 0
  const tracker = new RecordTracker(() => now)
  for (const id of [1, 2]) tracker.add(id, 'orders')
  for (now of [1e6, 2e6, 3e6, 12e6, 23e6])
    tracker.addMessage(2, { point: 'after Fetch orders', kind: 'fetch', protocol: 'kafka', acks: undefined, host: 'a' })
  expect([10_000, 30_000].map(ms => countSlowFetches(tracker, 2, ms))).toEqual([3, 1])
  tracker.noteSubscription('batcher', 'orders')
  tracker.markSkipped(1, 'orders-0', 0)
  expect(countSlowFetches(tracker, 2, 10_000)).toBe(1)
})

/** A bug of the test program, with the conditions that reveal it. */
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
  {
    mistake: 'no-heartbeats',
    conditions: { backlog: 40, latency: 400 },
    anomaly: 'no-progress',
    fields: { env: { SESSION_MS: '6000' }, recoveryMs: 15_000 },
  },
  { mistake: 'waits-for-all-partitions', conditions: { idlePartitions: 1 } },
  { mistake: 'ignores-large', conditions: { recordSize: 100_000 }, fields: { conditions: { recordSize: 100_000 } } },
  { mistake: 'ignores-large', conditions: { recordSize: 900_000 }, anomaly: expect.stringContaining(REJECTED_LARGE) },
  { mistake: 'ignores-old', conditions: { recordAge: 30 * DAY } },
  {
    mistake: 'random-key',
    conditions: { repeatedRequests: 1 },
    anomaly: 'handled-twice',
    fields: { env: { TAKES_REQUESTS: '1' }, requests: [{ method: 'POST', path: '/orders', body: id => ({ id }) }] },
  },
  { mistake: 'random-key', conditions: { rewind: 1 }, anomaly: 'handled-twice' },
  ...[{ lateTopics: 1 }, { addedPartitions: 1 }].map(conditions => ({
    mistake: 'begins-at-end',
    conditions,
    anomaly: 'skipped-by-new-group',
    fields: { env: { METADATA_MS: '5000' } },
  })),
  {
    mistake: 'stays-up',
    conditions: { startWithoutDatabase: 3_000 },
    anomaly: 'no-progress',
    fields: { env: { NEEDS_REDIS: '1' }, redis: true, recoveryMs: 8_000 },
  },
]

describe.skipIf(process.platform === 'win32')('a real process', () => {
  async function runnerOf({ mistake, experiment = [], fields }: Mistake) {
    const workload = ofCommand(batcher(mistake, fields))
    const service = commandOf(workload)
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

  it.each(MISTAKES)(
    'with the bug $mistake fails only under $conditions, where the correct program passes',
    LONG,
    async one => {
      const wrong = await runnerOf(one)
      const correct = await runnerOf({ ...one, mistake: '' })
      const withoutConditions = await wrong({})
      const runs = [
        withoutConditions,
        await wrong(one.conditions, withoutConditions.baseline),
        await correct(one.conditions, withoutConditions.baseline),
      ]
      expect(runs.map(outcomeOf)).toEqual(['valid', one.anomaly ?? 'never-handled', 'valid'])
      expect(runs.map(({ finished }) => finished[0]?.isInjected)).toEqual([true, true, true])
      expect((await runTrial(runs[1]!.plan, batcher(one.mistake, one.fields))).digests).toEqual(runs[1]!.result.digests)
    },
  )
})

describe.skipIf(process.platform === 'win32')('a sweep with conditions', LONG, () => {
  async function sweep(mistake: string, fields: Fields, options: Partial<SweepOptions>, limits: CampaignLimits = {}) {
    const output = { note() {}, warn() {}, progress() {}, attempt: (write: () => unknown) => (write(), true) }
    const reports = { out: emptyFolder(), writesReports: true, keepsTraces: false, configFile: undefined, words: [] }
    const run = { ...reports, seed: 'a', faults: BASIC_FAULTS, switches: {}, ...options }
    let summary!: Omit<TrialSummary, 'index'>
    await runSubjects(
      [processSubject(ofCommand(batcher(mistake, fields)), run, output as never, own => (summary = own))],
      limits,
    )
    return summary
  }

  it('fails for a loss within the stated bounds, and reports the smallest conditions that cause it', async () => {
    const fields = { conditions: { ...ALL_OFF, backlog: 100, latency: 10 } }
    const { verdict, reported, conditions } = await sweep('drops-overflow', fields, { faults: [] })
    expect(verdict).toBe('invalid')
    expect(readExperimentToken(reported!.token!).conditions).toEqual({ backlog: 50 })
    expect(conditions!.runs).toContainEqual({ conditions: { backlog: 20 }, isValid: true })
    expect(readFileSync(reported!.report!, 'utf8')).toContain('id="conditions"')
  })

  it.each([
    ['exits-at-large', 'unknown'],
    ['exits-at-new-field', 'valid'],
  ])('of a service with the bug %s, within its stated `recordSize`, is %s', async (mistake, verdict) => {
    const fields = { conditions: { ...ALL_OFF, recordSize: 100_000 }, recoveryMs: 5_000 }
    expect((await sweep(mistake, fields, { faults: [] })).verdict).toBe(verdict)
  })

  it('tries the conditions that the user names even if no fault is chosen', async () => {
    const named = { faults: [], conditions: { brokenRecords: 1 }, shrinks: false }
    expect((await sweep('drops-batch', {}, named)).verdict).toBe('invalid')
  })

  const ONLY_BROKEN_RECORDS = { conditions: without(ALL_OFF, ['brokenRecords']) }

  it('stays valid and complete when it finds a risk', async () => {
    // This shard gets the first run of each kind, and so only one experiment.
    const shard = { index: 0, of: 1_000 }
    const { conditions, ...summary } = await sweep('drops-batch', ONLY_BROKEN_RECORDS, {}, { shard })
    expect(summary).toMatchObject({ verdict: 'valid', pass: { isComplete: true } })
    expect(summary.anomalies).toEqual({})
    expect(conditions!.risks).toMatchObject([{ anomaly: 'never-handled', conditions: { brokenRecords: 1 } }])
    expect(conditions!.notTried).toHaveProperty('clockSkew')
  })

  it('does not look for risks if --rounds has left experiments out', async () => {
    const { verdict, conditions } = await sweep('drops-batch', ONLY_BROKEN_RECORDS, { rounds: 1 })
    expect({ verdict, ...conditions }).toMatchObject({ verdict: 'valid', runs: [], risks: [] })
    expect(conditions!.notTried).toHaveProperty('brokenRecords')
  })
})
