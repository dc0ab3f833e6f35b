/**
 * Tests whether a violation of real processes becomes a failure or an unknown verdict, depending on its repetitions and
 * on the time that is left.
 */
import { expect, it, vi } from 'vitest'
import { TrialError } from '../../../../src/base/trial-error.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { Scheduler } from '../../../../src/campaign/subjects/core/scheduler.ts'
import { runSubjects } from '../../../../src/campaign/subjects/core/run-subjects.ts'
import { INTERRUPTED } from '../../../../src/base/interrupted.ts'
import { ProcessSubject } from '../../../../src/campaign/subjects/process/process-subject.ts'
import { untilDeadline } from '../../../../src/campaign/subjects/core/until-deadline.ts'
import { unconfirmedViolation } from '../../../../src/campaign/subjects/process/confirm.ts'
import { whyIncomplete } from '../../../../src/campaign/subjects/process/incomplete-sweep.ts'
import { planSweep } from '../../../../src/plan/sweep/plan-sweep.ts'
import { withUnawaitedFirst } from '../../../../src/trial/process/traffic/process-baseline.ts'
import type { ProcessRun } from '../../../../src/trial/process/run-processes.ts'
import { SweepFailures } from '../../../../src/campaign/subjects/process/sweep-failures.ts'
import { failuresOf } from '../../../../src/campaign/subjects/process/sweep-results.ts'
import { ofCommand } from '../../../workloads/of-kind.ts'
import { newServiceState } from '../../../service/records.ts'

const KILL = [{ fault: 'kill', point: 'before Produce copies' }] as const
const LOSS = { anomaly: 'never-handled', evidence: { id: 1_000_001, missed: ['topic copies'] } }
const WRONG_TOTAL = { anomaly: 'wrong-state', evidence: { writers: [] } }
const GENERATED = [0, 1, 2].map(id => ({ records: [{ f: 'send', id, input: { value: 1 } }], trailers: [] }))

function runWith(finding: object | undefined, input?: unknown): ProcessRun {
  const findings = finding ? [{ ...finding, status: 'bad', isBuiltIn: true }] : []
  const finished = [{ experiment: KILL, ids: [1_000_001], isInjected: true }]
  const result = { verdict: finding ? 'invalid' : 'valid', findings, results: [] }
  return { finished, input, instances: 2, result, plan: {}, runState: newServiceState() } as never
}

const workload = ofCommand(defineService({ name: 'a', command: ['node'], feeds: [{ name: 'orders' }] }))
const REBUILDING = new TrialError('config', 'the program does not exist')

function sweep(isLate: boolean, confirmMs = Infinity) {
  const events: string[] = []
  const onUnconfirmed = async () => events.push('reported') && 'report.html'
  const scheduler = new Scheduler({ name: 'a', capabilities: [], async run() {} }, { timeMs: isLate ? -1 : 0 })
  return { events, scheduler, failures: new SweepFailures(workload, { onUnconfirmed, confirmMs } as never) }
}

const NOT_AWAITED = { relayNotAwaited: [1_000_001] }
const STALLED = { finished: [{ experiment: KILL, ids: [1_000_001], isInjected: true, stall: {} }] }

it.each<[string, object, object, 'at the deadline' | 'after half the time' | 'in time', string?]>([
  ['a loss', LOSS, {}, 'at the deadline'],
  ['a loss', LOSS, {}, 'after half the time'],
  ['a loss', LOSS, {}, 'in time'],
  ['a stall', { anomaly: 'no-progress' }, STALLED, 'in time'],
  ['a stale copy', { anomaly: 'not-converged' }, {}, 'in time'],
  ['a loss of a stalled run', LOSS, STALLED, 'in time', 'not-reproduced'],
  ['a loss of a stalled run', LOSS, STALLED, 'at the deadline', 'ended-early'],
  ['a loss in a run that has not awaited another send', LOSS, { relayNotAwaited: [1_000_002] }, 'at the deadline'],
  ['a wrong total', WRONG_TOTAL, {}, 'in time'],
  ['a total across time windows', WRONG_TOTAL, { crossesWindow: true }, 'after half the time', 'not-reproduced'],
  ['a total across time windows', WRONG_TOTAL, { crossesWindow: true }, 'at the deadline', 'ended-early'],
  ['a partly compared total', WRONG_TOTAL, { comparison: { state: { isPartial: true } } }, 'in time', 'not-reproduced'],
  ['a loss of a generated record', LOSS, { input: GENERATED }, 'in time'],
  ['a loss of a generated record', LOSS, { input: GENERATED }, 'at the deadline', 'ended-early'],
])(
  '%s that does not recur is reported at once, and fails unless another run must decide (%#)',
  async (_, finding, fields, when, unknown) => {
    const { events, scheduler, failures } = sweep(when === 'at the deadline', when === 'in time' ? Infinity : 0)
    const run = { ...runWith(finding), ...fields }
    const isRepeated = when === 'in time' || unknown === 'not-reproduced'
    const start = async () => {
      events.push('run')
      return runWith(undefined)
    }
    await failures.confirm({ run, finding: failuresOf(run)[0]!, firstTriedIndex: 0 }, [], start, scheduler)
    expect(events.slice(0, 2)).toEqual(isRepeated ? ['reported', 'run'] : ['reported'])
    expect(scheduler.unknownReason?.reasonCode).toBe(unknown)
    expect(failures.confirmed).toMatchObject(unknown ? [] : [{ failed: 0, firstReport: 'report.html' }])
  },
)

it.each<[string, object, object, string, string?]>([
  ['a send that was not awaited', LOSS, NOT_AWAITED, 'fails reported stops'],
  ['a send that a relay makes', LOSS, NOT_AWAITED, 'passes passes stops', 'not-reproduced'],
  ['a send that a custom check misses', { anomaly: 'unbilled' }, NOT_AWAITED, 'stops', 'ended-early'],
  ['a loss in a program that is being rebuilt', LOSS, {}, 'reported throws'],
  ['a rare loss of a generated record', LOSS, { input: GENERATED }, 'reported passes passes passes fails stops'],
  ['a race of two instances', WRONG_TOTAL, { crossesWindow: true }, 'reported passes stops', 'ended-early'],
])(
  '%s gets the expected runs and verdict if its confirmation is cut short',
  async (_, finding, fields, steps, unknown) => {
    // `steps` lists the events in order: the early report, and the outcome of each further run.
    const { events, scheduler, failures } = sweep(false)
    const run = { ...runWith(finding), ...fields }
    const outcomes = steps.split(' ').filter(step => step !== 'reported')
    const start = async () => {
      const outcome = outcomes.shift()!
      events.push(outcome)
      if (outcomes.length === 0) throw outcome === 'stops' ? INTERRUPTED : REBUILDING
      return runWith(outcome === 'fails' ? finding : undefined, run.input)
    }
    await failures.confirm({ run, finding: failuresOf(run)[0]!, firstTriedIndex: 0 }, [], start, scheduler)
    expect([events.join(' '), scheduler.unknownReason?.reasonCode]).toEqual([steps, unknown])
    expect(failures.confirmed).toMatchObject(unknown ? [] : [{ firstReport: 'report.html' }])
  },
)

it.each<[string, boolean, object, object]>([
  ['a stall', true, STALLED, { anomaly: 'no-progress' }],
  ['another loss', true, NOT_AWAITED, { ...LOSS, evidence: { id: 1_000_002 } }],
  ['a stale copy', false, STALLED, { anomaly: 'not-converged' }],
])('%s is a failure although a loss in the same run needs another run: %s', async (_, counts, fields, other) => {
  const { scheduler, failures } = sweep(true)
  const findings = [LOSS, other].flatMap(one => failuresOf(runWith(one)))
  const run = { ...runWith(LOSS), ...fields, result: { ...runWith(LOSS).result, findings } }
  await failures.confirm({ run, finding: findings[0]!, firstTriedIndex: 0 }, [], () => Promise.reject(), scheduler)
  expect(failures.confirmed).toMatchObject(counts ? [{ finding: other }] : [])
})

/** Runs a whole sweep whose first run is given. Its program is missing in all later runs. */
async function verdictAfter(first: ProcessRun, options: object, timeMs = 0) {
  const subject = new ProcessSubject(workload, {
    seed: 'a',
    faults: [],
    jobs: 1,
    switches: { allowUnisolated: true },
    ...options,
  })
  const points = [{ name: KILL[0].point, protocol: 'kafka', kind: 'write' }]
  const baseline = {
    points,
    startupMs: 1,
    writeDelayMs: 0,
    commitMs: 0,
    baselineWrites: new Map(),
    groupTimeoutsMs: [],
  }
  const start = vi.spyOn(subject.runner, 'start').mockRejectedValue(REBUILDING)
  start.mockImplementationOnce(async () => {
    await new Promise(done => setTimeout(done, (subject.runner.firstRunMs = 5)))
    return { ...first, baseline, topics: { writes: new Set() } } as never
  })
  return (await runSubjects([subject], { timeMs }))[0]!.verdict
}

it.each([
  [undefined, 'unknown'],
  [LOSS, 'invalid'],
])('a sweep that has time only for a baseline with the finding %j is %s', async (finding, verdict) => {
  expect(await verdictAfter({ ...runWith(finding), finished: [] }, { conditions: { latency: 1 } }, 1)).toBe(verdict)
})

it.each(['never-handled', 'handled-twice'])('a sweep fails for %s in its baseline run', async anomaly => {
  const first = { ...runWith({ ...LOSS, anomaly }), finished: [] }
  expect(await verdictAfter(first, { conditions: { latency: 1 }, scenario: KILL })).toBe('invalid')
})

it('a sweep still fails for a duplicate if the user rebuilds the program meanwhile', async () => {
  expect(await verdictAfter(runWith({ ...LOSS, anomaly: 'handled-twice' }), { faults: ['kill'] })).toBe('invalid')
})

it('a confirmation tries the suspected fault first, and does not blame it if the input alone fails', async () => {
  const { scheduler, failures } = sweep(false)
  const run = runWith(LOSS, GENERATED)
  const faults: unknown[] = []
  await failures.confirm(
    { run, finding: failuresOf(run)[0]!, firstTriedIndex: 0 },
    [],
    async ({ next }) => (faults.push(next({} as never, [])) <= 2 ? run : runWith(undefined)),
    scheduler,
  )
  expect(faults.slice(0, 2)).toEqual([KILL, []])
  expect([scheduler.failures, scheduler.unknownReason?.reasonCode]).toEqual([0, 'unaccounted-record'])
})

it.each([0, 1])("a worker thread's violation is a failure after %i valid repetitions", runs => {
  const { scheduler, failures } = sweep(runs === 0)
  const run = runWith(LOSS)
  const tried = Array(runs).fill({ experiment: KILL, verdict: 'valid' })
  failures.addWorkerFailures([{ tried: [], failure: unconfirmedViolation(run, failuresOf(run)[0]!) }], tried, scheduler)
  expect(failures.confirmed).toMatchObject([{ failed: 0, runs }])
  expect(tried).toMatchObject(Array(runs).fill({ verdict: 'invalid' }))
})

it('a sweep is unknown while an earlier failure of its service has not been replayed', () => {
  const planned = { allTried: [{ experiment: KILL, isInjected: true }] }
  const ended = { name: 'a', scheduler: sweep(true).scheduler, planned, points: [], isTimeOver: false }
  const reasons = (...unreplayed: string[]) => whyIncomplete({ faults: [], unreplayed } as never, ended as never)
  expect([reasons('a'), reasons('b')]).toMatchObject([[{ reasonCode: 'ended-early' }], []])
})

it('a sweep starts no process if the replay of an earlier failure has used up the time', async () => {
  const options = { seed: 'a', faults: [], jobs: 1, switches: { allowUnisolated: true }, unreplayed: ['a'] }
  const subject = new ProcessSubject(workload, options)
  vi.spyOn(subject.runner, 'start').mockRejectedValue(new Error('started'))
  expect(await runSubjects([subject], { timeMs: 1 })).toMatchObject([{ verdict: 'unknown', reasonCode: 'ended-early' }])
})

it('`untilDeadline` aborts its work, but not before the deadline', async () => {
  const deadline = Date.now() + 20
  await untilDeadline(
    deadline,
    undefined,
    signal => new Promise(done => (signal!.aborted ? done(0) : signal!.addEventListener('abort', done))),
  )
  expect(Date.now()).toBeGreaterThanOrEqual(deadline)
})

it('a sweep begins with a kill before a send whose response comes after the commit', () => {
  const names = ['before Produce copies', 'before OffsetCommit', 'after Produce copies', 'after OffsetCommit']
  const points = names.map(
    name => ({ name, protocol: 'kafka', kind: name.includes('Produce') ? 'write' : 'commit' }) as const,
  )
  expect(planSweep(withUnawaitedFirst(points), { faults: ['kill'], seed: 'a' }).experiments[0]).toEqual(KILL)
})
