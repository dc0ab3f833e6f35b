/** `npm run example`: finds the bug of examples/billing, and opens its report. Further arguments go to `trial run`. */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { ExitCode } from '../src/base/exit-code.ts'
import { wrappedLine } from '../src/cli/wrap.ts'

const ROOT = fileURLToPath(new URL('..', import.meta.url))

/** `trial` wraps lines only on a terminal. A pipe gets the same lines, so that it shows whole sentences too. */
const asOnTerminal = (output: string): string =>
  output
    .split('\n')
    .flatMap(line => wrappedLine(line))
    .join('\n')

const trial = (args: readonly string[], stdout: 'inherit' | 'pipe') =>
  spawnSync(process.execPath, ['bin/trial.js', ...args], {
    cwd: ROOT,
    stdio: ['inherit', stdout, 'inherit'],
    encoding: 'utf8',
  })

const search = ['--seed', '1', '--jobs', '1', '--seeds', '500', '--until-failure']
const run = ['run', '--config', 'examples/lost-order.config.ts', ...search, ...process.argv.slice(2)]
const { status, stdout } = trial(run, process.stdout.isTTY ? 'inherit' : 'pipe')
process.stdout.write(asOnTerminal(stdout ?? ''))
if (status === ExitCode.Valid)
  console.error(
    'error: no trial has found the bug of the example\nhint: `git diff examples/billing` shows if it was fixed',
  )
if (status !== ExitCode.Invalid) process.exit(status || 1)
// The failure has named the report already.
if (process.stdout.isTTY) trial(['report', '--open'], 'pipe')
console.log('examples/billing has this bug on purpose. To fix it and keep it fixed, see docs/start/node.md')
