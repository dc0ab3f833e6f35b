/** Trials with harder feeds and further checks: each planted mistake is found, and its twin passes. */
import { describe, expect, it } from 'vitest'
import { buildStory } from '../../../../reports/story/build-story.ts'
import type { BrokenKind } from '../../../../src/config/feeding.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import type { ServiceDefinition } from '../../../../src/service/definition/definition.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { ColumnarTrace } from '../../../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../../../reports/trace/timeline/build-timeline.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import type { TrialResult } from '../../../../src/trial/trial-result.ts'
import { baselinePlan } from '../../../../src/trial/users/control-runs.ts'
import { notesOf } from '../../../../src/trial/users/notes.ts'
import { sinkCountsOf } from '../../../../src/trial/users/sink-counts.ts'
import { LONG } from '../../../long.ts'

const STEPS = { name: 'steps', partitions: 1 }

/** Three records of one key wait when the service starts. Those of a late topic come a second after it. */
function trialOf(moods: string, given: Partial<ServiceDefinition> = {}, broken?: BrokenKind) {
  const env = { ...given.env, MOODS: moods }
  const fixed = { name: 'parcels', entry: '../../programs/parcels.cjs', instances: 1, feeds: [STEPS] }
  const sinks = { [given.env?.['STORE'] ? 'table parcels' : 'host depot.example']: {} }
  const workload = defineService({ ...fixed, records: [3, 3], sinks, ...given, env })
  const base = baselinePlan(workload, 3)
  const sends = base.operations.filter(({ f }) => f === 'send')
  const late = given.lateTopics && { topic: 'steps-late', feedIndex: 1, at: 4_000_000 }
  const plan: Plan = {
    ...base,
    topics: base.topics.map(topic => (topic.name === late?.topic ? { ...topic, createdAt: 3_000_000 } : topic)),
    operations: base.operations.map(one => {
      if (one.f !== 'send') return one
      const send = { ...one, client: sends[0]!.client, topic: 'steps', feedIndex: 0, at: 0, key: 'k1' }
      return one === sends[1] ? { ...send, ...(broken && { broken }), ...late } : send
    }),
    timing: { ...base.timing, chaosUs: 5_000_000 },
  }
  return { plan, workload, ids: sends.map(({ id }) => 1_000_000 + id) }
}

function run(...given: Parameters<typeof trialOf>): Promise<TrialResult> {
  const { plan, workload } = trialOf(...given)
  return runTrial(plan, workload)
}

const found = ({ verdict, findings }: TrialResult) => [verdict, ...new Set(findings.map(({ anomaly }) => anomaly))]

describe('ordered', () => {
  it('finds records of a key that are in work at once, and its story has both', LONG, async () => {
    const { plan, workload, ids } = trialOf('at-once', { ordered: true })
    const trace = new ColumnarTrace()
    const result = await runTrial(plan, workload, { trace })
    expect(found(result)).toEqual(['invalid', 'out-of-order'])
    const finding = result.findings[0]!
    expect(finding.evidence).toMatchObject({ id: ids[1], later: { id: ids[2] }, key: 'k1' })
    const timeline = buildTimeline(trace, { servers: plan.cluster.servers, faults: [] })
    const story = buildStory({ plan, finding, timeline, trace, history: [] })
    expect(
      story
        .filter(({ isOnChain }) => isOnChain)
        .map(({ code, text }) => [code, ...ids.filter(id => text.includes(String(id)))]),
    ).toEqual([['polled', ...ids], ['written', ids[2]], ['written', ids[1]], ['committed']])
  })

  const TABLE = 'CREATE TABLE parcels (parcel TEXT PRIMARY KEY, step INTEGER)'
  it.each<[string, Partial<ServiceDefinition>]>([
    ['sqlite', { sqlite: true }],
    ['postgres', { postgres: { migrations: TABLE } }],
  ])('lets the last value of an upsert win in %s', LONG, async (STORE, database) => {
    const given = { ...database, ordered: true, env: { STORE } }
    const right = await run('', given)
    expect(found(right)).toEqual(['valid'])
    expect(sinkCountsOf(right.results)).toMatchObject({ orderedPairs: 2 })
    const wrong = await run('at-once', given)
    expect(found(wrong)).toEqual(['invalid', 'out-of-order', 'wrong-state'])
    expect(wrong.findings[0]!.evidence).toMatchObject({ isOverwrite: true })
  })
})

describe('brokenRecords', LONG, () => {
  it('need no side effect, but must not block others or take them along', async () => {
    expect(found(await run('', {}, 'truncated'))).toEqual(['valid'])
    expect(found(await run('trusts-values', { allowed: ['handled-twice'] }, 'tombstone'))).toContain('no-progress')
    const { ids } = trialOf('')
    const { findings } = await run('trusts-values drops-batch', {}, 'not-json')
    expect(findings).toMatchObject([{ anomaly: 'never-handled', evidence: { id: ids[2] } }])
  })
})

describe('lateTopics', LONG, () => {
  const given = { lateTopics: [{ name: 'steps-late', like: 'steps' }] }
  it.each([
    ['', ['invalid', 'no-progress']],
    ['watches latest', ['invalid', 'skipped-by-new-group']],
    ['watches', ['valid']],
  ])("checks a service with the moods '%s'", async (moods, expected) => {
    expect(found(await run(moods, given))).toEqual(expected)
  })
})

describe('without any fault', LONG, () => {
  it('a long wait is a note, and fails beyond the limit', async () => {
    const noted = await run('stalls')
    expect(found(noted)).toEqual(['valid'])
    expect(notesOf(noted.results)).toMatchObject([{ kind: 'wait', amount: expect.closeTo(25_000, -3) }])
    const { findings } = await run('stalls', { limits: { waitMs: 24_000 } })
    expect(findings).toMatchObject([{ anomaly: 'waited-too-long', evidence: { offset: 1 } }])
  })

  it('so is the crash of a consumer', async () => {
    expect(notesOf((await run('fails-at-first')).results)).toMatchObject([{ kind: 'crash', amount: 1 }])
    expect(found(await run('fails-at-first', { limits: { crashes: 0 } }))).toEqual(['invalid', 'consumer-crashed'])
  })

  it('after a fault neither counts, and the notes are those of the baseline', async () => {
    const { plan, workload } = trialOf('stalls fails-at-first', { limits: { waitMs: 24_000 } })
    const action = { kind: 'pause', target: { host: 'broker-3' }, durationUs: 1_000 } as const
    const result = await runTrial({ ...plan, faults: [{ id: 0, when: { at: 0 }, action }] }, workload)
    expect(found(result)).toEqual(['valid'])
    expect(notesOf(result.results)).toMatchObject([{ kind: 'crash', isOfBaseline: true }])
  })
})
