/** Tests the debugging of a service: breakpoints through the inspector, and its console output in replays. */
import { spawn } from 'node:child_process'
import { EventEmitter, once } from 'node:events'
import { symlinkSync } from 'node:fs'
import type { Debugger, Runtime } from 'node:inspector'
import { SourceMap, type SourceMapPayload } from 'node:module'
import { type AddressInfo, createServer } from 'node:net'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { PACKAGE } from '../../../src/base/package-folder.ts'
import { forgetSecrets } from '../../../src/base/secrets/secrets.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { serviceIn } from '../../../src/service/hosting/workload/define-service.ts'
import { replayToken } from '../../../src/api/vitest/index.ts'
import { GUARD, LONG } from '../../long.ts'
import { folderWith } from '../project-folder.ts'
import { MAIN, type Outcome, removeFolders, trial } from '../run-cli.ts'

afterAll(removeFolders)
afterAll(forgetSecrets)

const SECRET = 'q8Zr4LmX0vTb7Kp2'
const SERVICE = {
  name: 'app',
  entry: './main.ts',
  instances: 1,
  feeds: [{ name: 'in' }],
  records: [1, 1],
  redis: true,
} as const
const FILES = {
  'package.json': '{"type":"module"}',
  'tsconfig.json': '{"compilerOptions":{"experimentalDecorators":true,"emitDecoratorMetadata":true}}',
  '.env': `API_KEY=${SECRET}`,
  'trial.config.ts': `import { defineService } from 'kafka-trial'
    export default { workloads: [defineService(${JSON.stringify(SERVICE)})] }`,
  'main.ts': `import { Redis } from 'ioredis'
import { Kafka } from 'kafkajs'
import { Fees } from './fees.cts'

interface Unused {
  id: number
}
process.loadEnvFile()
const redis = new Redis(process.env.REDIS_URL!)
const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS!.split(','), logLevel: 0, clientId: 'a', ssl: false })
const consumer = kafka.consumer({ groupId: 'app' })
await consumer.subscribe({ topic: 'in', fromBeginning: true })
await consumer.run({
  eachMessage: async ({ message }) => {
    await redis.set('lock', 'held', 'PX', 300)
    const fee: number = new Fees(3).of(2)
    console.log('fee', fee, await redis.get('lock'), process.env.API_KEY)
    await fetch('http://bank.example/fees', { method: 'POST', body: message.value })
  },
})
// Only the baseline shows that a run need not wait for this timer.
setInterval(() => {}, 100_000)`,
  'fees.cts': `enum Rate { Low = 1, Middle, High }
const logged = (..._: unknown[]) => {}

@logged
export class Fees {
  constructor(@logged private readonly base: number) {}

  @logged
  of(cents: number): number {
    const fee = cents * Rate.High
    return fee + this.base + this.extra
  }

  private extra = 1
}`,
}
const LOGGED = /^ *\d+\.\d{6}s {2}app-1 {2}fee 10 held \[API_KEY\]$/m
const REPLAY = ['replay', 'plan.json', '--no-report']

/** Node 20 has a WebSocket client only behind a flag, so a process passes the messages on as lines. */
const BRIDGE = `const socket = new WebSocket(process.argv[1])
  socket.onopen = () => readline.createInterface({ input: process.stdin }).on('line', line => socket.send(line))
  socket.onmessage = ({ data }) => console.log(data)`

function attach(url: string) {
  const bridge = spawn(process.execPath, ['--experimental-websocket', '-e', BRIDGE, url])
  onTestFinished(() => void bridge.kill())
  const events = new EventEmitter()
  createInterface({ input: bridge.stdout }).on('line', line => {
    const { id, method, params, result } = JSON.parse(line) as Record<string, unknown>
    events.emit(String(method ?? id), params ?? result)
  })
  let id = 0
  const post = async (method: string, params = {}): Promise<unknown> => {
    bridge.stdin.write(`${JSON.stringify({ id: ++id, method, params })}\n`)
    return (await once(events, String(id)))[0]
  }
  const scripts = new Map<string, Debugger.ScriptParsedEventDataType>()
  events.on('Debugger.scriptParsed', (script: Debugger.ScriptParsedEventDataType) =>
    scripts.set(script.scriptId, script),
  )
  /** Where the process stops next: the line in its script, the place by the source map, and a value there. */
  const nextStop = async (method: string, expression: string) => {
    const [[paused]] = await Promise.all([once(events, 'Debugger.paused'), post(method)])
    const { location, callFrameId } = (paused as Debugger.PausedEventDataType).callFrames[0]!
    const script = scripts.get(location.scriptId)!
    const map = new SourceMap(JSON.parse(atob(script.sourceMapURL!.split(',')[1]!)) as SourceMapPayload)
    const origin = map.findOrigin(location.lineNumber + 1, location.columnNumber! + 1)
    const found = await post('Debugger.evaluateOnCallFrame', { callFrameId, expression })
    const { value } = (found as Debugger.EvaluateOnCallFrameReturnType).result
    const mapped = 'fileName' in origin && `${basename(origin.fileName)}:${origin.lineNumber}:${origin.columnNumber}`
    return [location.lineNumber + 1, mapped, value]
  }
  return { events, post, nextStop, disconnect: () => bridge.kill() }
}

describe('a replay of a service', LONG, () => {
  let cwd: string
  let plain: Outcome
  beforeAll(async () => {
    cwd = folderWith(FILES)
    symlinkSync(join(PACKAGE, 'node_modules'), join(cwd, 'node_modules'))
    const options = { ...DEFAULT_GENERATE_OPTIONS, workload: 'app', families: [] }
    const plan = generatePlan('debug', options, serviceIn(cwd, SERVICE))
    folderWith({ 'plan.json': JSON.stringify({ format: plan.format, plan }) }, cwd)
    plain = await trial(cwd, ...REPLAY, '--verbose')
  }, 300_000)

  it('prints its console output to standard error, with virtual times and without secrets', GUARD, () => {
    expect(plain.stderr).toMatch(LOGGED)
    expect(plain.stdout).not.toContain('fee 10')
    expect(plain.code).toBe(0)
  })

  it('has its console output in the error of a test', async () => {
    const options = { expect: 'lost-write', workloads: [serviceIn(cwd, SERVICE)], out: join(cwd, 'out') }
    await expect(replayToken(join(cwd, 'plan.json'), options)).rejects.toThrow(LOGGED)
  })

  it('stops on the lines of the TypeScript sources, and has the same digests after a wait', async () => {
    const child = spawn(process.execPath, [MAIN, ...REPLAY, '--inspect-brk=0', '--verbose', '--color=never'], { cwd })
    onTestFinished(() => void child.kill('SIGKILL'))
    const stdout = text(child.stdout)
    const exited = once(child, 'exit')
    const [first] = await once(createInterface({ input: child.stderr }), 'line')
    const { events, post, nextStop, disconnect } = attach(/ws:\/\/127\.0\.0\.1:\S+/.exec(String(first))![0])
    const logged: unknown[] = []
    events.on('Runtime.consoleAPICalled', ({ args }: Runtime.ConsoleAPICalledEventDataType) =>
      logged.push(args[0]!.value),
    )
    for (const domain of ['Runtime', 'Debugger']) await post(`${domain}.enable`)
    for (const [file, line] of [
      ['main.ts', 17],
      ['main.ts', 18],
      ['fees.cts', 11],
    ] as const)
      await post('Debugger.setBreakpointByUrl', { url: pathToFileURL(join(cwd, file)).href, lineNumber: line - 1 })
    expect(await nextStop('Runtime.runIfWaitingForDebugger', 'process.env.API_KEY')).toEqual([
      8,
      'main.ts:8:1',
      undefined,
    ])
    expect(await nextStop('Debugger.resume', 'fee')).toEqual([11, expect.stringContaining('fees.cts:11:'), 6])
    expect(await nextStop('Debugger.resume', 'fee')).toEqual([17, 'main.ts:17:5', 10])
    // Longer than the lock lives in the real Redis.
    await sleep(1_000)
    expect(await nextStop('Debugger.resume', 'fee')).toEqual([18, 'main.ts:18:5', 10])
    expect(logged).toEqual([expect.stringContaining('fee 10 held [API_KEY]')])
    disconnect()
    expect(await stdout).toBe(plain.stdout)
    expect(plain.stdout).toMatch(/event checksum \w+/)
    expect(await exited).toEqual([0, null])
  })

  it('refuses a port that is in use', async () => {
    const server = createServer().listen(0, '127.0.0.1')
    onTestFinished(() => void server.close())
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    const outcome = await trial(cwd, ...REPLAY, '--inspect-brk', String(port))
    expect(outcome).toMatchObject({ code: 64, stdout: '', stderr: expect.stringContaining(`port ${port}`) })
  })
})
