/** `npm run example`: finds the bug of examples/billing, and opens its report. Further arguments go to `trial run`. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { ExitCode } from '../src/base/exit-code.ts'
import { wrappedLine } from '../src/base/text/wrap.ts'
import { runArguments } from '../src/cli/replay-command.ts'
import { quote } from '../src/replay/shell-command.ts'

const ROOT = fileURLToPath(new URL('..', import.meta.url))

const TRIAL = 'bin/trial.js'

/**
 * Only on a terminal does `trial` wrap lines, and name the stored run in place of its long token. A pipe gets the same
 * lines. Each is printed at once, so that it keeps its place among the lines of standard error.
 */
function printAsOnTerminal(input: NodeJS.ReadableStream): void {
  let report: string | undefined
  createInterface({ input }).on('line', line => {
    report = /^ +report +(.*report\.html)$/.exec(line)?.[1] ?? report
    const run = report === undefined ? undefined : runArguments(report).map(quote).join(' ')
    const text = line.replace(/(?<=^ +replay +\S.* replay )\S+/, token => run ?? token)
    console.log(wrappedLine(text).join('\n'))
  })
}

const search = ['--seed', '1', '--jobs', '1', '--seeds', '500', '--until-failure']
const run = ['run', '--config', 'examples/lost-order.config.ts', ...search, ...process.argv.slice(2)]
const stdout = process.stdout.isTTY ? 'inherit' : 'pipe'
const child = spawn(process.execPath, [TRIAL, ...run], { cwd: ROOT, stdio: ['inherit', stdout, 'inherit'] })
if (child.stdout !== null) printAsOnTerminal(child.stdout)
const [status] = await once(child, 'close')
if (status === ExitCode.Valid)
  console.error(
    'error: no trial has found the bug of the example\nhint: `git diff examples/billing` shows if it was fixed',
  )
if (status !== ExitCode.Invalid) process.exit(status || 1)
// The failure has named the report already.
if (process.stdout.isTTY)
  spawnSync(process.execPath, [TRIAL, 'report', '--open'], { cwd: ROOT, stdio: ['inherit', 'pipe', 'inherit'] })
console.log('examples/billing has this bug on purpose. To fix it and keep it fixed, see docs/start/node.md')
