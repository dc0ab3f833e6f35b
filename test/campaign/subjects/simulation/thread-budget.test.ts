/** The number of threads follows the limits of a container, the idle processors, and the work that is left. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { freeMemory, totalMemory, usableProcessors } from '../../../../src/base/runtime/machine-limits.ts'
import {
  type BudgetFacts,
  threadsThatFit,
} from '../../../../src/campaign/subjects/simulation/executors/thread-budget.ts'
import { emptyFolder, removeFolders } from '../../../cli/run-cli.ts'

afterAll(removeFolders)

const MB = 2 ** 20

it.each([
  [
    'version 2, with the limits above the own group',
    {
      'proc/self/cgroup': '0::/pod/job\n',
      'sys/fs/cgroup/pod/cpu.max': '50000 100000\n',
      'sys/fs/cgroup/pod/job/cpu.max': 'max 100000\n',
      'sys/fs/cgroup/pod/job/memory.max': 'max\n',
      'sys/fs/cgroup/pod/memory.max': `${100 * MB}\n`,
      'sys/fs/cgroup/pod/memory.stat': `anon ${30 * MB}\nfile ${60 * MB}\nshmem ${10 * MB}\nanon_thp ${MB}\n`,
    },
  ],
  [
    'version 1, with the own group as the top folder',
    {
      'proc/self/cgroup': '4:memory:/docker/1f\n2:cpu,cpuacct:/docker/1f\n1:name=systemd:/\n',
      'sys/fs/cgroup/cpu/cpu.cfs_quota_us': '50000\n',
      'sys/fs/cgroup/cpu/cpu.cfs_period_us': '100000\n',
      'sys/fs/cgroup/memory/memory.limit_in_bytes': `${100 * MB}\n`,
      'sys/fs/cgroup/memory/memory.stat': `cache ${60 * MB}\nrss ${40 * MB}\ntotal_rss ${40 * MB}\n`,
    },
  ],
])('reads control groups of %s', (_, files) => {
  const root = emptyFolder()
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text)
  }
  expect([usableProcessors(root), totalMemory(root), freeMemory(root)]).toEqual([0.5, 100 * MB, 60 * MB])
})

const LARGE_MACHINE: BudgetFacts = {
  threads: 1,
  coldThreads: 1,
  share: 64,
  obtainable: 64,
  freeBytes: 100_000 * MB,
  bytesOfThread: 600 * MB,
  remaining: { trials: Infinity, ms: Infinity },
}
const trials = (left: number) => ({ remaining: { trials: left, ms: Infinity } })

it.each<[string, Partial<BudgetFacts>, number]>([
  ['an endless campaign takes all processors', {}, 64],
  ['other campaigns get their share', { threads: 8, share: 4 }, 4],
  ['processors that others use do not count', { obtainable: 2.1 }, 2],
  ['new threads are yet to take their memory', { freeBytes: 3_000 * MB }, 4],
  ['a thread ends when memory runs out', { threads: 4, coldThreads: 0, freeBytes: 100 * MB }, 3],
  ['one thread runs whatever is free', { freeBytes: 0, obtainable: 0.1 }, 1],
  ['six trials do not repay a thread', trials(6), 1],
  ['a hundred repay ten', trials(100), 10],
  ['long trials repay one sooner', { ...trials(6), measured: { warmUpMs: 20_000, trialMs: 10_000 } }, 3],
  ['the last seconds do not', { remaining: { trials: 99, ms: 5_000 }, measured: { warmUpMs: 7_000, trialMs: 9 } }, 1],
  ['warm threads stay to the end', { ...trials(2), threads: 4, coldThreads: 0 }, 4],
])('%s', (_, facts, threads) => {
  expect(threadsThatFit({ ...LARGE_MACHINE, ...facts })).toBe(threads)
})
