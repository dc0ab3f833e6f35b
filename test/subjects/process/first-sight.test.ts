/** What becomes of a violation of real processes, depending on its repetitions and on the time that is left. */
import { expect, it } from 'vitest'
import { defineService } from '../../../src/service/workload/define-service.ts'
import { Scheduler } from '../../../src/subjects/core/scheduler.ts'
import { untilDeadline } from '../../../src/subjects/core/until-deadline.ts'
import { unconfirmed } from '../../../src/subjects/process/confirm.ts'
import { whyIncomplete } from '../../../src/subjects/process/incomplete-sweep.ts'
import { planSweep } from '../../../src/plan/sweep/plan-sweep.ts'
import { withUnawaitedFirst } from '../../../src/subjects/process/process-baseline.ts'
import type { ProcessRun } from '../../../src/subjects/process/run-processes.ts'
import { SweepFailures } from '../../../src/subjects/process/sweep-failures.ts'
import { failuresOf } from '../../../src/subjects/process/sweep-results.ts'

const KILL = [{ fault: 'kill', point: 'before Produce copies' }] as const
const LOSS = { anomaly: 'never-handled', evidence: { id: 1_000_001, missed: ['topic copies'] } }
const WRONG_TOTAL = { anomaly: 'wrong-state', evidence: { writers: [] } }
const GENERATED = [0, 1, 2].map(id => ({ records: [{ f: 'send', id, input: { value: 1 } }], trailers: [] }))

function runWith(finding: object | undefined, input?: unknown): ProcessRun {
  const findings = finding ? [{ ...finding, status: 'bad', isBuiltIn: true }] : []
  const finished = [{ experiment: KILL, ids: [1_000_001], isInjected: true }]
  return { finished, input, instances: 2, result: { findings, results: [] }, plan: {}, outside: new Map() } as never
}

function sweep(isLate: boolean) {
  const events: string[] = []
  const workload = defineService({ name: 'a', command: ['node'], feeds: [{ name: 'orders' }] })
  const onSeen = async () => events.push('described') && 'report.html'
  const scheduler = new Scheduler({ name: 'a', capabilities: [], async run() {} }, { timeMs: isLate ? -1 : 0 })
  return { events, scheduler, failures: new SweepFailures(workload, { onSeen } as never) }
}

it.each([
  { name: 'a loss at the deadline', finding: LOSS, isLate: true },
  { name: 'a loss that does not recur', finding: LOSS },
  { name: 'a send that was not awaited', finding: LOSS, relay: 'not-awaited' as const, unknown: 'not-reproduced' },
  {
    name: 'such a send at the deadline',
    finding: LOSS,
    relay: 'not-awaited' as const,
    isLate: true,
    unknown: 'ended-early',
  },
  { name: 'a wrong total at the deadline', finding: WRONG_TOTAL, isLate: true },
  { name: 'a wrong total that does not recur', finding: WRONG_TOTAL, unknown: 'not-reproduced' },
  { name: 'a generated record at the deadline', finding: LOSS, input: GENERATED, isLate: true, unknown: 'ended-early' },
])('describes $name first, and then decides', async ({ finding, input, relay, isLate = false, unknown }) => {
  const { events, scheduler, failures } = sweep(isLate)
  const run = { ...runWith(finding, input), relay }
  const start = async () => {
    events.push('run')
    return runWith(undefined)
  }
  await failures.confirm({ run, finding: failuresOf(run)[0]!, firstTried: 0 }, [], start, scheduler)
  expect(events.slice(0, 2)).toEqual(isLate ? ['described'] : ['described', 'run'])
  expect(scheduler.unknownReason?.reasonCode).toBe(unknown)
  expect(failures.confirmed).toMatchObject(unknown ? [] : [{ failed: 0, firstReport: 'report.html' }])
})

it('tries the suspected fault first, but does not blame it for what the input does alone', async () => {
  const { scheduler, failures } = sweep(false)
  const run = runWith(LOSS, GENERATED)
  const faults: unknown[] = []
  await failures.confirm(
    { run, finding: failuresOf(run)[0]!, firstTried: 0 },
    [],
    async ({ next }) => (faults.push(next({} as never, [])) <= 2 ? run : runWith(undefined)),
    scheduler,
  )
  expect(faults.slice(0, 2)).toEqual([KILL, []])
  expect([scheduler.failures, scheduler.unknownReason?.reasonCode]).toEqual([0, 'unaccounted-record'])
})

it.each([
  [[], 1],
  [[{ experiment: KILL, verdict: 'valid' }], 0],
])("counts another thread's violation at the deadline, after the own results %j, %i times", (tried, times) => {
  const [{ scheduler, failures }, run] = [sweep(true), runWith(LOSS)]
  failures.addUnrepeated([{ tried: [], failure: unconfirmed(run, failuresOf(run)[0]!) }], tried as never, scheduler)
  expect(scheduler.failures).toBe(times)
})

it('lets no sweep pass while an earlier failure has not been replayed', () => {
  const planned = { allTried: [{ experiment: KILL, isInjected: true }] }
  const ended = { name: 'a', scheduler: sweep(true).scheduler, planned, points: [], isTimeOver: false }
  const reasons = (...unreplayed: string[]) => whyIncomplete({ faults: [], unreplayed } as never, ended as never)
  expect([reasons('a'), reasons('b')]).toMatchObject([[{ reasonCode: 'ended-early' }], []])
})

it('aborts work at its deadline', async () => {
  const deadline = Date.now() + 20
  await untilDeadline(
    deadline,
    undefined,
    signal => new Promise(done => (signal!.aborted ? done(0) : signal!.addEventListener('abort', done))),
  )
  expect(Date.now()).toBeGreaterThanOrEqual(deadline)
})

it('begins a sweep with a kill before the send that a commit has overtaken', () => {
  const names = ['before Produce copies', 'before OffsetCommit', 'after Produce copies', 'after OffsetCommit']
  const points = names.map(
    name => ({ name, protocol: 'kafka', kind: name.includes('Produce') ? 'write' : 'commit' }) as const,
  )
  expect(planSweep(withUnawaitedFirst(points), { faults: ['kill'], seed: 'a' }).experiments[0]).toEqual(KILL)
})
