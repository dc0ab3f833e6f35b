/**
 * `npm run check -- docs`: runs the commands of the tutorial and the README as they are written (steps.ts), in a
 * temporary clone of the working tree, and compares the output that the pages show (shown-output.ts). A command of the
 * README that the tutorial has too runs only there.
 */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync } from 'node:fs'
import { rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { Command } from 'commander'
import { type Execute, followPage, type Outcome, runInShell } from './follow-page.ts'
import { readPage, ROOT } from './markdown.ts'

const PAGES = ['docs/start/node.md', 'README.md']
const RECORD = join(ROOT, 'reports/runs/docs-output.json')

const flags = new Command('check-docs')
  .option('--skip <COMMAND...>', 'commands that are checked elsewhere; without `npm ci` the clone gets this build', [])
  .option('--update', 'write the real output into the pages')
  .option('--recorded', 'run nothing, and take the output of earlier checks')
  .parse()
  .opts<{ skip: string[]; update?: true; recorded?: true }>()

/** By page and command, in the order in which they ran. */
type Outcomes = Record<string, Record<string, Outcome[]>>
const record: Outcomes = existsSync(RECORD) ? JSON.parse(readFileSync(RECORD, 'utf8')) : {}
const ran: Outcomes = {}
const skipped = new Set<string>()
const home = realpathSync(mkdtempSync(join(tmpdir(), 'kafka-trial-docs-')))
const clone = join(home, 'kafka-trial')

/** These describe how this check was started, and would mislead npm and the reporters in the clone. */
const NOT_PASSED =
  /^npm_(?:command|config_(?:local_prefix|loglevel)|execpath|lifecycle_|package_)|^(?:INIT_CWD|GITHUB_)/
const inherited = Object.entries(process.env).filter(([name]) => !NOT_PASSED.test(name))
const env = Object.fromEntries(inherited.filter(([name]) => !name.startsWith('TRIAL_')))
/** A campaign without `--seed` would take a random one. `TRIAL_SEEDS` of the caller shortens it. */
const trialEnv = { ...Object.fromEntries(inherited), TRIAL_SEED: '1', BROWSER: 'true' }

const git = (cwd: string, ...args: string[]): string => execFileSync('git', args, { cwd, encoding: 'utf8' })

function makeClone(): void {
  const files = git(ROOT, 'ls-files', '-z', '--cached', '--others', '--exclude-standard').split('\0').slice(0, -1)
  for (const file of files.filter(one => existsSync(join(ROOT, one)))) cpSync(join(ROOT, file), join(clone, file))
  git(clone, 'init', '--quiet')
  git(clone, 'add', '--all')
  if (!flags.skip.includes('npm ci')) return
  symlinkSync(join(ROOT, 'node_modules'), join(clone, 'node_modules'))
  cpSync(join(ROOT, 'dist'), join(clone, 'dist'), { recursive: true })
}

function executeFor(page: string): Execute {
  const outcomes = (ran[page] ??= {})
  return (command, folder) => {
    if (flags.skip.includes(command)) {
      if (!skipped.has(command)) console.log(`skipped    ${command}`)
      return void skipped.add(command)
    }
    const known = page === PAGES[0] ? undefined : (outcomes[command] ?? ran[PAGES[0]!]?.[command])?.[0]
    if (known !== undefined) return known
    const earlier = (outcomes[command] ??= [])
    const outcome = flags.recorded ? record[page]?.[command]?.[earlier.length] : run(command, folder)
    if (outcome === undefined) throw new Error(`no output of \`${command}\` is recorded: run it, or --skip it`)
    earlier.push(outcome)
    if (!flags.recorded) save(page)
    return outcome
  }
}

/** After each command, so that an interrupted check loses nothing. */
function save(page: string): void {
  record[page] = { ...record[page], ...ran[page] }
  mkdirSync(dirname(RECORD), { recursive: true })
  writeFileSync(RECORD, JSON.stringify(record, null, 2))
}

function run(command: string, folder: string): Outcome {
  const start = performance.now()
  const { exit, output } = runInShell(command, folder, command.startsWith('npx trial ') ? trialEnv : env)
  console.log(`${((performance.now() - start) / 1000).toFixed(1).padStart(6)} s   ${command}`)
  return { exit, output: output.replaceAll(home, '/home/me') }
}

function check(path: string): readonly string[] {
  const followed = followPage(readPage(path), flags.recorded ? undefined : clone, executeFor(path))
  if (!flags.update) return followed.problems
  writeFileSync(join(ROOT, path), followed.page)
  // What an update cannot put right, such as an exit code, is still a problem.
  const outcomes = structuredClone(ran[path]!)
  const recall: Execute = command =>
    outcomes[command]?.shift() ?? (ran[path]![command] ?? ran[PAGES[0]!]![command])?.[0]
  return followPage(followed.page, undefined, recall).problems
}

const problems: string[] = []
try {
  if (!flags.recorded) makeClone()
  // The README's first command, since the tutorial begins in a clone after it.
  if (!flags.recorded && !flags.skip.includes('npm ci')) {
    const installed = executeFor('README.md')('npm ci', clone)!
    if (installed.exit !== 0) throw new Error(`npm ci failed:\n${installed.output}`)
  }
  for (const path of PAGES) problems.push(...check(path).map(problem => `${path}: ${problem}`))
  const changed = flags.recorded ? '' : git(clone, 'ls-files', '--modified', '--others', '--exclude-standard')
  if (changed !== '') problems.push(`the commands have changed the clone:\n${changed}`)
} finally {
  rmSync(home, { recursive: true, force: true })
}
if (problems.length === 0)
  problems.push(...flags.skip.filter(one => !skipped.has(one)).map(one => `no page has the skipped command \`${one}\``))
for (const problem of problems) console.log(`\nFAILED ${problem}`)
console.log(problems.length === 0 ? 'all is as the pages show' : '\nIf the new output is right: --recorded --update')
process.exitCode = problems.length === 0 ? 0 : 1
