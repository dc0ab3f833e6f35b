/**
 * The child processes of a worker, one for each core, which all its campaigns share in the order of their jobs. When a
 * trial kills its process, a new process tries it again, and at last reports it.
 */
import { type ChildProcess, fork } from 'node:child_process'
import { programFile } from '../../base/package-folder.ts'
import type { TrialSummary } from '../subjects/trial-summary.ts'
import { lostTrial } from '../subjects/simulation/executors/thread-executor.ts'
import type { TrialBatch } from './messages.ts'
import type { FromProcess } from './trial-process.ts'

const SCRIPT = programFile('src/campaign/fleet/trial-process.js')
const MAX_DEATHS = 3

export interface BatchRunner {
  readonly threads: number
  /** Rejects when `signal` is aborted, or when no trial can run. */
  run(
    batch: TrialBatch,
    signal: AbortSignal,
    onShrinking: (executions: number) => void,
  ): Promise<readonly TrialSummary[]>
  close(): void
}

interface Slot {
  child?: ChildProcess | undefined
}

export class TrialProcesses implements BatchRunner {
  readonly threads: number
  private readonly configFile: string | undefined
  private readonly slots: readonly Slot[]
  private readonly free: Slot[]
  private readonly waiting: ((slot: Slot) => void)[] = []

  constructor(threads: number, configFile: string | undefined) {
    this.threads = threads
    this.configFile = configFile
    this.slots = Array.from({ length: threads }, () => ({}))
    this.free = [...this.slots]
  }

  async run(
    batch: TrialBatch,
    signal: AbortSignal,
    onShrinking: (executions: number) => void,
  ): Promise<TrialSummary[]> {
    const { configFile } = this
    const options = { ...batch.options, ...(configFile === undefined ? {} : { configFile }) }
    const slot = this.free.pop() ?? (await new Promise<Slot>(resolve => this.waiting.push(resolve)))
    const stop = (): void => kill(slot)
    signal.addEventListener('abort', stop)
    const done: TrialSummary[] = []
    const deaths = batch.trials.map(() => 0)
    try {
      while (done.length < batch.trials.length) {
        signal.throwIfAborted()
        const rest = { ...batch, options, trials: batch.trials.slice(done.length) }
        const death = await runIn(slot, rest, summary => done.push(summary), onShrinking)
        signal.throwIfAborted()
        if (death !== undefined && ++deaths[done.length]! === MAX_DEATHS)
          done.push(
            lostTrial(batch.trials[done.length]!, `the trial killed its process ${MAX_DEATHS} times (${death})`),
          )
      }
      return done
    } finally {
      signal.removeEventListener('abort', stop)
      const next = this.waiting.shift()
      if (next === undefined) this.free.push(slot)
      else next(slot)
    }
  }

  close(): void {
    for (const slot of this.slots) kill(slot)
  }
}

function kill(slot: Slot): void {
  slot.child?.kill('SIGKILL')
  slot.child = undefined
}

function start(slot: Slot): ChildProcess {
  // Users' code has no use for the credentials.
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('TRIAL_REDIS')))
  const child = fork(SCRIPT, { env, stdio: ['ignore', 'inherit', 'inherit', 'ipc'] })
  const forget = (): void => void (slot.child === child && kill(slot))
  return (slot.child = child.on('exit', forget).on('error', forget))
}

/** @returns how the process died; undefined: all trials have run */
function runIn(
  slot: Slot,
  batch: TrialBatch,
  onResult: (summary: TrialSummary) => void,
  onShrinking: (executions: number) => void,
): Promise<string | undefined> {
  const child = slot.child ?? start(slot)
  return new Promise((resolve, reject) => {
    let left = batch.trials.length
    const end = (outcome: string | Error | undefined): void => {
      child.off('message', onMessage).off('exit', onExit).off('error', end)
      if (outcome instanceof Error) reject(outcome)
      else resolve(outcome)
    }
    const onExit = (code: number | null, signal: string | null): void => end(signal ?? `exit code ${code}`)
    const onMessage = (message: FromProcess): void => {
      if ('problem' in message) return end(new Error(message.problem))
      if ('executions' in message) return onShrinking(message.executions)
      onResult(message.result)
      if (--left === 0) end(undefined)
    }
    child.on('message', onMessage).on('exit', onExit).on('error', end)
    // A process that is dying cannot be reached; `exit` follows.
    child.send(batch, () => {})
  })
}
