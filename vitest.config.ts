/** The test projects, which CONTRIBUTING.md describes. */
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { setFlagsFromString } from 'node:v8'
import { defineConfig } from 'vitest/config'
import type { ProjectConfig } from 'vitest/node'
import { TIMES_FILE } from './test/setup/processor-time.ts'
import { Sequencer } from './test/setup/sequencer.ts'
import { findTaggedFiles } from './test/setup/tagged-files.ts'
import { COMPILER_FLAGS, HEAP_FLAGS } from './test/setup/v8-flags.ts'

// Vitest cannot pass flags of V8 to its threads, but they start with the flags of this process.
for (const flag of [...COMPILER_FLAGS, ...HEAP_FLAGS]) setFlagsFromString(flag)

const { guardFiles, longFiles, withoutShortTests } = findTaggedFiles(fileURLToPath(new URL('.', import.meta.url)))
const dividedFiles = [...guardFiles, ...longFiles]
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
  short: { include: ALL, exclude: [...withoutShortTests, '**/node_modules/**'] },
  guard: { include: guardFiles },
  long: { include: longFiles },
  e2e: { include: filesOfCheck(checkArguments[0]), provide: { dividedFiles, checkArguments }, testTimeout: 0 },
}

// Vitest would run all projects by default, which would repeat the short tests and need real servers.
const { values } = parseArgs({ strict: false, options: { project: { type: 'string', multiple: true } } })
const names = values.project === undefined ? ['short', 'guard', 'long'] : Object.keys(PROJECTS)

const COMMON: ProjectConfig = {
  tags: [
    { name: 'guard', description: 'run for every commit by `npm run test:guards`' },
    { name: 'long', description: 'run in turn by `npm run test:slow`' },
  ],
  provide: { dividedFiles },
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
