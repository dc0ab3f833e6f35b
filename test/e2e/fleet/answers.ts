/** What the checks of a fleet share: cheap campaigns, a look into Redis, and the answers of a campaign. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { type LocalFleet, type Running, until } from '../../../bench/fleet/local-fleet.ts'

export const REPORTERS = ['--reporter', 'json=result.json,jsonl=trials.jsonl']
export const CHEAP = 'produce-consume --seed fleet --brokers 3 --sim-time 1s --ops 20 --configuration safe'.split(' ')
/** Fails most of the cheap trials. */
export const DEFECT = 'KAFKA-13790'

interface Trial {
  readonly index: number
  readonly seed: string
  readonly verdict: string
  readonly digest: string
  readonly failure?: { readonly token: string | null }
}

export interface Result {
  readonly trials: number
  readonly invalid: number
  readonly failures: readonly {
    readonly report: string | null
    readonly others: readonly object[]
    readonly unlisted?: number
  }[]
  readonly undecided: readonly { readonly seed: string; readonly reason: string }[]
  readonly knownBehaviours: readonly object[]
}

export function trialsOf(fleet: LocalFleet, machine: string): Trial[] {
  const lines = fleet.read(machine, 'trials.jsonl').split('\n').slice(0, -1)
  return lines.map(line => JSON.parse(line) as Trial).filter(({ index }) => index !== undefined)
}

/** Number of jobs that workers hold, in the queue of this incarnation of the starter. */
export const activeJobs = (fleet: LocalFleet, incarnation = 1): Promise<number> =>
  fleet.ask(async client => client.llen((await client.keys(`kafka-trial:*-${incarnation}-trials:active`))[0] ?? 'none'))

/** Kills a starter when Redis has this many of its trials. @returns the number that it had finished */
export async function killStarter(
  fleet: LocalFleet,
  machine: string,
  starter: Running,
  trials: number,
): Promise<number> {
  const writes = (): Promise<number> =>
    fleet.ask(async client => Number(await client.hget((await client.keys('kafka-trial:campaign:*'))[0]!, 'write')))
  await until(`${trials} trials`, () => trialsOf(fleet, machine).length >= trials || starter.code !== undefined)
  const before = await writes()
  await until('a write of the journal', async () => starter.code !== undefined || (await writes()) > before)
  assert.equal(starter.code, undefined, `the campaign has ended too early:\n${starter.output}`)
  await starter.stop('SIGKILL')
  return trialsOf(fleet, machine).length
}

/** The durations of the campaign and of its experiments differ from run to run. */
const withoutRealTimes = (key: string, value: unknown): unknown =>
  key === 'wallSeconds' || key === 'seconds' ? 0 : value

/** From the files of the reporters, without what depends on the clock. */
export async function answersOf(fleet: LocalFleet, machine: string, run: Running) {
  await until(`the campaign on ${machine}`, () => run.code !== undefined, 1_200)
  assert.notEqual(fleet.read(machine, 'result.json'), '', run.output)
  const result = JSON.parse(fleet.read(machine, 'result.json'), withoutRealTimes) as Result
  return {
    code: run.code,
    ...result,
    knownBehaviours: result.knownBehaviours.map(known => JSON.stringify(known)).sort(),
    digests: trialsOf(fleet, machine)
      .sort((a, b) => a.index - b.index)
      .map(({ index, seed, verdict, digest, failure }) => [index, seed, verdict, digest, failure?.token]),
  }
}

/** The page of each failure has been written on one of these machines. */
export function assertPages(
  fleet: LocalFleet,
  machines: readonly string[],
  { failures }: Pick<Result, 'failures'>,
): void {
  for (const { report } of failures)
    assert.ok(
      machines.some(machine => existsSync(resolve(fleet.machine(machine), report!))),
      `${report} is missing`,
    )
}

/** No process has printed the password, and Redis is empty. */
export async function assertNothingLeft(fleet: LocalFleet): Promise<void> {
  for (const { output } of fleet.processes) assert.ok(!output.includes(fleet.password), output)
  await until('an empty Redis', async () => (await fleet.ask(client => client.dbsize())) === 0, 10)
}
