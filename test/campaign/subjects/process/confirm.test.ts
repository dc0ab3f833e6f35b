/**
 * Tests how many runs the confirmation of a failure takes. That matters because each run starts real processes, which
 * may take a minute.
 */
import { describe, expect, it, vi } from 'vitest'
import { KEPT_INSTANCES } from '../../../../checkers/finding-collector.ts'
import { confirm } from '../../../../src/campaign/subjects/process/confirm.ts'
import { failuresOf } from '../../../../src/campaign/subjects/process/sweep-results.ts'
import type { ProcessRun } from '../../../../src/trial/process/run-processes.ts'

/**
 * Returns a run in which each experiment loses this many records. Like a real result, it lists only the first findings.
 */
function runLosing(losses: readonly number[]): ProcessRun {
  const finished = losses.map((_, at) => ({ experiment: [], ids: [0, 1, 2, 3, 4, 5].map(one => 10 * at + one) }))
  const lost = finished.flatMap(({ ids }, at) => ids.slice(0, losses[at]))
  const findings = lost
    .slice(0, KEPT_INSTANCES)
    .map(id => ({ anomaly: 'never-handled', status: 'bad', evidence: { id } }))
  const result = { findings, results: [{ bad: { 'never-handled': lost.length } }] }
  return { finished, instances: 1, result, plan: {} } as unknown as ProcessRun
}

describe('the confirmation of a loss', () => {
  it.each([
    { losses: [1, 1, 1, 1, 1], sizes: [1, 4], failed: 5 },
    { losses: [3, 3, 3, 3, 3], sizes: [1, 2, 2], failed: 5 },
    { losses: [3, 0, 3, 4, 0], sizes: [1, 2, 2], failed: 3 },
    { losses: [5, 5, 5, 5, 5], sizes: [1, 1, 1, 1, 1], failed: 5 },
    // The second run has more findings than it lists, so it does not count.
    { losses: [1, 4, 4, 4, 4, 1, 0, 1, 1], sizes: [1, 4, 1, 1, 1, 1], failed: 4 },
  ])('takes runs of $sizes experiments if the experiments lose $losses records', async ({ losses, sizes, failed }) => {
    const found = runLosing(losses.slice(0, 1))
    const left = [...losses]
    const started = [] as number[]
    const confirmed = await confirm(found, failuresOf(found)[0]!, {
      isDefaultCheck: true,
      shrinks: false,
      run: ({ experiments }) => {
        started.push(experiments.length)
        return Promise.resolve(runLosing(left.splice(0, experiments.length)))
      },
    })
    expect(started).toEqual(sizes)
    expect(confirmed).toMatchObject({ failed, runs: 5 })
  })

  it('announces the failure once, as soon as it has recurred', async () => {
    const found = runLosing([5])
    const events: string[] = []
    const confirmed = await confirm(found, failuresOf(found)[0]!, {
      isDefaultCheck: true,
      shrinks: false,
      onConfirmed: async () => void events.push('announced'),
      run: async () => runLosing([events.push('run') === 2 ? 5 : 0]),
    })
    expect(events).toEqual(['run', 'run', 'announced', 'run', 'run', 'run'])
    expect(confirmed).toMatchObject({ failed: 1, runs: 5 })
  })

  it.each([
    [{ exceptions: { notExpected: { 1: [] }, withoutId: [] } }, false],
    [{ exceptions: { notExpected: { 1: ['table a'] } } }, true],
    [{ exceptions: { late: { 1: [] } } }, true],
    [{ exceptions: {}, state: {} }, true],
    [{ exceptions: {}, state: { isPartial: true } }, false],
    [{ exceptions: {}, state: { isPartial: true }, shortfalls: [{}] }, true],
  ])('after the comparison %j needs reference runs for its repetitions: %s', async (comparison, isNeeded) => {
    const losing = (length: number) => Object.assign(runLosing(Array<number>(length).fill(1)), { comparison })
    const needs: boolean[] = []
    await confirm(losing(1), failuresOf(losing(1))[0]!, {
      isDefaultCheck: true,
      shrinks: false,
      async run({ experiments }, given) {
        needs.push(given.comparison === undefined)
        return losing(experiments.length)
      },
    })
    expect(needs).toEqual([isNeeded, isNeeded])
  })

  it.each([
    [{ deadline: 0 }, { failed: 0, runs: 0, cutShort: 'time' }],
    [{ confirmsUntil: 0 }, { failed: 0, runs: 0, cutShort: 'time' }],
  ])('starts no run if the limit %j has passed, and returns %j', async (limits, ending) => {
    const found = runLosing([1])
    const run = vi.fn(async () => runLosing([1]))
    const how = { isDefaultCheck: true, shrinks: false, ...limits, run }
    expect(await confirm(found, failuresOf(found)[0]!, how)).toMatchObject(ending)
    expect(run).toHaveBeenCalledTimes(ending.runs)
  })

  it.each([
    ['ruled-out', 'none', false],
    ['not-seen', 'full', false],
    ['ruled-out', 'full', true],
  ] as const)(
    'after a run in which an outbox relay was %s repeats it with the relay wait %s',
    async (missingRelay, relayWait, isLeftOut) => {
      const losing = runLosing([5])
      const found = { ...losing, missingRelay, relayNotAwaited: isLeftOut ? losing.finished[0]!.ids : [] }
      const waits = new Set<string | undefined>()
      await confirm(found, failuresOf(found)[0]!, {
        isDefaultCheck: true,
        shrinks: false,
        async run(_, shortcuts) {
          waits.add(shortcuts.relayWait)
          return found
        },
      })
      expect([...waits]).toEqual([relayWait])
    },
  )
})

it('an exceeded limit is repeated in separate runs, because its one finding covers a whole run', async () => {
  const runExceeding = (experiments: number) => {
    const findings = [{ anomaly: 'limit-exceeded', status: 'bad', evidence: { id: 0 } }]
    return { ...runLosing(Array(experiments).fill(0)), result: { findings, results: [] } } as unknown as ProcessRun
  }
  const found = runExceeding(1)
  const sizes: number[] = []
  const confirmed = await confirm(found, failuresOf(found)[0]!, {
    isDefaultCheck: true,
    shrinks: false,
    async run({ experiments }) {
      sizes.push(experiments.length)
      return runExceeding(experiments.length)
    },
  })
  expect([confirmed.failed, sizes]).toEqual([5, [1, 1, 1, 1, 1]])
})

it('a violated guarantee of an API counts as recurring if a repetition violates another guarantee', async () => {
  const runBreaking = (anomaly: string) => {
    const findings = [{ anomaly, status: 'bad', isBuiltIn: true, evidence: { id: 0, impossible: { id: 0 } } }]
    return { ...runLosing([0]), result: { findings, results: [] } } as unknown as ProcessRun
  }
  const found = runBreaking('nonmonotonic-read')
  const how = { isDefaultCheck: true, shrinks: false, run: async () => runBreaking('own-write-not-read') }
  expect(await confirm(found, failuresOf(found)[0]!, how)).toMatchObject({ failed: 5, runs: 5 })
})
