/** Runs the cases of a deterministic subject on several workers, if no case depends on another. */
import { setImmediate as turn, setTimeout as sleep } from 'node:timers/promises'
import { runSubjects } from './run-subjects.ts'
import type { CampaignLimits, Scheduler } from './scheduler.ts'
import type { Subject } from './subject.ts'
import { INTERRUPTED } from '../../../base/interrupted.ts'

const LOOK_EVERY_MS = 250

interface ParallelCases<Case, Result> extends Pick<Subject<Case>, 'name' | 'describe'> {
  /** A function makes an endless series, which needs a limit. */
  readonly cases: readonly Case[] | ((index: number) => Case)
  /** Each worker runs one case at a time. */
  readonly workers: readonly ((taken: Case, scheduler: Scheduler<Case>) => Promise<Result>)[]
  /** Only the first so many workers take a case now. Absent: all. */
  readonly budget?: { readonly threads: number } | undefined
}

/** `onResult` gets the results in the order of the cases. */
export function parallelSubject<Case, Result>(
  { cases, workers, budget, ...subject }: ParallelCases<Case, Result>,
  onResult?: (result: Result) => void,
): Subject<Case> {
  return {
    ...subject,
    capabilities: ['deterministic'],
    async run(scheduler) {
      if (typeof cases === 'function') scheduler.planSeries(Infinity, cases)
      else scheduler.plan(cases)
      let hasEnded = false
      const mustWait = (place: number): boolean => !hasEnded && place >= (budget?.threads ?? Infinity)
      const runAt = async (work: (typeof workers)[number], place: number): Promise<void> => {
        for (;;) {
          while (mustWait(place)) await sleep(LOOK_EVERY_MS)
          const taken = scheduler.take()
          if (taken === undefined) return
          // While a case runs in this thread, signals and the results of others wait for a turn of the event loop.
          const [result] = await Promise.all([work(taken, scheduler), turn()])
          scheduler.settle(taken, isWanted => isWanted && onResult?.(result))
        }
      }
      const running = workers.map((work, place) => runAt(work, place).finally(() => (hasEnded = true)))
      await Promise.all(running).catch(async (error: unknown) => {
        // The caller ends the threads next, so no worker may go on to another case.
        scheduler.giveUp()
        await Promise.allSettled(running)
        throw error
      })
    },
  }
}

/** Runs a campaign whose caller needs the result of every case. @throws INTERRUPTED */
export async function runAllCases<Case, Result>(
  cases: ParallelCases<Case, Result>,
  limits: Pick<CampaignLimits, 'signal' | 'onProgress'>,
): Promise<Result[]> {
  const results: Result[] = []
  await runSubjects([parallelSubject(cases, result => results.push(result))], limits)
  if (limits.signal?.aborted === true) throw INTERRUPTED
  return results
}
