/** Tests how many runs of real processes go on at once, and how the experiments are divided among their threads. */
import { execFileSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { ownUse } from '../../../../src/backend/processes/process-table.ts'
import { divideExperiments } from '../../../../src/campaign/subjects/process/divide-experiments.ts'
import { concurrentRuns } from '../../../../src/campaign/subjects/process/parallel-runs.ts'
import { LONG } from '../../../long.ts'

describe('the number of concurrent runs', () => {
  const usage = { processorsPerRun: 0.4, processors: 2, bytesPerRun: 1e9, freeBytes: 30e9 }

  it.each([
    [5, {}],
    [1, { processorsPerRun: 1.8 }],
    [1, { processors: 0.4 }],
    [2, { freeBytes: 3e9 }],
    [1, { freeBytes: 0 }],
    [8, { processors: 64 }],
    [1, { processors: 0, processorsPerRun: 0 }],
  ])('is %i if the measured usage differs by %j', (runs, measured) => {
    expect(concurrentRuns(undefined, { kind: 'isolated' }, { ...usage, ...measured })).toBe(runs)
  })

  it('follows --jobs up to four, whatever was measured', () => {
    const busy = { ...usage, processors: 0.4 }
    expect([1, 3, 77].map(jobs => concurrentRuns(jobs, { kind: 'isolated' }, busy))).toEqual([1, 3, 4])
  })

  it('is one if the processes can reach a server of the user', () => {
    expect(concurrentRuns(undefined, { kind: 'open', reachesServers: true }, usage)).toBe(1)
  })

  it.runIf(process.platform === 'linux')('allows for the processor time of processes that have exited', LONG, () => {
    const before = ownUse()!
    execFileSync(process.execPath, ['-e', 'while (process.cpuUsage().user < 150_000);'])
    expect(ownUse()!.processorMs - before.processorMs).toBeGreaterThan(100)
    expect(before.bytes).toBeGreaterThan(10e6)
  })
})

describe('the division of experiments', () => {
  /**
   * Each letter is an experiment: `f` is of the first tier, `r` is at another injection point of a record, and `s` is
   * at the start of a process. A capital letter is a lasting fault.
   * @returns the letters of each thread, beginning with the main thread
   */
  function divided(letters: string, threads: number) {
    const waiting = letters.split('').map(letter => {
      const kind = letter.toLowerCase()
      const isLasting = letter !== kind
      return { letter, isLasting, ms: isLasting ? 11 : 1, isFirstTier: kind === 'f', isOfStart: kind === 's' }
    })
    const shares = divideExperiments(waiting, threads, 5)
    const kept = waiting.filter(one => !shares.flat().includes(one))
    return [kept, ...shares].map(share => share.map(({ letter }) => letter).join(''))
  }

  it('keeps the short faults of the first tier and the first lasting fault in the main thread', () => {
    expect(divided('fFFfFrrrr', 2)).toEqual(['fFf', 'Frr', 'Frr'])
  })

  it('runs the faults at the start of a process in a separate thread', () => {
    expect(divided('FFRRSSs', 2)).toEqual(['FR', 'SSs', 'FR'])
  })

  it('starts no worker thread for a share that is too short', () => {
    expect(divided('fffrrr', 7)).toEqual(['fffrrr'])
    expect(divided('fffffrrrrr', 7)).toEqual(['fffff', 'rrrrr'])
  })
})
