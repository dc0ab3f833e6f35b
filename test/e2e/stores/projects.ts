/** Installs the services of a store as their users would, and runs `trial` on them. */
import { execFile, spawn } from 'node:child_process'
import { cpSync, existsSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { flagsFor } from '../../setup/v8-flags.ts'

const HERE = fileURLToPath(new URL('.', import.meta.url))
const ROOT = join(HERE, '../../..')
const TRIAL = join(ROOT, 'dist/src/cli/main.js')
const MAX_COMMAND_MS = 3_600_000

/** Packages that are there for the same lock stay. @returns the folder with the programs and their packages */
export async function install(folder: string, below: string): Promise<string> {
  const path = join(below, folder)
  const lock = join(path, 'package-lock.json')
  const own = join(path, 'node_modules/kafka-trial')
  cpSync(join(HERE, folder), path, { recursive: true })
  const wanted = readFileSync(join(path, 'lock.json'), 'utf8')
  if (!existsSync(own) || readFileSync(lock, 'utf8') !== wanted) {
    writeFileSync(lock, wanted)
    await promisify(execFile)('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund', '--silent'], { cwd: path })
  }
  // A folder that is kept may lead to another checkout.
  rmSync(own, { force: true })
  symlinkSync(ROOT, own, 'dir')
  return path
}

/**
 * A copy that shares the packages.
 * @param definition code for the argument of `defineService`, which may use `STORES` and what cases.ts exports
 */
export function project(installed: string, name: string, definition?: string): string {
  const path = `${installed}-${name}`
  rmSync(path, { recursive: true, force: true })
  cpSync(installed, path, { recursive: true, filter: file => file !== join(installed, 'node_modules') })
  symlinkSync(join(installed, 'node_modules'), join(path, 'node_modules'), 'dir')
  const config = `import { defineConfig, defineService } from 'kafka-trial'
import { READINGS } from ${JSON.stringify(join(HERE, 'cases.ts'))}
import { STORES } from ${JSON.stringify(join(HERE, 'stores.ts'))}
export default defineConfig({ workloads: [defineService(${definition})] })
`
  if (definition !== undefined) writeFileSync(join(path, 'trial.config.ts'), config)
  return path
}

/** @param started is told the id of the process */
export async function trial(cwd: string, words: readonly string[], started?: (pid: number) => void) {
  const child = spawn(process.execPath, [...flagsFor(words), TRIAL, ...words], {
    cwd,
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: MAX_COMMAND_MS,
  })
  const output = { stdout: '', stderr: '' }
  for (const stream of ['stdout', 'stderr'] as const) child[stream].on('data', part => (output[stream] += part))
  started?.(child.pid!)
  const code = await new Promise<number | null>((resolve, reject) => child.on('error', reject).on('close', resolve))
  return { code, ...output }
}

/** Of what `--reporter json` prints. */
export interface Outcome {
  readonly trials: number
  readonly valid: number
  readonly invalid: number
  readonly unknown: number
  readonly known: number
  readonly failures: readonly {
    readonly anomaly: string
    readonly title: string
    readonly report?: string
    readonly accept?: string
  }[]
  readonly undecided: readonly { readonly reason: string }[]
  readonly problems: readonly unknown[]
  readonly marks: Readonly<Record<string, number>>
}

export async function campaign(cwd: string, flags: readonly string[]) {
  const words = ['run', '--progress', 'none', '--reporter', 'json', ...flags]
  const { code, stdout, stderr } = await trial(cwd, words)
  if (!stdout.startsWith('{')) throw new Error(`trial run ended with ${code}\n${stdout}${stderr}`)
  return JSON.parse(stdout) as Outcome
}

/** @throws unless all trials have passed */
export function expectValid({ trials, valid, known, failures, undecided, problems }: Outcome, count: number): void {
  if (trials === count && valid + known === count) return
  const reasons = [
    ...failures.map(({ anomaly, title, report }) => `${anomaly}: ${title} ${report ?? ''}`),
    ...undecided.map(({ reason }) => `unknown: ${reason}`),
    ...problems.map(problem => JSON.stringify(problem)),
  ]
  throw new Error([`${valid + known} of ${count} trials are valid`, ...reasons].join('\n  '))
}
