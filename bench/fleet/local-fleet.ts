/** A Redis on loopback, and processes of the command line around it, in a temporary folder: for checks and benchmarks. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { PACKAGE } from '../../src/base/package-folder.ts'
import type { Search } from '../../src/campaign/subjects/simulation/search/blocks.ts'
import type { GenerateOptions } from '../../src/plan/generate-options.ts'

/** Such as `valkey-server`. */
const SERVER = process.env['REDIS_SERVER'] ?? 'redis-server'
const MAIN = join(PACKAGE, 'dist/src/cli/main.js')

/** See `instant-worker.ts`. */
export interface InstantWorker {
  /** The number that it claims. */
  readonly threads: number
  /** Number of real trials whose results it returns in turn. */
  readonly samples: number
  /** What it claims that a trial took. The size of batches follows from it. */
  readonly wallMs: number
  readonly generate?: Partial<GenerateOptions>
  readonly search?: Search
}

export async function until(what: string, isDone: () => boolean | Promise<boolean>, seconds = 600): Promise<void> {
  for (const end = Date.now() + 1_000 * seconds; !(await isDone()); await sleep(50))
    if (Date.now() > end) throw new Error(`waited ${seconds} s in vain for ${what}`)
}

export class Running {
  /** Standard output and error so far. */
  output = ''
  code: number | string | undefined
  readonly child: ChildProcess
  readonly ended: Promise<unknown>

  constructor(command: string, args: readonly string[], cwd: string, env: NodeJS.ProcessEnv) {
    this.child = spawn(command, args, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] })
    for (const stream of [this.child.stdout!, this.child.stderr!]) stream.on('data', text => (this.output += text))
    this.ended = new Promise(resolve =>
      this.child.on('close', (code, signal) => resolve((this.code = code ?? signal!))),
    )
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    this.child.kill(signal)
    await this.ended
  }

  async prints(text: string): Promise<void> {
    await until(`'${text}'`, () => this.output.includes(text) || this.code !== undefined)
    if (!this.output.includes(text)) throw new Error(`a process ended without '${text}':\n${this.output}`)
  }
}

export async function freePort(): Promise<number> {
  const server = createServer()
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  await new Promise(resolve => server.close(resolve))
  return port
}

export class LocalFleet {
  readonly folder = mkdtempSync(join(tmpdir(), 'kafka-trial-fleet-'))
  readonly password = randomBytes(12).toString('hex')
  readonly processes: Running[] = []
  server!: Running
  private port = 0

  /** Runs `work` with a new server, and ends all processes afterwards. */
  static async with<T>(settings: readonly string[], work: (fleet: LocalFleet) => Promise<T>): Promise<T> {
    if (spawnSync(SERVER, ['--version']).status !== 0) {
      console.error(`error: this needs ${SERVER}\nhint: apt-get install redis-server, or name another in REDIS_SERVER`)
      process.exit(64)
    }
    const fleet = new LocalFleet()
    const killAll = (): void => fleet.processes.forEach(({ child }) => child.kill('SIGKILL'))
    const remove = (): void => rmSync(fleet.folder, { recursive: true, force: true, maxRetries: 3 })
    process.on('exit', killAll).on('exit', remove)
    try {
      fleet.port = await freePort()
      await fleet.startServer(settings)
      return await work(fleet)
    } finally {
      killAll()
      process.off('exit', killAll).off('exit', remove)
      await Promise.all(fleet.processes.map(({ ended }) => ended))
      remove()
    }
  }

  get url(): string {
    return `redis://:${this.password}@127.0.0.1:${this.port}`
  }

  async startServer(settings: readonly string[]): Promise<void> {
    const own = ['--bind', '127.0.0.1', '--port', `${this.port}`, '--requirepass', this.password, '--save', '']
    this.server = this.start('redis', SERVER, [...own, ...settings])
    await this.server.prints('Ready to accept connections')
  }

  /** `machine`: the folder in which it runs. */
  start(machine: string, command: string, args: readonly string[], more: NodeJS.ProcessEnv = {}): Running {
    const env = Object.entries(process.env).filter(([name]) => !/^(?:TRIAL_|GITHUB_STEP_SUMMARY)/.test(name))
    const running = new Running(command, args, this.machine(machine), { ...Object.fromEntries(env), ...more })
    this.processes.push(running)
    return running
  }

  trial(machine: string, args: readonly string[], env?: NodeJS.ProcessEnv): Running {
    return this.start(machine, process.execPath, [MAIN, ...args], env)
  }

  async startInstantWorker(options: InstantWorker): Promise<void> {
    const args = [join(PACKAGE, 'dist/bench/fleet/instant-worker.js'), JSON.stringify(options)]
    await this.start('worker', process.execPath, args, { TRIAL_REDIS: this.url }).prints('waiting for campaigns')
  }

  machine(name: string): string {
    mkdirSync(join(this.folder, name), { recursive: true })
    return join(this.folder, name)
  }

  /** Empty if the file does not exist yet. */
  read(machine: string, file: string): string {
    try {
      return readFileSync(join(this.folder, machine, file), 'utf8')
    } catch {
      return ''
    }
  }

  async ask<T>(question: (client: Redis) => Promise<T>): Promise<T> {
    const client = new Redis({ host: '127.0.0.1', port: this.port, password: this.password, protocol: 2 })
    return question(client).finally(() => client.disconnect())
  }
}
