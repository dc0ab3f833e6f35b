/**
 * Worker threads that outlive one campaign, so that their code stays loaded and compiled. A pool has numbered places;
 * each has a thread from its first use until it is discarded.
 */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { programFile } from '../../../../base/package-folder.ts'
import type { Plan } from '../../../../plan/plan.ts'
import type { ProbeResult } from '../../cluster-config/run-probe.ts'
import type { ToWorker } from './campaign-worker.ts'

const SCRIPT = programFile('src/campaign/subjects/simulation/executors/campaign-worker.js')

/** Most objects of a trial die with it. With more room than the default of 48 MB, fewer are copied before that. */
const resourceLimits = { maxYoungGenerationSizeMb: 96 }

export class WorkerPool {
  private readonly places: (Worker | undefined)[] = []

  /** The thread of a place, started if there is none. */
  at(place: number): Worker {
    return (this.places[place] ??= this.start(place))
  }

  /** The number of threads that run. */
  get size(): number {
    return this.places.filter(worker => worker !== undefined).length
  }

  private start(place: number): Worker {
    const worker = new Worker(SCRIPT, { resourceLimits })
    // A thread that dies between two campaigns has nobody to tell, and is replaced.
    const forget = (): void => void (this.places[place] === worker && (this.places[place] = undefined))
    return worker.on('error', forget).on('exit', forget)
  }

  /** Runs a failure of a user's cluster on an idle thread. @returns null if the run has thrown an error */
  async probe(place: number, plan: Plan): Promise<ProbeResult | null> {
    this.at(place).postMessage({ probe: plan } satisfies ToWorker)
    return (await once(this.at(place), 'message'))[0]
  }

  /** The next campaign sees the source files of services as they are then. */
  reload(): void {
    for (const worker of this.places) worker?.postMessage('reload' satisfies ToWorker)
  }

  /** Idle threads no longer keep the process alive. */
  unref(): void {
    for (const worker of this.places) worker?.unref()
  }

  /** Ends the thread of a place: it hangs, has died, or is no longer needed. */
  async discard(place: number): Promise<void> {
    const worker = this.places[place]
    this.places[place] = undefined
    await worker?.terminate()
  }

  async close(): Promise<void> {
    await Promise.all(this.places.map((_, place) => this.discard(place)))
  }
}
