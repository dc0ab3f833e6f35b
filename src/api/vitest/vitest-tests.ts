/** Ties trials to the running test of Vitest. An import of Vitest could give another copy, which runs no test. */
import { resolve } from 'node:path'

/** The part of Vitest's tests and suites that is used here. */
export interface VitestTask {
  readonly name: string
  readonly suite?: VitestTask
  readonly file?: VitestTask
  readonly tasks?: readonly VitestTask[]
  readonly result?: { readonly state: string }
  readonly context?: {
    onTestFinished(handler: () => unknown, timeoutMs: number): void
    /** Since Vitest 3.2. */
    annotate?(message: string, attachment: { path: string; contentType: string }): Promise<unknown>
  }
}

/** Enough to stop real processes and their databases. */
const STOPS_WITHIN_MS = 60_000

const worker = (): { readonly filepath?: string; readonly current?: VitestTask } | undefined =>
  Reflect.get(globalThis, '__vitest_worker__')

/** The path of the test file; undefined outside Vitest. */
export const vitestFile = (): string | undefined => worker()?.filepath

const testsOf = (task: VitestTask): VitestTask[] => task.tasks?.flatMap(testsOf) ?? [task]

/** The caller is one of these. There are several if tests are concurrent, and none in a hook such as `beforeAll`. */
export function runningTests(): VitestTask[] {
  const current = worker()?.current
  return current === undefined ? [] : testsOf(current.file ?? current).filter(({ result }) => result?.state === 'run')
}

export interface TestScope {
  /** Returns a signal that is aborted with the given one, or when the test has ended. */
  signalWith(given: AbortSignal | undefined): AbortSignal | undefined
  /** Shows an HTML report with the test. */
  attach(report: string | null | undefined): Promise<void>
}

/** The next test does not begin before `run` has ended. */
export function withinTest<T>(run: (scope: TestScope) => Promise<T>): Promise<T> {
  const tests = runningTests()
  const controller = new AbortController()
  let unfinished = tests.length
  const result = run({
    signalWith(given) {
      if (tests.length === 0) return given
      if (given?.aborted === true) controller.abort(given.reason)
      given?.addEventListener('abort', () => controller.abort(given.reason), { signal: controller.signal })
      return controller.signal
    },
    async attach(report) {
      if (!report || tests.length !== 1 || unfinished === 0) return
      const attachment = { path: resolve(report), contentType: 'text/html' }
      // The failure itself matters more than its attachment.
      await (async () => tests[0]!.context?.annotate?.('report of Kafka Trial', attachment))().catch(() => {})
    },
  })
  const stop = async (): Promise<void> => {
    if (--unfinished > 0) return
    controller.abort(new Error('the test has ended before its trials: `await` them, or raise its timeout'))
    await result.catch(() => {})
  }
  for (const { context } of tests) context?.onTestFinished(stop, STOPS_WITHIN_MS)
  // A promise of its own, so that a caller who has not awaited it gets an unhandled rejection.
  return result.then()
}
