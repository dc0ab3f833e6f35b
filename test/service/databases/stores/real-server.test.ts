/** The host of real servers, tried with a server for Node that echoes lines. It needs none of the stores. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, it, vi } from 'vitest'
import { PACKAGE } from '../../../../src/base/package-folder.ts'
import { PULSE } from '../../../../src/base/runtime/pulse.ts'
import { findProgram } from '../../../../src/service/databases/stores/find-program.ts'
import { RealServer } from '../../../../src/service/databases/stores/real-server.ts'
import { GUARD, LONG } from '../../../long.ts'

const ECHO = `require('node:net').createServer(socket => socket.on('data', bytes => {
  const line = String(bytes)
  if (line === 'die\\n') console.log('last words'), process.exit(3)
  else if (line === 'compute\\n') {
    for (let i = 0; i < 7; i++) require('node:child_process').spawn('sh', ['-c', 'while :; do :; done'])
    for (const before = process.cpuUsage(); process.cpuUsage(before).user < 400_000; ) for (let i = 0; i < 1e6; ) i++
    socket.write(bytes)
  } else if (line !== 'hang\\n') socket.write(line === 'pid\\n' ? process.pid + '\\n' : bytes)
})).listen('s')`
const sizeOf = (bytes: Buffer): number => bytes.indexOf(10) + 1

function echo(watchdogMs?: number) {
  const server = new RealServer('Echo 1', watchdogMs)
  server.start(process.execPath, ['-e', ECHO])
  const wire = server.connect('s', sizeOf)
  return { server, ask: (line: string) => (wire.write(Buffer.from(`${line}\n`)), String(wire.read()).trim()) }
}

/** An orphan that nobody has reaped yet does not run. */
async function isRunning(pid: string): Promise<boolean> {
  const ps = spawn('/bin/sh', ['-c', `cat /proc/${pid}/stat 2>/dev/null || ps -o stat= -p ${pid} 2>/dev/null`])
  const state = Buffer.concat(await ps.stdout.toArray()).toString()
  return state !== '' && !/(?:^\s*|\) )Z/.test(state)
}

it(
  'exchanges messages larger than the buffers of a socket, in a folder that only its user can enter',
  GUARD,
  async () => {
    const { server, ask } = echo()
    const large = 'x'.repeat(2_000_000)
    const pid = ask('pid')
    expect(ask(large) === large).toBe(true)
    expect(statSync(server.folder).mode & 0o777).toBe(0o700)
    expect(await isRunning(pid)).toBe(true)
    server.remove()
    expect([existsSync(server.folder), await isRunning(pid)]).toEqual([false, false])
  },
)

it.each([
  ['die', /last words\nexit status 3/],
  ['hang', /nothing about your service/],
])('takes a server that is told to %s for an error of the harness', LONG, async (line, hint) => {
  const { server, ask } = echo(4_000)
  const pid = ask('pid')
  const onWait = vi.fn()
  PULSE.subscribe(onWait)
  expect(() => ask(line)).toThrow(expect.objectContaining({ code: 'internal', hint: expect.stringMatching(hint) }))
  PULSE.unsubscribe(onWait)
  if (line === 'hang') expect(onWait.mock.calls.length).toBeGreaterThan(4)
  expect(await isRunning(pid)).toBe(false)
  server.remove()
})

it.runIf(process.platform === 'linux')('waits for a server that shares its processor with seven loops', LONG, () => {
  const { server, ask } = echo(2_500)
  const pid = ask('pid')
  const processor = /Cpus_allowed_list:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'latin1'))![1]!
  execFileSync('taskset', ['-pc', processor, pid])
  try {
    expect(ask('compute')).toBe('compute')
  } finally {
    server.remove()
  }
})

const SOURCE = join(PACKAGE, 'src/service/databases/stores/real-server.ts')
const HOSTING = `const { RealServer } = await import(${JSON.stringify(pathToFileURL(SOURCE))})
const server = new RealServer('Echo 1')
server.start(process.execPath, ['-e', ${JSON.stringify(ECHO)}])
const wire = server.connect('s', bytes => bytes.indexOf(10) + 1)
wire.write(Buffer.from('pid\\n'))
;(await import('node:fs')).writeSync(1, server.folder + ' ' + wire.read())
wire.write(Buffer.from('hang\\n'))
wire.read()`
const LOADER = join(PACKAGE, 'scripts/run-typescript.mjs')
const LOADS = `(await import('node:module')).register(${JSON.stringify(pathToFileURL(LOADER))});`
const IN_WORKER = `const url = new URL(${JSON.stringify(`data:text/javascript,${encodeURIComponent(LOADS + HOSTING)}`)})
const worker = new (await import('node:worker_threads')).Worker(url, { execArgv: [] })
process.stdin.on('data', () => worker.terminate())`

it.each([
  ['its process gets SIGKILL', HOSTING],
  ['its worker is terminated', IN_WORKER],
])('leaves neither server nor folder when %s during a request', LONG, async (_, program) => {
  const harness = spawn(process.execPath, ['--import', LOADER, '--input-type=module', '-e', program], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  try {
    const [folder = '', pid = ''] = String(await Promise.race([once(harness.stdout, 'data'), once(harness, 'close')]))
      .trim()
      .split(' ')
    expect([existsSync(folder), await isRunning(pid)]).toEqual([true, true])
    if (program === HOSTING) harness.kill('SIGKILL')
    else harness.stdin.write('now')
    await vi.waitFor(() => expect(existsSync(folder)).toBe(false), 20_000)
    expect(await isRunning(pid)).toBe(false)
    if (program === IN_WORKER) expect(harness.exitCode).toBeNull()
  } finally {
    harness.kill('SIGKILL')
  }
})

it('asks for a program by its name, with the command that installs it', () => {
  const program = { names: ['no-such-server'], install: 'apt install it', versionIn: () => undefined }
  const refusal = (message: RegExp) =>
    expect.objectContaining({
      code: 'config',
      message: expect.stringMatching(message),
      hint: expect.stringContaining('apt install it'),
    })
  expect(() => findProgram('redis', program, undefined, '.')).toThrow(refusal(/no-such-server/))
  expect(() => findProgram('redis', program, process.execPath, '.')).toThrow(refusal(/gave v\d+/))
})
