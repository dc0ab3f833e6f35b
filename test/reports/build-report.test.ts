/**
 * Tests that the report model of a failing trial matches the plan, the verdict and the trace: what broke, how to
 * reproduce it, what shrinking left, and the messages and marks of the relevant time window. The model must not depend
 * on the machine or the clock.
 */
import { homedir, hostname, tmpdir } from 'node:os'
import { describe, expect, it } from 'vitest'
import { type ReportInput, buildReport } from '../../reports/build-report.ts'
import { REPORT_SCHEMA, type ReportModel } from '../../reports/report-model.ts'
import type { Timeline } from '../../reports/trace/timeline/timeline.ts'
import type { Finding } from '../../checkers/contract.ts'
import { elementsOf } from '../../src/plan/shrink/elements.ts'
import { commandName } from '../../src/replay/shell-command.ts'
import { traceRun } from '../../src/replay/failure-report.ts'
import { TrialError } from '../../src/base/trial-error.ts'
import { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../reports/trace/timeline/build-timeline.ts'
import { request } from '../simulator/kernel/world.ts'
import { findWorkload } from '../../workloads/index.ts'
import { SMALL } from '../plan/fixture.ts'
import { failingTrial } from './failing-trial.ts'
import { LONG } from '../long.ts'

describe('the report of a failing trial', () => {
  it('tells the verdict in six parts', LONG, async () => {
    const {
      failure: { finding },
      run: {
        model: { verdict },
      },
    } = await failingTrial()
    expect(finding.status).toBe('bad')
    expect(verdict).toMatchObject({
      badge: 'SAFETY',
      anomaly: finding.anomaly,
      excuse: null,
      whatBroke: finding.title,
      whyImpossible: finding.contradiction,
      evidence: finding.evidence,
    })
    expect(verdict.promise!.link).toMatch(/^https:/)
    const ofChecker = verdict.whatHappened.filter(({ isAdded }) => isAdded !== true)
    // The story says how long a fault has lasted, the checker how long it was planned.
    const withoutFaults = (steps: readonly { readonly text: string }[]): string[] =>
      steps.map(({ text }) => text).filter(text => !text.startsWith('Fault: '))
    expect(withoutFaults(ofChecker)).toEqual(withoutFaults(finding.steps).map(text => expect.stringContaining(text)))
    expect(verdict.whichFaults).toMatch(/tested\.$|^None: /)
    expect(verdict.howSure.join(' ')).toContain('run 2 times')
  })

  it('tells how to see it again', LONG, async () => {
    const {
      run: { model, token, result },
    } = await failingTrial()
    expect(model).toMatchObject({
      schema: REPORT_SCHEMA,
      workload: 'produce-consume',
      reproduce: {
        token,
        command: `${commandName()} replay ${token}`,
        eventDigest: result.digests.events,
        historyDigest: result.digests.history,
      },
    })
    expect(model.reproduce.vitest).toContain(`replayToken('${token}'`)
  })

  it('tells what is left of the plan', LONG, async () => {
    const {
      failure,
      run: { model, plan },
    } = await failingTrial()
    const [operations, , servers] = model.story.sizes
    expect(operations).toMatchObject({
      before: String(failure.before.operations),
      after: String(plan.operations.length),
    })
    expect(Number(operations!.after)).toBeLessThan(Number(operations!.before))
    expect(servers!.after).toBe(String(plan.cluster.servers.length))
    expect(model.story.executions).toBe(failure.executions)
    expect(model.story.remaining.filter(({ kind }) => kind === 'operation').map(({ text }) => text)).toEqual(
      plan.operations.map(({ client, f }) => expect.stringMatching(`^${client}: ${f}\\b[^#]*$`)),
    )
    expect(elementsOf(plan).length).toBeGreaterThanOrEqual(model.story.remaining.length)
  })

  it('draws hosts that exist, messages in order, and logs with their batches', LONG, async () => {
    const {
      run: {
        model: { diagram, partitions },
        plan,
      },
    } = await failingTrial()
    const names = new Set(diagram.hosts.map(({ name }) => name))
    const known = new Set([...plan.cluster.servers, ...plan.clients].map(({ host }) => host).concat('client-drain'))
    for (const name of names) expect(known.has(name)).toBe(true)
    expect(diagram.messages.length).toBeGreaterThan(0)
    expect(diagram.messages.length).toBeLessThanOrEqual(150)
    for (const { from, to, sentAt, arrivedAt, fate } of diagram.messages) {
      expect(names.has(from) && names.has(to)).toBe(true)
      expect(sentAt >= diagram.from && sentAt <= diagram.to).toBe(true)
      expect(fate === 'lost' ? arrivedAt === null : arrivedAt! > sentAt).toBe(true)
    }
    expect(diagram.marks.length).toBeLessThanOrEqual(120)
    const cells = partitions.flatMap(({ replicas }) => replicas.flatMap(replica => replica.cells))
    expect(cells.length).toBeGreaterThan(0)
    for (const { replicas } of partitions)
      for (const { logStart, highWatermark, end } of replicas)
        expect(logStart <= highWatermark && highWatermark <= end).toBe(true)
  })

  it('lists the history without empty polls, and the environment', LONG, async () => {
    const {
      run: { model, result },
    } = await failingTrial()
    expect(model.operations.length + model.operationsOmitted).toBe(result.history.length)
    expect(model.operations.some(({ f }) => f === 'send')).toBe(true)
    expect(model.operations.filter(({ f, value }) => f === 'poll' && value === '[["poll",{}]]')).toEqual([])
    expect(Object.fromEntries(model.environment)).toMatchObject({
      'past bugs of Kafka switched on': 'reads-beyond-high-watermark',
      'known issues of Kafka fixed': 'none',
    })
    expect(model.guarantees).toEqual(result.owed)
  })

  it('holds nothing of the machine or the clock, and is the same each time', LONG, async () => {
    const {
      failure,
      run: { model, plan, token, result },
    } = await failingTrial()
    const { finding, before, after, executions, cutShort, remaining } = failure
    const again = await traceRun(
      { plan, token, finding, expected: result.digests, before, after, executions, cutShort, remaining },
      findWorkload(plan.workload)!,
    )
    const text = JSON.stringify(model)
    expect(JSON.stringify(again.model)).toBe(text)
    expect(JSON.parse(text)).toEqual(model)
    for (const own of [process.cwd(), tmpdir(), homedir(), hostname()].filter(word => word.length > 3))
      expect(text).not.toContain(own)
  })

  it('is refused when the run is another one', LONG, async () => {
    const {
      failure: { plan, finding, before, after },
      run,
    } = await failingTrial()
    const wrong = { events: '0000', history: run.result.digests.history }
    const attempt = traceRun(
      {
        plan,
        token: undefined,
        finding,
        expected: wrong,
        before,
        after,
        executions: 0,
        cutShort: false,
        remaining: [],
      },
      findWorkload(plan.workload)!,
    )
    await expect(attempt).rejects.toThrow(TrialError)
    await expect(attempt).rejects.toMatchObject({
      code: 'determinism',
      hint: expect.stringContaining('--verify-determinism'),
    })
  })
})

const FINDING: Finding = {
  anomaly: 'lost-write',
  checker: 'kafka-log',
  status: 'bad',
  title: 'Gone.',
  guarantee: null,
  evidence: null,
  steps: [{ text: 'sent', time: 1_000_000 }],
  contradiction: 'No.',
}
const SIZE = { operations: 1, faults: 1, servers: 1, partitions: 1, virtualUs: 1_500_000 }

function built(o: Partial<ReportInput> = {}): ReportModel {
  const trace = new ColumnarTrace()
  return buildReport({
    trace,
    timeline: timelineOf(trace),
    story: [],
    plan: SMALL,
    finding: FINDING,
    findings: [FINDING],
    owed: [],
    checkers: [],
    history: [],
    marks: {},
    digests: { events: 'e', history: 'h' },
    firedFaults: [],
    token: undefined,
    reproduce: { command: 'run', vitest: 'test', expect: 'valid' },
    build: 'b',
    reproduced: 1,
    before: SIZE,
    after: SIZE,
    executions: 0,
    cutShort: false,
    remaining: [],
    ...o,
  })
}

const timelineOf = (trace: ColumnarTrace): Timeline =>
  buildTimeline(trace, { servers: [{ nodeId: 1, host: 'broker-1', roles: ['broker'] }], faults: [] })

describe('building a report', () => {
  it.each([
    ['lost-write', 'no-loss', 'bad', 'A record acknowledged with acks=all'],
    ['fenced-living-producer', 'no-loss', 'bad', 'Fencing: '],
    ['fenced-living-producer', 'no-loss', 'known', 'Fencing: '],
    ['fenced-living-producer', 'no-loss', 'allowed', 'A record acknowledged with acks=all'],
    ['torn-transaction', 'integrity', 'bad', 'Atomicity: '],
    ['handled-twice', 'read-stays', 'bad', undefined],
  ] as const)('quotes the guarantee that fits %s (%s, %s)', (anomaly, guarantee, status, start) => {
    const { promise } = built({ finding: { ...FINDING, anomaly, guarantee, status } }).verdict
    expect(promise?.text.slice(0, start?.length)).toBe(start)
  })

  it('takes over how the run is seen again', () => {
    expect(built().reproduce).toMatchObject({ token: null, command: 'run', vitest: 'test' })
  })

  it('says which faults mattered, as far as that was tested', () => {
    const remaining = (...without: ('passes' | 'still fails' | 'not tested')[]) =>
      without.map((each, id) => ({ element: { kind: 'fault' as const, id }, text: `plan text ${id}`, without: each }))
    const firedFaults = [{ id: 0, text: 'plan text 0' }]
    const sentence = (o: Partial<ReportInput>): string => built({ firedFaults, ...o }).verdict.whichFaults
    expect(sentence({})).toBe('1 fault fired; the plan was not shrunk.')
    expect(sentence({ remaining: [{ element: { kind: 'operation', id: 1 }, text: 'op', without: 'passes' }] })).toBe(
      'None: it happens without any fault.',
    )
    const plan = { ...SMALL, conditions: { clockSkew: 1000 } }
    const ofInput = [{ element: { kind: 'operation', id: 1 }, text: 'op', without: 'passes' }] as const
    expect(sentence({ plan, remaining: ofInput })).not.toBe(sentence({ remaining: ofInput }))
    expect(sentence({ remaining: remaining('passes') })).toBe(
      'One fault: plan text 0. Without it this failure does not occur, as tested.',
    )
    expect(sentence({ remaining: remaining('passes', 'still fails') })).toBe(
      '2 faults: plan text 0; plan text 1. ' +
        'This failure does not occur without 1 of them, each removed by itself, as tested.',
    )
    expect(sentence({ remaining: remaining('passes', 'passes') })).toBe(
      '2 faults: plan text 0; plan text 1. Without any one of them this failure does not occur, as tested.',
    )
    expect(sentence({ remaining: remaining('not tested', 'not tested') })).toBe(
      '2 faults: plan text 0; plan text 1. Which of them are needed was not tested.',
    )
  })

  it('counts what was seen but is no failure, with its source', () => {
    const allowed: Finding = { ...FINDING, anomaly: 'duplicate', status: 'allowed', title: 'Twice.' }
    const known: Finding = {
      ...FINDING,
      anomaly: 'unseen',
      status: 'known',
      title: 'Unseen.',
      known: { source: 'kafka', fix: 'm', link: 'https://x' },
    }
    expect(built({ findings: [FINDING, allowed, allowed, known] }).verdict.seenButAllowed).toEqual([
      { anomaly: 'duplicate', count: 2, status: 'allowed', note: 'Twice.' },
      { anomaly: 'unseen', count: 1, status: 'known', note: 'Unseen. (https://x)' },
    ])
    expect(built({ finding: allowed, findings: [allowed] }).verdict).toMatchObject({
      excuse: 'allowed',
      seenButAllowed: [],
      howSure: expect.arrayContaining([expect.stringContaining('as a witness')]),
    })
    expect(built({ finding: undefined }).verdict).toMatchObject({
      badge: 'VALID',
      anomaly: 'valid',
      whatBroke: 'Nothing broke.',
    })
    expect(built({ finding: { ...FINDING, guarantee: 'liveness' } }).verdict.badge).toBe('LIVENESS')
  })

  it('draws what tells something: not fetches that arrived, nor what is outside the window', () => {
    const trace = new ColumnarTrace()
    for (const host of ['client-1', 'broker-1']) trace.process('started', 0, host, 0, '')
    const steps: (readonly [time: number, () => void])[] = []
    const send = (id: number, time: number, apiKey: number, arrivedAt: number | undefined): void => {
      const frame = { ...request(''), apiKey, correlationId: id }
      const traced = { id, connection: 1, from: 'client-1', to: 'broker-1', frame, size: 1 }
      steps.push([time, () => trace.frame('sent', time, traced)])
      if (arrivedAt !== undefined) steps.push([arrivedAt, () => trace.frame('delivered', arrivedAt, traced)])
    }
    send(1, 100, 0, 200)
    send(2, 900_000, 0, 901_000)
    send(3, 900_100, 1, 901_100)
    send(4, 900_200, 1, undefined)
    send(5, 900_300, 0, 990_000)
    send(6, 1_400_000, 0, 1_400_100)
    const reason = { kind: 'process-stopped', how: 'crash', reason: 'killed' } as const
    steps.push([950_000, () => trace.process('stopped', 950_000, 'broker-1', 0, 'killed')])
    steps.push([950_000, () => trace.observation(950_000, 'broker-1', 0, reason)])
    for (const [, step] of steps.sort(([a], [b]) => a - b)) step()
    const { diagram } = built({ trace, timeline: timelineOf(trace) })
    expect(diagram.messages.map(({ label, sentAt, fate }) => [label, sentAt, fate])).toEqual([
      ['Produce', 900_000, 'delivered'],
      ['Fetch', 900_200, 'lost'],
      ['Produce', 900_300, 'late'],
    ])
    expect(diagram.hosts.map(({ name }) => name)).toEqual(['client-1', 'broker-1'])
    expect(diagram.spans).toEqual([{ host: 'broker-1', from: 950_000, to: 1_400_100, kind: 'down', text: 'killed' }])
    expect(diagram.omitted).toMatch(/^1 of 4 messages/)
  })
})
