/** Experiments share small inputs, and their first reference run has an order that the trial allows. */
import { expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS, ALL_FAMILIES, type TrialChoice } from '../../../../src/plan/generate-options.ts'
import { type Experiment, experimentText } from '../../../../src/plan/sweep/experiment.ts'
import { scenarioOf } from '../../../../src/plan/sweep/scenario.ts'
import { portableSeedOf, readPortableSeed } from '../../../../src/stored/seeds/portable-seed.ts'
import { seedArguments } from '../../../../src/replay/seed-arguments.ts'
import { originOf, planOfOrigin } from '../../../../src/replay/plan-of-origin.ts'
import { plannedOrder } from '../../../../src/service/verdict/baseline/commit-order.ts'
import type { ObservedStep } from '../../../../src/service/verdict/observation/observation.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { withInput, withProbeInput } from '../../../../src/campaign/subjects/simulation/shared-input.ts'
import type { TrialRun } from '../../../../src/campaign/subjects/simulation/trial-context.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { serialSteps } from '../../../../src/trial/users/serial-plan.ts'
import { LONG } from '../../../long.ts'
import { ofSimulated } from '../../../workloads/of-kind.ts'

const generate = { ...DEFAULT_GENERATE_OPTIONS, families: ALL_FAMILIES }
const OPTIONS = { generate, shrinkBudget: 0, verifyEvery: 0, sweepsEvery: 1, baseSeed: 'a' }
const service = (more: object = {}) =>
  defineService({
    name: 'retrier',
    entry: '../../../service/programs/retrier.cjs',
    feeds: [{ name: 'orders', value: id => ({ id }) }],
    env: { KAFKA_BROKERS: '{kafka}' },
    sinks: { 'host shop.test': {} },
    ...more,
  })

const KILL = scenarioOf('kill before OffsetCommit')
const experimentOf = (faults: Experiment, choice: TrialChoice = {}): TrialRun => ({
  seed: experimentText(faults),
  choice,
  experiment: { faults, points: [], sweep: [] },
})
const choiceAt = (index: number, run: TrialRun, workload = service(), options = OPTIONS): TrialChoice =>
  withInput(run, { job: { index, seed: run.seed, workload: workload.name }, options, workload }).choice

it('keeps the input of a user who has chosen its size', () => {
  const sized = { ...OPTIONS, generate: { ...generate, operations: 50 } }
  expect(choiceAt(20, experimentOf(KILL), service({ records: [50, 50] }))).toEqual({})
  expect(choiceAt(20, experimentOf(KILL), service(), sized)).toEqual({})
  expect(withProbeInput({ scenario: KILL }, sized, ofSimulated(service()))).toEqual({ scenario: KILL })
})

it('keeps a large input for the first trials, for pauses, and for some random trials', () => {
  const workload = service()
  const batches = { conditions: { fullBatches: 5 } }
  expect(choiceAt(5, experimentOf(KILL, batches), workload)).toEqual({ ...batches, inputSeed: expect.any(String) })
  expect(choiceAt(20, experimentOf(scenarioOf('pause before OffsetCommit'), batches), workload)).toEqual(batches)
  const sizes = [...'abcdefghijkl'].map(seed => choiceAt(20, { seed, choice: {} }, workload).operations)
  expect(new Set(sizes)).toEqual(new Set([undefined, 14]))
})

it('gives later experiments small batches, and few records unless their variant has entities', () => {
  const batches = { conditions: { fullBatches: 5 } }
  expect(choiceAt(6, experimentOf(KILL, batches))).toMatchObject({ operations: 5, conditions: { fullBatches: 3 } })
  expect(choiceAt(6, experimentOf(KILL, batches), service({ conditions: { fullBatches: true } }))).toMatchObject(
    batches,
  )
  expect(choiceAt(6, experimentOf(KILL, { variant: 'mixed:shared:value.id' })).operations).toBeUndefined()
})

it('gives a probe and its control run the same number of records', () => {
  const choices: TrialChoice[] = [{ scenario: [] }, { scenario: KILL, variant: 'entities', conditions: { ordered: 1 } }]
  expect(choices.map(choice => withProbeInput(choice, OPTIONS, ofSimulated(service())).operations)).toEqual([14, 14])
})

it('gives two experiments the same few records, and names them in the command and the seed', LONG, async () => {
  const workload = service()
  const inputOf = async (index: number, fault: string) => {
    const run = experimentOf(scenarioOf(`${fault} before OffsetCommit`))
    const choice = choiceAt(index, run, workload)
    const origin = readPortableSeed(portableSeedOf(originOf({ ...run, choice }, OPTIONS, workload)))
    const size = choice.operations === undefined ? [] : ['--ops', '5']
    expect(seedArguments(origin)).toEqual(expect.arrayContaining(['--input', choice.inputSeed, ...size]))
    return serialSteps(await planOfOrigin(origin, workload), '')
  }
  const input = await inputOf(20, 'kill')
  expect([input.length, (await inputOf(1, 'kill')).length]).toEqual([5, 14])
  expect(await inputOf(22, 'cut')).toEqual(input)
})

it('finds a loss that needs many records in one of the first trials', LONG, async () => {
  const env = { KAFKA_BROKERS: '{kafka}', MISTAKE: 'full-after-restart' }
  const sinks = { 'host mail.example': {} }
  const workload = service({ entry: '../../../service/programs/receipts.cjs', env, instances: 1, sinks })
  const verdictAt = async (index: number) => {
    const run = experimentOf(KILL)
    const origin = originOf({ ...run, choice: choiceAt(index, run, workload) }, OPTIONS, workload)
    return (await runTrial(await planOfOrigin(origin, workload), workload)).verdict
  }
  expect([await verdictAt(1), await verdictAt(20)]).toEqual(['invalid', 'valid'])
})

const record = (id: number, partition: number, offset: number) => ({
  id,
  record: { partition, offset },
  deliveries: [],
})
const request = (id: number, at: number) => ({ id, request: {}, deliveries: [at] })

it.each([
  ['the plan between partitions', [record(2, 0, 0), record(1, 1, 0)], [1, 2]],
  ['the offsets within a partition', [record(1, 0, 1), record(2, 0, 0)], [2, 1]],
  ['the deliveries of requests', [request(1, 9), request(2, 3)], [2, 1]],
  ['the plan between a record and a request', [{ ...record(1, 0, 0), deliveries: [1] }, request(2, 3)], [1, 2]],
  ['no plan if a request overtook a record', [{ ...record(1, 0, 0), deliveries: [9] }, request(2, 3)], undefined],
  ['no plan if a record overtook a request', [{ ...record(2, 0, 0), deliveries: [1] }, request(1, 3)], undefined],
])('follows %s', (_, steps, ids) => {
  expect(plannedOrder(steps as unknown as ObservedStep[], [1, 2])?.map(({ id }) => id)).toEqual(ids)
})
