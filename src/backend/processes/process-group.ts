/**
 * Runs a real command and tracks all its descendants. As in a container, they receive signals together and end
 * together. A watchdog (keeper.ts) kills any that remain when the harness exits.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { closeSync, existsSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import type { Writable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { masked } from '../../base/secrets/secrets.ts'
import { TrialError } from '../../base/trial-error.ts'
import { fullFolderError } from './full-folder.ts'
import { holdFolder, removeLeftFolders, spawnKeeper } from './keeper.ts'
import { isProgram } from './on-path.ts'
import { readLines } from './output-lines.ts'
import { livingGroups, signalGroup } from './process-table.ts'

/** New descendants are looked for often at first, when wrappers start them, and then ever more rarely. */
const FIRST_SCAN_MS = 50
const MAX_SCAN_MS = 1_000
const POLL_MS = 20
/** A daemon that has escaped may keep the pipes open. */
const MAX_OUTPUT_WAIT_MS = 200

export const FOLDER_PREFIX = 'trial-command-'

export interface CommandOptions {
  readonly command: readonly string[]
  /** A program with arguments that replaces itself with the command, such as `nsenter`. */
  readonly wrapper?: readonly string[]
  /** The path by which the harness sees the root folder of the wrapper's mount namespace. */
  readonly root?: string
  readonly cwd: string
  /** The complete environment. No variable is inherited. */
  readonly env: Readonly<Record<string, string>>
  /** Gets each line of standard output and standard error, with secrets masked. */
  readonly onLine?: ((line: string) => void) | undefined
  /** If true, standard input is a pipe that `write` writes to. */
  readonly hasInput?: boolean
  /** Set this if the command starts no other process, so that the process table need not be scanned. */
  readonly isSingle?: boolean
}

export interface ProcessExit {
  /** For example `exit code 1` or `SIGKILL`. */
  readonly reason: string
  /** The command could not be started at all. */
  readonly error?: TrialError
}

/** Starts commands, and has a private folder for their files. Neither outlives `close` or the harness. */
export class Processes {
  readonly folder = join(resolve(tmpdir()), FOLDER_PREFIX + randomBytes(6).toString('hex'))
  private readonly keeper = spawnKeeper(this.folder)
  private readonly running = new Set<ProcessGroup>()
  /** The commands inherit these descriptors, so that the folder stays if they outlive the harness and its watchdog. */
  private held: readonly number[] = []
  private readonly keeperEnded = new Promise(ended => this.keeper.on('close', ended).on('error', ended))

  /** @throws TrialError('usage') on Windows, TrialError('output') if the folder cannot be created */
  static async open(platform = process.platform): Promise<Processes> {
    if (platform === 'win32')
      throw new TrialError(
        'usage',
        'a trial cannot have real processes on Windows, which has no process groups, SIGSTOP or SIGTERM',
        'run the trial in WSL or in a Linux container',
      )
    await removeLeftFolders(resolve(tmpdir()))
    const full = fullFolderError(tmpdir())
    if (full !== undefined) throw full
    const processes = new Processes()
    const { keeper, keeperEnded, folder } = processes
    keeper.stdin.on('error', () => {})
    keeper.stderr.resume()
    const isReady = new Promise(ready => keeper.stdout.on('data', () => ready(true)))
    if ((await Promise.race([isReady, keeperEnded])) !== true)
      throw new TrialError('output', `the folder ${folder} could not be created`, 'set TMPDIR to a writable folder')
    processes.held = holdFolder(folder)
    return processes
  }

  private constructor() {}

  start(options: CommandOptions): ProcessGroup {
    const started = new ProcessGroup(options, this.held, () => this.tellKeeper())
    this.running.add(started)
    this.tellKeeper()
    void started.ended.then(() => this.running.delete(started))
    return started
  }

  /** Lets the harness exit without calling `close`. */
  unref(): this {
    const { keeper } = this
    for (const one of [keeper, keeper.stdin, keeper.stdout, keeper.stderr]) (one as { unref(): void }).unref()
    return this
  }

  /** Kills all that still runs, and removes the folder. @throws TrialError('output') if the folder was full */
  async close(): Promise<void> {
    const full = fullFolderError(tmpdir())
    for (const one of this.running) one.signal('SIGKILL')
    await Promise.all([...this.running].map(({ ended }) => ended))
    this.held.forEach(descriptor => closeSync(descriptor))
    this.held = []
    this.keeper.stdin.end()
    await this.keeperEnded
    if (full !== undefined) throw full
  }

  /** Sends the watchdog the current groups. Ended ones must be dropped, because the system may reuse their ids. */
  private tellKeeper(): void {
    this.keeper.stdin.write(`${[...this.running].flatMap(({ groups }) => [...groups]).join(' ')}\n`)
  }
}

let lasting: Promise<Processes> | undefined

/** Makes a temporary folder that lasts as long as this thread. */
export async function lastingFolder(name: string): Promise<string> {
  const { folder } = await (lasting ??= Processes.open().then(opened => opened.unref()))
  return mkdtempSync(join(folder, `${name}-`))
}

export class ProcessGroup {
  /** Resolves when all of its processes are gone and their output has been read. Never rejects. */
  readonly ended: Promise<ProcessExit>
  /** The ids of the command's process group, and of those that its descendants have created. */
  groups: ReadonlySet<number> = new Set()
  private readonly onGroups: () => void
  private readonly isSingle: boolean
  private input: Writable | null = null
  private isTerminating = false
  private timer: NodeJS.Timeout | undefined = undefined

  constructor(options: CommandOptions, inherited: readonly number[], onGroups: () => void) {
    this.onGroups = onGroups
    this.isSingle = options.isSingle === true
    this.ended = this.run(options, inherited).catch((error: NodeJS.ErrnoException) => ({
      reason: 'not started',
      error: notStarted(options, error),
    }))
  }

  /** Signals the command and all its descendants, if any are still running. */
  signal(signal: NodeJS.Signals): void {
    // The processes are stopped first, or they could send another request while the process table is scanned.
    const known = this.groups
    const isFreezing = signal === 'SIGKILL' || signal === 'SIGSTOP'
    if (isFreezing) for (const group of known) signalGroup(group, 'SIGSTOP')
    this.scan()
    this.isTerminating ||= signal === 'SIGTERM' || signal === 'SIGINT'
    for (const group of this.groups) signalGroup(group, signal)
  }

  /** Writes to standard input, which requires `hasInput`. The text is dropped if the process has exited. */
  write(text: string): void {
    this.input?.write(text)
  }

  private async run(options: CommandOptions, inherited: readonly number[]): Promise<ProcessExit> {
    const { command, wrapper = [], root = '', cwd, env, onLine = () => {}, hasInput = false } = options
    if (wrapper.length > 0) checkProgram(options)
    const [program = '', ...args] = [...wrapper, ...command]
    const child = spawn(program, args, {
      cwd: root + cwd,
      env,
      detached: true,
      stdio: [hasInput ? 'pipe' : 'ignore', 'pipe', 'pipe', ...inherited],
    })
    const outputs = [child.stdout!, child.stderr!]
    this.input = child.stdin?.on('error', () => {}) ?? null
    const closed = new Promise(resolve => child.on('close', resolve))
    if (child.pid !== undefined) {
      this.groups = new Set([child.pid])
      this.scanAfter(FIRST_SCAN_MS)
      for (const output of outputs) readLines(output, onLine)
    }
    const reason = await exitOf(child)
    // SIGTERM ends a shell at once, while the service that it has started is still shutting down.
    for (this.scan(); this.groups.size > 0; this.scan()) {
      if (!this.isTerminating) this.signal('SIGKILL')
      await sleep(POLL_MS)
    }
    clearTimeout(this.timer)
    await Promise.race([closed, sleep(MAX_OUTPUT_WAIT_MS, undefined, { ref: false })])
    for (const stream of outputs) stream.destroy()
    return { reason }
  }

  private scanAfter(ms: number): void {
    this.timer = setTimeout(() => {
      this.scan()
      this.scanAfter(Math.min(2 * ms, MAX_SCAN_MS))
    }, ms).unref()
  }

  private scan(): void {
    const before = this.groups
    if (before.size === 0) return
    this.groups = this.isSingle ? new Set([...before].filter(group => signalGroup(group, 0))) : livingGroups(before)
    if (this.groups.size !== before.size || [...before].some(group => !this.groups.has(group))) this.onGroups()
  }
}

const exitOf = (child: ChildProcess): Promise<string> =>
  new Promise((resolve, reject) => {
    child.on('error', reject).on('exit', (code, signal) => resolve(signal ?? `exit code ${code}`))
  })

/**
 * Throws what `spawn` would. A wrapper would only end with an exit code, as if the command had failed. A search with
 * `which` would not tell a missing file from one that is not executable.
 */
function checkProgram({ command: [program = ''], root = '', cwd, env }: CommandOptions): void {
  const folders = program.includes('/') ? [''] : (env['PATH'] ?? '/usr/bin:/bin').split(delimiter)
  const paths = folders.map(folder => root + resolve(cwd, folder, program))
  if (!paths.some(isProgram)) throw Object.assign(new Error(), { code: paths.some(existsSync) ? 'EACCES' : 'ENOENT' })
}

function notStarted({ command: [program], cwd }: CommandOptions, { code, message }: NodeJS.ErrnoException): TrialError {
  if (!existsSync(cwd)) return new TrialError('config', `there is no folder ${cwd}`, 'see `cwd` of the service')
  if (code === 'EACCES')
    return new TrialError('config', `'${program}' is not executable`, 'use chmod +x, or name its interpreter before it')
  if (code !== 'ENOENT') return new TrialError('config', masked(`cannot start '${program}': ${message}`))
  return new TrialError(
    'config',
    masked(`there is no command '${program}'`),
    `it is looked for in PATH, or with a slash from ${cwd}; no shell reads it, so for a line of shell use sh -c "..."`,
  )
}
