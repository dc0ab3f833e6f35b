/**
 * Measures `trial run --watch` on the fixed billing example: processor time and memory of each run after an edit, and
 * a cold `trial run` of the final code. Reads /proc.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { PACKAGE } from '../src/base/package-folder.ts'
import { sumOf } from './detect/processor-time.ts'

const CONFIG = `import { defineService } from 'kafka-trial'
const value = (id: number) => JSON.stringify({ orderId: id, customer: 'ada', cents: 100 })
export default { workloads: [defineService({
  name: 'billing', entry: './src/main.ts', feeds: [{ name: 'orders', value }], postgres: { migrations: './migrations' },
})] }`
const TICKS_PER_SECOND = 100

const proc = (pid: number, file: string): string => readFileSync(`/proc/${pid}/${file}`, 'utf8')
const withChildren = (pid: number): number[] => [
  pid,
  ...(proc(pid, `task/${pid}/children`).match(/\d+/g) ?? []).map(Number),
]
/** Includes children that have exited. */
const ticksOf = (pid: number): number => sumOf(proc(pid, 'stat').split(') ')[1]!.split(' ').slice(11, 15).map(Number))
const megabytesOf = (pid: number): number => Math.round(Number(/VmRSS:\s*(\d+)/.exec(proc(pid, 'status'))![1]) / 1024)

export async function benchWatch(trials: number, edits: number): Promise<unknown> {
  const folder = mkdtempSync(join(tmpdir(), 'trial-watch-'))
  try {
    for (const name of ['src', 'migrations', 'package.json'])
      cpSync(join(PACKAGE, 'examples/billing', name), join(folder, name), { recursive: true })
    symlinkSync(join(PACKAGE, 'node_modules'), join(folder, 'node_modules'))
    writeFileSync(join(folder, 'trial.config.ts'), CONFIG)
    return await measure(folder, trials, edits)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

async function measure(cwd: string, trials: number, edits: number): Promise<unknown> {
  const main = join(cwd, 'src/main.ts')
  const fixed = readFileSync(main, 'utf8').replace(/(.*commitOffsets.*\n)(.*writeBill.*\n)/, '$2$1')
  // The group's name is in the requests, so each version has other digests.
  const write = (version: number) => writeFileSync(main, fixed.replace("groupId: 'billing", `$&-${version}`))
  const digests = () =>
    readFileSync(join(cwd, 'trials.jsonl'), 'utf8')
      .match(/"digest":"\w+"/g)!
      .sort()
      .join()
  const flags = `--seed watch --seeds ${trials} --jobs 1 --reporter jsonl=trials.jsonl`.split(' ')
  const args = [join(PACKAGE, 'bin/trial.js'), 'run', ...flags]
  write(0)
  const watch = spawn(process.execPath, [...args, '--watch'], { cwd, stdio: ['ignore', 'pipe', 'inherit'] })
  const exited = once(watch, 'exit')
  const runs: { ticks: number; megabytes: number; digests: string }[] = []
  try {
    for await (const line of createInterface({ input: watch.stdout })) {
      if (!line.startsWith('waiting for changes')) continue
      const pids = withChildren(watch.pid!)
      runs.push({ ticks: sumOf(pids.map(ticksOf)), megabytes: sumOf(pids.map(megabytesOf)), digests: digests() })
      if (runs.length > edits) break
      write(runs.length)
    }
  } finally {
    watch.kill('SIGINT')
    await exited
  }
  const before = ticksOf(process.pid)
  const { status } = spawnSync(process.execPath, args, { cwd, stdio: 'ignore' })
  const coldSeconds = (ticksOf(process.pid) - before) / TICKS_PER_SECOND
  const seconds = runs.map(({ ticks }, at) => (ticks - (runs[at - 1]?.ticks ?? 0)) / TICKS_PER_SECOND)
  return {
    trials,
    coldExitCode: status,
    coldSeconds,
    seconds,
    ratios: seconds.slice(1).map(warm => Number((warm / coldSeconds).toFixed(2))),
    megabytes: runs.map(({ megabytes }) => megabytes),
    eachEditChangedDigests: new Set(runs.map(run => run.digests)).size === runs.length,
    hasDigestsOfColdRun: digests() === runs.at(-1)!.digests,
  }
}
