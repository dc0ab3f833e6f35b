/**
 * `trial run --watch`: runs the campaign again when the config file or a file that it imports changes. Each run is a
 * separate process, because only a new process loads changed files. All runs have the same base seed, so that their
 * results can be compared.
 */
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathHere } from '../../artifacts/shell-command.ts'
import { CONFIG_FILES, findConfigFile } from '../../trial/input/load-config.ts'
import type { ExitCode } from '../../base/exit-code.ts'
import { onInterrupt } from '../interrupt.ts'
import type { CliOutput } from '../output.ts'
import { withImports } from './imported-files.ts'

/** Environment variable that gives the runs their common base seed, for a campaign that names none. */
const WATCHED = 'KAFKA_TRIAL_WATCHED'
const LOOK_EVERY_MS = 250
const MAX_LISTED = 4

export const seedOfWatch = (): string | undefined => process.env[WATCHED]

/** @param config the value of `--config` */
export async function watchRuns(config: string | undefined, output: CliOutput): Promise<ExitCode> {
  // '': prints nothing, because the campaign itself reports that it was interrupted.
  const interrupt = onInterrupt(output, '')
  const env = { ...process.env, [WATCHED]: randomBytes(6).toString('hex') }
  while (interrupt.code === undefined) {
    const files = watchedFiles(config)
    const run = spawn(process.execPath, [...process.execArgv, ...process.argv.slice(1)], { env, stdio: 'inherit' })
    const isOver = new Promise<void>((done, fail) => run.once('exit', () => done()).once('error', fail))
    const change = changedFile(files, interrupt.signal)
    const hasEnded = await Promise.race([isOver.then(() => true), change.then(() => false)])
    if (hasEnded && !interrupt.signal.aborted) output.note(`\nwaiting for changes of ${listed(files)}; Ctrl-C ends`)
    // The campaign prints what it has found so far.
    if (!hasEnded) run.kill('SIGINT')
    await isOver
    const changed = await change
    if (changed !== undefined) output.note(`\n${pathHere(changed)} has changed`)
  }
  interrupt.done()
  return interrupt.code
}

function listed(files: readonly string[]): string {
  const more = files.length - MAX_LISTED
  return `${files.slice(0, MAX_LISTED).map(pathHere).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}

/** Without a config file, watches for the creation of one. */
function watchedFiles(config: string | undefined): string[] {
  const file = config ?? findConfigFile(process.cwd())
  return file === undefined ? CONFIG_FILES.map(name => resolve(name)) : withImports(file)
}

/** Waits until a file has changed and is not being written any more. Undefined: interrupted. */
async function changedFile(files: readonly string[], signal: AbortSignal): Promise<string | undefined> {
  const before = files.map(stateOf)
  for (let last = before; !signal.aborted;) {
    await sleep(LOOK_EVERY_MS, undefined, { signal }).catch(() => undefined)
    const now = files.map(stateOf)
    const index = now.findIndex((state, at) => state !== before[at])
    if (index >= 0 && now.every((state, at) => state === last[at])) return files[index]
    last = now
  }
  return undefined
}

function stateOf(file: string): string {
  const stats = statSync(file, { throwIfNoEntry: false })
  return stats === undefined ? 'missing' : `${stats.mtimeMs} ${stats.size} ${stats.ino}`
}
