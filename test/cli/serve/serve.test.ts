/** `trial serve` as a developer and a CI job use it. */
import { createServer } from 'node:net'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { encodeFrame } from '../../../src/kafka/protocol/frame-bytes.ts'
import { emptyFolder, inShell, removeFolders, trial, trialAfter } from '../run-cli.ts'
import { GUARD, LONG } from '../../long.ts'

afterAll(removeFolders)

/** A line of JavaScript as the command; `ask` sends a request to the control port. */
const command = (code: string): readonly string[] => [
  '--',
  process.execPath,
  '-e',
  `const ask = (path, method = 'POST') =>
     fetch(process.env.KAFKA_TRIAL_CONTROL + path, { method }).then(response => response.json())
   ;(async () => { ${code} })()`,
]
const runsIn = (folder: string): string[] => readdirSync(join(folder, 'reports/runs')).sort()

it('runs a command with the addresses, passes its output and exit code on, and keeps the session', LONG, async () => {
  const folder = emptyFolder()
  const code = `
    console.log(process.env.KAFKA_BOOTSTRAP_SERVERS.split(',').length)
    console.log((await ask('/', 'GET')).partitions.length)
    console.log((await ask('/faults/crash?target=broker-1&for=1s')).struck[0])
    process.exitCode = 9`
  const args = ['--port', '0', '--topic', 'orders:2', '--topic', 'payments', '--set', 'num.partitions=3']
  const served = await trial(folder, 'serve', ...args, '--faults', 'partition', '--seed', 'x', ...command(code))
  expect(served).toMatchObject({ code: 9, stdout: '3\n5\nbroker-1\n' })
  expect(served.stderr).toMatch(/^unknown: no client/m)
  expect(served.stderr).toContain('about the cluster, not your service')
  expect(runsIn(folder)).toEqual(['.gitignore', 'latest', 'seed-x'])
  expect(readFileSync(join(folder, 'reports/runs/.gitignore'), 'utf8')).toBe('*\n')
  const digest = /event checksum (\w+)/
  const { stdout, code: same } = await trial(folder, 'replay', 'latest', '--verbose')
  expect(same).toBe(2)
  const { digests } = JSON.parse(readFileSync(join(folder, 'reports/runs/seed-x/verdict.json'), 'utf8'))
  expect(digest.exec(stdout)?.[1]).toBe(digests.events)
  // Its history is that of a cluster without clients, which proves nothing.
  expect((await trial(folder, 'check', 'reports/runs/seed-x')).code).toBe(2)
  expect((await trial(folder, 'trace', 'latest')).stdout).toContain('broker-1 crashes')
  expect((await trial(folder, 'shrink', 'latest')).stderr).toContain('a recording of real clients cannot be shrunk')
})

it('warns of a client with the group protocol of Streams', LONG, async () => {
  const header = { apiKey: ApiKey.StreamsGroupHeartbeat, apiVersion: 0, isResponse: false, correlationId: 1 }
  const request = Buffer.from(encodeFrame({ ...header, clientId: 'app', body: { groupId: 'a', memberId: 'm' } }))
  const code = `
    const socket = require('net').connect(process.env.KAFKA_BOOTSTRAP_SERVERS.split(/[:,]/)[1], '127.0.0.1')
    socket.on('data', () => socket.destroy()).write(Buffer.from('${request.toString('hex')}', 'hex'))`
  const { stderr } = await trial(emptyFolder(), 'serve', '--port', '0', ...command(code))
  expect(stderr).toContain('group.protocol=classic')
})

it('ends with one sentence when something is wrong', LONG, async () => {
  const folder = emptyFolder()
  const taken = createServer().listen(0, '127.0.0.1')
  await new Promise(resolve => taken.once('listening', resolve))
  const { port } = taken.address() as { port: number }
  const wrong: readonly (readonly [args: readonly string[], code: number, sentence: string])[] = [
    [['--port', String(port)], 64, `port ${port} is in use`],
    [['--port', '0', '--', 'no-such-command'], 64, "there is no command 'no-such-command'"],
    [['--port', '0', '--', 'sh', '-c', 'kill -9 $$'], 137, "SIGKILL ended 'sh -c kill -9 $$'"],
    [['--set', 'min.insync.replica=1'], 64, "did you mean 'min.insync.replicas'?"],
    [['--set', 'x'], 64, '--set takes NAME=VALUE'],
    [['--topic', 'orders:0'], 64, '--topic takes NAME or NAME:PARTITIONS'],
    [['--topic', 'a/b'], 64, "the name 'a/b' has other characters"],
    [['--faults', 'crush'], 64, "did you mean 'crash'?"],
  ]
  for (const [args, code, sentence] of wrong) {
    const outcome = await trial(folder, 'serve', ...args)
    expect([args, outcome.code]).toEqual([args, code])
    expect(outcome.stderr).toContain(sentence)
  }
  taken.close()
  // Only the command that ran has left a session.
  expect(runsIn(folder).length).toBe(3)
})

it('runs until Ctrl-C, and a second one leaves a session that can be checked later', LONG, async () => {
  const folder = emptyFolder()
  const first = `const write = process.stdout.write.bind(process.stdout)
    process.stdout.write = (text, ...rest) => {
      if (text.includes('Ctrl-C ends')) process.kill(process.pid, 'SIGINT')
      return write(text, ...rest)
    }`
  // The command removes its handler just before it checks the run.
  const second = "process.on('removeListener', event => event === 'SIGINT' && process.kill(process.pid, 'SIGINT'))"
  const serve = async (...interrupts: string[]) =>
    (await trialAfter(interrupts.join('\n'), folder, 'serve', '--port', '0')).code
  // No client has connected.
  expect(await serve(first)).toBe(2)
  expect(runsIn(folder).filter(name => name.startsWith('session-'))).toEqual([])
  expect(await serve(first, second)).toBeNull()
  const left = runsIn(folder).find(name => name.startsWith('session-'))
  expect((await trial(folder, 'replay', `reports/runs/${left}`)).code).toBe(2)
})

/** Sends a broker one request of 30 kB, and waits for the response. */
const LARGE_REQUEST = `
  const [host, port] = process.env.KAFKA_BOOTSTRAP_SERVERS.split(',')[0].split(':')
  const request = Buffer.alloc(30_014, 'x')
  request.writeInt32BE(30_010, 0)
  request.writeInt32BE(18 << 16, 4)
  request.writeInt32BE(1, 8)
  request.writeInt16BE(30_000, 12)
  const socket = require('node:net').connect(port, host, () => socket.write(request))
  socket.on('data', () => socket.destroy())`

it('keeps the only copy of a session when the disk is too full for its report', GUARD, async () => {
  const folder = emptyFolder()
  writeFileSync(join(folder, 'client.cjs'), LARGE_REQUEST)
  const outcomes = ['100 whole', '40 cut'].map(async limit => {
    const [blocks, seed] = limit.split(' ')
    const line = `(ulimit -f ${blocks}; trial serve --port 0 --seed ${seed} -- '${process.execPath}' client.cjs)`
    const { code, stderr } = await inShell(folder, line)
    expect([seed, code, stderr]).toEqual([seed, 74, expect.stringContaining('EFBIG')])
    expect(stderr).toContain(`replay reports/runs/session-${seed}`)
    // The record that was cut has lost its only request.
    expect((await trial(folder, 'replay', `reports/runs/session-${seed}`)).code).toBe(seed === 'cut' ? 2 : 0)
    return stderr
  })
  const [whole, cut] = await Promise.all(outcomes)
  expect(whole).not.toContain('incomplete')
  expect(cut).toContain('the recording is incomplete')
})
