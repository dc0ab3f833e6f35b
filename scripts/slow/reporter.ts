/** A reporter of Vitest that sends each file's result to `run-step.ts` as the file ends. */
import { relative } from 'node:path'
import type { Reporter, TestModule, Vitest } from 'vitest/node'
import type { Result } from './table.ts'

export interface Message {
  readonly file: string
  readonly result: Result
}

const send = (file: string, result: Result): void => void process.send!({ file, result } satisfies Message)

/** Vitest prints errors only at the end of a run, which may be hours away, and never after an interrupt. */
function printErrors(file: TestModule): void {
  const failures = [
    ...[file, ...file.children.allSuites()].map(part => ({ part, errors: part.errors() })),
    ...[...file.children.allTests('failed')].map(part => ({ part, errors: part.result().errors ?? [] })),
  ]
  for (const { part, errors } of failures)
    for (const { message, stack = message, diff = '' } of errors)
      console.log(`FAIL ${file.relativeModuleId} ${'fullName' in part ? part.fullName : ''}\n${stack}\n${diff}`)
}

export default class Results implements Reporter {
  private readonly running = new Set<string>()
  private readonly passed = new Set<string>()
  private vitest!: Vitest

  onInit(vitest: Vitest): void {
    this.vitest = vitest
  }

  onTestModuleQueued(file: TestModule): void {
    this.running.add(file.relativeModuleId)
  }

  onTestModuleEnd(file: TestModule): void {
    const name = file.relativeModuleId
    const state = file.state()
    if (state === 'pending' || state === 'queued') return
    this.running.delete(name)
    const { cost } = file.meta()
    if (state === 'failed') {
      printErrors(file)
      send(name, { hasPassed: false })
    }
    // Vitest also lets a file pass whose slow tests were all skipped.
    const hasRunTest = [...file.children.allTests('passed')].length > 0
    if (state === 'passed' && hasRunTest && cost !== undefined) {
      this.passed.add(name)
      send(name, { hasPassed: true, cost })
    }
    this.takeBackPasses()
  }

  onTestRunEnd(): void {
    this.takeBackPasses()
    // The workers of these files have died.
    for (const name of this.running) send(name, { hasPassed: false })
  }

  /** Vitest lets a file pass although it has left an unhandled error. */
  private takeBackPasses(): void {
    for (const error of this.vitest.state.getUnhandledErrors()) {
      const path = (error as { VITEST_TEST_PATH?: string }).VITEST_TEST_PATH
      const name = path === undefined ? '' : relative(this.vitest.config.root, path)
      if (this.passed.delete(name)) send(name, { hasPassed: false })
    }
  }
}
