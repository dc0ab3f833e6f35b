/**
 * Worker threads that outlive one campaign, so that their code stays loaded and compiled. A pool has numbered places;
 * each has a thread from its first use until it is discarded.
 */
import { SHARE_ENV, Worker } from 'node:worker_threads'
import { programFile } from '../../base/package-folder.ts'
import type { ToWorker } from './campaign-worker.ts'

const SCRIPT = programFile('src/campaign/executors/campaign-worker.js')

/** Most objects of a trial die with it. With more room than the default of 48 MB, fewer are copied before that. */
const resourceLimits = { maxYoungGenerationSizeMb: 96 }

export class WorkerPool {
  private readonly places: (Worker | undefined)[] = []

  /** The thread of a place, started if there is none. */
  at(place: number): Worker {
    // With a copy of the environment, a thread could not change its time zone, as trials of services do.
    return (this.places[place] ??= new Worker(SCRIPT, { env: SHARE_ENV, resourceLimits }))
  }

  /** The next campaign sees the source files of services as they are then. */
  reload(): void {
    for (const worker of this.places) worker?.postMessage('reload' satisfies ToWorker)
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
