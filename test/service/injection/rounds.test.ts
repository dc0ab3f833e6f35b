/** A service with a `command`: its rounds, its verdict, and what every other entry says to it. */
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import type { Pass, Repetition } from '../../../src/base/pass.ts'
import { isRoundToken } from '../../../src/base/token-form.ts'
import type { KnownMoment } from '../../../src/service/injection/habits.ts'
import { drawPair, singleRounds } from '../../../src/service/injection/plan-rounds.ts'
import { ROUND_FAULTS, roundText } from '../../../src/service/injection/round.ts'
import { readRoundToken, roundToken } from '../../../src/service/injection/round-token.ts'
import { Ways } from '../../../src/service/injection/ways.ts'
import { emptyFolder, ENTRY, removeFolders, trial } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'

const COPIER = [process.execPath, fileURLToPath(new URL('../programs/real-copier.cjs', import.meta.url))]
const MOMENTS: readonly KnownMoment[] = [
  { name: 'after Fetch orders', kind: 'fetch' },
  { name: 'before Produce copies', kind: 'write' },
  { name: 'after Produce copies', kind: 'write' },
  { name: 'before OffsetCommit', kind: 'commit' },
  { name: 'after OffsetCommit', kind: 'commit' },
]

interface Outcome {
  readonly passes: readonly Pass[]
  readonly failures: readonly { token: string; anomaly: string; report: string; repetition: Repetition }[]
  readonly sideEffects: readonly { places: readonly { place: string; isRequired: boolean }[] }[]
}

afterAll(removeFolders)

describe('a pass', () => {
  it('has a fault at every moment, and begins with the kill before the last request', () => {
    const rounds = singleRounds(MOMENTS, ROUND_FAULTS)
    expect(roundText(rounds[0]!)).toBe('kill before OffsetCommit')
    expect(new Set(rounds.flat().map(({ moment }) => moment)).size).toBe(MOMENTS.length)
    expect(new Set(rounds.flat().map(({ fault }) => fault))).toEqual(new Set(ROUND_FAULTS))
  })

  it('draws pairs whose first fault leaves work to be done again', () => {
    const singles = singleRounds(MOMENTS, ROUND_FAULTS)
    const pairs = Array.from({ length: 20 }, (_, index) => roundText(drawPair(singles, 'seed', index)))
    expect(pairs.filter(pair => !/^(?:kill|pause) before .*, then /.test(pair))).toEqual([])
    expect(new Set(pairs).size).toBeGreaterThan(10)
  })

  it('takes a record for committed only when its transaction is, and in every topic that the service reads', () => {
    const ways = new Ways(() => 0)
    const commit = (topic: string, state: string): void => {
      const offsets = [{ topic, partition: 0, offset: 4 }]
      ways.observe({ kind: 'offset-committed', groupId: 'g', memberId: '', producerId: 7, offsets })
      expect(ways.isCommitted(1)).toBe(false)
      ways.observe({ kind: 'transaction-state', producerId: 7, state } as Parameters<Ways['observe']>[0])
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

it('a token holds the guilty rounds, and is refused when it is cut off', () => {
  const guilty = { workload: 'a', anomaly: 'never-handled', instances: 1, rounds: singleRounds(MOMENTS, ['cut']) }
  const token = roundToken(guilty)
  expect(isRoundToken(token)).toBe(true)
  expect(readRoundToken(token)).toEqual(guilty)
  expect(() => readRoundToken(token.slice(0, -8))).toThrow(expect.objectContaining({ code: 'token' }))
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

  it('that reject every record get no verdict', async () => {
    expect(await run(emptyFolder(), ...service('rejects-all'))).toMatchObject({ code: 2, unknown: 1, failures: [] })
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
