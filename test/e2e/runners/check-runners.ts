/**
 * Installs the package file into an empty CommonJS project, and runs the suite of `scripts/runner-project` in vitest,
 * Jest and `node:test`, and a Python service in vitest. Arguments name the runs; default: all.
 */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PACKAGE } from '../../../src/base/package-folder.ts'
import { oneOf } from '../../../src/base/setting-values.ts'
import { build, EXAMPLES } from '../languages/examples.ts'

const TIMEOUT_MS = 900_000
const SUITE_TESTS = 7
const TOOLS = ['jest@30', 'ts-jest@29', 'typescript@5']
const SHARED = ['vitest', 'kafkajs', 'fast-check', '@types/node', 'kafka-trial-pglite']

/** The runners must work without flags, and these variables describe the process that has started this check. */
const INHERITED = /^(?:NODE_OPTIONS|VITEST.*|TRIAL_SEED|npm_config_local_prefix)$/
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !INHERITED.test(name)))
const project = mkdtempSync(join(tmpdir(), 'kafka-trial-runners-'))

function run(program: string, ...args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync(program, args, {
    cwd: project,
    env,
    encoding: 'utf8',
    timeout: TIMEOUT_MS,
  })
  assert.equal(status, 0, `${program} ${args.join(' ')}\n${stdout}${stderr}`)
  return stdout
}

function install(): void {
  const { dependencies, devDependencies } = JSON.parse(readFileSync(join(PACKAGE, 'package.json'), 'utf8'))
  const shared = SHARED.map(name => `${name}@${dependencies[name] ?? devDependencies[name]}`)
  cpSync(join(PACKAGE, 'scripts/runner-project'), project, { recursive: true })
  // In a NestJS project, too, TypeScript files are CommonJS and Jest has only ts-jest's preset.
  writeFileSync(join(project, 'package.json'), JSON.stringify({ private: true, jest: { preset: 'ts-jest' } }))
  const file = run('npm', 'pack', '--silent', '--ignore-scripts', PACKAGE).trim().split('\n').at(-1)!
  run('npm', 'install', '--no-audit', `./${file}`, ...TOOLS, ...shared)
}

/** Jest and vitest write the same JSON. @returns the number of tests that passed */
function passedIn(runner: string, ...args: readonly string[]): number {
  run(join(project, 'node_modules/.bin', runner), ...args, `--testTimeout=${TIMEOUT_MS}`, '--outputFile=results.json')
  return JSON.parse(readFileSync(join(project, 'results.json'), 'utf8')).numPassedTests
}

const vitest = (file: string): number => passedIn('vitest', 'run', file, '--reporter=default', '--reporter=json')

const RUNS: Readonly<Record<string, () => void>> = {
  vitest: () => assert.equal(vitest('vitest.test.ts'), SUITE_TESTS),
  jest() {
    // The package stays loaded when Jest replaces the realm of one test file by the next.
    cpSync(join(project, 'jest.test.ts'), join(project, 'second.jest.test.ts'))
    assert.equal(passedIn('jest', 'jest.test.ts', '--runInBand', '--json'), 2 * SUITE_TESTS)
  },
  node() {
    run(process.execPath, 'node_modules/typescript/bin/tsc')
    const output = run(process.execPath, '--test', '--test-reporter=tap', 'node.test.js')
    assert.equal(Number(/^# pass (\d+)$/m.exec(output)?.[1]), SUITE_TESTS)
  },
  python() {
    build(
      EXAMPLES.find(({ name }) => name === 'python')!,
      project,
    )
    rmSync(join(project, 'trial.config.ts'))
    assert.equal(vitest('python.test.ts'), 1)
  },
}

try {
  const named = process.argv.slice(2).map(name => oneOf('run', name, Object.keys(RUNS)))
  install()
  for (const [name, check] of Object.entries(RUNS)) {
    if (named.length > 0 && !named.includes(name)) continue
    try {
      check()
      console.log(`ok      ${name} on Node ${process.versions.node}`)
    } catch (error) {
      process.exitCode = 1
      console.log(`FAILED  ${name}\n${String(error)}`)
    }
  }
} finally {
  rmSync(project, { recursive: true, force: true })
}
