/** What a fleet costs beside its trials, and how many results one Redis and one starter take. Needs Linux. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PACKAGE } from '../../src/base/package-folder.ts'
import { LocalFleet, MAIN, until } from './local-fleet.ts'

const PERSISTENT = ['--appendonly', 'yes', '--appendfsync', 'everysec']
const PRINTS_USAGE =
  "data:text/javascript,import { isMainThread } from 'node:worker_threads';" +
  "if (isMainThread) process.on('exit', () => console.log('usage', JSON.stringify(process.resourceUsage())))"
/** Two of these stand for 2 000 cores. The time that they report for a trial decides the size of batches. */
const INSTANT = { threads: 1_000, samples: 12, wallMs: 200 }

const round = (value: number): number => Number(value.toFixed(2))

/** Processor seconds of a process that still runs, and of its children. Linux counts in hundredths. */
function secondsOf(pid: number | string): number {
  const times = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ').slice(11, 15)
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean)
  return [...times.map(time => Number(time) / 100), ...children.map(secondsOf)].reduce((sum, part) => sum + part)
}

async function measuredRun(fleet: LocalFleet, machine: string, args: readonly string[]) {
  const began = performance.now()
  const run = fleet.start(machine, process.execPath, [
    '--import',
    PRINTS_USAGE,
    MAIN,
    'run',
    '--seed',
    'bench',
    ...args,
  ])
  await run.ended
  if (run.code !== 0) throw new Error(`the campaign ended with ${run.code}:\n${run.output}`)
  const usage = JSON.parse(/^usage (.*)$/m.exec(run.output)![1]!) as NodeJS.ResourceUsage
  return {
    wallSeconds: round((performance.now() - began) / 1000),
    processorSeconds: round((usage.userCPUTime + usage.systemCPUTime) / 1e6),
    peakMemoryMB: Math.round(usage.maxRSS / 1024),
  }
}

/** The same default trials on two threads, side by side: plain, and with a starter, a worker and Redis. */
export function measureOverhead(trials: number): Promise<unknown> {
  return LocalFleet.with(PERSISTENT, async fleet => {
    const worker = fleet.trial('worker', ['worker', '--redis', fleet.url, '--jobs', '2'])
    const [plain, starter] = await Promise.all([
      measuredRun(fleet, 'plain', ['--seeds', `${trials}`, '--jobs', '2']),
      measuredRun(fleet, 'starter', ['--seeds', `${trials}`, '--redis', fleet.url]),
    ])
    const [workerSeconds, redisSeconds] = [
      round(secondsOf(worker.child.pid!)),
      round(secondsOf(fleet.server.child.pid!)),
    ]
    const percentMore = (more: number, less: number): number => round(100 * (more / less - 1))
    return {
      trials,
      plain,
      starter,
      workerSeconds,
      redisSeconds,
      processorOverheadPercent: percentMore(
        starter.processorSeconds + workerSeconds + redisSeconds,
        plain.processorSeconds,
      ),
      wallOverheadPercent: percentMore(starter.wallSeconds, plain.wallSeconds),
    }
  })
}

/** Processor seconds of a default trial in a process that has warmed up (`npm run bench -- trials`). */
async function trialSeconds(fleet: LocalFleet): Promise<number> {
  const run = fleet.start('trials', process.execPath, [join(PACKAGE, 'dist/bench/main.js'), 'trials'])
  await run.ended
  return 1 / (JSON.parse(run.output) as { trialsPerProcessorSecond: number }).trialsPerProcessorSecond
}

/** Campaigns of these sizes on workers whose trials return at once. */
export function measureThroughput(sizes: readonly number[]): Promise<unknown> {
  return LocalFleet.with(PERSISTENT, async fleet => {
    await Promise.all([fleet.startInstantWorker(INSTANT), fleet.startInstantWorker(INSTANT)])
    const rows = []
    for (const trials of sizes) {
      const before = secondsOf(fleet.server.child.pid!)
      let [peakBytes, isOver] = [0, false]
      const run = measuredRun(fleet, 'starter', ['--seeds', `${trials}`, '--redis', fleet.url])
      // Beside the campaign, so that both sides of the ratio are measured on an equally busy machine.
      const ofTrial = trialSeconds(fleet)
      const watching = fleet.ask(client =>
        until(
          'the end',
          async () => {
            peakBytes = Math.max(peakBytes, Number(/^used_memory:(\d+)/m.exec(await client.info('memory'))![1]))
            return isOver
          },
          7_200,
        ),
      )
      const starter = await run.finally(() => (isOver = true))
      await watching
      const redisSeconds = round(secondsOf(fleet.server.child.pid!) - before)
      // The starter and Redis each work on one thread, and the slower one sets the limit.
      const resultsPerProcessorSecond = Math.round(trials / Math.max(starter.processorSeconds, redisSeconds))
      rows.push({
        trials,
        starter,
        redis: { processorSeconds: redisSeconds, peakMemoryMB: round(peakBytes / 2 ** 20) },
        resultsPerWallSecond: Math.round(trials / starter.wallSeconds),
        resultsPerProcessorSecond,
        trialSeconds: round(await ofTrial),
        coresKeptBusy: Math.round(resultsPerProcessorSecond * (await ofTrial)),
      })
      console.error(JSON.stringify(rows.at(-1)))
    }
    return rows
  })
}
