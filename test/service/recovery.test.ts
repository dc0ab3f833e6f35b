/** A service must accept new steps once its faults have ended. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { inputGroups } from '../../src/config/input.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { scenarioOf } from '../../src/plan/sweep/scenario.ts'
import { decodeToken } from '../../src/stored/tokens/decode-token.ts'
import { traceRun } from '../../src/replay/failure-report.ts'
import type { ServiceOptions } from '../../src/service/definition/definition.ts'
import { defineService } from '../../src/service/hosting/workload/define-service.ts'
import { runTrial } from '../../src/trial/run-plan.ts'
import { shrinkFailure } from '../../src/trial/shrink-failure.ts'
import { planOfSeed } from '../../src/trial/users/scenario-trial.ts'
import type { DrainContext, Workload } from '../../workloads/contract.ts'
import { emptyFolder, ENTRY, removeFolders, trial } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import type { ServiceState } from '../../src/service/hosting/service-state.ts'
import { ofService } from '../workloads/of-kind.ts'

const PROGRAM = fileURLToPath(new URL('programs/forwarder.cjs', import.meta.url))
const SCENARIO = 'refuse before Produce shipped'
const FAULT = { fault: 'refuse', before: 'Produce shipped', nth: 3 } as const
const FOR_EVER = { OPEN_MS: 'Infinity' }
const SERVER = { requests: [{ path: '/orders' }], sinks: { 'topic shipped': {} } }
const CONSUMER = {
  feeds: [{ name: 'orders', partitions: 2 }],
  sinks: { 'topic shipped': {}, 'topic parked': { role: 'dead-letter' } },
} as const
const ENTITIES = {
  entities: [{ name: 'order', steps: [{ path: '/orders', body: (id: number) => ({ id }) }] }],
  sinks: SERVER.sinks,
}

const API: Partial<ServiceOptions> = {
  instances: 1,
  records: [24, 24],
  writes: [{ name: 'shipped' }],
  api: {
    model: 'register',
    consistency: 'linearizable',
    keys: ['a'],
    operations: {
      write: { argument: id => ({ id }), request: ({ value }) => ({ method: 'PUT', path: '/', body: value }) },
      read: { request: () => ({ path: '/' }) },
    },
  },
}

afterAll(removeFolders)

const fieldsOf = (input: Partial<ServiceOptions>, env: Record<string, string>) => ({
  name: 'forwarder',
  outageMs: 1_000,
  ...input,
  env: { ...env, ...(input.feeds && { CONSUMES: '1' }) },
})

/** `continued` counts the runs with recovery steps. */
async function tried(input: Partial<ServiceOptions>, env: Record<string, string>, nth: number = FAULT.nth) {
  const defined = ofService(defineService({ entry: PROGRAM, records: [12, 12], ...fieldsOf(input, env) }))
  let continued = 0
  const workload: Workload = {
    ...defined,
    drain(context: DrainContext<ServiceState>) {
      if (context.runState.given.recoveryInput !== undefined) continued++
      return defined.drain(context)
    },
  }
  const options = { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, scenario: scenarioOf([{ ...FAULT, nth }]) }
  const plan = await planOfSeed('a', options, workload)
  const result = await runTrial(plan, workload)
  const reason = result.results.find(one => one.reason !== undefined)?.reason
  const outcome = { verdict: result.verdict, anomalies: result.findings.map(one => one.anomaly), continued }
  return { workload, plan, result, outcome, reason }
}

describe('a simulated service', () => {
  it('fails if it refuses requests for ever, but not with a plan of a release', LONG, async () => {
    const { workload, plan, result, outcome } = await tried(SERVER, FOR_EVER)
    expect(outcome).toEqual({ verdict: 'invalid', anomalies: ['no-progress'], continued: 2 })
    expect(result.findings[0]!.evidence).toMatchObject({ stall: { refusal: 'status 503', waitedMs: 300_000 } })
    const { checksRecovery: _, ...released } = plan
    expect(await runTrial(released, workload)).toMatchObject({ verdict: 'valid', digests: result.digests })
  })

  it.each([
    ['Infinity', { verdict: 'invalid', anomalies: ['no-progress'] }],
    ['100000', { verdict: 'valid', continued: 1 }],
  ])('must accept writes of its API again, after refusing them for %s ms', LONG, async (OPEN_MS, expected) => {
    const { outcome, reason } = await tried(API, { OPEN_MS })
    expect(outcome, reason).toMatchObject(expected)
  })

  it('has a verdict if an outage hits all requests of a route that then recovers', LONG, async () => {
    const { outcome, reason } = await tried(
      { ...SERVER, instances: 1, requests: [{ path: '/orders' }, { path: '/returns' }, { path: '/refunds' }] },
      { OPEN_MS: '100000' },
    )
    expect(outcome, reason).toMatchObject({ verdict: 'valid', continued: 1 })
  })

  it.each([
    ['requests', SERVER, {}, 'valid', []],
    ['entities', ENTITIES, {}, 'valid', []],
    ['requests, and then drops the new ones', SERVER, { DROPS: '1' }, 'invalid', ['never-handled']],
  ])('is checked with new steps if it has refused all %s', LONG, async (_, input, env, verdict, anomalies) => {
    const { outcome, result, reason } = await tried({ ...input, instances: 1 }, { OPEN_MS: '100000', ...env }, 1)
    expect(result.history.filter(({ f, type }) => f === 'request' && type === 'ok')).toEqual([])
    expect(outcome, reason).toMatchObject({ verdict, anomalies })
  })

  it.each([
    ['valid', {}],
    ['invalid', { DROPS: '1' }],
  ])('is %s by its own check of new steps, if it has refused all others', LONG, async (verdict, env) => {
    const input: Partial<ServiceOptions> = {
      entities: ENTITIES.entities,
      writes: [{ name: 'shipped' }],
      instances: 1,
      defaultCheck: false,
      *check({ requests, log }) {
        const shipped = JSON.stringify(log)
        for (const { id, response } of requests)
          if (response?.status === 202 && !shipped.includes(`${id}`)) yield { anomaly: 'unshipped', title: `${id}` }
      },
    }
    const { plan, workload, outcome, result, reason } = await tried(input, { OPEN_MS: '100000', ...env }, 1)
    expect(result.history.filter(({ f, type }) => f === 'request' && type === 'ok')).toEqual([])
    expect(outcome.verdict, reason).toBe(verdict)
    if (verdict === 'valid') return
    const { story, finding } = await traceRun({ plan, token: undefined, expected: result.digests }, workload)
    expect(finding!.anomaly).toBe('unshipped')
    expect(story.filter(({ text, time }) => text.includes(finding!.title) && time !== null)).not.toEqual([])
  })

  it('fails for a request that it has kept back, although new steps would send it', LONG, async () => {
    const requests = [{ path: '/orders' }, { path: '/returns' }]
    const { outcome } = await tried({ ...SERVER, instances: 1, requests }, { OPEN_MS: '100000', KEEPS: '1' }, 1)
    expect(outcome).toMatchObject({ verdict: 'invalid', anomalies: ['never-handled'] })
  })

  it('has the story of a new step that it drops', LONG, async () => {
    const { plan, workload, result } = await tried({ ...SERVER, instances: 1 }, { OPEN_MS: '100000', DROPS: '1' }, 1)
    const { story, finding } = await traceRun({ plan, token: undefined, expected: result.digests }, workload)
    const id = String(serviceEvidence(finding!).id)
    expect(story.filter(({ text, time }) => text.includes(id) && time !== null)).not.toEqual([])
  })

  it('fails if it makes dead letters for ever', LONG, async () => {
    const { outcome } = await tried(CONSUMER, FOR_EVER)
    expect(outcome).toEqual({ verdict: 'invalid', anomalies: ['no-progress'], continued: 3 })
  })

  it.each([
    ['refuses the steps of entities', ENTITIES, FOR_EVER],
    ['closes its server', { ...SERVER, instances: 1 }, { CLOSES: '1' }],
    [
      'has a check of its own',
      { requests: SERVER.requests, writes: [{ name: 'shipped' }], defaultCheck: false, check() {} },
      FOR_EVER,
    ],
    ['needs more than the usual time', SERVER, { OPEN_MS: '500000' }],
  ])('does not recover if it %s', LONG, async (_, input, env) => {
    expect((await tried(input, env)).outcome).toMatchObject({ verdict: 'invalid', anomalies: ['no-progress'] })
  })

  it.each([
    // The outage hits three of the four tenants.
    ['Infinity', 'invalid', [{ anomaly: 'limit-exceeded', evidence: { limit: 'lastingRefusals', amount: 12 } }]],
    ['120000', 'valid', []],
  ])('fails only if it never accepts some tenants again: %s ms', LONG, async (OPEN_MS, verdict, findings) => {
    const { result } = await tried({ ...SERVER, instances: 1, records: [20, 20] }, { OPEN_MS, TENANTS: '4' })
    expect(result).toMatchObject({ verdict, findings })
    expect(result.results.flatMap(({ risks = [] }) => risks)).toEqual([])
  })

  it('gets a whole entity after an outage that refuses the first step of all others', LONG, async () => {
    const steps = [...ENTITIES.entities[0]!.steps, { path: '/payments', body: (id: number) => ({ id }) }]
    const workload = defineService({
      entry: PROGRAM,
      ...fieldsOf({ ...ENTITIES, entities: [{ name: 'order', steps }] }, {}),
    })
    const options = { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, scenario: scenarioOf([FAULT]) }
    const { operations } = await planOfSeed('a', options, workload)
    const starts = inputGroups(operations).map(([first]) => first!.at)
    const [latest, before] = starts.toSorted((a, b) => b - a)
    expect(latest! - before!).toBeGreaterThanOrEqual(1_000_000)
  })

  it('needs no further run if it has accepted its last steps', LONG, async () => {
    expect((await tried(SERVER, {})).outcome).toEqual({ verdict: 'valid', anomalies: [], continued: 0 })
  })

  it('passes with a circuit breaker, and its own check sees no recovery step', LONG, async () => {
    const counts: number[] = []
    const input: Partial<ServiceOptions> = { ...SERVER, check: ({ requests }) => void counts.push(requests.length) }
    const { outcome, reason } = await tried(input, { OPEN_MS: '120000' })
    expect(outcome, reason).toEqual({ verdict: 'valid', anomalies: [], continued: 1 })
    expect(counts).toEqual([12])
  })

  it.each([
    ['a circuit breaker that makes dead letters', CONSUMER, { OPEN_MS: '120000' }, 2],
    // The trial waits for their timers, so no record is still refused at its end.
    ['dead letters that it sends again later', CONSUMER, { OPEN_MS: '30000', REDRIVE_MS: '200000' }, 0],
    ['dead letters that it sends again with new steps', CONSUMER, { OPEN_MS: '30000', REDRIVES: '1' }, 1],
    ['a rate limiter', SERVER, { EVERY_MS: '200', OPEN_MS: '30000' }, 1],
    ['a longer `recoveryMs`', { ...SERVER, recoveryMs: 600_000 }, { OPEN_MS: '500000' }, 1],
    ['new steps that it also refuses without faults', SERVER, { OPEN_MS: '30000', LAST_ID: '1000013' }, 2],
  ])('passes with %s', LONG, async (_, input, env, continued) => {
    const { outcome, reason } = await tried(input, env)
    expect(outcome, reason).toEqual({ verdict: 'valid', anomalies: [], continued })
  })

  it('shrinks to the request that the fault hits, and its token replays', LONG, async () => {
    const failed = await tried(SERVER, FOR_EVER)
    const shrunk = await shrinkFailure({ ...failed, finding: failed.result.findings[0]! }, { shrinkBudget: 8 })
    expect(shrunk.plan.operations.filter(({ f }) => f === 'request')).toHaveLength(1)
    expect(await runTrial(decodeToken(shrunk.token!).plan, failed.workload)).toMatchObject({
      findings: [{ anomaly: 'no-progress' }],
      digests: shrunk.result.digests,
    })
  })
})

describe.skipIf(process.platform !== 'linux')('a command', () => {
  const failure = { code: 1, failures: [{ anomaly: 'no-progress' }] }
  it.each([
    ['fails if it refuses requests for ever', SERVER, FOR_EVER, failure],
    ['fails although its baseline has another refusal', SERVER, { ...FOR_EVER, INVALID_ID: '1000001' }, failure],
    ['fails if it makes dead letters for ever', { ...CONSUMER, instances: 1 }, FOR_EVER, failure],
    ['passes with a circuit breaker', { ...CONSUMER, instances: 1 }, { OPEN_MS: '4000' }, { code: 0, failures: [] }],
  ])('%s', LONG, async (_, input, env, expected) => {
    const folder = emptyFolder()
    const fields = { ...fieldsOf(input, env), command: [process.execPath, PROGRAM], recoveryMs: 6_000 }
    writeFileSync(
      join(folder, 'trial.config.mjs'),
      `import { defineService } from ${JSON.stringify(ENTRY)}
      export default { workloads: [defineService(${JSON.stringify(fields)})] }`,
    )
    const flags = ['--config', 'trial.config.mjs', '--seed', 'a', '--reporter', 'json', '--no-shrink']
    const { code, stdout, stderr } = await trial(folder, 'run', ...flags, '--scenario', SCENARIO)
    expect({ code, ...JSON.parse(stdout) }, stderr).toMatchObject(expected)
  })
})
