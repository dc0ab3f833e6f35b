/** What plans send to a service, what a definition may ask for, and what `init` offers. No trial runs here. */
import { describe, expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import type { ServiceDefinition } from '../../../../src/service/definition/definition.ts'
import { withBrokenValues } from '../../../../src/service/definition/feeds/broken-records.ts'
import { lateTopicOffer, nameFor, topicPatterns } from '../../../../src/init/learners/topic-patterns.ts'
import { ProgramCode } from '../../../../src/init/parsers/code/program-code.ts'
import { projectOf } from '../../../../src/init/project/project.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { baselinePlan } from '../../../../src/trial/users/control-runs.ts'
import { addNotes } from '../../../../src/trial/users/notes.ts'

const service = (given: object) =>
  defineService({ name: 'parcels', entry: '../../programs/parcels.cjs', feeds: [{ name: 'steps' }], ...given })

function plans(given: Partial<ServiceDefinition>, count: number): readonly Plan[] {
  const workload = service(given)
  const options = { ...DEFAULT_GENERATE_OPTIONS, workload: 'parcels' }
  return Array.from({ length: count }, (_, seed) => generatePlan(String(seed), options, workload))
}

const sendsOf = ({ operations }: Plan) => operations.filter(operation => operation.f === 'send')

describe('the plans of a service', () => {
  it('repeat keys within bursts, and some have a backlog', () => {
    const all = plans({}, 15).map(sendsOf)
    for (const sends of all) {
      expect(sends.some((one, at) => one.at === sends[at + 1]?.at && one.key === sends[at + 1]!.key)).toBe(true)
      expect(sends.length).toBeLessThanOrEqual(60)
      expect(sends.every((one, at) => at === 0 || one.id > sends[at - 1]!.id)).toBe(true)
    }
    const backlogs = all.filter(sends => sends.filter(({ at }) => at === 0).length >= 45)
    expect(backlogs.length).toBeGreaterThan(0)
    expect(backlogs.length).toBeLessThan(8)
  })

  it('have what the definition asks for, but the baseline has not', () => {
    const lateTopics = [{ name: 'steps-late', like: 'steps' }]
    const given = { lateTopics, backlog: 100, brokenRecords: ['empty'], limits: { crashes: 0 } } as const
    const all = plans(given, 10)
    for (const plan of all) {
      const sends = sendsOf(plan)
      const createdAt = plan.topics.find(({ name }) => name === 'steps-late')!.createdAt!
      expect(sends.filter(({ topic, at }) => topic === 'steps-late' && at > createdAt).length).toBeGreaterThan(0)
      expect(sends.filter(({ topic, at }) => topic === 'steps-late' && at <= createdAt)).toEqual([])
      expect(sends.filter(({ at }) => at === 0).length).toBeGreaterThanOrEqual(100)
      expect(new Set(sends.map(({ broken }) => broken))).toEqual(new Set([undefined, 'empty']))
      expect(new Set(plan.operations.map(({ id }) => id)).size).toBe(plan.operations.length)
    }
    expect(new Set(all.map(({ faults }) => faults.length === 0))).toEqual(new Set([true, false]))
    expect(JSON.stringify(baselinePlan(service(given), 4))).not.toMatch(/"broken"|"createdAt"/)
  })
})

it.each([
  ['truncated', [0, 7]],
  ['empty', []],
  ['magic-byte', [1, 7, 8, 9]],
  ['tombstone', null],
] as const)('breaks a value: %s', (broken, expected) => {
  const send = { id: 1, at: 0, client: 'c', f: 'send', topic: 't', partition: null, key: null, size: 0 } as const
  const value = withBrokenValues(() => Uint8Array.of(0, 7, 8, 9), [{ ...send, broken }])
  expect(value(1, null, 0)).toEqual(expected && Uint8Array.from(expected))
  expect(value(2, null, 0)).toHaveLength(4)
})

it('gives one field after the other a wrong type', () => {
  const send = { at: 0, client: 'c', f: 'send', topic: 't', partition: null, key: null, size: 0 } as const
  const sends = [1, 2].map(id => ({ ...send, id, broken: 'wrong-type' as const }))
  const value = withBrokenValues(() => '{"sku":"a","lines":[{"count":2}]}', sends)
  expect(sends.map(({ id }) => Buffer.from(value(id, null, 0)!).toString()).sort()).toEqual([
    '{"sku":"a","lines":[{"count":"many"}]}',
    '{"sku":42,"lines":[{"count":2}]}',
  ])
})

it.each([
  { ordered: ['other'] },
  { ordered: true, feeds: [{ name: 'steps', key: (id: number) => id }] },
  { brokenRecords: ['garbage'] },
  { brokenRecords: ['magic-byte'] },
  { lateTopics: 'steps' },
  { lateTopics: [null] },
  { lateTopics: [{ like: 'steps' }] },
  { lateTopics: [{ name: 'late', like: 'other' }] },
  { backlog: -1 },
  { limits: { wait: 1 } },
  { limits: { waitMs: '1s' } },
])('refuses %j', given => {
  expect(() => service(given)).toThrow(expect.objectContaining({ code: 'config' }))
})

it('keeps the worst note of each kind for a campaign, and prefers that of a trial', () => {
  const wait = (amount: number) => ({ kind: 'wait', amount, text: '' }) as const
  const ofBaseline = addNotes(undefined, [{ ...wait(90), isOfBaseline: true }], 'a')
  expect(ofBaseline).toMatchObject([{ amount: 90, trials: 0 }])
  expect(addNotes(addNotes(ofBaseline, [wait(40)], 'b'), [wait(30)], 'c')).toEqual([
    { ...wait(40), trials: 2, seed: 'b' },
  ])
})

it.each([
  [
    String.raw`const ALL = /^tenant\..+\.changes$/; const N = /\d+/; subscribe({ topics: [ALL] })`,
    'tenant.late.changes',
  ],
  [String.raw`subscribe({ topic: /^shard-\d{2}$/ })`, 'shard-22'],
  ['subscribe({ topic: new RegExp(`^${process.env.STAGE}-orders-.*`) })', 'test-orders-late'],
])('finds the pattern in %s', (source, name) => {
  const patterns = topicPatterns(new ProgramCode(projectOf({ 'a.js': source }), ['a.js']), { STAGE: 'test' })
  expect(patterns).toHaveLength(1)
  const like = nameFor(patterns[0]!)!
  expect(lateTopicOffer(patterns, [like])).toMatchObject([{ code: `[{ name: '${name}', like: '${like}' }]` }])
})
