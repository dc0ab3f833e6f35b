/**
 * `npm run test:e2e -- nodes`: checks that the same plans give the same digests on other versions of Node, that a
 * service passes on each, and that a Node that is too old gets a sentence. Installs these versions from the npm
 * registry (package `node`) into a temporary folder.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { differences, digestsOf } from './digests-of.mjs'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const VERSIONS = ['22', '24', '26']
const TOO_OLD = '20.9'
const ENTRIES = ['bin/trial.js', 'dist/src/index.js', 'dist/src/api/vitest/index.js', 'scripts/build.mjs']
const COMMON = ['--seed', 'nodes', '--no-shrink', '--no-report', '--progress', 'none', '--quiet']
const SAMPLES = {
  trials: [...COMMON, '--seeds', '24', ...process.argv.slice(2)],
  'trials of a service': [
    ...COMMON,
    '--seeds',
    '2',
    '--config',
    join(ROOT, 'scripts/services/fetcher/trial.config.ts'),
  ],
}
const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-nodes-'))

function install(version) {
  const prefix = join(folder, version)
  execFileSync('npm', ['install', '--silent', '--no-save', '--prefix', prefix, `node@${version}`], {
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  return join(prefix, 'node_modules', 'node', 'bin', 'node')
}

const versionOf = node => execFileSync(node, ['--version'], { encoding: 'utf8' }).trim().slice(1)

try {
  const nodes = [process.execPath, ...VERSIONS.map(install)]
  for (const [what, flags] of Object.entries(SAMPLES)) {
    let expected
    for (const node of nodes) {
      const { code, digests } = await digestsOf(node, flags, join(folder, 'trials.jsonl'))
      if (digests.size === 0) throw new Error('no digests were written')
      expected ??= digests
      const other = differences(expected, digests)
      if (other.length > 0) process.exitCode = 3
      else if (code !== 0 && flags.includes('--config')) process.exitCode ??= 1
      const which = other.length === 0 ? '' : `: ${other.join(', ')}`
      console.log(`Node ${versionOf(node)}: ${digests.size} ${what}, exit code ${code}, ${other.length} differ${which}`)
    }
  }
  const old = install(TOO_OLD)
  for (const entry of ENTRIES) {
    const { stderr } = spawnSync(old, [join(ROOT, entry)], { encoding: 'utf8' })
    const isRefused = stderr.includes(`this is ${versionOf(old)}`)
    if (!isRefused) process.exitCode ??= 1
    console.log(
      `Node ${versionOf(old)}: ${entry} ${isRefused ? 'names the version that it needs' : `prints ${stderr}`}`,
    )
  }
} finally {
  rmSync(folder, { recursive: true, force: true })
}
