/**
 * Tests the whole verdict on generated services: a correct run is valid and a damaged one is invalid, apart from the
 * cases that `permittedReasons` lets be unknown.
 */
// @module-tag guard
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { LONG } from '../../long.ts'
import { type Case, CASES, changesResult, hasWrongTotal, isRejected, trialOf } from './generated-service.ts'
import { wholeVerdict } from './whole-verdict.ts'

let project: string

// A finding is only attributed to a client library that the service has installed.
beforeAll(() => {
  project = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
  const library = join(project, 'node_modules/@platformatic/kafka')
  mkdirSync(library, { recursive: true })
  writeFileSync(join(library, 'package.json'), '{ "version": "1.0.0" }')
})
afterAll(() => rmSync(project, { recursive: true }))

/** Returns the reasons for which this run may be unknown. Whether it is depends on the rows that its steps share. */
function permittedReasons(given: Case, isFaulty: boolean): readonly string[] {
  const { alert, knownBug, input, deadLetter, entities } = given
  const isEntityDamaged = isFaulty && (input === 'named' || input === 'unnamed')
  const reasons = {
    'variant-rejected': isRejected(given),
    'sink-role-needed': alert === 'undeclared',
    'after-finding': knownBug === 'all sinks' || (knownBug !== undefined && (isFaulty || alert === 'undeclared')),
    'indeterminate-step': isEntityDamaged && deadLetter !== undefined,
    'order-unknown': isEntityDamaged && entities === 3,
  }
  return Object.entries(reasons).flatMap(([code, isPermitted]) => (isPermitted ? code : []))
}

async function checkRun(given: Case, isFaulty: boolean) {
  const result = await wholeVerdict(trialOf(given, isFaulty), join(project, 'main.js'))
  const { verdict, countsAs } = result
  // A service may refuse a step whose entity has lost an earlier one.
  const mayLackEntity = given.input === 'unnamed' && given.deadLetter !== undefined
  if (isRejected(given) && !mayLackEntity) expect(verdict).toBe('unknown')
  if (verdict === 'unknown') expect(permittedReasons(given, isFaulty)).toContain(result.reasonCode)
  else expect(verdict).toBe(isFaulty || hasWrongTotal(given) ? 'invalid' : 'valid')
  expect(countsAs).toBe({ valid: 'passed', invalid: 'failure', unknown: 'unknown' }[verdict])
  return result
}

async function checkCases(numRuns: number): Promise<void> {
  const property = fc.asyncProperty(CASES, fc.noBias(fc.nat(3)), async (given, fault) => {
    await checkRun(given, fault > 0 && changesResult(given))
  })
  await fc.assert(property, { numRuns })
}

it('correct runs are valid and damaged ones invalid, in 30 generated cases', () => checkCases(30))
it('correct runs are valid and damaged ones invalid, in 2 000 generated cases', LONG, () => checkCases(2_000))

/** The records are 0, 1, 3, 5 and 7, and the faulty service loses record 1. */
const PLAIN: Case = {
  parts: ['call'],
  input: 'varied',
  entities: 2,
  first: 0,
  partitions: [1, 1, 1, 1],
  filter: undefined,
  batchSize: 1,
  isRelayLate: false,
  deadLetter: undefined,
  target: 1,
  damage: { kind: 'loss', part: null },
  alert: undefined,
  logs: false,
  duplicate: undefined,
  knownBug: undefined,
}
const ALERTED_BATCH: Partial<Case> = { parts: ['batch'], batchSize: 2, alert: 'undeclared' }

it.each<[string, Partial<Case>, correct: string, faulty: string]>([
  ['an alert in a topic without a role', { alert: 'undeclared' }, 'unknown', 'unknown'],
  ['an alert in a bookkeeping topic', { alert: 'bookkeeping' }, 'valid', 'invalid'],
  ['a variant that the service filters', { first: 10, filter: 'ignores' }, 'valid', 'invalid'],
  ['a variant that the service rejects', { first: 10, filter: 'rejects' }, 'unknown', 'unknown'],
  [
    'a batch that holds an excused step',
    { ...ALERTED_BATCH, partitions: [1, 0, 0], batchSize: 3 },
    'unknown',
    'unknown',
  ],
  [
    'a batch without ids that holds an excused step',
    { ...ALERTED_BATCH, input: 'unnamed', deadLetter: 0 },
    'unknown',
    'unknown',
  ],
  [
    'an allowed repeat that outweighs a loss in batches without ids',
    {
      parts: ['batch'],
      input: 'unnamed',
      first: 10,
      target: 0,
      damage: { kind: 'loss', part: 0 },
      knownBug: 'all sinks',
      duplicate: { of: 0, allowedBy: 'service' },
    },
    'valid',
    'invalid',
  ],
  [
    'an overwritten dead letter beside an alert',
    { parts: ['upsert'], input: 'unnamed', partitions: [0, 1, 1], deadLetter: 7, target: 59, alert: 'undeclared' },
    'unknown',
    'unknown',
  ],
  [
    'a repeat that is smaller than the dead letter of its entity',
    { parts: ['upsert', 'sum'], input: 'named', first: 10, deadLetter: 0, damage: { kind: 'repeat', part: 1 } },
    'valid',
    'unknown',
  ],
])('the correct and the damaged run get their expected verdicts with %s', async (_, changes, ...expected) => {
  const given = { ...PLAIN, ...changes }
  expect([(await checkRun(given, false)).verdict, (await checkRun(given, true)).verdict]).toEqual(expected)
})

it('a known bug on another record makes a wrong total unknown, and not valid', async () => {
  const given: Case = { ...PLAIN, parts: ['sum'], knownBug: 'one sink', damage: { kind: 'repeat', part: 0 } }
  expect(await checkRun(given, false)).toMatchObject({ verdict: 'valid', findings: [{ status: 'known' }] })
  expect(await checkRun(given, true)).toMatchObject({ verdict: 'unknown', findings: [{ status: 'known' }] })
})
