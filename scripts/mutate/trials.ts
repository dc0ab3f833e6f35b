/** Runs trials of the instrumented build on threads that stay warm, within limits of processor time and memory. */
import { Worker } from 'node:worker_threads'
import { processorSeconds } from '../../bench/detect/processor-time.ts'
import type { Instrumented } from './build.ts'
import type { Flags } from './switches.ts'

export interface Failed {
  /**
   * `clients`: a checker of histories or of progress. `endless`: beyond the limit of steps, time or memory. `unknown`:
   * the checkers could not decide, which also fails a default campaign.
   */
  readonly by: 'clients' | 'monitor' | 'crash' | 'endless' | 'unknown'
  readonly what: string
  /** Only monitors saw it, but a follow-up has failed for clients. */
  readonly isFollowed?: true
}

/** `follows`: what only monitors see gets follow-ups. */
export interface Order {
  readonly index: number
  readonly follows: boolean
}

export interface Ending {
  /** Workload and seed. */
  readonly name: string
  readonly digest: string
  readonly failed?: Failed
  /** The ids of the known issues that explain findings of the trial. */
  readonly known?: readonly string[]
}

export interface Outcome extends Ending {
  /** The mutants that acted, and those that were off and would have. */
  readonly acted: readonly number[]
  readonly ran: readonly number[]
}

/** Runs the trial with this index in the campaign, with these mutants switched on. */
export type RunTrial = (index: number, on: readonly number[], follows?: boolean) => Promise<Outcome>

/** About a hundred times what a trial takes. */
const MAX_SECONDS = 40
const MAX_HEAP_MB = 2048

const shared = (length: number): Uint8Array => new Uint8Array(new SharedArrayBuffer(length))
const raised = (flags: Uint8Array): number[] => [...flags.keys()].filter(index => flags[index] === 1)

export class TrialThread {
  private readonly file: string
  private readonly baseSeed: string
  private readonly flags: Flags
  private readonly maxSeconds: number
  private worker: Worker | undefined

  /** `jobs`: Node tells only the processor time of all threads together. */
  constructor(file: string, { candidates, branches }: Instrumented, baseSeed: string, jobs: number) {
    this.file = file
    this.baseSeed = baseSeed
    this.flags = { on: shared(candidates.length), acted: shared(candidates.length), ran: shared(branches.length) }
    this.maxSeconds = MAX_SECONDS * jobs
  }

  readonly run: RunTrial = async (index, on, follows = false) => {
    for (const flags of Object.values(this.flags) as Uint8Array[]) flags.fill(0)
    for (const id of on) this.flags.on[id] = 1
    const ending = await this.ask({ index, follows })
    return { ...ending, acted: raised(this.flags.acted), ran: raised(this.flags.ran) }
  }

  async close(): Promise<void> {
    const { worker } = this
    this.worker = undefined
    await worker?.terminate()
  }

  private ask(order: Order): Promise<Ending> {
    const worker = (this.worker ??= new Worker(this.file, {
      workerData: { flags: this.flags, baseSeed: this.baseSeed },
      execArgv: [],
      resourceLimits: { maxOldGenerationSizeMb: MAX_HEAP_MB, maxYoungGenerationSizeMb: 192 },
    }))
    const began = processorSeconds()
    let name = ''
    let timer: NodeJS.Timeout
    return new Promise<Ending>((resolve, reject) => {
      const cutOff = (what: string): void =>
        void this.close().then(() => resolve({ name, digest: '', failed: { by: 'endless', what } }))
      timer = setInterval(() => {
        if (processorSeconds() - began > this.maxSeconds && this.worker === worker) cutOff('the limit of time')
      }, 1000)
      worker.on('message', (message: string | Ending) =>
        typeof message === 'string' ? (name = message) : resolve(message),
      )
      worker.on('error', (error: NodeJS.ErrnoException) =>
        error.code === 'ERR_WORKER_OUT_OF_MEMORY' ? cutOff('the limit of memory') : reject(error),
      )
      worker.postMessage(order)
    }).finally(() => {
      clearInterval(timer)
      worker.removeAllListeners('message').removeAllListeners('error')
    })
  }
}

/** Hands the items out in their order, one at a time to each runner. */
export async function spread<T>(
  items: Iterable<T>,
  runners: readonly RunTrial[],
  work: (item: T, run: RunTrial) => Promise<void>,
): Promise<void> {
  const queue = items[Symbol.iterator]()
  await Promise.all(
    runners.map(async run => {
      for (let next = queue.next(); next.done !== true; next = queue.next()) await work(next.value, run)
    }),
  )
}
