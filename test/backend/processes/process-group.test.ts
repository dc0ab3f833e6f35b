/** Real commands: signals reach all that they start, and nothing is left behind, however the harness ends. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { build } from 'rolldown'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { addSecret, forgetSecrets } from '../../../src/base/secrets/secrets.ts'
import { Processes } from '../../../src/backend/processes/process-group.ts'
import { processesOf, signalGroup } from '../../../src/backend/processes/process-table.ts'
import { GUARD, LONG } from '../../long.ts'

const WAIT = { timeout: 10_000, interval: 10 }
const env = { PATH: process.env['PATH']! }
/** Has a child in its group, and one in a session of its own. Prints the two groups. */
const FAMILY = `const { spawn } = require('node:child_process')
spawn('sleep', ['60'])
console.log(process.pid, spawn('sleep', ['60'], { detached: true }).pid)`

const living = (groups: string): number => processesOf(new Set(groups.split(' ').map(Number))).length

describe.skipIf(process.platform === 'win32')('a real command', () => {
  let processes: Processes
  beforeEach(async () => void (processes = await Processes.open()))
  afterEach(async () => {
    forgetSecrets()
    await processes.close()
    expect(existsSync(processes.folder)).toBe(false)
  })

  function start(...command: string[]) {
    const lines: string[] = []
    const group = processes.start({ command, cwd: processes.folder, env, onLine: line => lines.push(line) })
    return { group, lines, firstLine: () => vi.waitUntil(() => lines[0], WAIT) }
  }

  it('ends with its exit code, its masked output, and without what it has left running', async () => {
    addSecret({ name: 'API_KEY', value: 'sk-12345678', source: 'environment' })
    const { group, lines } = start('sh', '-c', 'sleep 60 & echo $$; printf "key sk-12345678"; exit 3')
    expect(await group.ended).toEqual({ reason: 'exit code 3' })
    expect(lines[1]).toBe('key [API_KEY]')
    expect(living(lines[0]!)).toBe(0)
  })

  it('has time to shut down after SIGTERM has ended its wrapper', LONG, async () => {
    const inner = 'trap "sleep 0.5; echo done; exit" TERM; echo up; sleep 60 & wait'
    const { group, lines, firstLine } = start('sh', '-c', `sh -c '${inner}'; true`)
    await firstLine()
    group.signal('SIGTERM')
    expect(await group.ended).toEqual({ reason: 'SIGTERM' })
    expect(lines).toContain('done')
  })

  it('is killed with the descendants that have left its group', async () => {
    const { group, firstLine } = start(process.execPath, '-e', FAMILY)
    const groups = await firstLine()
    expect(living(groups)).toBe(3)
    group.signal('SIGKILL')
    expect(await group.ended).toEqual({ reason: 'SIGKILL' })
    expect(living(groups)).toBe(0)
  })

  it('is an error of the config if it cannot be started', async () => {
    for (const program of ['no-such-program-at-all', processes.folder, 'nul\0'])
      expect((await start(program).group.ended).error).toMatchObject({ code: 'config' })
  })

  it('is refused on Windows', async () => {
    await expect(Processes.open('win32')).rejects.toMatchObject({ code: 'usage' })
  })

  /** Starts a harness with a temporary folder of its own, and a stopped command. */
  async function startHarness() {
    const folder = mkdtempSync(join(tmpdir(), 'harness-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    // Compiled code finds its package by the folder `dist`.
    const file = join(folder, 'dist', 'process-group.mjs')
    await build({ input: 'src/backend/processes/process-group.ts', platform: 'node', output: { file } })
    const opening = `const processes = await (await import(${JSON.stringify(file)})).Processes.open()`
    const script = `${opening}
      const command = [process.execPath, '-e', ${JSON.stringify(FAMILY)}]
      const group = processes.start({ command, cwd: '/', env: process.env, onLine(line) {
        group.signal('SIGSTOP')
        console.log(JSON.stringify([line, processes.folder, processes.keeper.pid]))
      } })`
    const node = (code: string) =>
      spawn(process.execPath, ['--input-type=module', '-e', code], { env: { ...process.env, TMPDIR: folder } })
    const harness = node(script)
    onTestFinished(() => void harness.kill('SIGKILL'))
    const line = await new Promise<string>((resolve, reject) =>
      createInterface(harness.stdout)
        .once('line', resolve)
        .once('close', () => reject(new Error('the harness has ended without starting its command'))),
    )
    const [groups, kept, keeper] = JSON.parse(line) as [string, string, number]
    expect([living(groups), existsSync(kept)]).toEqual([3, true])
    return { harness, groups, kept, keeper, runAgain: () => once(node(`${opening}; await processes.close()`), 'close') }
  }

  it('keeps its folder after SIGKILL to the watchdog too, until a run begins after its end', GUARD, async () => {
    const { harness, groups, kept, keeper, runAgain } = await startHarness()
    process.kill(keeper, 'SIGKILL')
    harness.kill('SIGKILL')
    await once(harness, 'exit')
    await runAgain()
    const isKept = existsSync(kept)
    for (const group of groups.split(' ')) signalGroup(Number(group), 'SIGKILL')
    await vi.waitUntil(() => living(groups) === 0, WAIT)
    await runAgain()
    expect([isKept, existsSync(kept)]).toEqual([true, false])
  })

  it('does not outlive a harness that gets SIGKILL, even while it is stopped', GUARD, async () => {
    const { harness, groups, kept } = await startHarness()
    harness.kill('SIGKILL')
    await vi.waitFor(() => expect([living(groups), existsSync(kept)]).toEqual([0, false]), WAIT)
  })
})
