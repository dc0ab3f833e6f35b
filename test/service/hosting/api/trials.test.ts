/** Trials of services with an API: for each promise, one service keeps it and one breaks it. */
import { fileURLToPath } from 'node:url'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { callsIn, isOk } from '../../../../checkers/consistency/calls.ts'
import { callEvidenceOf } from '../../../../checkers/evidence/evidence.ts'
import { renderPage } from '../../../../reports/page/render-page.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { type Experiment, experimentText } from '../../../../src/plan/sweep/experiment.ts'
import { isClientFault } from '../../../../src/plan/sweep/fault-catalogue.ts'
import { planSweep } from '../../../../src/plan/sweep/plan-sweep.ts'
import { sweptFaults } from '../../../../src/plan/sweep/sweep-turns.ts'
import { FIRST_FINAL_ID } from '../../../../src/service/hosting/api/service-api.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { traceRun } from '../../../../src/replay/failure-report.ts'
import type { ApiDefinition, ApiOperation } from '../../../../src/service/hosting/api/definition.ts'
import { shrinkFailure } from '../../../../src/trial/shrink-failure.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { firstBad } from '../../../../src/trial/trial-result.ts'
import { sinkCountsOf } from '../../../../src/trial/users/sink-counts.ts'
import { planOfSeed, surveyPoints } from '../../../../src/trial/users/scenario-trial.ts'
import type { Workload } from '../../../../workloads/contract.ts'
import { GUARD, LONG } from '../../../long.ts'
import { runUnder } from '../../conditions/run-under.ts'
import { ITEMS, keyValue, lease, REGISTER, SET, withToken } from './services.ts'
import { isInstance } from '../../../../src/plan/service/one-instance.ts'
import { chooseNetwork } from '../../../../src/service/hosting/process/network/choose-network.ts'
import { commandOf } from '../../../../src/service/hosting/workload/command-workload.ts'
import { ProcessReferences } from '../../../../src/trial/process/process-references.ts'
import { runProcesses } from '../../../../src/trial/process/run-processes.ts'
import { failuresOf } from '../../../../src/campaign/subjects/process/sweep-results.ts'
import { ofCommand } from '../../../workloads/of-kind.ts'

const LOADER = fileURLToPath(new URL('../../../../scripts/run-typescript.mjs', import.meta.url))
const PROGRAM = fileURLToPath(new URL('../../programs/key-value.ts', import.meta.url))
const LAG: Experiment = [{ fault: 'delay', point: 'after Fetch changes' }]
const KILL: Experiment = [{ fault: 'kill', point: 'before Produce changes', nth: 3 }]
const LINEARIZABLE = { ...REGISTER, consistency: 'linearizable' } as const
const BARRIER = { BARRIER: '1' }
const FEW = { records: [12, 12] } as const

const run = (workload: Workload, scenario: Experiment = []) => runUnder(workload, {}, scenario)
const planOf = (workload: Workload, scenario: Experiment) =>
  planOfSeed('1', { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, scenario }, workload)

type Service = readonly [api: Omit<ApiDefinition, 'consistency'>, env?: object]

for (const [consistency, anomaly, scenario, keeps, breaks, tier] of [
  ['linearizable', 'nonlinearizable', LAG, [REGISTER, BARRIER], [REGISTER], LONG],
  ['read-your-writes', 'own-write-not-read', LAG, [withToken(REGISTER, 'write')], [withToken(REGISTER, 'read')], LONG],
  ['monotonic-reads', 'nonmonotonic-read', LAG, [withToken(SET, 'read')], [SET], LONG],
  ['convergent', 'not-converged', KILL, [SET], [SET, { GROUP: '1' }], LONG],
] as const)
  it(`one service keeps the promise ${consistency}, and one breaks it`, tier, async () => {
    const runOf = ([api, env]: Service) => run(keyValue({ ...api, consistency }, env), scenario)
    expect(await runOf(keeps)).toMatchObject({ verdict: 'valid', findings: [] })
    expect(firstBad(await runOf(breaks))).toMatchObject({ anomaly })
  })

it('says how stale the reads of a convergent service were', LONG, async () => {
  const { verdict, results } = await run(keyValue({ ...REGISTER, consistency: 'convergent' }), LAG)
  expect(verdict).toBe('valid')
  const { staleReads, maxStaleUs } = sinkCountsOf(results)!.api!.staleness!
  expect(staleReads).toBeGreaterThan(0)
  expect(maxStaleUs).toBeGreaterThan(1_000_000)
})

it('keeps a sticky caller with one instance', LONG, async () => {
  const { verdict, history } = await run(keyValue({ ...REGISTER, consistency: 'monotonic-reads', sticky: true }), LAG)
  const late = callsIn(history)
    .filter(({ caller }) => caller > 0)
    .slice(20)
  expect(new Set(late.map(({ caller, host }) => `${caller} ${host}`)).size).toBe(3)
  expect(verdict).toBe('valid')
})

it('shrinks a stale read to a write, a read and one fault, and draws them', LONG, async () => {
  const workload = keyValue(LINEARIZABLE)
  const plan = await planOf(workload, LAG)
  const result = await runTrial(plan, workload)
  const shrunk = await shrinkFailure({ plan, workload, result, finding: firstBad(result)! }, { shrinkBudget: 30 })
  const calls = shrunk.plan.operations.flatMap(one => (one.f === 'request' ? one.route : []))
  expect({ calls, faults: shrunk.after.faults }).toEqual({ calls: ['write', 'read'], faults: 1 })

  const { model } = await traceRun(shrunk, workload)
  const { impossible } = callEvidenceOf(shrunk.finding)!
  expect(model.verdict.causes).toMatchObject([
    { code: 'stale-view', evidence: { id: impossible.id, partition: 'changes-0', offset: 0 } },
  ])
  expect(model.picture!.bars.map(({ part, isFault }) => isFault ?? part)).toEqual(['evidence', 'impossible', true])
  expect(model.picture!.bars[1]!.note).toMatch(new RegExp(`${impossible.host}.* 0 of 1 in changes-0`))
  expect(renderPage({ model, run: null, script: '', style: '' })).toContain('class="bar impossible')
})

for (const [consistency, KEEP, expected, tier] of [
  ['linearizable', '99', 'valid', LONG],
  ['linearizable', '2', 'nonlinearizable', LONG],
  ['linearizable', '1', 'valid', LONG],
  ['convergent', '99', 'valid', LONG],
  ['convergent', '2', 'not-converged', LONG],
] as const)
  it(`a ${consistency} service that keeps ${KEEP} of the created items is ${expected}`, tier, async () => {
    const api = { ...ITEMS, consistency, keys: ['a'], callers: 1, convergesWithinMs: 2_000 }
    const result = await run(keyValue(api, { ...BARRIER, KEEP }, FEW))
    expect(firstBad(result)?.anomaly ?? result.verdict).toBe(expected)
    expect(callsIn(result.history).filter(({ item }) => item !== undefined)).not.toEqual([])
  })

describe('a trial proves nothing', LONG, () => {
  const withRead = (read: Partial<ApiDefinition['operations'][string]>) =>
    keyValue(
      { ...LINEARIZABLE, operations: { ...REGISTER.operations, read: { ...REGISTER.operations.read, ...read } } },
      BARRIER,
      FEW,
    )

  it('if no read returns a written value', GUARD, async () => {
    expect(await run(withRead({ result: ({ body }) => body }))).toMatchObject({ verdict: 'unknown', findings: [] })
  })

  it('if some calls get a 4xx without faults that the definition does not name', GUARD, async () => {
    const { write, read } = REGISTER.operations
    const request: typeof write.request = call =>
      call.id % 3 === 0 ? { path: '/registers/none' } : write.request(call)
    const api = { ...LINEARIZABLE, operations: { read, write: { ...write, request } } }
    const { verdict, results } = await run(keyValue(api, BARRIER, FEW))
    expect([verdict, JSON.stringify(results)]).toEqual(['unknown', expect.stringContaining("{ 'write': [404] }")])
    expect((await run(keyValue(api, BARRIER, { ...FEW, refusals: { write: [404] } }))).verdict).toBe('valid')
  })

  it('if no read succeeds', GUARD, async () => {
    const { verdict, results } = await run(withRead({ outcome: () => 'unknown' }))
    expect(verdict).toBe('unknown')
    expect(sinkCountsOf(results)!.api!.succeeded).toMatchObject({ read: 0 })
  })

  it('if an instance never listens', async () => {
    const api = { ...REGISTER, consistency: 'convergent', convergesWithinMs: 2_000 } as const
    const [host] = (await planOf(keyValue(api), [])).operations.filter(isInstance).map(({ client }) => client)
    const { verdict, history } = await run(keyValue(api, { DEAF: host }, FEW))
    expect([verdict, callsIn(history).at(-1)!.final]).toMatchObject(['unknown', { absent: [host] }])
  })

  it('if only the reads without a session token succeed', async () => {
    const { operations } = withToken(REGISTER, 'write')
    const read: ApiOperation = {
      request: ({ key, session }) => ({ path: `/${'offset' in session ? 'sets' : 'registers'}/${key}` }),
      outcome: response => (Array.isArray(response?.json) ? 'fail' : undefined),
    }
    const api = { ...REGISTER, consistency: 'read-your-writes', operations: { ...operations, read } } as const
    expect(await run(keyValue(api, {}, FEW))).toMatchObject({ verdict: 'unknown', findings: [] })
  })

  it('if every call of an operation is skipped', async () => {
    const cas = { argument: fc.constant([1, 2]), request: () => undefined }
    const api = { ...LINEARIZABLE, model: 'cas-register', operations: { ...REGISTER.operations, cas } }
    expect(await run(keyValue(api, BARRIER, FEW))).toMatchObject({ verdict: 'unknown', findings: [] })
  })

  it('if a function of the definition throws', async () => {
    await expect(run(withRead({ result: ({ json }) => json.a.b }))).rejects.toMatchObject({ code: 'config' })
  })
})

it('passes a correct service with new calls if faults make every planned write fail', LONG, async () => {
  const workload = keyValue({ ...REGISTER, consistency: ['linearizable', 'convergent'], timeoutMs: 100 }, BARRIER, FEW)
  const plan = await planOf(workload, [])
  const durationUs = 10_000_000
  const faults = plan.operations.filter(isInstance).map(({ client: host }, id) => {
    return { id, when: { at: durationUs }, action: { kind: 'pause', target: { host }, durationUs } as const }
  })
  const operations = plan.operations.map(one => (one.f === 'request' ? { ...one, at: durationUs + 1_000 } : one))
  const timing = { ...plan.timing, chaosUs: 2 * durationUs }
  const { verdict, history } = await runTrial({ ...plan, faults, operations, timing }, workload)
  const writes = callsIn(history).filter(({ f }) => f === 'write')
  expect([verdict, writes.find(isOk)!.id >= FIRST_FINAL_ID]).toEqual(['valid', true])
  expect(new Set(writes.map(({ value }) => value)).size).toBe(writes.length)
})

it('sweeps a service with an API with wrong clocks and isolation, and no other service', LONG, async () => {
  const clientFaultsOf = async (workload: Workload) => {
    const faults = sweptFaults(DEFAULT_GENERATE_OPTIONS, workload)
    const { firstTier } = planSweep((await surveyPoints(workload)).points, { faults, seed: 'a' })
    return firstTier.filter(([aimed]) => isClientFault(aimed!.fault)).map(experimentText)
  }
  expect(await clientFaultsOf(lease({}, FEW))).toEqual([
    'isolate after Produce leases',
    'skew-clock before Produce leases',
    'skew-clock after Produce leases',
  ])
  const copier = defineService({ name: 'copier', entry: PROGRAM, feeds: [{ name: 'orders', value: id => ({ id }) }] })
  expect(sweptFaults(DEFAULT_GENERATE_OPTIONS, copier).filter(isClientFault)).toEqual([])
})

it.each(['1', '2', '3'])('the sweep finds a lease that trusts the wall clock, with seed %s', LONG, async seed => {
  const result = await runUnder(lease(), {}, [{ fault: 'skew-clock', point: 'before Produce leases' }], seed)
  expect(firstBad(result)?.anomaly).toBe('nonlinearizable')
})

it('sends each operation to its own program', LONG, async () => {
  const operations = { ...REGISTER.operations, read: { ...REGISTER.operations.read, service: 'query' } }
  const services = { query: { entry: '../../programs/key-value.ts', env: { KAFKA_BROKERS: '{kafka}' } } }
  const { verdict, history } = await run(
    keyValue({ ...REGISTER, consistency: 'convergent', operations }, {}, { services }),
  )
  const hostsOf = (f: string) => new Set(callsIn(history).flatMap(call => (call.f === f ? call.host : [])))
  expect([verdict, hostsOf('read').size]).toEqual(['valid', 2])
  expect([...hostsOf('write')].filter(host => hostsOf('read').has(host))).toEqual([])
})

it.each([
  [60, false],
  [1, true],
])(
  'after one write with an unknown outcome, where a trial has %i calls or more, the callers go on: %s',
  LONG,
  async (fewest, expected) => {
    const workload = keyValue(LINEARIZABLE, BARRIER, { records: [fewest, 120] })
    const plan = await planOf(workload, [{ fault: 'kill', point: 'before Produce changes', nth: 1 }])
    const write = plan.operations.findLast(one => one.f === 'request' && one.route === 'write')
    const operations = plan.operations.filter(one => one.f !== 'request' || one === write)
    const { verdict, history } = await runTrial({ ...plan, operations }, workload)
    const [first, ...later] = callsIn(history).filter(({ f }) => f === 'write')
    expect([verdict, first!.completed.type, later.some(isOk)]).toEqual(['valid', 'info', expected])
  },
)

it.skipIf(process.platform === 'win32')(
  'finds the stale read of real processes, beside skipped calls',
  LONG,
  async () => {
    const command = [process.execPath, '--import', LOADER, PROGRAM]
    const { read } = REGISTER.operations
    const skipping: ApiOperation = {
      request: call => (call.caller > 0 && call.id % 5 === 0 ? undefined : read.request(call)),
    }
    const api = { ...LINEARIZABLE, keys: ['a'], operations: { ...REGISTER.operations, read: skipping } }
    const workload = ofCommand(keyValue(api, {}, { command }))
    const found = await runProcesses(workload, {
      seed: 'a',
      feeds: [],
      network: await chooseNetwork(commandOf(workload), {}, () => {}),
      references: new ProcessReferences(workload),
      instances: 2,
      maxExperiments: 3,
      baseline: undefined,
      next: ({ points }) => [{ fault: 'delay', point: points.find(({ buildsView }) => buildsView)!.name }],
    })
    expect(failuresOf(found).map(({ anomaly }) => anomaly)).toEqual(['nonlinearizable'])
  },
)

it('keeps a token that the service hands out from the history', LONG, async () => {
  const { verdict, history } = await run(keyValue(LINEARIZABLE, { ...BARRIER, TOKEN: 'By1Wt7Rn4Lv9Pm2Kx8qZ' }, FEW))
  expect(verdict).toBe('valid')
  expect(callsIn(history).find(({ f }) => f === 'write')!.result).toEqual({ access_token: '[credential 1]' })
})

it('refuses a request that sends back a masked header', () => {
  const read = { request: () => ({ path: '/', headers: { cookie: '[masked:abc]' } }) }
  expect(() => keyValue({ ...LINEARIZABLE, operations: { ...REGISTER.operations, read } })).toThrow(
    expect.objectContaining({ code: 'config' }),
  )
})

it('refuses to compare the sinks of a service that has only calls', () => {
  expect(() => keyValue(LINEARIZABLE, {}, { sinks: {} })).toThrow(expect.objectContaining({ code: 'config' }))
})

it('checks calls beside the default check', LONG, async () => {
  const options = {
    feeds: [{ name: 'orders', value: (id: number) => ({ id }) }],
    writes: [{ name: 'changes', partitions: 1 }, { name: 'bills' }],
    sinks: {},
  }
  const anomalyOf = async (env: object) => {
    const result = await run(keyValue(LINEARIZABLE, env, options), [{ fault: 'delay', point: 'after Fetch changes' }])
    return firstBad(result)?.anomaly ?? result.verdict
  }
  expect(await anomalyOf({ ...BARRIER, COPY: 'all' })).toBe('valid')
  expect(await anomalyOf({ ...BARRIER, COPY: 'twice' })).toBe('handled-twice')
  expect(await anomalyOf({ COPY: 'all' })).toBe('nonlinearizable')
})

it('finds that a lease trusts the wall clock, and passes one with a fencing token', LONG, async () => {
  const skew: Experiment = [{ fault: 'skew-clock', point: 'after Fetch leases', nth: 11 }]
  const outcomeOf = async (workload: Workload, isSkewed: boolean) => {
    const result = await run(workload, isSkewed ? skew : [])
    return firstBad(result)?.anomaly ?? result.verdict
  }
  expect(await outcomeOf(lease(), false)).toBe('valid')
  expect(await outcomeOf(lease(), true)).toBe('nonlinearizable')
  expect(await outcomeOf(lease({ FENCING: '1' }), true)).toBe('valid')
})

it.each<[string, object]>([
  ['an unknown model', { model: 'registers' }],
  ['no promise', { consistency: undefined }],
  [
    'a weak promise for another model',
    {
      model: 'cas-register',
      consistency: 'convergent',
      operations: {
        cas: { ...REGISTER.operations.write, argument: fc.constant([1, 2]) },
        read: REGISTER.operations.read,
      },
    },
  ],
  ['an operation that the model lacks', { operations: { ...REGISTER.operations, put: REGISTER.operations.write } }],
  ['no read', { operations: { write: REGISTER.operations.write } }],
  ['no write', { operations: { read: REGISTER.operations.read } }],
  ['a write without values', { operations: { ...REGISTER.operations, write: REGISTER.operations.read } }],
  [
    'a cas without a pair',
    { model: 'cas-register', operations: { ...REGISTER.operations, cas: REGISTER.operations.write } },
  ],
  ['a request without a path', { operations: { ...REGISTER.operations, read: { request: () => ({ url: '/a' }) } } }],
  [
    'keys that no request uses',
    { keys: ['a', 'b'], model: 'unique-ids', operations: { generate: { request: () => ({ path: '/' }) } } },
  ],
  ['items that no promise covers', { consistency: 'monotonic-reads', keepsItems: true }],
  ['no callers', { callers: 0 }],
])('refuses an api with %s', (_, fields) => {
  expect(() => keyValue({ ...LINEARIZABLE, ...fields })).toThrow(expect.objectContaining({ code: 'config' }))
})

it('generates unique values for a weak promise, or refuses the arbitrary', async () => {
  const valuesOf = async (argument: fc.Arbitrary<number>) => {
    const operations = { ...REGISTER.operations, write: { ...REGISTER.operations.write, argument } }
    const workload = keyValue({ model: 'register', consistency: 'convergent', operations })
    const plan = await planOfSeed('1', { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name }, workload)
    return plan.operations.flatMap(one =>
      one.f === 'request' && one.route === 'write' ? JSON.parse(one.input!.data).value : [],
    )
  }
  const values = await valuesOf(fc.nat(200))
  expect(values.length).toBeGreaterThan(20)
  expect(new Set(values).size).toBe(values.length)
  await expect(valuesOf(fc.nat(3))).rejects.toMatchObject({ code: 'config' })
})
