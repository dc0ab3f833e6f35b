/** A reporter of Vitest that sends each file's result to `run-step.ts` as the file ends, and stops at the deadline. */
import { relative } from 'node:path'
import type { Reporter, SerializedError, TestModule, Vitest } from 'vitest/node'
import type { Result } from './table.ts'

export interface Message {
  readonly file: string
  readonly result: Result
}

/** The variable with the time, as of `Date.now`, after which the next file to end is the last. */
export const DEADLINE = 'SLOW_TESTS_DEADLINE'

const send = (file: string, result: Result): void => void process.send!({ file, result } satisfies Message)

export default class Results implements Reporter {
  private readonly running = new Set<string>()
  private isCancelled = false
  private vitest!: Vitest

  onInit(vitest: Vitest): void {
    this.vitest = vitest
    vitest.onCancel(() => void (this.isCancelled = true))
  }

  onTestModuleQueued(file: TestModule): void {
    this.running.add(file.relativeModuleId)
  }

  onTestModuleEnd(file: TestModule): void {
    // A cancelled file skips its remaining tests, and would count as passed.
    if (this.isCancelled) return
    const { cost } = file.meta()
    const state = file.state()
    if (state === 'pending' || state === 'queued') return
    this.running.delete(file.relativeModuleId)
    if (state === 'failed') send(file.relativeModuleId, { hasPassed: false })
    if (state === 'passed' && cost !== undefined) send(file.relativeModuleId, { hasPassed: true, cost })
    if (Date.now() < Number(process.env[DEADLINE])) return
    this.isCancelled = true
    void this.vitest.cancelCurrentRun('keyboard-input')
  }

  /** An error outside its tests takes back the pass of a file, and a file whose worker has died has failed. */
  onTestRunEnd(_: readonly TestModule[], errors: readonly SerializedError[]): void {
    if (this.isCancelled) return
    const paths = errors.map(error => error['VITEST_TEST_PATH']).filter(path => typeof path === 'string')
    for (const file of new Set([...this.running, ...paths.map(path => relative(this.vitest.config.root, path))]))
      send(file, { hasPassed: false })
  }
}
