/** The sweep and the scenarios of a simulated service. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import type { Sweep } from '../../../../src/plan/sweep/sweep.ts'
import type { Observation } from '../../../../src/simulator/api/observation.ts'
import type { Fault } from '../../../../src/nemesis/fault.ts'
import { matches, type Occurrence } from '../../../../src/nemesis/trigger.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { scenarioOf, type ScenarioStep } from '../../../../src/plan/sweep/scenario.ts'
import { sweptFaults, turnsFor } from '../../../../src/plan/sweep/sweep-turns.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { planOfSeed, recordPointNames, surveyPoints, wasInjected } from '../../../../src/trial/users/scenario-trial.ts'
import { runTrials } from '../../../../src/api/vitest/index.ts'
import type { Workload } from '../../../../workloads/contract.ts'
import { emptyFolder, ENTRY, removeFolders, sharedProcess } from '../../../cli/run-cli.ts'
import { GUARD, LONG } from '../../../long.ts'
import { reportOf } from '../../../reports/planted-mistakes.ts'
import { stockroom } from '../../definition/variants/stockroom.ts'

const fieldsOf = (MISTAKE: string, MAIL_URL = 'http://mail.example.com') => ({
  name: 'mailer',
  entry: fileURLToPath(new URL('../../programs/mailer.cjs', import.meta.url)),
  env: { MISTAKE, MAIL_URL },
  feeds: [{ name: 'orders' }],
  records: [6, 6] as const,
  sinks: { 'host mail.example.com': {} },
})
const mailer = defineService(fieldsOf(''))
const booker = defineService({
  name: 'booker',
  entry: '../../programs/booker.cjs',
  feeds: [{ name: 'orders' }],
  records: [4, 4],
  sqlite: { file: 'data/books.db', migrations: 'CREATE TABLE books (id INTEGER PRIMARY KEY, note)' },
})

afterAll(removeFolders)
const trial = sharedProcess()

const planOf = (workload: Workload, steps: string | readonly ScenarioStep[]) =>
  planOfSeed('a', { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, scenario: scenarioOf(steps) }, workload)

async function tried(workload: Workload, steps: string | readonly ScenarioStep[]) {
  const plan = await planOf(workload, steps)
  const seen: Observation[] = []
  const wants = (kind: string): boolean => ['fault', 'client-committed', 'offset-committed'].includes(kind)
  const result = await runTrial(plan, workload, { observers: [{ wants, observe: event => void seen.push(event) }] })
  const firstFault = seen.findIndex(({ kind }) => kind === 'fault')
  const countBefore = (wanted: string): number => seen.slice(0, firstFault).filter(({ kind }) => kind === wanted).length
  return {
    result,
    countBefore,
    isInjected: wasInjected(plan, result),
    anomalies: result.findings.map(one => one.anomaly),
  }
}

describe('the trials of a campaign', () => {
  it('include a random trial for every two experiments', () => {
    expect([1, 2, 3, 4].map(experiments => turnsFor(experiments, DEFAULT_GENERATE_OPTIONS))).toEqual([2, 3, 5, 6])
  })

  it.each([
    [{ families: ['crash'] }, ['kill', 'pause', 'crash']],
    [{ families: ['network'], experiments: ['refuse'] }, ['cut', 'refuse', 'delay']],
    [{ exotic: true }, []],
    [{ faultRate: 'high' }, []],
    [{ families: [] }, []],
  ] as const)('with %j sweep %j', (options, faults) => {
    expect(sweptFaults({ ...DEFAULT_GENERATE_OPTIONS, ...options })).toEqual(faults)
  })
})

describe('a scenario', () => {
  it.each([
    [[]],
    [[{ fault: 'kill' }]],
    [[{ fault: 'kill', before: 'OffsetCommit', after: 'OffsetCommit' }]],
    [[{ fault: 'kil', before: 'OffsetCommit' }]],
    [[{ fault: 'kill', before: 'offset-commit' }]],
    [[{ fault: 'kill', before: 'OffsetCommit', nht: 2 }]],
    [[{ fault: 'kill', before: 'OffsetCommit', nth: 0 }]],
    [[{ fault: 'kill', before: 'OffsetCommit', leaderOf: 'orders' }]],
    [[{ fault: 'broker-crash', before: 'postgres COMMIT' }]],
    [[{ fault: 'refuse', before: 'JoinGroup' }]],
    ['kill OffsetCommit'],
    ['kill before OffsetCommit, cut after JoinGroup'],
  ])('%j is refused', steps => {
    expect(() => scenarioOf(steps as never)).toThrow(expect.objectContaining({ code: 'usage' }))
  })

  it('crashes a leader when the second commit is stored, and before the service learns of that', LONG, async () => {
    const step = { after: 'OffsetCommit', nth: 2, fault: 'broker-crash', leaderOf: 'orders' } as const
    const { result, countBefore, isInjected } = await tried(mailer, [step])
    expect([countBefore('offset-committed'), countBefore('client-committed')]).toEqual([2, 1])
    expect({ isInjected, verdict: result.verdict }).toEqual({ isInjected: true, verdict: 'valid' })
    expect(result.faults.map(({ hosts }) => hosts[0]!.split('-')[0])).toEqual(['client', 'broker'])
  })

  it('that names a topic which the service does not have is refused', async () => {
    const step = { after: 'OffsetCommit', fault: 'broker-crash', leaderOf: 'bills' } as const
    await expect(planOf(mailer, [step])).rejects.toMatchObject({ code: 'config' })
  })

  it('that never fires fails its test, also if unknown trials are accepted', GUARD, async () => {
    const scenario = [{ before: 'Produce bills', fault: 'kill' }] as const
    const options = { workload: mailer, seed: 'a', seeds: 1, unknown: 'ignore', out: emptyFolder() } as const
    await expect(runTrials({ ...options, scenario })).rejects.toThrow('before Produce bills')
    expect(await runTrials({ ...options, scenario: 'cut before POST /send' })).toMatchObject({ valid: 1 })
  })

  it.each([
    ['kill before OffsetCommit', 'repeats', ['handled-twice']],
    ['cut after POST /send', 'repeats', ['handled-twice']],
    ['cut before POST /send', 'repeats', []],
    ['refuse before POST /send', 'gives-up', ['never-handled']],
    ['kill before POST /send, then cut after JoinGroup', '', []],
  ])('`%s` finds in a service that `%s` %j', LONG, async (scenario, mistake, expected) => {
    const { anomalies, isInjected } = await tried(defineService(fieldsOf(mistake)), scenario)
    expect({ anomalies: [...new Set(anomalies)], isInjected }).toEqual({ anomalies: expected, isInjected: true })
  })
})

it('an unavailable coordinator stalls a service that ignores the crash of its consumer', LONG, async () => {
  const serviceThat = (mistake: string) => defineService({ ...fieldsOf(mistake), instances: 1, outageMs: 120_000 })
  const scenario = 'refuse before FindCoordinator'
  const stalling = serviceThat('ignores-crash')
  expect(await reportOf(await planOf(stalling, scenario), stalling)).toMatchObject({
    anomaly: 'no-progress',
    causes: expect.arrayContaining([expect.objectContaining({ code: 'consumer-stopped' })]),
  })
  expect(await tried(serviceThat(''), scenario)).toMatchObject({ anomalies: [], isInjected: true })
})

describe('the injection points', () => {
  it('are before and after each request for a record', async () => {
    expect(recordPointNames(await surveyPoints(mailer))).toEqual([
      'after Fetch orders',
      'before POST /send',
      'after POST /send',
      'before OffsetCommit',
      'after OffsetCommit',
    ])
  })

  it('know their place in a transaction of PostgreSQL', LONG, async () => {
    const { points } = await surveyPoints(stockroom({ records: [4, 4] }))
    const placeOf = (name: string) => points.find(one => one.name === `before ${name}`)!.inTransaction
    const statements = ['SELECT stock', 'INSERT orders', 'UPDATE stock', 'COMMIT'].map(one => `postgres ${one}`)
    expect(statements.map(placeOf)).toEqual(['other', 'first-write', 'other', undefined])
  })

  it('know their place in a transaction of SQLite', LONG, async () => {
    expect((await surveyPoints(booker)).points.filter(({ protocol }) => protocol === 'sqlite')).toMatchObject([
      { name: 'before sqlite INSERT books', inTransaction: 'first-write' },
      { name: 'before sqlite COMMIT', inTransaction: undefined },
    ])
  })

  it('of SQLite keep the name that released plans have, which has no table', LONG, async () => {
    const killAt = (before: `sqlite ${string}`) => tried(booker, [{ fault: 'kill', before, nth: 2 }])
    const released = await killAt('sqlite INSERT [object Object]')
    const present = await killAt('sqlite INSERT books')
    expect([released.isInjected, present.isInjected]).toEqual([true, true])
    expect(released.result.digests).toEqual(present.result.digests)
  })

  it('have no credential of a path, and a `*` does not stand for a path with a name of its own', GUARD, async () => {
    const service = defineService(
      fieldsOf('random-path checks-first', 'http://mail.example.com/fakeSECRETtok3n9876abcd'),
    )
    expect(recordPointNames(await surveyPoints(service)).filter(name => name.startsWith('before POST'))).toEqual([
      'before POST /*/check',
      'before POST /*/*',
    ])
    const [{ when }] = (await planOf(service, 'cut before POST /*/*')).faults as [Fault]
    const fires = (name: string): boolean =>
      matches((when as Occurrence).on, { kind: 'injection-point', names: [name], isOfRecord: true, peer: null }, '')
    expect(['before POST /token/check', 'before POST /token/7f3a'].map(fires)).toEqual([false, true])
  })

  it('name the host if there are several, and each host is refused by itself', LONG, async () => {
    const service = defineService(fieldsOf('copies-unchecked'))
    const names = recordPointNames(await surveyPoints(service)).filter(name => name.startsWith('before POST'))
    expect(names).toEqual(['before POST mail.example.com/send', 'before POST archive.example.com/send'])
    const failures = []
    for (const name of names) failures.push((await tried(service, `refuse ${name}`)).anomalies[0])
    expect(failures).toEqual([undefined, 'never-handled'])
  })

  it('have no random path, and a fault finds them all the same', LONG, async () => {
    const service = defineService(fieldsOf('random-path'))
    expect(recordPointNames(await surveyPoints(service))).toContain('before POST /*')
    expect((await tried(service, 'cut before POST /*')).isInjected).toBe(true)
  })
})

describe('trial run', LONG, () => {
  interface Outcome {
    readonly trials: number
    readonly passes: readonly [Sweep]
    readonly failures: readonly { readonly anomaly: string; readonly seedCommand: string; readonly seed: string }[]
  }

  function projectWith(fields: object): string {
    const folder = emptyFolder()
    writeFileSync(
      join(folder, 'trial.config.mjs'),
      `import { defineService } from ${JSON.stringify(ENTRY)}
      export default { workloads: [defineService(${JSON.stringify(fields)})] }`,
    )
    return folder
  }

  const FLAGS = ['--config', 'trial.config.mjs', '--seed', 'a', '--jobs', '1', '--no-shrink']

  it('goes on after a duplicate, reports the loss first, and prints a command for its seed', async () => {
    const folder = projectWith(fieldsOf('repeats gives-up'))
    const flags = ['--faults', 'kill,refuse', '--max-failures', '1', '--reporter', 'json', '--no-report']
    const { code, stdout, stderr } = await trial(folder, 'run', ...FLAGS, ...flags, '--add-reporter', 'line')
    const { failures, passes } = JSON.parse(stdout) as Outcome
    // Each failure is printed when it is found, whatever the order of the final list is.
    expect(stderr.match(/^(?:found|FAIL) \S+/gm)).toEqual(
      ['handled-twice', 'never-handled'].flatMap(anomaly => [`found ${anomaly}`, `FAIL ${anomaly}`]),
    )
    expect({ code, anomalies: failures.map(one => one.anomaly) }).toEqual({
      code: 1,
      anomalies: ['never-handled', 'handled-twice'],
    })
    expect(passes[0]).toMatchObject({
      cutShort: 'failures',
      tried: [
        { round: 'kill before OffsetCommit', anomaly: 'handled-twice' },
        { round: 'refuse before POST /send', anomaly: 'never-handled' },
      ],
    })
    const { seed, seedCommand } = failures[0]!
    expect(seedCommand).toContain("--scenario 'refuse before POST /send'")
    const elsewhere = ['--workload', 'mailer', '--config', 'trial.config.mjs', '--out', 'other', '--no-report']
    expect((await trial(folder, 'replay', seed, ...elsewhere, '--scenario', 'refuse before POST /send')).code).toBe(1)
    expect((await trial(folder, 'replay', seed, ...elsewhere, '--scenario', 'kill before EndTxn')).code).toBe(2)
  })

  it('is unknown if none of the named faults can fire', GUARD, async () => {
    const flags = ['--faults', 'move-leader', '--brokers', '1', '--seeds', '1']
    expect((await trial(projectWith(fieldsOf('')), 'run', ...FLAGS, ...flags)).code).toBe(2)
  })

  it('divides the sweep among shards, and trial merge joins their tables', async () => {
    const folder = projectWith(fieldsOf(''))
    const flags = [...FLAGS, '--faults', 'cut,move-leader', '--seeds', '4']
    for (const shard of [1, 2])
      await trial(folder, 'run', ...flags, '--shard', `${shard}/2`, '--reporter', `jsonl=${shard}`)
    expect(readFileSync(join(folder, '1'), 'utf8').match(/"isInjected":true/g)).toHaveLength(2)
    const { code, stdout } = await trial(folder, 'merge', '1', '2', '--reporter', 'json')
    const { tried: experiments, cutShort } = (JSON.parse(stdout) as Outcome).passes[0]
    expect({ code, cutShort }).toEqual({ code: 0, cutShort: 'seeds' })
    expect(new Set(experiments.map(({ round }) => round)).size).toBe(4)
  })
})
