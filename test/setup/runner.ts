/**
 * Gives the long tests of a file to the project `long`, and the others to the other projects. Vitest's own filter for
 * tags would report the tests of the other kind as skipped, which hides the tests that really were skipped.
 */
import { inject, type RunnerTestFile, type RunnerTestSuite, TestRunner } from 'vitest'

function keepTests(suite: RunnerTestSuite, long: boolean): void {
  suite.tasks = suite.tasks.filter(task => {
    if (task.type === 'test') return (task.tags ?? []).includes('long') === long
    // A suite that was written without tests stays, so that vitest reports it.
    if (task.tasks.length === 0) return true
    keepTests(task, long)
    return task.tasks.length > 0
  })
}

export default class Runner extends TestRunner {
  declare onCollected: (files: RunnerTestFile[]) => unknown
  private report: Runner['onCollected'] | undefined

  onBeforeCollect(): void {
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

  private divide(file: RunnerTestFile): void {
    const hadTests = file.tasks.length > 0
    if (inject('longFiles').includes(file.name)) keepTests(file, file.projectName === 'long')
    const isEmptied = hadTests && file.tasks.length === 0
    this.config.passWithNoTests = isEmptied
    if (isEmptied) Object.assign(TestRunner.getSuiteHooks(file), { beforeAll: [], afterAll: [] })
  }
}
