/** A service with a `command`: its experiments, its verdict, and what every other entry says to it. */
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import type { Sweep, Repetition } from '../../../src/sweep/sweep.ts'
import { isExperimentToken } from '../../../src/base/token-form.ts'
import { readExperimentToken, experimentToken } from '../../../src/subjects/process/experiment-token.ts'
import { RecordTracker } from '../../../src/subjects/process/record-tracker.ts'
import { emptyFolder, ENTRY, removeFolders, trial } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'

const COPIER = [process.execPath, fileURLToPath(new URL('../../service/programs/real-copier.cjs', import.meta.url))]
interface Outcome {
  readonly passes: readonly Sweep[]
  readonly failures: readonly { token: string; anomaly: string; report: string; repetition: Repetition }[]
  readonly sideEffects: readonly { places: readonly { place: string; isRequired: boolean }[] }[]
}

afterAll(removeFolders)

describe('the tracker', () => {
  it('takes a record for committed only when its transaction is, and in every topic that the service reads', () => {
    const ways = new RecordTracker(() => 0)
    const commit = (topic: string, state: string): void => {
      const offsets = [{ topic, partition: 0, offset: 4 }]
      ways.observe({ kind: 'offset-committed', groupId: 'g', memberId: '', producerId: 7, offsets })
      expect(ways.isCommitted(1)).toBe(false)
      ways.observe({ kind: 'transaction-state', producerId: 7, state } as Parameters<RecordTracker['observe']>[0])
    }
    ways.add(1, 'orders')
    for (const topic of ['orders', 'inner', 'results']) ways.liesAt(1, `${topic}-0`, 3)
    ways.reads('g', 'inner')
    commit('orders', 'CompleteCommit')
    commit('inner', 'CompleteAbort')
    expect(ways.isCommitted(1)).toBe(false)
    commit('inner', 'CompleteCommit')
    expect(ways.isCommitted(1)).toBe(true)
  })
})

it.each([
  ['cut', 'r1-'],
  ['refuse', 'r2-'],
] as const)('a token with the fault %s has format %s, and is refused when it is cut off', (fault, prefix) => {
  const experiments = [[{ fault, point: 'before Produce copies' }]]
  const pinned = { workload: 'a', anomaly: 'never-handled', instances: 1, experiments }
  const token = experimentToken(pinned)
  expect(token.slice(0, 3)).toBe(prefix)
  expect(isExperimentToken(token)).toBe(true)
  expect(readExperimentToken(token)).toEqual(pinned)
  expect(() => readExperimentToken(token.slice(0, -8))).toThrow(expect.objectContaining({ code: 'token' }))
})

describe.skipIf(process.platform === 'win32')('real processes', LONG, () => {
  const service = (mistake: string): string[] =>
    `--feed orders --allow handled-twice --instances 1 --env MISTAKE=${mistake} --`.split(' ').concat(COPIER)
  const run = async (folder: string, ...args: readonly string[]) => {
    const { code, stdout, stderr } = await trial(folder, 'run', '--reporter', 'json', ...args)
    return { code, stderr, ...(JSON.parse(stdout) as Outcome) }
  }

  it('that commit first are convicted; the token runs the round again, and the folder replays it', async () => {
    const folder = emptyFolder()
    const { code, failures, sideEffects } = await run(folder, ...service('commits-first'))
    const { token, report, anomaly, repetition } = failures[0]!
    expect({ code, anomaly }).toEqual({ code: 1, anomaly: 'never-handled' })
    expect(repetition).toEqual({ round: 'kill before Produce copies', faults: 1, failed: 5, runs: 5 })
    expect(sideEffects[0]!.places).toMatchObject([{ place: 'topic copies', isRequired: true }])
    expect(readFileSync(join(folder, report), 'utf8')).toContain(token)
    // The recording fails although no process can start, and the round passes with the mistake fixed.
    const replayed = await trial(folder, 'replay', dirname(report), '--no-report', '--feed', 'orders', '--', 'false')
    expect(replayed.code, replayed.stderr).toBe(1)
    expect((await trial(folder, 'replay', token, ...service('none'))).code).toBe(0)
  })

  it('that commit by a timer while their write is held get that cause', async () => {
    const experiments = [[{ fault: 'kill', point: 'before Produce copies' } as const]]
    const token = experimentToken({ workload: 'node', anomaly: 'never-handled', instances: 1, experiments })
    const { code, stdout, stderr } = await trial(emptyFolder(), 'replay', token, ...service('commits-by-timer'))
    expect(code, stderr).toBe(1)
    expect(stdout).toContain('write-not-awaited')
  })

  it('that reject every record get no verdict', async () => {
    const outcome = await run(emptyFolder(), '--rounds', '1', ...service('rejects-all'))
    expect(outcome).toMatchObject({ code: 2, unknown: 1, failures: [] })
    expect(JSON.stringify(outcome)).toMatch(/"reason":"[^"]*orders\.DLT/)
  })

  it('that never start get no verdict, with their output', async () => {
    const { code, stderr } = await run(emptyFolder(), '--', 'sh', '-c', 'echo no such $((6 * 7)); exit 3')
    expect(code).toBe(2)
    expect(stderr).toContain('no such 42')
  })

  it('are refused where a plan would have to be drawn', async () => {
    const folder = emptyFolder()
    const definition = `defineService({ name: 'copier', command: ${JSON.stringify(COPIER)} })`
    writeFileSync(
      join(folder, 'trial.config.mjs'),
      `import { defineService } from ${JSON.stringify(ENTRY)}\nexport default { workloads: [${definition}] }`,
    )
    for (const flags of [
      ['--redis', 'redis://127.0.0.1:1'],
      ['--save-corpus', 'a.json'],
    ]) {
      const { code, stderr } = await trial(folder, 'run', '--config', 'trial.config.mjs', ...flags)
      expect(code, stderr).toBe(64)
      expect(stderr).toContain(flags[0])
    }
  })
})
