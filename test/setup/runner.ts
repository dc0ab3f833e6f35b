/**
 * Gives the tagged tests of a file to the projects `nightly` and `long`, and the others to the other projects. Vitest's
 * own filter for tags would report the tests of another kind as skipped, which hides those that really were skipped.
 */
import { inject, type RunnerTestFile, type RunnerTestSuite, TestRunner } from 'vitest'

const kindOf = (names: readonly (string | undefined)[]): string =>
  ['nightly', 'long'].find(kind => names.includes(kind)) ?? 'short'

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
    if (inject('longFiles').includes(file.name)) keepTests(file, kindOf([file.projectName]))
    const isEmptied = hadTests && file.tasks.length === 0
    this.config.passWithNoTests = isEmptied
    if (isEmptied) Object.assign(TestRunner.getSuiteHooks(file), { beforeAll: [], afterAll: [] })
  }
}
