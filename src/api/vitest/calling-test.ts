/** Finds the test that has called `runTrials` or `replayToken`, without importing its runner. */
import { executionAsyncResource } from 'node:async_hooks'
import { statSync } from 'node:fs'
import { isAbsolute, relative, resolve, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import type { TestCase } from '../../../reports/report-model.ts'
import { callingStack, userPlace } from '../../../workloads/user/scripts/user-place.ts'
import { isLoadingFlag } from '../../replay/test-command.ts'
import { VITEST_ARGUMENTS } from './plugin-variable.ts'
import { runningTests, type VitestTask, vitestFile } from './vitest-tests.ts'

/** The part of Jest's global `expect` that is used here. */
interface JestRealm {
  readonly expect?: {
    getState?(): { testPath?: string; currentTestName?: string; currentConcurrentTestName?(): string | undefined }
  }
}

/** In `node:test`, a test or a suite is the asynchronous resource in which its function begins. */
interface NodeTest {
  readonly name?: string
  readonly parent?: NodeTest | null
}

/**
 * Call it before the first `await`.
 * @param realm the global object of the test
 * @returns undefined for code without a file, as in `node --eval`
 */
export function callingTest(realm: object): TestCase | undefined {
  const inVitest = vitestFile()
  if (inVitest !== undefined) return vitestTest(inVitest)
  const caller = userPlace(callingStack())?.path
  if (process.env['JEST_WORKER_ID'] !== undefined) return jestTest(realm, caller)
  // Without isolation, `node --test` loads the test files into its own process.
  const isOwnProcess = !process.execArgv.includes('--test')
  const file = isOwnProcess ? process.argv[1] : caller
  if (file === undefined || !isAbsolute(file)) return undefined
  const args = isOwnProcess ? process.argv.slice(2) : []
  const name = nodeTestName()
  return {
    runner: 'node',
    file: fromHere(file),
    ...(name !== undefined && { pattern: patternOf([name]) }),
    ...nodeFlags(),
    ...(args.length > 0 && { args }),
  }
}

function vitestTest(file: string): TestCase {
  const [test, other] = runningTests()
  const names = (task: VitestTask | undefined): string[] =>
    task === undefined ? [] : [...names(task.suite), task.name]
  const started = JSON.parse(process.env[VITEST_ARGUMENTS] ?? '[]') as string[]
  return {
    runner: 'vitest',
    file: fromHere(file),
    ...(test !== undefined && other === undefined && { pattern: patternOf(names(test)) }),
    ...configOf('vitest', started),
  }
}

function jestTest(realm: JestRealm, caller: string | undefined): TestCase | undefined {
  const { testPath = caller, currentTestName, currentConcurrentTestName } = realm.expect?.getState?.() ?? {}
  if (testPath === undefined) return undefined
  const name = currentConcurrentTestName?.() ?? currentTestName
  return {
    runner: 'jest',
    file: fromHere(testPath),
    ...(name !== undefined && { pattern: patternOf([name]) }),
    ...configOf('jest', process.argv.slice(2)),
    ...nodeFlags(),
  }
}

/** A subtest has none, because a pattern would have to select its parents too. */
function nodeTestName(): string | undefined {
  const test: NodeTest = executionAsyncResource()
  const isTest = (one: NodeTest | null | undefined): boolean => one?.constructor?.name === 'Test' && Boolean(one.parent)
  return isTest(test) && !isTest(test.parent) ? test.name : undefined
}

/** Runners differ in what they put between the names of suites and tests. */
const patternOf = (names: readonly string[]): string =>
  `${names.map(name => name.replace(/[$()*+.?[\\\]^{|}]|^-/g, '\\$&').replace(/\s*[\n\r]\s*/g, '\\s+')).join('.+')}$`

function fromHere(path: string): string {
  const below = relative('', path).replaceAll(sep, '/')
  return below.startsWith('-') ? `./${below}` : below
}

/** A worker may not get the arguments of its runner, but it knows the script of `npm run`. */
function configOf(runner: string, started: readonly string[]): Pick<TestCase, 'config'> {
  const [, script = ''] =
    new RegExp(`\\b${runner}(?:\\.js)? ([^&|;]*)`).exec(process.env['npm_lifecycle_script'] ?? '') ?? []
  const args = [...script.replace(/["']/g, '').split(' '), ...started]
  const { config } = parseArgs({ args, strict: false, options: { config: { type: 'string', short: 'c' } } }).values
  // Jest also takes JSON here.
  const isFile = typeof config === 'string' && !config.startsWith('{') && statSync(config, { throwIfNoEntry: false })
  return isFile ? { config: fromHere(resolve(config)) } : {}
}

function nodeFlags(): Pick<TestCase, 'nodeFlags'> {
  const args = [...(process.env['NODE_OPTIONS'] ?? '').split(' '), ...process.execArgv]
  const type = 'string'
  const options = {
    import: { type },
    require: { type, short: 'r' },
    loader: { type },
    'experimental-loader': { type },
    conditions: { type, short: 'C' },
    'env-file': { type },
  } as const
  const flags = parseArgs({ args, strict: false, tokens: true, options }).tokens.flatMap(token => {
    if (token.kind !== 'option') return []
    return token.value === undefined ? `--${token.name}` : `--${token.name}=${portable(token.value)}`
  })
  const kept = [...new Set(flags.filter(isLoadingFlag))]
  return kept.length === 0 ? {} : { nodeFlags: kept }
}

/** A starter such as `tsx` names its modules by their paths on this machine. */
function portable(module: string): string {
  const path = module.startsWith('file:') ? fileURLToPath(module) : module
  return isAbsolute(path) ? `./${fromHere(path)}` : path
}
