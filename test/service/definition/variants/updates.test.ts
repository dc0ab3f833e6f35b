/** A service that upserts gets updates without samples for them, and a pause shows its stale write. */
import { describe, expect, it } from 'vitest'
import { groupBy } from '../../../../src/base/group-by.ts'
import { type Guard, hashOfOperand } from '../../../../src/config/injection-point.ts'
import { NOT_APPLICABLE } from '../../../../src/config/variants.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import { withScenario } from '../../../../src/plan/sweep/scenario-plan.ts'
import type { ServiceOptions } from '../../../../src/service/definition/definition.ts'
import type { ResolvedService } from '../../../../src/service/definition/resolved-service.ts'
import { partOf } from '../../../../src/service/definition/feeds/fed-records.ts'
import { FIRST_ID } from '../../../../src/service/side-effects.ts'
import { guardedValues } from '../../../../src/service/definition/variants/other-values.ts'
import { variableInput } from '../../../../src/service/definition/variants/varied-service.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { chooseUpdates } from '../../../../src/trial/users/input-variants.ts'
import { planOfSeed } from '../../../../src/trial/users/scenario-trial.ts'
import type { Workload } from '../../../../workloads/contract.ts'
import { inVariant } from '../../../../workloads/in-variant.ts'
import { fakeExperiment, firstTrial } from './scheduled-runs.ts'
import { GUARD, LONG } from '../../../long.ts'
import { NO_VARIANTS, ofService, ofSimulated, withoutPoints } from '../../../workloads/of-kind.ts'
import type { SimulatedVariants } from '../../../../workloads/kinds.ts'

const UPDATES = 'updates:value.accountId'
const STATED = { variants: { [UPDATES]: true } }
const CANDIDATE = { name: UPDATES, shared: 'shared:value.accountId', isKeyed: true, isUpsert: true }
const key = (id: number) => `a-${id}`
const value = (id: number) => ({ accountId: key(id), version: 1, tenantId: 1, at: '2026-01-01T10:00:00Z', type: 'set' })
const FEED = { name: 'versions', value, vary: true }
const scenario = [{ fault: 'pause', point: 'before postgres INSERT accounts', nth: 1 }] as const
const generate = { ...DEFAULT_GENERATE_OPTIONS, workload: 'accounts' }
const options = { generate, shrinkBudget: 0, verifyEvery: 0, sweepsEvery: 1 }

const accounts = (more: Partial<ServiceOptions> = {}, MISTAKE = '') =>
  defineService({
    name: 'accounts',
    entry: '../../programs/accounts.cjs',
    env: { KAFKA_BROKERS: '{kafka}', DATABASE_URL: '{postgres}', TOPIC: 'versions', KEEPS: 'version', MISTAKE },
    feeds: [{ ...FEED, key }],
    records: [20, 20],
    postgres: { migrations: 'CREATE TABLE accounts (id text PRIMARY KEY, units int)' },
    sinks: { 'table accounts': {} },
    ...more,
  })

it('sends growing versions and times under one key, and the last of them during a pause', () => {
  const workload = ofSimulated(inVariant(accounts({ feeds: [FEED], seed: { tenants: { id: 1 } } }), UPDATES))
  const calm = generatePlan('1', { ...generate, families: [], variant: UPDATES }, workload)
  const overwriting = workload.overwritingSteps(calm.operations)
  const setting = { points: [], commitsByTimer: false, outageMs: undefined, isService: true, overwriting }
  const [feed] = (workload.serviceDefinition as ResolvedService).feeds
  const records = withScenario(calm, scenario, setting).operations.flatMap(send => {
    if (send.f !== 'send') return []
    const part = (name: 'key' | 'value') => partOf(feed!, name, FIRST_ID + send.id, send.key)
    return { ...(part('value') as ReturnType<typeof value>), key: part('key'), sentAt: send.at }
  })
  const entities = [...groupBy(records, one => one.accountId).values()].filter(({ length }) => length > 1)
  expect(entities.length).toBeGreaterThan(3)
  for (const steps of entities) {
    const same = { key: steps[0]!.accountId, tenantId: 1 }
    expect(steps).toMatchObject(steps.map((_, n) => ({ ...same, version: n + 1, at: `2026-01-01T10:00:0${n}Z` })))
    expect(steps.at(-1)!.sentAt - records[0]!.sentAt).toBe(30e6)
  }
})

it.each([
  ['an upsert by the key', {}, {}, undefined, { updates: [UPDATES] }],
  ['an upsert without a key', {}, { isKeyed: false }, undefined, { unstatedUpdates: [UPDATES] }],
  ['stated updates', STATED, { isKeyed: false }, undefined, { updates: [UPDATES] }],
  ['the id of an event', {}, { isUpsert: false }, NOT_APPLICABLE.notUpdated, {}],
  ['an upsert that changes nothing', {}, {}, NOT_APPLICABLE.notUpdated, { dropped: { [UPDATES]: expect.any(String) } }],
])('decides what to do with %s', async (_, more, own, reason, expected) => {
  const whyNot = async (name: string) => (name === UPDATES ? reason : NOT_APPLICABLE.replaced)
  const chosen = await chooseUpdates(ofService(accounts(more)), [{ ...CANDIDATE, ...own }], whyNot)
  expect(chosen).toEqual({ updates: [], unstatedUpdates: [], dropped: {}, ...expected })
})

it.each([
  [true, [UPDATES]],
  [false, []],
])('suggests updates by a field whose repeats change nothing only for an upsert (%s)', async (isUpsert, expected) => {
  const whyNot = async (name: string) => (name === UPDATES ? undefined : NOT_APPLICABLE.eventId)
  const workload = { ...ofSimulated(accounts()), variants: { ...NO_VARIANTS, workload: () => ofSimulated(accounts()) } }
  const chosen = await chooseUpdates(workload, [{ ...CANDIDATE, isKeyed: false, isUpsert }], whyNot)
  expect(chosen.unstatedUpdates).toEqual(expected)
})

it.each([
  [{}, 'valid', 'valid'],
  [{}, 'invalid', 'invalid'],
  [STATED, 'valid', 'unknown'],
])('with %j, unknown updates beside a run that is %s give %s', async (more, given, expected) => {
  const plain = withoutPoints(accounts(more))
  const variants: SimulatedVariants = {
    ...NO_VARIANTS,
    updates: () => [CANDIDATE],
    workload: name => ({ ...plain, variants, ...(name && { variant: name }) }),
  }
  const verdictOf = (variant: string | undefined) => (variant === UPDATES ? 'unknown' : (given as 'valid' | 'invalid'))
  const { verdict } = await fakeExperiment({ ...plain, variants }, options, verdictOf)
  expect(verdict).toBe(expected)
})

it.each([
  [{ values: ['set'] }, ['value.type']],
  [{ values: [], unlisted: [hashOfOperand('set')] }, ['value.type']],
  [{ values: ['query'] }, []],
  [{ values: [] }, []],
])('takes a value from a comparison with %j for the fields %j', (seen, fields) => {
  const left = { name: 'type', ...seen }
  const right = { values: ['sum'] }
  const guard: Guard = { place: 'main.js:1', operator: '==', outcome: false, left, right }
  const input = variableInput(ofService(accounts()).serviceDefinition as ResolvedService)
  expect(guardedValues(input, [guard]).map(({ field }) => field)).toEqual(fields)
})

describe('a stale write after a pause', { timeout: 400_000 }, () => {
  const paused = { ...generate, scenario }
  const run = (workload: Workload) => firstTrial(workload, '1', { ...options, generate: paused })

  it('is a risk if the updates are inferred', GUARD, async () => {
    const { verdict, conditions } = await run(accounts({}, 'yes'))
    expect([verdict, conditions!.droppedVariants]).toEqual(['valid', {}])
    expect(conditions!.risks).toMatchObject([{ anomaly: 'wrong-state', variant: UPDATES }])
  })

  it('is a failure if the definition states them', LONG, async () => {
    const { finding, plan } = (await run(accounts(STATED, 'yes'))).failure!
    expect([finding.anomaly, plan.variant]).toEqual(['wrong-state', UPDATES])
    expect((await runTrial(plan, accounts(STATED))).verdict).toBe('valid')
  })

  it('is a failure if samples are the steps of an entity', LONG, async () => {
    const feeds = [{ name: 'versions', samples: { file: './samples.jsonl', ids: ['key', 'value.accountId'] } }]
    const entities = [{ name: 'account', steps: [6, 7, 8].map(sample => ({ topic: 'versions', sample })) }]
    const faulty = ofSimulated(accounts({ feeds, entities }, 'yes'))
    const plan = await planOfSeed('1', paused, faulty)
    const ends = faulty.overwritingSteps(plan.operations).map(steps => steps.at(-1)!.at)
    expect(new Set(ends).size).toBe(1)
    const failure = (await run(faulty)).failure!
    expect(failure.finding.anomaly).toBe('wrong-state')
    expect((await runTrial(failure.plan, accounts({ feeds, entities }))).verdict).toBe('valid')
  })
})
