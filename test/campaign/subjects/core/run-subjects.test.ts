/** Tests the limits, shards and interrupts of every campaign, with a fake subject and a fake clock. */
import { describe, expect, it } from 'vitest'
import { runSubjects } from '../../../../src/campaign/subjects/core/run-subjects.ts'
import type { CampaignLimits, Scheduler } from '../../../../src/campaign/subjects/core/scheduler.ts'
import type { Subject } from '../../../../src/campaign/subjects/core/subject.ts'
import { INTERRUPTED } from '../../../../src/base/interrupted.ts'
import { coded } from '../../../../checkers/verdict.ts'

/**
 * Each script is a subject, and each character a case that takes a second: `.` passes, `F` fails, `D` is a duplicate,
 * `?` and `!` are unknown for two reasons, in `E` an operation throws, `R` is retried once, and `I` is interrupted. The
 * first tier has three cases.
 */
async function campaign(scripts: readonly string[], limits: CampaignLimits = {}, own: Partial<Subject<number>> = {}) {
  const stop = new AbortController()
  const ran = scripts.map((): number[] => [])
  let now = 0
  const count = (scheduler: Scheduler<number>, at: number, index: number): void => {
    const kind = scripts[at]![index]
    if (kind === 'F' || kind === 'D') scheduler.fail({ isDuplicate: kind === 'D' })
    if (kind === '?' || kind === '!')
      scheduler.unknown(coded('not-recovered', kind === '?' ? `stuck at ${index}` : 'slow'))
    if (kind === 'E') scheduler.unknown(coded('operation-error', 'dequeue throws'))
    if (kind === 'R' && !ran[at]!.includes(index)) scheduler.add([index])
    if (kind === 'I') stop.abort(INTERRUPTED)
    stop.signal.throwIfAborted()
    ran[at]!.push(index)
  }
  const subjects = scripts.map((script, at): Subject<number> => ({
    name: String(at),
    capabilities: [],
    async run(scheduler) {
      if (scheduler.taken === 0) scheduler.plan([...Array(script.length).keys()], [0, 1, 2])
      const index = scheduler.take()
      if (index === undefined) return
      now += 1_000
      scheduler.settle(index, () => count(scheduler, at, index))
    },
    ...own,
  }))
  const results = await runSubjects(subjects, { ...limits, signal: stop.signal, now: () => now })
  const ends = results.map(({ hasRun, ended, verdict }, at) => `${hasRun ? ran[at]!.length : '-'} ${ended} ${verdict}`)
  return { ran, ends }
}

describe('a campaign', () => {
  it.each<[string, string[], CampaignLimits, string[]]>([
    ['runs all cases and retries', ['.R.', 'FF.'], {}, ['4 complete valid', '3 complete invalid']],
    ['stops at the first failure', ['.F.', 'F'], { maxFailures: 1 }, ['2 failures invalid', '- failures unknown']],
    ['adds up the failures', ['F.', '.FF'], { maxFailures: 2 }, ['2 complete invalid', '2 failures invalid']],
    ['looks for losses after a duplicate', ['D....'], { maxFailures: 1 }, ['3 failures invalid']],
    ['stops at a loss after a duplicate', ['DF...'], { maxFailures: 1 }, ['2 failures invalid']],
    ['divides its time', ['.....', '.....'], { timeMs: 4_000 }, ['2 time valid', '2 time valid']],
    ['passes unused time on', ['.', '.....'], { timeMs: 4_000 }, ['1 complete valid', '3 time valid']],
    ['does not pass a subject that got no time', ['..', '.'], { timeMs: 900 }, ['1 time valid', '- time unknown']],
    ['gives up after two unknown results', ['?.!.', '.'], {}, ['3 unknown unknown', '1 complete valid']],
    ['ends at an interrupt', ['.I', '.'], {}, ['1 interrupt unknown', '- interrupt unknown']],
    ['keeps a failure after an interrupt', ['FI.'], {}, ['1 interrupt invalid']],
    ['accepts a shard without cases', ['F'], { shard: { index: 1, of: 2 } }, ['0 complete valid']],
  ])('%s', async (_, scripts, limits, ends) => {
    expect((await campaign(scripts, limits)).ends).toEqual(ends)
  })

  it('gives each case to one shard, which also runs its retry', async () => {
    const shards = await Promise.all([0, 1].map(index => campaign(['.R...'], { shard: { index, of: 2 } })))
    expect(shards.map(({ ran }) => ran.join())).toEqual(['0,2,4', '1,3,1'])
  })

  it("applies a subject's own limit of failures only to that subject, and only by default", async () => {
    const own = { defaultMaxFailures: 1 }
    expect((await campaign(['FF', 'FF'], {}, own)).ran).toEqual([[0], [0]])
    expect((await campaign(['FF', 'FF'], { maxFailures: 3 }, own)).ran).toEqual([[0, 1], [0]])
  })

  it('ends early by the time that a subject reserves for its check', async () => {
    expect((await campaign(['.....'], { timeMs: 4_000 }, { reservedMs: () => 2_000 })).ends).toEqual(['2 time valid'])
  })

  it('continues after its time while a subject needs more', async () => {
    expect((await campaign(['...'], { timeMs: 1 }, { needsMoreTime: () => true })).ends).toEqual(['3 complete valid'])
  })

  it('does not pass a subject whose baseline has used up the time, or that never takes a case', async () => {
    let now = 0
    const idle = { name: 'idle', capabilities: [], run: async () => void now++ }
    expect(await runSubjects([idle], { timeMs: 1, now: () => now })).toMatchObject([
      { hasRun: false, verdict: 'unknown' },
    ])
    expect(await runSubjects([idle], {})).toMatchObject([{ ended: 'unknown', verdict: 'unknown' }])
  })

  it('closes a subject that throws', async () => {
    let closed = 0
    const own = { run: () => Promise.reject(new RangeError()), close: () => void closed++ }
    await expect(campaign(['.', '.'], {}, own)).rejects.toThrow(RangeError)
    expect(closed).toBe(1)
  })

  it.each([
    ['????????????', '10 unknown unknown'],
    ['??????????', '10 complete unknown'],
    ['?????????.??', '12 complete unknown'],
    ['???!????????', '12 complete unknown'],
    ['EEEEEEEEEEEF', '12 complete invalid'],
  ])('gives up a deterministic subject only if its first ten results are unknown alike: %s', async (script, end) => {
    expect((await campaign([script], {}, { capabilities: ['deterministic'] })).ends).toEqual([end])
  })
})
