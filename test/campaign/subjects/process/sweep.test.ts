/**
 * Tests whole sweeps of a service that runs as real processes: the experiments, the verdict, the replay token, and the
 * limits and shards of the campaign.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import type { Repetition, Sweep } from '../../../../src/plan/sweep/sweep.ts'
import { sweepTable } from '../../../../src/plan/sweep/sweep-table.ts'
import { isExperimentToken } from '../../../../src/base/names/token-form.ts'
import { experimentToken, readExperimentToken } from '../../../../src/stored/tokens/experiment-token.ts'
import { RecordTracker } from '../../../../src/trial/process/traffic/record-tracker.ts'
import { OUR_TERMS } from '../../../cli/our-terms.ts'
import { wrappedLine } from '../../../../src/base/text/wrap.ts'
import { emptyFolder, ENTRY, removeFolders, trial } from '../../../cli/run-cli.ts'
import { GUARD, LONG } from '../../../long.ts'

const COPIER = [process.execPath, fileURLToPath(new URL('../../../service/programs/real-copier.cjs', import.meta.url))]
interface Outcome {
  readonly passes: readonly Sweep[]
  readonly failures: readonly { token: string; anomaly: string; report: string; repetition: Repetition }[]
  readonly sideEffects: readonly { places: readonly { place: string; isRequired: boolean }[] }[]
}

afterAll(removeFolders)

describe('the tracker', () => {
  it('counts a record as committed only once its transactions commit in every topic that the service reads', () => {
    const tracker = new RecordTracker(() => 0)
    const commit = (topic: string, state: string): void => {
      const offsets = [{ topic, partition: 0, offset: 4 }]
      tracker.observe({ kind: 'offset-committed', groupId: 'g', memberId: '', producerId: 7, offsets })
      expect(tracker.isCommitted(1)).toBe(false)
      tracker.observe({ kind: 'transaction-state', producerId: 7, state } as Parameters<RecordTracker['observe']>[0])
    }
    tracker.add(1, 'orders')
    for (const topic of ['orders', 'inner', 'results']) tracker.noteOffset(1, `${topic}-0`, 3)
    tracker.noteSubscription('g', 'inner')
    commit('orders', 'CompleteCommit')
    commit('inner', 'CompleteAbort')
    expect(tracker.isCommitted(1)).toBe(false)
    commit('inner', 'CompleteCommit')
    expect(tracker.isCommitted(1)).toBe(true)
  })
})

it('a token holds its experiments, and is rejected if it is truncated', () => {
  const experiments = [[{ fault: 'cut', point: 'before Produce copies' } as const]]
  const pinned = { workload: 'a', anomaly: 'never-handled', instances: 1, experiments }
  const token = experimentToken(pinned)
  expect(isExperimentToken(token)).toBe(true)
  expect(readExperimentToken(token)).toEqual(pinned)
  expect(() => readExperimentToken(token.slice(0, -8))).toThrow(expect.objectContaining({ code: 'token' }))
})

describe.skipIf(process.platform === 'win32')('real processes', LONG, () => {
  const service = (mistake: string): string[] =>
    `--feed orders --writes copies --allow handled-twice --instances 1 --env MISTAKE=${mistake} --`
      .split(' ')
      .concat(COPIER)
  const run = async (folder: string, ...args: readonly string[]) => {
    const { code, stdout, stderr } = await trial(
      folder,
      'run',
      '--seed',
      'a',
      '--jobs',
      '1',
      '--conditions',
      'none',
      '--reporter',
      'json',
      ...args,
    )
    return { code, stderr, ...(JSON.parse(stdout) as Outcome) }
  }

  const feeds = [{ name: 'orders' }]

  /** A project with one service for each mistake, named a and b. */
  function projectWith(mistakes: readonly string[], ...others: readonly object[]): string {
    const folder = emptyFolder()
    const common = { command: COPIER, feeds, instances: 1, allowed: ['handled-twice'] }
    const services = mistakes.map((MISTAKE, at) => ({ ...common, name: 'ab'[at], env: { MISTAKE } }))
    writeFileSync(
      join(folder, 'trial.config.mjs'),
      `import { defineService } from ${JSON.stringify(ENTRY)}\n` +
        `export default { workloads: ${JSON.stringify([...services, ...others])}.map(one => defineService(one)) }`,
    )
    return folder
  }

  it('that commit before their write fail at a kill, which the token and the run folder replay', async () => {
    const folder = projectWith(['commits-first', 'commits-first'], { name: 'simulated', entry: COPIER[1], feeds })
    const flags = '-x 1 --faults kill --add-reporter line --progress counter'.split(' ')
    const { code, stderr, failures, sideEffects, passes } = await run(folder, ...flags)
    expect(stderr.match(/^FAIL/gm)).toHaveLength(1)
    expect(stderr).toMatch(
      /^found never-handled in a, unconfirmed.*seed-a.report.html\) Replay: .*replay \S+.*\n[^]*^a: confirming[^]*^FAIL[^]*^a: repeating/m,
    )
    expect({ passes, failures }).toMatchObject({ passes: [{ workload: 'a' }], failures: [{ workload: 'a' }] })
    expect(sweepTable('a', passes[0]!, []).faults).toEqual(['kill'])
    const { token, report, anomaly, repetition } = failures[0]!
    expect(stderr.split(token)).toHaveLength(2)
    expect({ code, anomaly }).toEqual({ code: 1, anomaly: 'never-handled' })
    expect(repetition).toEqual({ round: 'kill before Produce copies', faults: 1, failed: 5, runs: 5 })
    expect(sideEffects[0]!.places).toMatchObject([{ place: 'topic copies', isRequired: true }])
    expect(readFileSync(join(folder, report), 'utf8')).toContain(token)
    expect(readFileSync(join(folder, report), 'utf8')).toContain('5 of 5 runs')
    expect(report).toContain(join('seed-a', 'report.html'))
    // With the mistake fixed, the recording still fails, and the experiment passes.
    const fixed = projectWith(['none'])
    const replayed = await trial(fixed, 'replay', join(folder, dirname(report)), '--no-report')
    expect(replayed.code, replayed.stderr).toBe(1)
    expect(await trial(fixed, 'replay', token)).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^next: .* run /m),
    })
  })

  it('that auto-commit while a write is in flight fail with the cause write-not-awaited', async () => {
    const experiments = [[{ fault: 'kill', point: 'before Produce copies' } as const]]
    const token = experimentToken({ workload: 'node', anomaly: 'never-handled', instances: 1, experiments })
    const { code, stdout, stderr } = await trial(emptyFolder(), 'replay', token, ...service('commits-by-timer'))
    expect(code, stderr).toBe(1)
    expect(stdout).toContain('write-not-awaited')
    // The report names only the kill as a fault, and not the holding back of the write.
    expect(stdout.match(/(?<=Fault: ).*/g)).toEqual(['service-1 crashes and restarts after 50 ms.'])
    expect(stdout).toContain('At this point the request Produce copies of service-1 has not arrived yet.')
  })

  it('that reject every record get the verdict unknown', GUARD, async () => {
    const sinks = { 'topic orders.DLT': { role: 'dead-letter' } }
    const rejecting = { name: 'a', command: COPIER, feeds, instances: 1, env: { MISTAKE: 'rejects-all' }, sinks }
    const outcome = await run(projectWith([], rejecting), '--rounds', '0')
    expect(outcome).toMatchObject({ code: 2, unknown: 1, failures: [] })
    expect(JSON.stringify(outcome)).toMatch(/"reason":"[^"]*orders\.DLT/)
  })

  it('that never start get the verdict unknown, and their output is shown', GUARD, async () => {
    const { code, stderr } = await run(emptyFolder(), '--', 'sh', '-c', 'echo no such $((6 * 7)); exit 3')
    expect(code).toBe(2)
    expect(stderr).toContain('no such 42')
  })

  it('of a second service do not start once the first service has used up --time', async () => {
    const outcome = await run(projectWith(['commits-first', 'commits-first']), '--time', '100ms')
    expect(outcome).toMatchObject({ code: 2, ended: 'time', passes: [{ workload: 'a', tried: [], cutShort: 'time' }] })
    expect(outcome.stderr).toContain('--time is too short')
  })

  it('that pass get a summary of at most 8 lines, which counts the experiments', async () => {
    const flags = 'run --seed a --jobs 1 --rounds 1 --conditions none --progress none'.split(' ')
    const { code, stdout, stderr } = await trial(projectWith(['none']), ...flags)
    const lines = `${stderr}${stdout}`.trimEnd().split('\n')
    expect([code, lines.at(-1)]).toEqual([0, expect.stringMatching(/^\d runs?: 1 valid/)])
    expect(stdout).toMatch(/not tested .*planned faults \(raise --rounds/)
    expect(stdout).not.toMatch(OUR_TERMS)
    expect(lines.flatMap(line => wrappedLine(line)).length, stdout).toBeLessThanOrEqual(8)
  })

  it('that are tested in shards get a valid merge only from all shards together', GUARD, async () => {
    const folder = projectWith(['none'])
    for (const shard of [1, 2]) {
      const flags = `--faults kill --rounds 3 --shard ${shard}/2 --add-reporter jsonl=${shard}.jsonl`
      expect(await run(folder, ...flags.split(' '))).toMatchObject({ code: 0, passes: [{ cutShort: 'shard' }] })
    }
    const { code, stdout } = await trial(folder, 'merge', '1.jsonl', '2.jsonl', '--reporter', 'json')
    expect({ code, ...JSON.parse(stdout) }).toMatchObject({
      code: 0,
      passes: [{ planned: 3, isComplete: true, untried: [] }],
    })
    expect((await trial(folder, 'merge', '1.jsonl')).code).toBe(4)
  })
})
