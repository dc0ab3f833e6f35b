/** Observes a command line in a process of its own, which can get variables, a Redis and an interrupt. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { portsFrom } from '../../../src/backend/served/free-ports.ts'
import { shellWords } from '../../../src/formats/shell-words.ts'
import { flagsFor } from '../../setup/v8-flags.ts'
import { emptyFolder, MAIN, REAL_FILES, trial } from '../run-cli.ts'
import { HANGS_AFTER_MS } from '../warm-process.ts'
import { newProject, observe } from './project.ts'

export const INTERRUPTED = 130
const PLAIN = { NO_COLOR: '1', FORCE_COLOR: undefined, TRIAL_PROFILE: undefined, GITHUB_STEP_SUMMARY: undefined }

/** In the line and in `env`, `{project}` stands for the folder, and `{redis}` for the URL of a new server. */
export interface Conditions {
  /** A command line that prepares the project. */
  readonly first?: string
  readonly env?: Readonly<Record<string, string>>
  /** A file of `PROGRAM_FILES` that Node loads before the command line. */
  readonly preload?: string
  readonly input?: string
  /** The process is interrupted as soon as its output matches. */
  readonly until?: RegExp
}

async function startRedis() {
  const [port] = await portsFrom(0, 1)
  const server = spawn('redis-server', ['--bind', '127.0.0.1', '--port', `${port}`], { cwd: emptyFolder() })
  await new Promise((resolve, reject) => {
    server.on('error', reject).on('exit', code => reject(new Error(`redis-server ended with exit code ${code}`)))
    server.stdout.on('data', text => String(text).includes('Ready to accept') && resolve(undefined))
  })
  return { url: `redis://127.0.0.1:${port}`, stop: () => server.kill('SIGKILL') }
}

export async function observeProcess(line: string, conditions: Conditions): Promise<string> {
  const { first, env = {}, preload, input = '', until } = conditions
  const cwd = newProject()
  if (first !== undefined) await trial(cwd, ...shellWords(first))
  const redis = [line, ...Object.values(env)].join().includes('{redis}') ? await startRedis() : undefined
  const fill = (text: string): string => text.replace('{project}', cwd).replace('{redis}', redis?.url ?? '')
  const args = shellWords(line).map(fill)
  const preloaded = preload === undefined ? [] : ['--require', join(cwd, 'in', preload)]
  const child = spawn(process.execPath, [...flagsFor(args), ...preloaded, MAIN, ...args], {
    cwd,
    env: {
      ...process.env,
      ...PLAIN,
      TRIAL_WRITABLE: REAL_FILES,
      ...Object.fromEntries(Object.entries(env).map(([name, text]) => [name, fill(text)])),
    },
    timeout: HANGS_AFTER_MS,
  })
  const output = { stdout: '', stderr: '' }
  for (const stream of ['stdout', 'stderr'] as const)
    child[stream].setEncoding('utf8').on('data', (text: string) => {
      output[stream] += text
      if (!child.killed && until?.test(output[stream])) child.kill('SIGINT')
    })
  child.stdin.end(input)
  await once(child, 'close').finally(redis?.stop)
  return observe(cwd, { ...output, code: child.signalCode === 'SIGINT' ? INTERRUPTED : child.exitCode })
}
