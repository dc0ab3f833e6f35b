/**
 * npm runs this script after `npm ci` and `npm install` in this folder. It also runs it before it packs or links the
 * folder or installs it from a git URL, so the package always holds compiled code. Packing or linking a fresh clone
 * installs the compiler first.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, realpathSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { build } from './build.mjs'

const root = fileURLToPath(new URL('..', import.meta.url))
const { npm_command: command, npm_config_global: isGlobal, npm_config_local_prefix: project } = process.env

/**
 * True when this folder is installed for its own use, for example by `npm ci --omit=dev`. The user has then chosen to
 * leave out the compiler.
 */
const isOwnInstallation =
  !['pack', 'publish', 'link'].includes(command) &&
  isGlobal !== 'true' &&
  (project === undefined || realpathSync(project) === realpathSync(root))

if (existsSync(new URL('../node_modules/typescript/package.json', import.meta.url))) {
  process.exitCode = await build(root)
} else if (isOwnInstallation) {
  console.error('kafka-trial: not compiled, since the compiler is a development dependency: leave out --omit=dev')
} else {
  // These flags override settings of the outer npm that must not apply to the clone.
  const flags = ['--include=dev', '--ignore-scripts', '--no-global', '--no-dry-run', '--no-json']
  execFileSync('npm', ['ci', ...flags], { cwd: root, stdio: ['ignore', 2, 2], shell: process.platform === 'win32' })
  process.exitCode = await build(root)
}
