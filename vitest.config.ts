/** The test projects, which CONTRIBUTING.md describes. */
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { setFlagsFromString } from 'node:v8'
import { defineConfig } from 'vitest/config'
import type { ProjectConfig } from 'vitest/node'
import { findLongFiles } from './test/setup/long-files.ts'
import { TIMES_FILE } from './test/setup/processor-time.ts'
import { Sequencer } from './test/setup/sequencer.ts'
import { COMPILER_FLAGS, HEAP_FLAGS } from './test/setup/v8-flags.ts'

// Vitest cannot pass flags of V8 to its threads, but they start with the flags of this process.
for (const flag of [...COMPILER_FLAGS, ...HEAP_FLAGS]) setFlagsFromString(flag)

const { longFiles, taggedFiles } = findLongFiles(fileURLToPath(new URL('.', import.meta.url)))
const checkArguments = process.argv.includes('--') ? process.argv.slice(process.argv.indexOf('--') + 1) : []
const testsIn = (...folders: string[]): string[] => folders.map(folder => `test/${folder}/**/*.test.ts`)

/** A check has a test file of its own, or is a program that `checks.e2e.ts` starts. */
function filesOfCheck(name = '*'): string[] {
  const own = `test/e2e/${name}.e2e.ts`
  return [name === '*' || existsSync(new URL(own, import.meta.url)) ? own : 'test/e2e/checks.e2e.ts']
}

const ALL = ['test/**/*.test.ts']
const CHECKERS = testsIn('checkers', 'history')
const SERVICE = testsIn('service', 'init', 'workloads/user')
const CLI = [...testsIn('cli', 'api', 'campaign', 'reports', 'released', 'scripts', 'bench'), 'test/*.test.ts']

const PROJECTS: Record<string, ProjectConfig> = {
  kafka: { include: ALL, exclude: [...CHECKERS, ...SERVICE, ...CLI, '**/node_modules/**'] },
  checkers: { include: CHECKERS },
  service: { include: SERVICE },
  cli: { include: CLI, exclude: [...SERVICE, '**/node_modules/**'] },
  // The four above in one. Projects share no workers, and each new worker loads and optimizes the simulator again.
  short: { include: ALL, exclude: [...taggedFiles, '**/node_modules/**'] },
  long: { include: longFiles },
  nightly: { include: longFiles },
  e2e: { include: filesOfCheck(checkArguments[0]), provide: { longFiles, checkArguments }, testTimeout: 0 },
}

// Vitest would run all projects by default, which would repeat the short tests and need real servers.
const { values } = parseArgs({ strict: false, options: { project: { type: 'string', multiple: true } } })
const names = values.project === undefined ? ['short', 'long', 'nightly'] : Object.keys(PROJECTS)

const COMMON: ProjectConfig = {
  tags: [
    { name: 'long', description: 'run by `npm run test:long`, not by `npm test`' },
    { name: 'nightly', description: 'run only by `npm run test:nightly`' },
  ],
  provide: { longFiles },
  isolate: false,
  // The system counts the time of children for a whole process, so a measurement needs a process for each worker.
  ...(TIMES_FILE === undefined ? { pool: 'threads' } : { pool: 'forks', execArgv: [...COMPILER_FLAGS, ...HEAP_FLAGS] }),
  runner: './test/setup/start-worker.mjs',
  experimental: { viteModuleRunner: false, nodeLoader: false },
  // Tests count work, not time, because other processes may slow them down. These limits only end what hangs.
  testTimeout: 900_000,
  hookTimeout: 900_000,
}

export default defineConfig(({ mode }) => ({
  test: {
    // A mutant that only fails the type check of the build must not count as killed by a test.
    globalSetup: [...(mode === 'mutation' ? [] : ['test/setup/build.ts']), 'test/setup/temporary-folder.ts'],
    // The main thread has little to do. By default it keeps a processor for itself.
    maxWorkers: '100%',
    sequence: { sequencer: Sequencer },
    projects: names.map(name => ({ test: { name, ...COMMON, ...PROJECTS[name] } })),
  },
}))
