/** New plans have the newest revision of the cluster, and stored plans the one that behaves as their switches say. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { behaviourOf, NEWEST_REVISION } from '../../src/config/revision.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { decodeToken, encodeToken } from '../../src/plan/token/token.ts'
import { parsePlanFile, type PlanFile } from '../../src/trial/input/plan-file.ts'
import { drawn } from './fixture.ts'

const STORED = JSON.parse(readFileSync('test/corpus/corruption-outside-crc.trial.json', 'utf8')) as PlanFile

const withCluster = (fields: object): Plan => ({ ...STORED.plan, cluster: { ...STORED.plan.cluster, ...fields } })
const fromFile = (plan: Plan): Plan => parsePlanFile(JSON.stringify({ ...STORED, plan }), 'plan.json').plan
const fromToken = (plan: Plan): Plan =>
  decodeToken(encodeToken({ plan, eventBits: 0, historyBits: 0, buildBits: 0, witnessBits: 0 })).plan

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
    expect(cluster.server).toEqual(STORED.plan.cluster.server)
    expect(behaviourOf(cluster)).toEqual({
      backsOffHeartbeats: switches['backsOffHeartbeats'] === true,
      registersControllers: switches['controllerRegistration'] === true,
      hasExactResponses: switches['exactResponses'] === true,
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
