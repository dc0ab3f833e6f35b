/** A plan of format 1 gets today's fields, and the revision of the cluster that behaves as its switches say. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { behaviourOf, NEWEST_REVISION } from '../../src/config/revision.ts'
import { type Plan, PLAN_FORMAT } from '../../src/plan/plan.ts'
import { encodeToken } from '../../src/stored/tokens/token.ts'
import { decodeToken } from '../../src/stored/tokens/decode-token.ts'
import { FORMAT_WITH_ROWS, parsePlanFile, type PlanFile } from '../../src/stored/plans/plan-file.ts'
import { drawn } from '../plan/fixture.ts'
import { DEFAULT_SERVER_CONFIG } from '../../src/config/cluster.ts'
import { without } from '../../src/base/without.ts'

const STORED = JSON.parse(readFileSync('test/corpus/corruption-outside-crc.trial.json', 'utf8')) as PlanFile

const withCluster = (fields: object): Plan => ({ ...STORED.plan, cluster: { ...STORED.plan.cluster, ...fields } })
const fromFile = (plan: Plan): Plan => parsePlanFile(JSON.stringify({ ...STORED, plan }), 'plan.json').plan
const fromToken = (plan: Plan): Plan =>
  decodeToken(
    encodeToken({ plan: { ...plan, format: PLAN_FORMAT }, eventBits: 0, historyBits: 0, buildBits: 0, witnessBits: 0 }),
  ).plan

it.each<Record<string, boolean>>([
  { backsOffHeartbeats: true },
  { backsOffHeartbeats: true, controllerRegistration: true },
  {},
  { exactErrors: true, exactResponses: false },
  { controllerRegistration: true },
  { exactResponses: true },
  { exactResponses: true, controllerRegistration: true, exactErrors: true },
])('a stored plan with the switches %j keeps its behaviour', switches => {
  const plan = withCluster({ server: { ...STORED.plan.cluster.server, ...switches } })
  for (const { cluster } of [fromFile(plan), fromToken(plan)]) {
    expect(cluster.server).toEqual({ ...DEFAULT_SERVER_CONFIG, ...STORED.plan.cluster.server })
    expect(behaviourOf(cluster)).toEqual({
      backsOffHeartbeats: switches['backsOffHeartbeats'] === true,
      registersControllers: switches['controllerRegistration'] === true,
      hasExactResponses: switches['exactResponses'] === true,
      hidesFailedAppends: false,
    })
  }
})

it.each([1, NEWEST_REVISION])('a plan keeps revision %d in a file and in a token', revision => {
  const plan = withCluster({ revision })
  expect(fromFile(plan).cluster.revision).toBe(revision)
  expect(fromToken(plan).cluster.revision).toBe(revision)
})

it('a plan of a later revision is refused', () => {
  expect(() => fromFile(withCluster({ revision: NEWEST_REVISION + 1 }))).toThrow('a newer version of kafka-trial')
})

it.each(['kraft', 'zookeeper'] as const)('a new plan in %s mode has the newest revision', metadata => {
  expect(drawn(1, { metadata }).cluster.revision).toBe(NEWEST_REVISION)
})

it.each([fromFile, fromToken])('a stored plan keeps its fixes, and loses the fields without effect', read => {
  const plan = read({ ...STORED.plan, mends: ['KAFKA-14359'], waitsForTimers: true } as Plan)
  expect(plan).toMatchObject({ format: PLAN_FORMAT, fixes: ['KAFKA-14359'] })
  for (const field of ['mends', 'waitsForTimers', 'timing.startUs']) expect(plan).not.toHaveProperty(field)
})

it.each([{ mends: [] }, { mends: undefined }])('a stored plan keeps the fixes that a user has added: %j', former => {
  const plan = fromFile({ ...STORED.plan, ...former, fixes: ['KAFKA-14359'] })
  expect(plan).toEqual({ ...fromFile(STORED.plan), fixes: ['KAFKA-14359'] })
})

it('a plan that does not repeat the format of its file gets a token', () => {
  const plan = fromFile(without(fromFile(STORED.plan), ['format']) as Plan)
  const token = encodeToken({ plan, eventBits: 0, historyBits: 0, buildBits: 0, witnessBits: 0 })
  expect(decodeToken(token).plan.operations).toEqual(plan.operations)
})

it('a file of a later format is refused as such, and not as damaged', () => {
  const file = JSON.stringify({ format: FORMAT_WITH_ROWS + 1, plan: { renamed: true } })
  expect(() => parsePlanFile(file, 'plan.json')).toThrow(`has plan format ${FORMAT_WITH_ROWS + 1}`)
})

it('a stored plan gets the settings that it lacks', () => {
  const plan = withCluster({ server: without(STORED.plan.cluster.server, ['groupMaxSize']) })
  expect(fromFile(plan).cluster.server.groupMaxSize).toBe(DEFAULT_SERVER_CONFIG.groupMaxSize)
})

it('the clients of a generator in a stored plan must recover', () => {
  const stored = readFileSync('test/released/c31f6158/project/operations.trial.json', 'utf8')
  expect(stored).not.toContain('recovers')
  expect(parsePlanFile(stored, 'plan.json').plan.operations).toContainEqual(expect.objectContaining({ recovers: true }))
})
