/** Tests the runs without one fault or operation that a report shows beside the failing run. */
import { describe, expect, it } from 'vitest'
import { alignEvents } from '../../reports/page/sections/align-events.ts'
import { isInBoth, nearestPassing } from '../../reports/page/variants.ts'
import { failurePage } from '../../src/replay/run-store/failure-page.ts'
import { traceRun } from '../../src/replay/failure-report.ts'
import { runWhatIf } from '../../src/replay/what-if.ts'
import { defineWorkload } from '../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import { sizeOf } from '../../src/trial/plan-size.ts'
import { findWorkload } from '../../workloads/index.ts'
import { tracedPlan } from '../reports/trace/traced-plan.ts'
import { LONG } from '../long.ts'

/** Two crashes of leaders lose a record, because replicas truncate to their high watermark. */
const failing = () => tracedPlan('kip-101-truncation-to-high-watermark')
const workload = findWorkload('produce-consume')!

/** Two orders, neither of which is copied. */
const copier = defineWorkload({
  name: 'copier',
  topics: [{ name: 'orders', partitions: 1 }],
  records: [2, 2],
  clients: { writer: context => context.sleep(1) },
  *check({ log, database }) {
    const missing = Object.values(log).flat().length - database.size
    if (missing > 0) yield { anomaly: 'lost-order', title: `${missing} orders are missing` }
  },
})

describe('runs without a part of the plan', () => {
  it('pass without the first crash, and differ where a replica would have lost the record', LONG, async () => {
    const run = await failing()
    const whatIf = (await runWhatIf(run, workload))!
    expect(whatIf.variants.map(({ kind, ends, isSame }) => [kind, ends, isSame])).toEqual([
      ['fault', 'valid', false],
      ['fault', 'candidate-completeness', false],
      ['operation', 'valid', false],
      ['operation', 'valid', false],
    ])
    expect(whatIf.nearest).toBe(0)
    expect(whatIf.untried).toEqual([])
    const { events } = whatIf.variants[0]!
    const truncations = events.filter(({ text }) => text.startsWith('truncates'))
    expect(truncations.length).toBeGreaterThan(0)
    expect(truncations.every(({ other }) => other === null)).toBe(true)
    // Until the crash both runs are the same.
    const first = events.findIndex(event => !isInBoth(event))
    expect(events[first]!.failing).toBe(run.timeline.faults[0]!.from)
    expect(events.slice(0, first).every(event => event.failing === event.other)).toBe(true)
    expect(events.some(({ host }) => host === 'client-drain')).toBe(false)
    expect(events.filter(({ host, text }) => host !== '' && text.startsWith(host))).toEqual([])

    const again = await runWhatIf(run, workload)
    expect(failurePage(run, again)).toBe(failurePage(run, whatIf))
  })

  it('end with the budget, and the rest is named', LONG, async () => {
    const run = await failing()
    const { eventCount } = run.result.digests
    const two = (await runWhatIf(run, workload, { runs: 2, events: Number.POSITIVE_INFINITY }))!
    expect([two.variants.length, two.untried.length]).toEqual([2, 2])
    const none = (await runWhatIf(run, workload, { runs: 8, events: eventCount - 1 }))!
    expect([none.variants.length, none.untried.length, none.nearest]).toEqual([0, 4, null])
    const one = (await runWhatIf(run, workload, { runs: 8, events: eventCount }))!
    expect(one.variants.length).toBe(1)
  })

  it("show whether a user's own check still fails", LONG, async () => {
    const plan = generatePlan('x', { ...DEFAULT_GENERATE_OPTIONS, workload: 'copier', families: [] }, copier)
    const size = sizeOf(plan, 0)
    const run = await traceRun(
      {
        plan: { ...plan, buggify: [], choices: { mode: 'explicit', fired: [] } },
        token: undefined,
        before: size,
        after: size,
        executions: 0,
        cutShort: false,
        remaining: [],
      },
      copier,
    )
    expect(run.finding?.anomaly).toBe('lost-order')
    const { variants } = (await runWhatIf(run, copier))!
    expect(variants.map(({ kind, ends, isSame }) => [kind, ends, isSame])).toEqual([
      ['operation', 'lost-order', true],
      ['operation', 'lost-order', true],
    ])
  })

  it('are not made for a run that passes', LONG, async () => {
    const run = await failing()
    expect(await runWhatIf({ ...run, finding: undefined }, workload)).toBeUndefined()
  })
})

describe('the events of two runs', () => {
  const eventsOf = (words: string, start = 0) =>
    [...words].map((text, index) => ({ time: start + index * 10, host: 'broker-1', text, weight: 1 as const }))
  const aligned = (left: string, right: string, start = 0): string =>
    alignEvents(eventsOf(left), eventsOf(right, start))
      .map(event => (isInBoth(event) ? event.text : event.other === null ? `-${event.text}` : `+${event.text}`))
      .join(' ')

  it('are paired by their words, not their times', () => {
    expect(aligned('abcde', 'abcde', 1_000)).toBe('a b c d e')
    expect(aligned('abxcd', 'abcyd')).toBe('a b -x c +y d')
    expect(aligned('', 'ab')).toBe('+a +b')
    expect(aligned('ab', '')).toBe('-a -b')
  })

  it('are listed in order of time between two that are the same', () => {
    expect(aligned('apqz', 'arsz', 5)).toBe('a -p +r -q +s z')
  })

  it('are different on another host', () => {
    const [event] = eventsOf('a')
    expect(alignEvents([event!], [{ ...event!, host: 'broker-2' }]).map(isInBoth)).toEqual([false, false])
  })
})

describe('the nearest passing run', () => {
  const event = { failing: 1, other: null, host: '', text: '', weight: 1 }
  const variant = (kind: string, ends: string, differences: number) => ({
    without: '',
    kind,
    ends,
    isSame: false,
    events: Array.from({ length: differences }, () => event),
  })

  it('differs least, and lacks an operation only if no other run passes', () => {
    const operation = variant('operation', 'valid', 1)
    const failed = variant('fault', 'lost-write', 0)
    expect(nearestPassing([failed, variant('fault', 'valid', 5), variant('choice', 'valid', 4), operation])).toBe(2)
    expect(nearestPassing([failed, operation])).toBe(1)
    expect(nearestPassing([failed])).toBeNull()
  })
})
