/** The mixed input has entities beside single records, and shows the mistakes that need one or the other. */
// @module-tag guard
import { describe, expect, it } from 'vitest'
import { groupBy } from '../../../../src/base/group-by.ts'
import { variantOffLine } from '../../../../src/config/variants.ts'
import { neededParts } from '../../../../src/plan/conditions/needed-conditions.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import type { AimedFault } from '../../../../src/plan/sweep/experiment.ts'
import { withScenario } from '../../../../src/plan/sweep/scenario-plan.ts'
import type { ServiceOptions } from '../../../../src/service/definition/definition.ts'
import type { ResolvedService } from '../../../../src/service/definition/resolved-service.ts'
import { partOf } from '../../../../src/service/definition/feeds/fed-records.ts'
import type { SeededDefinition } from '../../../../src/service/definition/feeds/seeds.ts'
import { variationOf } from '../../../../src/service/definition/variants/choose-variants.ts'
import { entityStepOf, operationIdOf, SINGLE_IDS } from '../../../../src/service/definition/variants/mixed-ids.ts'
import { Template } from '../../../../src/service/definition/variants/template.ts'
import { FIRST_ID } from '../../../../src/service/side-effects.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { experimentInputs } from '../../../../src/trial/users/input-variants.ts'
import type { Workload } from '../../../../workloads/contract.ts'
import { inVariant } from '../../../../workloads/in-variant.ts'
import { fakeExperiment, firstTrial, scheduledRuns } from './scheduled-runs.ts'
import { createTrialRunner } from '../../../../src/campaign/subjects/simulation/campaign-trial.ts'
import { LONG } from '../../../long.ts'
import { stockroom } from './stockroom.ts'
import { variedDefinition } from '../../../../src/service/definition/variants/variation.ts'
import { feedIndexOf } from '../../../../src/config/input.ts'
import { NO_VARIANTS, ofService, ofSimulated, withoutPoints } from '../../../workloads/of-kind.ts'
import type { SimulatedService, SimulatedVariants } from '../../../../workloads/kinds.ts'

const file = './samples.jsonl'
const postgres = {
  migrations: 'CREATE TABLE inbox (id text PRIMARY KEY); CREATE TABLE accounts (id text PRIMARY KEY, units int)',
}
const USAGE = { name: 'usage', samples: { file, ids: ['key', 'value.eventId', 'value.accountId'] } }
const DEPOSITS = {
  name: 'deposits',
  samples: { file, ids: ['value.eventId', 'value.accountId'], amounts: ['value.units'] },
}
const SERVICES = {
  usage: { feeds: [USAGE], redis: { results: ['usage:*'] } },
  balance: { feeds: [DEPOSITS], postgres },
  version: { feeds: [{ name: 'versions', samples: { file, ids: ['key', 'value.accountId'] } }], postgres },
  copy: { feeds: [USAGE] },
  mirror: { feeds: [USAGE] },
}

function accounts(KEEPS: keyof typeof SERVICES, MISTAKE = '', more: Partial<ServiceOptions> = {}) {
  const own = SERVICES[KEEPS]
  const urls = {
    ...('postgres' in own && { DATABASE_URL: '{postgres}' }),
    ...('redis' in own && { REDIS_URL: '{redis}' }),
  }
  const hosts = { 'host crm.example.com': {}, ...(KEEPS === 'mirror' && { 'host search.example.com': {} }) }
  const sinks = 'postgres' in own ? { 'table accounts': {} } : 'redis' in own ? {} : hosts
  const env = { KAFKA_BROKERS: '{kafka}', TOPIC: own.feeds[0]!.name, KEEPS, MISTAKE, ...urls }
  return defineService({ name: 'accounts', entry: '../../programs/accounts.cjs', env, sinks, ...own, ...more })
}

function withRoute() {
  const samples = { file: '../../programs/account-change.json', ids: ['value.changeId', 'value.accountId'] }
  return accounts('balance', '', { feeds: [], requests: [{ path: '/changes', samples }], records: [20, 20] })
}

const OPTIONS = { ...DEFAULT_GENERATE_OPTIONS, workload: 'accounts' }
const SHARED = 'mixed:shared:value.accountId'
const PAUSE: AimedFault = { fault: 'pause', point: 'before OffsetCommit' }

const calmPlan = (workload: Workload, variant: string, seed: string): Plan =>
  generatePlan(seed, { ...OPTIONS, families: [], variant }, workload)

function recordsOf(workload: Workload, { variant, operations }: Plan) {
  const definition = ofService(inVariant(workload, variant)).serviceDefinition as ResolvedService & SeededDefinition
  const records = operations.flatMap(send => {
    if (send.f !== 'send') return []
    const value = partOf(definition.feeds[feedIndexOf(send)]!, 'value', FIRST_ID + send.id, send.key) as Record<
      string,
      unknown
    >
    return { value, sentAt: send.at, isSpared: definition.isSpared!(send.topic, FIRST_ID + send.id) }
  })
  return { records, entities: [...groupBy(records, ({ value }) => value['accountId']).values()] }
}

describe.each(['1', '2', '3', '4'])('the plan of seed %s', seed => {
  it('has lasting entities with steps before and after the fault, single records and large amounts', () => {
    const workload = accounts('balance')
    const setting = { points: [], commitsByTimer: false, outageMs: undefined, isService: true }
    const plan = withScenario(calmPlan(workload, `${SHARED}+large-amounts`, seed), [PAUSE], setting)
    const { records, entities } = recordsOf(workload, plan)
    const lasting = entities.filter(steps => steps.length > 2 && steps[0]!.isSpared)
    const pauseUs = Math.max(...plan.faults.map(({ action }) => ('durationUs' in action ? action.durationUs : 0)))
    expect(lasting.map(steps => steps.at(-1)!.sentAt > pauseUs + 8e6)).toEqual([true, true, true])
    const singles = entities.filter(({ length }) => length === 1).flat()
    const isLarge = ({ value }: (typeof records)[number]) => Number(value['units']) > 12
    expect(new Set(singles.map(isLarge))).toEqual(new Set([true, false]))
    const targets = records.filter(({ isSpared }) => !isSpared).slice(0, 3)
    expect(targets.map(target => singles.includes(target))).toEqual([false, false, false])
  })

  it('sends the first requests that a fault can hit one after the other, and later ones together', () => {
    const workload = ofService(withRoute())
    const { isSpared } = inVariant(workload, SHARED).serviceDefinition as SeededDefinition
    const targets = calmPlan(workload, SHARED, seed).operations.filter(
      one => one.f === 'request' && !isSpared!(one.route, FIRST_ID + one.id),
    )
    const [first, second] = groupBy(targets, ({ id }) => entityStepOf(FIRST_ID + id)?.entity).values()
    expect(first).toEqual(targets.slice(0, 4))
    expect([first!, second!].map(steps => new Set(steps.map(({ at }) => at)).size)).toEqual([4, 1])
  })

  it('sends requests throughout an outage, and the last ones after it', () => {
    const calm = calmPlan(withRoute(), SHARED, seed)
    const setting = { points: [], commitsByTimer: false, outageMs: 60_000, isService: true }
    const { operations } = withScenario(calm, [{ fault: 'refuse', point: 'before OffsetCommit' }], setting)
    const seconds = operations.flatMap(({ f, at }) => (f === 'request' ? at / 1e6 : []))
    expect(seconds.filter(at => at > 10 && at < 60).length).toBeGreaterThan(5)
    expect(seconds.at(-1)! - seconds.at(-4)!).toBeGreaterThan(60)
  })

  it('keeps versions and times growing', () => {
    const workload = accounts('version')
    const entities = recordsOf(workload, calmPlan(workload, SHARED, seed)).entities.filter(({ length }) => length > 3)
    expect(entities.length).toBeGreaterThan(0)
    for (const steps of entities) {
      expect(steps.map(({ value }) => value['version'])).toEqual(steps.map((_, at) => at + 1))
      expect(steps[3]!.value['at']).toBe('2026-01-01T10:10:00+02:00')
    }
  })
})

it.each([
  ['version', 1],
  ['balance', 0],
] as const)('knows whether the steps of a %s have an id of their own', (keeps, expected) => {
  const definition = ofService(accounts(keeps)).serviceDefinition as ResolvedService
  const input = { definition, templates: Template.allOf(definition) }
  const ids = [operationIdOf({ entity: 0, step: 1 }), SINGLE_IDS.first].map(id => FIRST_ID + id)
  const { originOf } = variedDefinition(input, variationOf(input, SHARED)!)
  expect(ids.filter(id => originOf!(definition.feeds[0]!.name, id)?.isUnnamed)).toEqual(ids.slice(0, expected))
})

it('names only the part that a failure needs', async () => {
  const failing = { variant: `${SHARED}+entities+large-amounts`, conditions: { jitter: 5 } }
  const { variant } = await neededParts(failing, async one => one.variant?.includes('shared') === true)
  expect(variantOffLine(variant!)).toBe("variants: { 'shared:value.accountId': false }")
})

it('leaves out the id of an event without a note', LONG, async () => {
  const { mixed, dropped, others, updates } = await experimentInputs(
    ofSimulated(stockroom({ variants: { 'shared:value.sku': false } })),
  )
  expect([dropped, others, updates]).toEqual([{}, ['small-seeds'], []])
  expect(mixed).toBe('mixed:value:value.quantity=40+large-amounts')
})

/** Replaces the baselines of a service whose only variant is `large-amounts`. */
function withBaselines(whyDropped: (name: string) => string | undefined): SimulatedService {
  const { variants: real, ...workload } = withoutPoints(accounts('balance'))
  const variants: SimulatedVariants = {
    ...NO_VARIANTS,
    names: () => ['large-amounts'],
    workload: name => ({ ...workload, variants, ...(name && { variant: real!.workload(name)!.variant! }) }),
    whyDropped: async name => whyDropped(name),
  }
  return { ...workload, variants }
}

it('gives a variant trials of its own if the service only refuses it as a part', async () => {
  const workload = ofSimulated(withBaselines(name => (name.startsWith('mixed:') ? 'refused' : undefined)))
  expect(await experimentInputs(workload)).toMatchObject({ mixed: undefined, others: ['large-amounts'] })
})

describe.each(['baseline', 'trial'])('an error in the %s of the mixed input', place => {
  function failIn(here: string): undefined {
    if (here === place) throw new RangeError('no such amount')
  }
  const experimentOf = (skipsRisks: boolean) => {
    const workload = withBaselines(() => failIn('baseline'))
    const options = { generate: OPTIONS, shrinkBudget: 0, verifyEvery: 0, sweepsEvery: 1, skipsRisks }
    return fakeExperiment(workload, options, variant => {
      if (variant !== undefined) failIn('trial')
      return 'valid'
    })
  }

  it.each([false, true])('ends the trial (--no-risks: %s)', skipsRisks =>
    expect(experimentOf(skipsRisks)).rejects.toThrow(RangeError),
  )
})

function runTrialOf(workload: Workload, seed: string, generate: object) {
  const options = { generate: { ...OPTIONS, ...generate }, shrinkBudget: 0, verifyEvery: 0, sweepsEvery: 1 }
  return firstTrial(workload, seed, { ...options, hasOneFailure: true })
}

async function firstFailure(workload: Workload, fault: AimedFault) {
  for (const seed of ['1', '2', '3', '4', '5', '6']) {
    const { failure } = await runTrialOf(workload, seed, { scenario: [fault] })
    if (failure !== undefined) return failure
  }
  return undefined
}

for (const [keeps, fault, tags] of [
  ['usage', PAUSE, LONG],
  ['balance', { fault: 'kill', point: 'before OffsetCommit' }, LONG],
  ['version', { fault: 'pause', point: 'before postgres INSERT accounts' }, LONG],
] as const)
  it(`one scenario shows the mistake of a service that keeps a ${keeps}`, { ...tags, timeout: 400_000 }, async () => {
    const { finding, plan } = (await firstFailure(accounts(keeps, 'yes'), fault))!
    expect([finding.anomaly, plan.variant]).toEqual(['wrong-state', expect.stringContaining(SHARED)])
    expect((await runTrial(plan, accounts(keeps))).verdict).toBe('valid')
  })

it('also hits a single record if a later step would overwrite the loss', async () => {
  const workload = ofSimulated(accounts('copy', 'yes'))
  expect((await experimentInputs(workload)).all).toEqual([undefined, expect.stringContaining(SHARED)])
  const { failure, experiment } = await runTrialOf(workload, '1', { families: [], experiments: ['kill'] })
  expect(experiment!.points.filter(point => point.startsWith('before PUT'))).toEqual(['before PUT /accounts/a-{id}'])
  expect([failure?.finding.anomaly, failure?.plan.variant]).toEqual(['never-handled', undefined])
})

it('needs no second run if each step adds to its entity', LONG, async () => {
  expect((await experimentInputs(ofSimulated(accounts('balance')))).all).toEqual([`${SHARED}+large-amounts`])
})

it('finds by default that an entity loses its later steps after an error at the second write', async () => {
  const workload = ofSimulated(accounts('mirror', 'yes', { instances: 1 }))
  const options = { generate: OPTIONS, baseSeed: 'a', shrinkBudget: 0, verifyEvery: 0, sweepsEvery: 1 }
  expect((await experimentInputs(workload)).all).toEqual([undefined, expect.stringContaining(SHARED)])
  const refusals = (await scheduledRuns(workload, options, 50)).filter(({ run }) => {
    const [first] = run.experiment?.faults ?? []
    return first?.fault === 'refuse' && first.point.startsWith('before PUT')
  })
  const run = await createTrialRunner({ ...options, hasOneFailure: true }, [workload])
  // With this seed, the refusal hits a step that is not the last of its entity.
  const { failure, experiment } = await run({ index: refusals[1]!.turn, seed: '3', workload: 'accounts' })
  expect(experiment!.faults[0]!.point).toContain('search')
  // The run with single records comes first, and has passed.
  expect(failure?.plan.variant).toEqual(expect.stringContaining(SHARED))
})
