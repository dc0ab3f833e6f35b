/**
 * `npm run test:e2e -- docs`: follows pages as they are written (steps.ts), and compares the output that they show
 * (shown-output.ts). Nothing is left from one page for the next.
 *
 * - The README and the quick starts begin in a clone of the working tree.
 * - The first section of each guide begins in a project that has only the packed package installed.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { Command, Option } from 'commander'
import { type Execute, followPage, type Outcome, runInShell } from './follow-page.ts'
import { commandsOf, firstSection, followedPages, guides, README } from './followed-pages.ts'
import { readPage, ROOT } from './markdown.ts'
import { programsNeededBy } from './steps.ts'
import { Workspace } from './workspace.ts'

const RECORD = join(ROOT, 'reports/runs/docs-output.json')

const flags = new Command('check-docs')
  .addOption(new Option('--only <PAGE...>', 'the pages to follow').choices(followedPages()))
  .option('--skip <COMMAND...>', 'commands of the README to leave out; without `npm ci` the clone gets this build', [])
  .option('--update', 'write the real output into the pages')
  .option('--recorded', 'run nothing, and take the output of earlier checks')
  .parse()
  .opts<{ only?: string[]; skip: string[]; update?: true; recorded?: true }>()

/** By page and command, in the order in which they ran. */
type Outcomes = Record<string, Record<string, Outcome[]>>
const record: Outcomes = existsSync(RECORD) ? JSON.parse(readFileSync(RECORD, 'utf8')) : {}
const workspace = new Workspace()

function run(command: string, folder: string): Outcome {
  const start = performance.now()
  // A campaign without `--seed` would take a random one. Test runners keep the seed that a reader gets.
  const seed = /^(?:npx )?trial /.test(command) ? { TRIAL_SEED: '1' } : {}
  const { exit, output } = runInShell(command, folder, { ...workspace.env, ...seed })
  console.log(`${((performance.now() - start) / 1000).toFixed(1).padStart(6)} s   ${command}`)
  return { exit, output: output.replaceAll(workspace.home, '/home/me') }
}

function runOrThrow(command: string, folder: string): void {
  const { exit, output } = run(command, folder)
  if (exit !== 0) throw new Error(`${command} failed:\n${output}`)
}

/** Gives the outcomes of a page again, in their order. */
function recall(outcomes: Outcomes[string] = {}): Execute {
  const left = structuredClone(outcomes)
  return command => {
    const outcome = left[command]?.shift()
    if (outcome === undefined) throw new Error(`no output of \`${command}\` is recorded: run it, or --skip it`)
    return outcome
  }
}

/** Saves after each command, so that an interrupted check loses nothing. */
function runAndRecord(path: string): Execute {
  const outcomes: Outcomes[string] = (record[path] = {})
  return (command, folder) => {
    const outcome = run(command, folder)
    outcomes[command] = [...(outcomes[command] ?? []), outcome]
    mkdirSync(dirname(RECORD), { recursive: true })
    writeFileSync(RECORD, JSON.stringify(record, null, 2))
    return outcome
  }
}

/** Leaves out the commands of the README that are skipped, and the installation of the clone. */
const exceptSkipped =
  (path: string, execute: Execute): Execute =>
  (command, folder) =>
    path === README && (command === 'npm ci' || flags.skip.includes(command)) ? undefined : execute(command, folder)

function follow(path: string, text: string): ReturnType<typeof followPage> {
  if (flags.recorded) return followPage(text, undefined, exceptSkipped(path, recall(record[path])))
  const missing = programsNeededBy(text).filter(name => runInShell(`command -v ${name}`, ROOT, workspace.env).exit)
  if (missing.length > 0) throw new Error(`install what this page needs: ${missing.join(', ')}`)
  workspace.reset()
  const start = guides().includes(path) ? workspace.newProject(runOrThrow) : workspace.clone
  return followPage(text, start, exceptSkipped(path, runAndRecord(path)))
}

function check(path: string): readonly string[] {
  console.log(path)
  const page = readPage(path)
  const text = guides().includes(path) ? firstSection(page) : page
  const followed = follow(path, text)
  const changes = flags.recorded ? '' : workspace.changes()
  const changed = changes === '' ? [] : [`the commands have changed the clone:\n${changes}`]
  if (!flags.update) return [...followed.problems, ...changed]
  writeFileSync(join(ROOT, path), followed.page + page.slice(text.length))
  // What an update cannot put right, such as an exit code or a lost cause, is still a problem.
  return [...followPage(followed.page, undefined, exceptSkipped(path, recall(record[path]))).problems, ...changed]
}

/** A page that cannot be followed must not keep the others from being checked. */
function problemsOf(path: string): readonly string[] {
  try {
    return check(path)
  } catch (error) {
    return [(error as Error).message]
  }
}

/** Every page begins after the README's first command. */
function install(): void {
  workspace.makeClone()
  if (flags.skip.includes('npm ci')) workspace.borrowBuild()
  else runOrThrow('npm ci', workspace.clone)
}

const problems = flags.skip
  .filter(command => !commandsOf(readPage(README)).includes(command))
  .map(command => `the README lacks the skipped command \`${command}\``)
try {
  if (!flags.recorded) install()
  for (const path of followedPages().filter(one => flags.only?.includes(one) ?? true))
    problems.push(...problemsOf(path).map(problem => `${path}: ${problem}`))
} finally {
  workspace.remove()
}
for (const problem of problems) console.log(`\nFAILED ${problem}`)
console.log(problems.length === 0 ? 'all is as the pages show' : '\nIf the new output is right: --recorded --update')
process.exitCode = problems.length === 0 ? 0 : 1
