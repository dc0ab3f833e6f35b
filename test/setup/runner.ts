/**
 * Gives the tagged tests of a file to the projects `guard` and `long`, and the others to the other projects. Vitest's
 * own filter for tags would report the tests of another kind as skipped, which hides those that really were skipped.
 */
import { inject, type RunnerTask, type RunnerTestFile, type RunnerTestSuite, TestRunner } from 'vitest'
import { forgetSecrets } from '../../src/base/secrets/secrets.ts'
import { endWarmProcess } from '../cli/warm-process.ts'
import { isAfterDeadline } from './deadline.ts'
import { type Cost, startMeasuring } from './processor-time.ts'

/** A test has the tags of its file, of its suites and of its own, in this order. The last one decides. */
const kindOf = (names: readonly (string | undefined)[]): string =>
  names.findLast(name => name === 'guard' || name === 'long') ?? 'short'

function keepTests(suite: RunnerTestSuite, kind: string): void {
  suite.tasks = suite.tasks.filter(task => {
    if (task.type === 'test') return kindOf(task.tags ?? []) === kind
    // A suite that was written without tests stays, so that vitest reports it.
    if (task.tasks.length === 0) return true
    keepTests(task, kind)
    return task.tasks.length > 0
  })
}

export default class Runner extends TestRunner {
  declare onCollected: (files: RunnerTestFile[]) => unknown
  private report: Runner['onCollected'] | undefined
  private endFile = startMeasuring()
  private readonly endTest = new WeakMap<RunnerTask, (name: string) => Cost | undefined>()

  onBeforeCollect(): void {
    this.onCleanupWorkerContext(endWarmProcess)
    this.endFile = startMeasuring()
    // Vitest reports the tests before it calls a runner's own `onCollected`, so its wrapper has to be wrapped.
    const report = (this.report ??= this.onCollected)
    this.onCollected = files => {
      for (const file of files) this.divide(file)
      return report(files)
    }
  }

  override importFile(...args: Parameters<TestRunner['importFile']>): unknown {
    if (inject('buildFailed')) throw new Error('The build failed. `npm run build` shows its errors.')
    return super.importFile(...args)
  }

  override onBeforeRunTask(test: RunnerTask): Promise<void> {
    if (test.mode === 'run') this.endTest.set(test, startMeasuring())
    return super.onBeforeRunTask(test)
  }

  override onAfterRunTask(test: RunnerTask): void {
    super.onAfterRunTask(test)
    this.endTest.get(test)?.(`test\t${test.fullName}`)
  }

  override async onAfterRunSuite(suite: RunnerTestSuite): Promise<void> {
    await super.onAfterRunSuite(suite)
    if (suite !== suite.file) return
    suite.meta.cost = this.endFile(`file\t${suite.name}`)
    // Each service that a file defines or runs registers its secrets, and the next file shares the thread.
    forgetSecrets()
  }

  private divide(file: RunnerTestFile): void {
    const hadTests = file.tasks.length > 0
    if (inject('dividedFiles').includes(file.name)) keepTests(file, kindOf([file.projectName]))
    if (isAfterDeadline()) file.tasks = []
    const isEmptied = hadTests && file.tasks.length === 0
    this.config.passWithNoTests = isEmptied
    if (isEmptied) Object.assign(TestRunner.getSuiteHooks(file), { beforeAll: [], afterAll: [] })
  }
}
