/** How many runs of real processes go on at once, and which experiments each of them gets. */
import { execFileSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { ownUse } from '../../../../src/backend/processes/process-table.ts'
import { divideExperiments } from '../../../../src/campaign/subjects/process/divide-experiments.ts'
import { concurrentRuns } from '../../../../src/campaign/subjects/process/parallel-runs.ts'
import { LONG } from '../../../long.ts'

describe('the number of concurrent runs', () => {
  const use = { processorsPerRun: 0.4, processors: 2, bytesPerRun: 1e9, freeBytes: 30e9 }

  it.each([
    [5, {}],
    [1, { processorsPerRun: 1.8 }],
    [1, { processors: 0.4 }],
    [2, { freeBytes: 3e9 }],
    [1, { freeBytes: 0 }],
    [8, { processors: 64 }],
    [1, { processors: 0, processorsPerRun: 0 }],
  ])('is %i with %j', (runs, measured) => {
    expect(concurrentRuns(undefined, { kind: 'isolated' }, { ...use, ...measured })).toBe(runs)
  })

  it('follows --jobs up to four, whatever was measured', () => {
    const busy = { ...use, processors: 0.4 }
    expect([1, 3, 77].map(jobs => concurrentRuns(jobs, { kind: 'isolated' }, busy))).toEqual([1, 3, 4])
  })

  it('is one if the processes can reach a server of the user', () => {
    expect(concurrentRuns(undefined, { kind: 'open', reachesServers: true }, use)).toBe(1)
  })

  it.runIf(process.platform === 'linux')('counts the processor time of a process that has ended', LONG, () => {
    const before = ownUse()!
    execFileSync(process.execPath, ['-e', 'while (process.cpuUsage().user < 150_000);'])
    expect(ownUse()!.processorMs - before.processorMs).toBeGreaterThan(100)
    expect(before.bytes).toBeGreaterThan(10e6)
  })
})

describe('the division of experiments', () => {
  /** `f`: of the first tier; `r`: at another point of a record; `s`: at the start. A capital is a lasting fault. */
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

  it('leaves the sweep the brief faults of the first tier and the first lasting one', () => {
    expect(divided('fFFfFrrrr', 2)).toEqual(['fFf', 'Frr', 'Frr'])
  })

  it('gives the faults at the start threads of their own', () => {
    expect(divided('FFRRSSs', 2)).toEqual(['FR', 'SSs', 'FR'])
  })

  it('starts no thread for little work', () => {
    expect(divided('fffrrr', 7)).toEqual(['fffrrr'])
    expect(divided('fffffrrrrr', 7)).toEqual(['fffff', 'rrrrr'])
  })
})
