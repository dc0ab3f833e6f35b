/**
 * Makes commands that users can paste into a shell, in the folder in which they are printed. They start with `npx
 * trial` in a project that has the package installed, with `trial` where it is installed globally, and otherwise with
 * the path of its file.
 */
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { basename, delimiter, dirname, join, relative, resolve, sep } from 'node:path'
import { PACKAGE } from '../base/package-folder.ts'
import { shellWord } from '../base/text/shell-word.ts'

const MAIN = join(PACKAGE, 'dist/src/cli/main.js')
/** Files that start the command line. */
const ENTRIES = [MAIN, join(PACKAGE, 'bin/trial.js')]
const NAMES = ['trial', 'kafka-trial']
const BIN = join('node_modules', '.bin')
/** Longest script of a `.bin` folder, in bytes. Starter scripts of npm and pnpm are shorter. */
const LONGEST_STARTER = 10_000

let mainScript: string | undefined

/** The script with which the user has started the process. */
export const startedAs = (): string => mainScript ?? process.argv[1] ?? ''

/** A worker has a script of its own, but the commands that it prints must begin as the user's did. */
export const setStartedAs = (script: string): void => void (mainScript = script)

/** A shell command that runs `trial` with these arguments. */
export function trialCommand(...args: readonly string[]): string {
  return [commandName(), ...args.map(quote)].join(' ')
}

/** Replaces `trial ...` between backticks by the command that works in this folder. */
export function withCommandName(text: string): string {
  return text.includes('`trial ') ? text.replaceAll('`trial ', `\`${commandName()} `) : text
}

/** The path, relative to the current folder if that is shorter. */
export function pathHere(path: string): string {
  const fromHere = relative('', path) || '.'
  const shorter = fromHere.length < resolve(path).length ? fromHere : resolve(path)
  // A path that begins with `-` would be parsed as an option.
  return shorter.startsWith('-') ? `.${sep}${shorter}` : shorter
}

/** The beginning of every command; if possible, with the name by which the user started this process. */
export function commandName(): string {
  const called = startedAs()
  const name = basename(called)
  const installed = [...NAMES.filter(one => one === name), ...NAMES].find(isInstalledHere)
  if (installed !== undefined) return `npx ${installed}`
  if (!isOurs(called)) return `node ${quote(pathHere(MAIN))}`
  // The scripts of a clone, such as `npm start`, start the file itself.
  const script = process.env['npm_lifecycle_event']
  if ((script === 'start' || script === 'example') && isWithin(process.cwd(), PACKAGE)) return 'npx trial'
  // In a clone, npx runs the clone's own command through a link in npm's cache.
  if (dirname(called).endsWith(BIN) && isWithin(process.cwd(), PACKAGE)) return `npx ${name}`
  return NAMES.includes(name) && isOnPath(dirname(called)) ? name : `node ${quote(pathHere(called))}`
}

/** True when the folder is `root` or lies below it. */
function isWithin(folder: string, root: string): boolean {
  return join(realpathSync(folder), sep).startsWith(join(realpathSync(root), sep))
}

/** True when `npx` finds the command: it searches this folder and all parent folders. */
function isInstalledHere(name: string): boolean {
  for (let folder = process.cwd(); ; folder = dirname(folder)) {
    const path = join(folder, BIN, name)
    if (existsSync(path)) return isOurs(path)
    if (folder === dirname(folder)) return false
  }
}

/** True when PATH contains the folder. The `.bin` folders do not count: npm adds them only while it runs a command. */
function isOnPath(folder: string): boolean {
  return !folder.endsWith(BIN) && (process.env['PATH'] ?? '').split(delimiter).includes(folder)
}

/** True when this process was started by the command `trial`, and not by a program that imports it. */
export const isStartedByUser = (): boolean => isOurs(startedAs())

/** True for an entry file of this package, a link to it, or a script in a `.bin` folder that starts it. */
function isOurs(path: string): boolean {
  try {
    const file = realpathSync(path)
    if (ENTRIES.some(entry => existsSync(entry) && realpathSync(entry) === file)) return true
    return (
      dirname(path).endsWith(BIN) &&
      statSync(file).size < LONGEST_STARTER &&
      /[\\/]kafka-trial[\\/]/.test(readFileSync(file, 'utf8'))
    )
  } catch {
    return false
  }
}

/** Quotes an argument for the shell. */
export function quote(text: string): string {
  if (process.platform !== 'win32') return shellWord(text)
  return /^[\w@%+=:,./\\-]+$/.test(text) ? text : `"${text.replaceAll('"', '\\"')}"`
}
