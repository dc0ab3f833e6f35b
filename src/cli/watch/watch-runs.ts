/**
 * `trial run --watch`: runs the campaign again when a file that it has read changes. The campaigns run in a child
 * process, which outlives edits of a service's source files, and is replaced after any other change. All runs have the
 * same base seed, so that their results can be compared.
 */
import util from 'node:util'
import { randomBytes } from 'node:crypto'
import { rmSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { pathHere } from '../../replay/shell-command.ts'
import type { ExitCode } from '../../base/exit-code.ts'
import { stateOf } from '../../campaign/subjects/simulation/executors/file-uses.ts'
import { envTextAt, flaggedEnvFiles } from '../../service/hosting/env-files.ts'
import { repositoryOf } from '../../service/hosting/project-files.ts'
import { CONFIG_FILES, findConfigFile } from '../../trial/input/load-config.ts'
import { onInterrupt } from '../interrupt.ts'
import type { CliOutput } from '../output.ts'
import { withImports } from '../../base/files/imported-files.ts'
import { CampaignProcess } from './campaign-process.ts'
import { type FileChange, WatchedFiles } from './watched-files.ts'
import { temporaryStore, WATCHED } from './watched-run.ts'

const LOOK_EVERY_MS = 250
const MAX_LISTED = 4
/** A config file that sets `watch` is also loaded here. What it adds from a `.env` file must not reach later runs. */
const ENVIRONMENT = { ...process.env }

/** @param config the value of `--config` */
export async function watchRuns(config: string | undefined, output: CliOutput): Promise<ExitCode> {
  // '': prints nothing, because the campaign itself reports that it was interrupted.
  const interrupt = onInterrupt(output, '')
  const env = { ...withoutEnvFiles(ENVIRONMENT), [WATCHED]: randomBytes(6).toString('hex') }
  while (interrupt.code === undefined) {
    const files = configFiles(config)
    const campaigns = new CampaignProcess(env, use => files.add(use))
    let isWarm = true
    while (isWarm) isWarm = await runUntilChange(campaigns, files, interrupt.signal, output)
    await campaigns.close()
  }
  rmSync(temporaryStore(env[WATCHED]), { recursive: true, force: true })
  interrupt.done()
  return interrupt.code
}

/** @returns whether the same process can run the next campaign */
async function runUntilChange(
  campaigns: CampaignProcess,
  files: WatchedFiles,
  signal: AbortSignal,
  output: CliOutput,
): Promise<boolean> {
  const isOver = campaigns.run()
  const change = nextChange(files, signal)
  const hasEnded = await Promise.race([isOver.then(() => true), change.then(() => false)])
  if (!hasEnded) campaigns.interrupt()
  else if (!signal.aborted) output.note(`\nwaiting for changes of ${listed(files.paths)}; Ctrl-C ends`)
  await isOver
  const changed = await change
  if (changed === undefined) return false
  // The signal ends a process whose campaign had just ended by itself.
  if (!hasEnded) await sleep(LOOK_EVERY_MS)
  output.note(`\n${pathHere(changed.path)} has changed`)
  return !signal.aborted && campaigns.isAlive && !files.take().some(({ needsRestart }) => needsRestart)
}

function listed(files: readonly string[]): string {
  if (files.length === 0) return CONFIG_FILES[0]!
  const more = files.length - MAX_LISTED
  return `${files.slice(0, MAX_LISTED).map(pathHere).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}

/** What is known before a run. Without a config file, watches for the creation of one. */
function configFiles(config: string | undefined): WatchedFiles {
  const file = config ?? findConfigFile(process.cwd())
  const files = new WatchedFiles(repositoryOf(dirname(file ?? '.')))
  for (const name of [...(file === undefined ? CONFIG_FILES : withImports(file)), ...flaggedEnvFiles()]) {
    const path = resolve(name)
    // Node may load JavaScript unobserved. TypeScript that the run does not report was imported only for its types.
    files.add({ path, aspect: 'content', state: stateOf(path, 'content'), isRetained: !file || !path.endsWith('ts') })
  }
  return files
}

/** The child process reads the files of `node --env-file` itself, but inherited variables would take precedence. */
function withoutEnvFiles(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const files = flaggedEnvFiles().map(path => util.parseEnv(envTextAt(path) ?? ''))
  const loaded = Object.assign({}, ...files) as NodeJS.ProcessEnv
  return Object.fromEntries(Object.entries(env).filter(([name, value]) => loaded[name] !== value))
}

/** Waits until a file has changed and is not being written any more. Undefined: interrupted. */
async function nextChange(files: WatchedFiles, signal: AbortSignal): Promise<FileChange | undefined> {
  for (let last: FileChange[] = []; !signal.aborted;) {
    await sleep(LOOK_EVERY_MS, undefined, { signal }).catch(() => undefined)
    const now = files.peek()
    if (now.length > 0 && isDeepStrictEqual(now, last)) return now[0]
    last = now
  }
  return undefined
}
