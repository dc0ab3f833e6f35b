/** The verdict that the sweep of a library draws from the results of its runs. */
import { describe, expect, it } from 'vitest'
import type { LibraryPoint } from '../../../../src/campaign/subjects/client/live/library-cluster.ts'
import { isAimed, LEADER_MOVES } from '../../../../src/campaign/subjects/client/live/library-experiment.ts'
import type { LibraryNetwork } from '../../../../src/campaign/subjects/client/live/library-network.ts'
import { LibrarySubject, type LibraryOptions } from '../../../../src/campaign/subjects/client/live/library-subject.ts'
import type { LibraryRun, LibraryRunOptions } from '../../../../src/campaign/subjects/client/live/run-library.ts'
import { runSubjects } from '../../../../src/campaign/subjects/core/run-subjects.ts'
import { INTERRUPTED } from '../../../../src/base/interrupted.ts'

const POINTS: readonly LibraryPoint[] = [{ name: 'before Produce', kind: 'write', protocol: 'kafka', role: 'producer' }]

interface ScriptedRun {
  /** It looks wrong before its first experiment. */
  readonly endsEarly?: boolean
  readonly anomalies?: readonly string[]
  readonly isInterrupted?: boolean
  readonly isStallProven?: boolean
  /** The experiments with this many faults do not fire. */
  readonly missedLength?: number
}

async function runOf({ next, conditions }: LibraryRunOptions, scripted: ScriptedRun): Promise<LibraryRun> {
  const { endsEarly = false, anomalies = [], isInterrupted = false, isStallProven = false } = scripted
  if (isInterrupted) throw INTERRUPTED
  const finished: object[] = []
  while (!endsEarly) {
    const experiment = next(POINTS, finished.length)
    if (experiment === undefined) break
    const isInjected = !isAimed(experiment) || experiment.length !== scripted.missedLength
    finished.push({ experiment, isInjected, seconds: 1 })
  }
  if (conditions !== undefined) finished.unshift({ experiment: { conditions }, isInjected: true, seconds: 1 })
  const findings = anomalies.map(anomaly => ({ anomaly, status: 'bad' }))
  const result = { verdict: findings.length > 0 ? 'invalid' : 'valid', findings, results: [] }
  return {
    result,
    finished,
    calls: [],
    isStallProven,
    isSuspect: endsEarly || findings.length > 0,
  } as unknown as LibraryRun
}

/** Runs after the last of `script` find nothing. Each experiment takes one millisecond. */
async function sweep(script: ScriptedRun[], options: Partial<LibraryOptions> = {}, timeMs = 0) {
  const limits = { outageMs: 1, recoveryMs: 1, random: 0 }
  const listeners = { onExperiment() {}, async onFailure() {}, async onUnconfirmed() {} }
  // The scripted runs start no process.
  const network = {} as LibraryNetwork
  const conditions: unknown[] = []
  const subject = new LibrarySubject(
    { programs: [], seed: 'a', faults: ['kill'], ...limits, ...listeners, ...network, ...options },
    run => {
      conditions.push(run.conditions)
      return runOf(run, script.shift() ?? {})
    },
  )
  let clock = 0
  const [result] = await runSubjects([subject], { timeMs, now: () => clock, onProgress: () => clock++ })
  return { ...result, conditions, sweep: subject.sweep }
}

describe('the sweep of a library', () => {
  const EARLY = { endsEarly: true }

  it('runs its experiments after a baseline that only looked wrong', async () => {
    expect(await sweep([EARLY])).toMatchObject({ verdict: 'valid', sweep: { isComplete: true } })
  })

  it('has no verdict if no run gets to its experiments', async () => {
    expect(await sweep([EARLY, EARLY, EARLY])).toMatchObject({ verdict: 'unknown', sweep: { tried: [] } })
  })

  it('has no verdict if no chosen fault applies, unless none was chosen', async () => {
    expect(await sweep([], { faults: ['stall-replication'] })).toMatchObject({
      verdict: 'unknown',
      sweep: { planned: 0 },
    })
    expect((await sweep([], { faults: [] })).verdict).toBe('valid')
  })

  it('begins with a series of leader moves if that fault is chosen', async () => {
    const roundsOf = async (faults: LibraryOptions['faults']) =>
      (await sweep([], { faults })).sweep.tried.map(({ round }) => round)
    expect((await roundsOf(['kill', 'move-leader'])).slice(0, 2)).toEqual([LEADER_MOVES, 'kill before Produce'])
    expect(await roundsOf(['kill'])).not.toContain(LEADER_MOVES)
  })

  it.each([
    ['pairs of faults', 2, 'valid'],
    ['single faults', 1, 'unknown'],
  ])('if its %s do not fire, the verdict follows the single faults', async (_, missedLength, verdict) => {
    expect((await sweep([{ missedLength }])).verdict).toBe(verdict)
  })

  it('has no verdict if the only experiment of a token does not fire', async () => {
    const kill = { fault: 'kill', point: 'before Produce' } as const
    expect((await sweep([{ missedLength: 2 }], { only: [[kill, kill]] })).verdict).toBe('unknown')
  })

  it.each([1, 2])('does not pass with time for %i experiments, even if each kind of fault is tried', async timeMs => {
    expect(await sweep([], { faults: ['kill', 'cut'] }, timeMs)).toMatchObject({
      verdict: 'unknown',
      sweep: { cutShort: 'time' },
    })
  })

  const GAPS = { offsetGaps: 1 }
  const BACKLOG = { backlog: 9 }

  it('gives each condition a run of its own, after the basic faults', async () => {
    const result = await sweep([], { faults: ['kill', 'cut'], swept: [GAPS, BACKLOG] })
    expect(result).toMatchObject({ verdict: 'valid', conditions: [undefined, GAPS, BACKLOG, undefined] })
    expect(result.sweep.tried.slice(0, 4).map(({ faults }) => faults)).toEqual([1, 1, 0, 0])
  })

  it('repeats a failure under its condition', async () => {
    const stall = { anomalies: ['no-progress'] }
    const result = await sweep([{}, stall, stall], { swept: [GAPS] })
    expect(result).toMatchObject({ verdict: 'invalid', conditions: [undefined, GAPS, GAPS, undefined] })
  })

  it('injects all faults under named conditions, after a baseline without them', async () => {
    const result = await sweep([{}, EARLY], { conditions: GAPS })
    expect(result).toMatchObject({ verdict: 'valid', conditions: [undefined, GAPS, GAPS] })
    expect(result.sweep.tried).toHaveLength(result.sweep.planned)
  })

  it('has no verdict if none of the calls is reported', async () => {
    expect((await sweep([], { calls: ['seek'], only: [] })).verdict).toBe('unknown')
    expect((await sweep([], { calls: ['seek'] })).verdict).toBe('unknown')
  })

  it('counts a stall only if it comes back', async () => {
    const stall = { anomalies: ['no-progress'] }
    expect((await sweep([stall])).verdict).toBe('unknown')
    expect((await sweep([stall, stall])).verdict).toBe('invalid')
  })

  it('counts a stall that its run proves, although it does not come back', async () => {
    expect((await sweep([{ anomalies: ['no-progress'], isStallProven: true }])).verdict).toBe('invalid')
  })

  it('hands over the run of a finding that has not come back, for its report', async () => {
    const unconfirmed: object[] = []
    await sweep([{ anomalies: ['skipped-record'] }], { onUnconfirmed: async one => void unconfirmed.push(one) })
    expect(unconfirmed).toMatchObject([{ finding: { anomaly: 'skipped-record' }, failed: 0, runs: 3 }])
  })

  it.each([
    ['duplicate', 'invalid'],
    ['no-progress', 'unknown'],
  ])('after %s, an interrupt of the repetition leaves the verdict %s', async (anomaly, verdict) => {
    expect((await sweep([{ anomalies: [anomaly] }, { isInterrupted: true }])).verdict).toBe(verdict)
  })

  it('counts a proven failure beside one that does not come back', async () => {
    expect((await sweep([{ anomalies: ['skipped-record', 'unconfirmed-commit'] }])).verdict).toBe('invalid')
  })
})
