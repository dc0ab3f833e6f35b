/**
 * Runs the compiled command line in an empty folder. The global setup has built it.
 */
import { spawn } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { flagsFor } from '../setup/v8-flags.ts'
import { type CommandLine, HANGS_AFTER_MS, MAIN, type Outcome, runWarm, withoutProgress } from './warm-process.ts'

export { type CommandLine, MAIN, type Outcome }
export const ENTRY = fileURLToPath(new URL('../../dist/src/index.js', import.meta.url))

const folders: string[] = []

/** Call this in `afterAll` of every test file that creates folders. */
export function removeFolders(): void {
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true })
}

/** Creates an empty folder, which exists until `removeFolders`. */
export const emptyFolder = (): string => folderIn(tmpdir())

/** Here a test sees what a `command` writes, because the command line gets it as TRIAL_WRITABLE. */
export const REAL_FILES = process.platform === 'linux' ? '/dev/shm' : tmpdir()

export const realFolder = (): string => folderIn(REAL_FILES)

function folderIn(parent: string): string {
  const folder = mkdtempSync(join(parent, 'trial-cli-'))
  folders.push(folder)
  return folder
}

function environment(): NodeJS.ProcessEnv {
  // VITEST_WORKER_ID changes with each file, which would replace the warm process.
  const omitted = ['TRIAL_PROFILE', 'FORCE_COLOR', 'GITHUB_STEP_SUMMARY', 'VITEST_WORKER_ID', 'VITEST_POOL_ID']
  const kept = Object.entries(process.env).filter(([name]) => !omitted.includes(name))
  return { ...Object.fromEntries(kept), NO_COLOR: '1', TRIAL_WRITABLE: REAL_FILES }
}

function run(cwd: string, args: readonly string[], program = process.execPath): Promise<Outcome> {
  const child = spawn(program, args, {
    cwd,
    env: environment(),
    timeout: HANGS_AFTER_MS,
    killSignal: 'SIGKILL',
  })
  let stdout = ''
  let stderr = ''
  child.stdout.setEncoding('utf8').on('data', text => {
    stdout += text
  })
  child.stderr.setEncoding('utf8').on('data', text => {
    stderr += text
  })
  child.stdin.on('error', () => {}).end()
  return new Promise((resolve, reject) => {
    child.on('error', reject)
    child.on('close', code => resolve({ code, stdout, stderr: withoutProgress(stderr) }))
  })
}

/** Runs one command line in the warm process of this worker, after the commands that were started before it. */
export async function trial(cwd: string, ...args: readonly string[]): Promise<Outcome> {
  return (await trials([{ cwd, args }]))[0]!
}

/**
 * Returns a `trial` whose calls keep their process although they load users' code, so that it compiles the simulator
 * and PostgreSQL only once. It is not for tests of secrets, or for projects whose code changes between commands.
 */
export function sharedProcess(): typeof trial {
  const owner = Symbol()
  return async (cwd, ...args) => (await runWarm([{ cwd, args }], environment(), owner))[0]!
}

/** For tests of how a process starts and ends, of determinism across processes, and of concurrent commands. */
export function trialInNewProcess(cwd: string, ...args: readonly string[]): Promise<Outcome> {
  return run(cwd, [...flagsFor(args), MAIN, ...args])
}

/** Runs a command line in a new process that first runs `source`, which can send it a signal at an exact event. */
export function trialAfter(source: string, cwd: string, ...args: readonly string[]): Promise<Outcome> {
  return run(cwd, ['--import', `data:text/javascript,${encodeURIComponent(source)}`, MAIN, ...args])
}

/** Runs a line of shell in which `trial` is the command line. */
export function inShell(cwd: string, line: string): Promise<Outcome> {
  return run(cwd, ['-c', `trial() { '${process.execPath}' '${MAIN}' "$@"; }\n${line}`], 'sh')
}

/** Runs a printed line as if a user had pasted it into a shell. */
export function paste(cwd: string, line: string): Promise<Outcome> {
  return run(cwd, ['-c', line], 'sh')
}

/** Runs command lines in the warm process. Unlike calls of `trial`, they share loaded configs and known secrets. */
export function trials(lines: readonly CommandLine[]): Promise<readonly Outcome[]> {
  return runWarm(lines, environment())
}

/** Paths of all files below a folder but `.gitignore`, separated by `/`. */
export function filesIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter(entry => entry.isFile() && entry.name !== '.gitignore')
    .map(entry =>
      join(entry.parentPath, entry.name)
        .slice(folder.length + 1)
        .replaceAll('\\', '/'),
    )
    .sort()
}
