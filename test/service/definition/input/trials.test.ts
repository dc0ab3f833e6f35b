/** Tests that services and workloads get the generated input of their plan, and that it shrinks. */
import { fileURLToPath } from 'node:url'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { counterexampleOf } from '../../../../src/replay/counterexample.ts'
import { isInputOperation } from '../../../../src/config/input.ts'
import {
  defineService,
  defineWorkload,
  fromResponse,
  type JudgedTrial,
  type ServiceOptions,
} from '../../../../src/index.ts'
import { readExperimentToken, experimentToken } from '../../../../src/stored/tokens/experiment-token.ts'
import { runSubjects } from '../../../../src/campaign/subjects/core/run-subjects.ts'
import { ProcessSubject } from '../../../../src/campaign/subjects/process/process-subject.ts'
import { commandOf } from '../../../../src/service/hosting/workload/command-workload.ts'
import { generateBatches } from '../../../../src/trial/process/input-batches.ts'
import { checkPlan } from '../../../../src/trial/check-plan.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { baselinePlan } from '../../../../src/trial/users/control-runs.ts'
import { storedParts } from '../../../../workloads/user/input/store-input.ts'
import { GUARD, LONG } from '../../../long.ts'
import { event, paysOnce, planOf, recordsOf, WALLET, wallet } from './wallet.ts'
import { ofCommand, ofUser } from '../../../workloads/of-kind.ts'

async function runWithoutFaults(options: Partial<ServiceOptions>) {
  let trial!: JudgedTrial
  const workload = wallet({ check: finished => void (trial = finished), ...options })
  const plan = baselinePlan(workload, 4)
  return { plan, result: await runTrial(plan, workload), trial }
}

const TICKETS = {
  entry: '../../programs/tickets.cjs',
  env: { MODE: 'awaited' },
  writes: [{ name: 'tickets' }],
  feeds: [],
}
const ticket = (id: number) => fc.record({ ticketId: fc.constant(id), seat: fc.integer({ min: 1, max: 99 }) })

it('sends the stored key, value and headers', LONG, async () => {
  const headers = fc.record({ zone: fc.constantFrom('a', 'b') })
  const feeds = [{ name: 'events', partitions: 1, value: event, key: fc.uuid(), headers }]
  const { plan, result, trial } = await runWithoutFaults({ feeds })
  expect(result.verdict).toBe('valid')
  const sent = recordsOf(trial, 'events').map(record => ({ ...record, value: JSON.parse(record.value!) }))
  expect(sent).toHaveLength(4)
  expect(sent).toMatchObject(plan.operations.filter(isInputOperation).map(send => storedParts(send)))
})

it('runs the default check beside a check, unless it is switched off', LONG, async () => {
  const options = { feeds: [{ name: 'events', value: event, times: { 'topic transfers': 2 } }], check: () => false }
  const anomalies = async (more: object) =>
    new Set((await runWithoutFaults({ ...options, ...more })).result.findings.map(({ anomaly }) => anomaly))
  expect(await anomalies({ defaultCheck: false })).toEqual(new Set(['check-failed']))
  expect(await anomalies({})).toEqual(new Set(['never-handled', 'check-failed']))
})

it('sends generated bodies, and steps that use a response', LONG, async () => {
  const request = { path: '/tickets', port: 8080, body: ticket }
  const steps = [
    { ...request, name: 'first' },
    { ...request, headers: { seen: fromResponse('first', 'headers.connection') } },
  ]
  const { plan, result, trial } = await runWithoutFaults({
    ...TICKETS,
    requests: [request],
    entities: [{ name: 'visit', steps }],
  })
  expect(result.verdict).toBe('valid')
  const stored = plan.operations.filter(isInputOperation).map(one => JSON.stringify(storedParts(one).value))
  expect(trial.requests.map(({ body }) => body).sort()).toEqual(stored.sort())
  expect(trial.requests.filter(({ key }) => key === 'visit-1').map(({ headers }) => headers.seen)).toEqual([
    undefined,
    'close',
  ])
})

it('makes the default check of a step with the id of an earlier step', LONG, async () => {
  const request = { path: '/tickets', port: 8080, body: ticket }
  const steps = [
    { ...request, name: 'first' },
    { ...request, body: { ticketId: fromResponse('first', 'headers.ticket'), seat: 1 } },
  ]
  const { result } = await runWithoutFaults({ ...TICKETS, entities: [{ name: 'visit', steps }] })
  expect(result).toMatchObject({ verdict: 'valid', findings: [] })
})

it('has no verdict if the service refuses one kind of step', GUARD, async () => {
  const steps = ['/tickets', '/missing', '/tickets'].map(path => ({ path, port: 8080, body: ticket }))
  const { result, trial } = await runWithoutFaults({ ...TICKETS, entities: [{ name: 'visit', steps }] })
  expect(trial.requests.filter(({ key }) => key === 'visit-1')).toHaveLength(2)
  expect(result.verdict).toBe('unknown')
})

it('shrinks to one record and one fault, which still fail after the arbitrary has changed', LONG, async () => {
  const workload = ofUser(wallet({ defaultCheck: false, check: paysOnce, records: [8, 8] }))
  const { plan, finding, result } = (await checkPlan(planOf(workload, 'c'), workload, { shrinkBudget: 200 })).failure!
  expect(plan.operations.filter(isInputOperation).map(one => storedParts(one).value)).toMatchObject([
    { cents: 50, note: '' },
  ])
  expect(plan.faults).toHaveLength(1)
  expect(counterexampleOf(plan, workload.input, finding, result.history)).toEqual({
    input: [expect.stringContaining('cents: 50')],
    diff: ['2 !== 1'],
  })
  const changed = wallet({
    defaultCheck: false,
    check: paysOnce,
    feeds: [{ name: 'events', value: id => fc.constant({ id, cents: 0 }) }],
  })
  expect((await runTrial(plan, changed)).findings).toMatchObject([{ anomaly: 'check-failed' }])
})

it('shrinks the values of defineWorkload', LONG, async () => {
  const workload = defineWorkload({
    name: 'numbers',
    value: fc.nat(1_000),
    key: fc.string({ minLength: 1 }),
    clients: { idle: async () => {} },
    check: async trial => recordsOf(trial, 'events').every(({ value }) => Number(value) < 300),
  })
  const { plan } = (await checkPlan(baselinePlan(workload, 8), workload, { shrinkBudget: 200 })).failure!
  expect(plan.operations.filter(isInputOperation).map(one => storedParts(one))).toEqual([{ key: ' ', value: 300 }])
})

it('keeps the steps of a real process in the token of its failure', LONG, async () => {
  const command = [process.execPath, fileURLToPath(new URL('../../programs/wallet.cjs', import.meta.url))]
  const service = (cents: number) => {
    const steps = [
      { topic: 'opened', value: (id: number) => ({ id, cents: 0 }) },
      {
        topic: 'events',
        value: (id: number) => fc.record({ id: fc.constant(id), cents: fc.constantFrom(cents, cents + 1) }),
      },
    ]
    const feeds = [{ name: 'events' }, { name: 'opened' }]
    const env = { LARGE: '50', TOPICS: 'opened,events' }
    return defineService({
      ...WALLET,
      command,
      env,
      feeds,
      entities: [{ name: 'order', steps }],
      defaultCheck: false,
      check: paysOnce,
    })
  }
  const options = { seed: 'a', faults: [] }
  const only = {
    instances: 1,
    experiments: [[{ fault: 'kill', point: 'after Produce transfers for events' }] as const],
  }
  const first = new ProcessSubject(ofCommand(service(50)), { ...options, switches: {}, only })
  await runSubjects([first], {})
  const run = first.runs.at(-1)!
  const token = experimentToken({ workload: 'wallet', anomaly: 'check-failed', ...only, input: run.input })
  const again = new ProcessSubject(ofCommand(service(0)), {
    ...options,
    switches: {},
    only: readExperimentToken(token),
  })
  expect(await runSubjects([again], {})).toMatchObject([{ verdict: 'invalid' }])
})

it('does not pass the token of a real process after a field was renamed', GUARD, async () => {
  const command = [process.execPath, fileURLToPath(new URL('../../programs/wallet.cjs', import.meta.url))]
  const service = (field: string) => {
    const value = (id: number) => fc.record({ id: fc.constant(id), [field]: fc.nat(9) })
    const feeds = [{ name: 'events', value }]
    return ofCommand(defineService({ ...WALLET, command, feeds, defaultCheck: false, check: paysOnce }))
  }
  const only = { instances: 1, experiments: [], input: generateBatches(commandOf(service('amount')), 'a', 0) }
  const replay = (field: string) =>
    runSubjects([new ProcessSubject(service(field), { seed: 'a', faults: [], switches: {}, only })], {})
  expect(await replay('cents')).toMatchObject([{ verdict: 'unknown', reason: expect.stringContaining('another form') }])
  expect(await replay('amount')).toMatchObject([{ verdict: 'valid' }])
})
