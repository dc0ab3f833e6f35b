/**
 * Runs the compiled command line in a new process and an empty folder. The global setup has built it.
 */
import { spawn } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { flagsFor } from '../setup/v8-flags.ts'

const BATCH = fileURLToPath(new URL('./batch.mjs', import.meta.url))
export const ENTRY = fileURLToPath(new URL('../../dist/src/index.js', import.meta.url))
export const MAIN = fileURLToPath(new URL('../../dist/src/cli/main.js', import.meta.url))

export interface Outcome {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

export interface CommandLine {
  readonly cwd: string
  readonly args: readonly string[]
}

const folders: string[] = []

/** Below the limit of a test, so that a test that fails shows what the process has printed. */
const HANGS_AFTER_MS = 600_000

/** Call this in `afterAll` of every test file that creates folders. */
export function removeFolders(): void {
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true })
}

/** Creates an empty folder, which exists until `removeFolders`. */
export function emptyFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'trial-cli-'))
  folders.push(folder)
  return folder
}

interface RunOptions {
  /** Default: the current version of Node. */
  readonly program?: string
  readonly input?: string
  /** Sends SIGINT, as Ctrl-C does, a second after the process has read the input. */
  readonly interrupt?: boolean
}

function run(
  cwd: string,
  args: readonly string[],
  { program = process.execPath, input = '', interrupt = false }: RunOptions = {},
): Promise<Outcome> {
  const { TRIAL_PROFILE: _, FORCE_COLOR: _colour, GITHUB_STEP_SUMMARY: _summary, ...env } = process.env
  const child = spawn(program, args, {
    cwd,
    env: { ...env, NO_COLOR: '1' },
    timeout: HANGS_AFTER_MS,
    killSignal: 'SIGKILL',
  })
  let [stdout, stderr] = ['', '']
  child.stdout.setEncoding('utf8').on('data', text => {
    stdout += text
  })
  child.stderr.setEncoding('utf8').on('data', text => {
    stderr += text
  })
  // A shell may exit before it has read its input.
  child.stdin.on('error', () => {}).end(input)
  if (interrupt) child.stdin.on('finish', () => setTimeout(() => child.kill('SIGINT'), 1_000))
  return new Promise((resolve, reject) => {
    child.on('error', reject)
    child.on('close', code => resolve({ code, stdout, stderr }))
  })
}

/** Runs one command line in a new process. */
export function trial(cwd: string, ...args: readonly string[]): Promise<Outcome> {
  return run(cwd, [...flagsFor(args), MAIN, ...args])
}

/**
 * Runs a command line and interrupts it a second after it has read all of its input. The input must be larger than the
 * buffer of a pipe.
 */
export function interruptedTrial(cwd: string, input: string, ...args: readonly string[]): Promise<Outcome> {
  return run(cwd, [MAIN, ...args], { input, interrupt: true })
}

/** Runs a line of shell in which `trial` is the command line. */
export function inShell(cwd: string, line: string): Promise<Outcome> {
  return run(cwd, ['-c', `trial() { '${process.execPath}' '${MAIN}' "$@"; }\n${line}`], { program: 'sh' })
}

/** Runs a printed line as if a user had pasted it into a shell. */
export function paste(cwd: string, line: string): Promise<Outcome> {
  return run(cwd, ['-c', line], { program: 'sh' })
}

/** Runs several command lines in one process, which is much faster than a process for each. */
export async function trials(lines: readonly CommandLine[]): Promise<readonly Outcome[]> {
  const flags = new Set(lines.flatMap(({ args }) => flagsFor(args)))
  const { code, stdout, stderr } = await run(tmpdir(), [...flags, BATCH, MAIN], { input: JSON.stringify(lines) })
  if (code !== 0) throw new Error(`the batch ended with ${code}: ${stderr}`)
  return JSON.parse(stdout) as readonly Outcome[]
}

/** Paths of all files below a folder, separated by `/`. */
export function filesIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter(entry => entry.isFile())
    .map(entry =>
      join(entry.parentPath, entry.name)
        .slice(folder.length + 1)
        .replaceAll('\\', '/'),
    )
    .sort()
}
