/** The global setup. It builds before each run, also in watch mode, because many tests start the program in `dist`. */
import { spawnSync } from 'node:child_process'
import type { TestProject } from 'vitest/node'

declare module 'vitest' {
  interface ProvidedContext {
    buildFailed: boolean
  }
}

export default function setup(project: TestProject): void {
  const build = (): void => {
    const { root, watch } = project.config
    const { status } = spawnSync(process.execPath, ['scripts/build.mjs'], { cwd: root, stdio: ['ignore', 2, 2] })
    if (status !== 0 && !watch) throw new Error('The build failed, so no test was run.')
    // An exception would end watch mode. There the runner fails the tests instead.
    project.provide('buildFailed', status !== 0)
  }
  build()
  project.onTestsRerun(build)
}
