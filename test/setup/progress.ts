/** A reporter that prints a line of progress every ten seconds. It moves no cursor, so it also suits a CI log. */
import type { Reporter, TestCase, TestModule, TestSpecification, Vitest } from 'vitest/node'

const INTERVAL_MS = 10_000

export default class Progress implements Reporter {
  private readonly running = new Set<string>()
  private counts = { files: 0, passed: 0, failed: 0, skipped: 0, pending: 0 }
  private shards = 1
  private timer: NodeJS.Timeout | undefined

  onInit({ config }: Vitest): void {
    this.shards = config.shard?.count ?? 1
  }

  onTestRunStart({ length }: readonly TestSpecification[]): void {
    this.counts = { files: 0, passed: 0, failed: 0, skipped: 0, pending: 0 }
    const total = this.shards === 1 ? length : `about ${Math.ceil(length / this.shards)}`
    this.timer = setInterval(() => {
      const { files, passed, failed } = this.counts
      const [oldest] = this.running
      const running = oldest === undefined ? '' : `; running ${oldest}`
      process.stderr.write(`${files} of ${total} files, ${passed} tests passed, ${failed} failed${running}\n`)
    }, INTERVAL_MS).unref()
  }

  onTestModuleQueued(file: TestModule): void {
    this.running.add(file.relativeModuleId)
  }

  onTestCaseResult(test: TestCase): void {
    this.counts[test.result().state]++
  }

  onTestModuleEnd(file: TestModule): void {
    this.running.delete(file.relativeModuleId)
    this.counts.files++
  }

  onTestRunEnd(): void {
    clearInterval(this.timer)
    this.running.clear()
  }
}
