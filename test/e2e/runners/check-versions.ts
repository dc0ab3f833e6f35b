/**
 * Installs the package file into copies of examples/wallet, with the oldest versions of fast-check and Vitest that the
 * manual names and with the latest. `vitest related` must find the suite from the wallet's class, and the suite must
 * find and shrink its bug. The latest versions need Node 22.12 or newer.
 */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PACKAGE } from '../../../src/base/package-folder.ts'

const VERSIONS = { oldest: ['fast-check@3.0.0', 'vitest@3.0.0'], latest: ['fast-check@latest', 'vitest@latest'] }
/** `double` draws its numbers in another way in each major version. */
const WITH_DOUBLE = 'fc.double({ min: 1, max: 100, noNaN: true }).map(Math.round)'

/** These variables describe the process that has started this check. */
const INHERITED = /^(?:NODE_OPTIONS|VITEST.*|TRIAL_SEED|npm_config_local_prefix)$/
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !INHERITED.test(name)))
const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-versions-'))

function run(cwd: string, code: number, program: string, ...args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync(program, args, { cwd, env, encoding: 'utf8', timeout: 900_000 })
  assert.equal(status, code, `${program} ${args.join(' ')}\n${stdout}${stderr}`)
  return code === 0 ? stdout : stdout + stderr
}

try {
  const file = run(folder, 0, 'npm', 'pack', '--silent', '--ignore-scripts', PACKAGE).trim().split('\n').at(-1)!
  for (const [name, versions] of Object.entries(VERSIONS)) {
    const project = join(folder, name)
    cpSync(join(PACKAGE, 'examples/wallet'), project, { recursive: true })
    run(project, 0, 'npm', 'install', '--no-audit', '--save-dev', join(folder, file), ...versions)
    const suite = join(project, 'wallet.test.ts')
    const source = readFileSync(suite, 'utf8').replace(/fc\.integer\(.*?\)/, WITH_DOUBLE)
    assert.ok(source.includes(WITH_DOUBLE))
    writeFileSync(suite, source)
    const output = run(project, 1, 'npx', 'vitest', 'related', '--run', 'wallet.ts')
    assert.match(output, /FAIL nonlinearizable/)
    assert.match(output, /f: 'add', value: 1 /)
    console.log(
      `ok ${name}: ${run(project, 0, 'npm', 'ls')
        .match(/(?:fast-check|vitest)@\S+/g)!
        .join(', ')}`,
    )
  }
} finally {
  rmSync(folder, { recursive: true, force: true })
}
