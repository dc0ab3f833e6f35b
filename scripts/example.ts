/**
 * `npm run example`: takes a copy of examples/billing from `trial init` to the page of its failure. The copy lies in
 * the clone, where it finds kafkajs, pg and PGlite. Further arguments go to `trial run`.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ExitCode } from '../src/base/exit-code.ts'
import { wrappedLine } from '../src/cli/wrap.ts'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const COPY = '.example/billing'
/** Started through this link, `trial` prints its commands as `npx trial`. */
const COMMAND = join(ROOT, COPY, 'node_modules/.bin/trial')
/** What a user may have added by trying the example in its own folder. */
const NOT_COPIED = ['node_modules', 'reports', 'trial.config.ts']

/** `trial` wraps lines only on a terminal. The README is compared with a pipe, and must show whole sentences too. */
const asOnTerminal = (output: string): string =>
  output
    .split('\n')
    .flatMap(line => wrappedLine(line))
    .join('\n')

/** @returns the exit code, which is one of those expected */
function trial(folder: string, args: readonly string[], expected: readonly number[] = [ExitCode.Valid]): number {
  console.log(`\n$ npx trial ${args.join(' ')}`)
  const { status, stdout } = spawnSync(process.execPath, [COMMAND, ...args], {
    cwd: join(ROOT, folder),
    stdio: ['inherit', process.stdout.isTTY ? 'inherit' : 'pipe', 'inherit'],
    encoding: 'utf8',
  })
  process.stdout.write(asOnTerminal(stdout ?? ''))
  if (status === null || !expected.includes(status)) process.exit(status ?? 1)
  return status
}

rmSync(join(ROOT, COPY), { recursive: true, force: true })
cpSync(join(ROOT, 'examples/billing'), join(ROOT, COPY), {
  recursive: true,
  filter: path => !NOT_COPIED.includes(basename(path)),
})
mkdirSync(dirname(COMMAND), { recursive: true })
symlinkSync(join(ROOT, 'bin/trial.js'), COMMAND)
symlinkSync(ROOT, join(ROOT, COPY, 'node_modules/kafka-trial'))
console.log(`examples/billing, copied to ${COPY}`)

trial(COPY, ['init'])
// On several workers, another failure than the README's might come first.
const search = ['--seed', '1', '--jobs', '1', '--seeds', '500', '--until-failure']
// From the root, so that the commands which the failure prints work where the user is.
const run = ['run', '--config', `${COPY}/trial.config.ts`, ...search, ...process.argv.slice(2)]
if (trial('.', run, [ExitCode.Valid, ExitCode.Invalid]) === ExitCode.Valid) {
  console.error(
    'error: no trial has found the bug of the example\nhint: `git diff examples/billing` shows if it was fixed',
  )
  process.exit(1)
}
if (process.stdout.isTTY) trial('.', ['report', '--open'])
console.log('\nThis failure is the point of the example. To fix it and keep it fixed: docs/start/node.md')
