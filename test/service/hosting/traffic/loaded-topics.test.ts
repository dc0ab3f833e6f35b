/** Tests that a topic which a process loads at its start may be left, and that no other topic may. */
import { expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import type { Experiment } from '../../../../src/plan/sweep/experiment.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { planOfSeed } from '../../../../src/trial/users/scenario-trial.ts'
import type { Workload } from '../../../../workloads/contract.ts'
import { LONG } from '../../../long.ts'
import { collector, EVENTS } from '../../conditions/collector.ts'
import { runUnder } from '../../conditions/run-under.ts'

const KILL: Experiment = [{ fault: 'kill', point: 'before OffsetCommit' }]
const loading = (mistake: string, checked = false) =>
  collector(mistake, { feeds: [EVENTS, { name: 'rates', checked }], records: [24, 24], env: { TABLE: 'rates' } })
const beginning = (START: string, mistake: string) =>
  collector(mistake, {
    feeds: [EVENTS, { name: 'rates', checked: false, partitions: 2, key: id => `rate-${id}` }],
    records: [24, 24],
    env: { TABLE: 'rates', START, ...(START === 'loads' && { COUNTS: '1' }) },
  })
const outcome = ({ verdict, findings }: Awaited<ReturnType<typeof runUnder>>) => findings[0]?.anomaly ?? verdict

const planWithKill = (workload: Workload) =>
  planOfSeed('1', { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, scenario: KILL }, workload)

it('passes a service that loads a table at each start', LONG, async () => {
  const workload = loading('none')
  const plan = await planWithKill(workload)
  expect(await runTrial(plan, workload)).toMatchObject({ verdict: 'valid', findings: [] })
})

it('fails a service that leaves a table before it has reached the end that it asked for', LONG, async () => {
  const workload = loading('skips-the-load')
  expect((await runTrial(await planWithKill(workload), workload)).findings[0]?.anomaly).toBe('no-progress')
})

it('fails a service that loads a feed at its first start, and never asks for it after a restart', LONG, async () => {
  const faults: Experiment = [{ fault: 'kill', point: 'after OffsetCommit' }]
  expect(outcome(await runUnder(beginning('loads', 'loads-only-once'), {}, faults))).toBe('wrong-state')
  expect(outcome(await runUnder(beginning('loads', 'none'), {}, faults))).toBe('valid')
})

it('fails a service that leaves a topic at its restart, although it followed that topic before', LONG, async () => {
  const workload = loading('stops-at-backlog')
  expect((await runUnder(workload, {})).verdict).toBe('valid')
  expect((await runTrial(await planWithKill(workload), workload)).findings[0]?.anomaly).toBe('no-progress')
})

it.each([
  ['whose records need side effects', 'none', true],
  ['that it stops following after its other work has begun', 'stops-following', false],
])('fails a service that leaves a topic %s', LONG, async (_, mistake, checked) => {
  expect((await runUnder(loading(mistake, checked), {})).findings[0]?.anomaly).toBe('no-progress')
})

it.each([
  ['follows', 'gives-up-if-slow', 'no-progress'],
  ['follows', 'none', 'valid'],
  ['loads', 'none', 'valid'],
])('after a slow start, a service that %s a topic with the mistake %s is %s', LONG, async (start, mistake, result) => {
  expect(outcome(await runUnder(beginning(start, mistake), { latency: 300 }))).toBe(result)
})

it.each([
  ['omits-a-partition', 'no-progress'],
  ['none', 'valid'],
])('a service that loads a table without asking for its ends, with the mistake %s: %s', LONG, async (one, result) => {
  const late: Experiment = [{ fault: 'kill', point: 'after OffsetCommit' }]
  expect(outcome(await runUnder(beginning('loads', one), {}, late))).toBe(result)
})

it.each([
  ['resumes-without-load', 'wrong-state'],
  ['none', 'valid'],
])('the state shows whether a restart has needed the table, with the mistake %s: %s', LONG, async (one, result) => {
  const workload = collector(one, {
    entry: '../programs/numberer.cjs',
    feeds: [{ ...EVENTS, partitions: 1 }],
    writes: [{ name: 'numbers', partitions: 1 }],
    sinks: { 'host api.test': {} },
  })
  expect(outcome(await runUnder(workload, {}, [{ fault: 'kill', point: 'after OffsetCommit' }]))).toBe(result)
})

it.each([
  ['none', 'valid'],
  ['drops-table-at-restart', 'wrong-state'],
])(
  'each process loads the same feed, so results may depend on it, with the mistake %s: %s',
  LONG,
  async (one, result) => {
    const feeds = [EVENTS, { name: 'rates', checked: false }]
    const workload = collector(one, { feeds, records: [24, 24], env: { TABLE: 'rates', COUNTS: '1' } })
    expect(outcome(await runUnder(workload, {}, [{ fault: 'kill', point: 'after OffsetCommit' }]))).toBe(result)
  },
)

const restorer = (mistake: string, env = {}, options: Parameters<typeof collector>[1] = {}) =>
  collector(mistake, {
    entry: '../programs/restorer.cjs',
    feeds: [{ ...EVENTS, partitions: 1 }],
    writes: [{ name: 'counts', partitions: 1 }],
    sinks: { 'host api.test': {} },
    env,
    ...options,
  })

it.each([
  ['none', 'valid'],
  ['forgets', 'wrong-state'],
])('a service may restore its changelog when it gets a record, with the mistake %s: %s', LONG, async (one, result) => {
  expect(outcome(await runUnder(restorer(one), {}, [{ fault: 'kill', point: 'after OffsetCommit' }]))).toBe(result)
})

it.each([
  ['none', 'valid'],
  ['gives-up-later', 'no-progress'],
])('a service may restore it again and again, with the mistake %s: %s', LONG, async (one, result) => {
  expect(outcome(await runUnder(restorer(one, { RELOADS: '5' }), {}))).toBe(result)
})

it.each([
  ['none', 'valid'],
  ['takes-any-barrier', 'wrong-state'],
])('a service may restore one partition up to its barrier, with the mistake %s: %s', LONG, async (one, result) => {
  const workload = restorer(one, { BARRIER: '1' }, { writes: [{ name: 'counts', partitions: 2 }] })
  expect(outcome(await runUnder(workload, {}, [{ fault: 'kill', point: 'after OffsetCommit' }]))).toBe(result)
})

it('a service may write its barrier after its reader has begun to fetch', LONG, async () => {
  expect(outcome(await runUnder(restorer('none', { BARRIER: 'late' }), {}))).toBe('valid')
})

it.each(['late-follower-crashes-at-once', 'late-follower-of-totals-crashes-at-once'])(
  'fails a service that writes results to its own topic, and then dies of the first that it reads: %s',
  LONG,
  async mistake => expect(outcome(await runUnder(restorer(mistake), {}))).toBe('no-progress'),
)

it('a service with only its own check may restore it too', LONG, async () => {
  expect(outcome(await runUnder(restorer('none', {}, { defaultCheck: false, sinks: {}, check() {} }), {}))).toBe(
    'valid',
  )
})

it('fails a service that waits for the records of its own topic, and stalls at the first', LONG, async () => {
  expect(outcome(await runUnder(restorer('follower-stalls'), {}))).toBe('no-progress')
})

it.each(['late-follower-stalls', 'late-follower-crashes', 'late-follower-crashes-from-end'])(
  'fails a service that asks for the end of its own topic when that has records, with the mistake %s',
  LONG,
  async mistake => expect(outcome(await runUnder(restorer(mistake), {}))).toBe('no-progress'),
)

it.each([
  ['commits what it has read', { COMMITS: '1' }],
  ['leaves its group, and keeps its connections', { STOPS: '1' }],
])('a service may restore its changelog with a consumer that %s', LONG, async (_, env) => {
  expect(outcome(await runUnder(restorer('none', { RELOADS: '5', ...env }), {}))).toBe('valid')
})

it.each([
  [false, 'valid'],
  [true, 'no-progress'],
])('a service reads a feed with `checked: %s` for each record: %s', LONG, async (checked, result) => {
  const feeds = [EVENTS, { name: 'rates', checked }].map(feed => ({ ...feed, partitions: 1 }))
  expect(outcome(await runUnder(restorer('none', { RATES: '1' }, { feeds }), {}))).toBe(result)
})
