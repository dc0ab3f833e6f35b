/**
 * Runs generated schedules in the simulation and on a real PostgreSQL. After each step, the same statements must wait,
 * and the others must have the same rows, errors, notices and notifications. docs/internals/simulation.md lists what is
 * not compared.
 */
import { readFileSync } from 'node:fs'
import fc from 'fast-check'
import { onTestFinished } from 'vitest'
import type { PostgresDatabase } from '../../../../../src/service/databases/postgres/database.ts'
import { createDatabase } from '../sessions.ts'
import { runWithDatabase } from '../world.ts'
import { DRIVER, RealSessions } from './real-sessions.ts'
import { type Schedule, schedules, SCHEMA } from './schedules.ts'

const IN_SIMULATION = `${readFileSync(new URL(DRIVER, import.meta.url), 'utf8')}
  const connect = async () => {
    const client = new Client({ host: 'postgres', user: 'app', options: '-c deadlock_timeout=2ms' })
    await client.connect()
    return client
  }
  const crowd = async () => { for (let n = 0; n < 8; n++) await (await connect()).query('select 1') }
  const server = { connect, crowd, end: client => client.end(), settle: () => sleep(300) }`

async function simulate(database: PostgresDatabase, schedule: Schedule): Promise<readonly string[]> {
  const source = `${IN_SIMULATION}\nfor (const line of await runSchedule(server, ${JSON.stringify(schedule)})) print(line)`
  return runWithDatabase(database, source).then(
    ({ lines }) => lines,
    (error: unknown) => [String(error)],
  )
}

const TIME = /\d{4}-\d\d-\d\d [\d:.]+(?=\+00)/g

/** Replaces each time by its rank, so that the order of times is compared, and which of them are equal. */
function withRanks(lines: readonly string[]): string[] {
  const times = [...new Set(lines.join().match(TIME))].sort()
  return lines.map(line => line.replace(TIME, time => `time ${times.indexOf(time)}`))
}

/**
 * A real server may give several results. For example, an aborted transaction wakes its waiters before it releases its
 * predicate locks. The simulation must give one of these results.
 */
const MAX_REAL_RUNS = 4

async function compareWithReal(real: RealSessions, schedule: Schedule, simulated: readonly string[]) {
  for (let runs = 1; ; runs++) {
    const { lines, hasRace } = await real.run(schedule)
    const expected = withRanks(lines)
    const actual = withRanks(simulated.slice(0, lines.length))
    const at = expected.findIndex((line, step) => line !== actual[step])
    if (at < 0 || runs === MAX_REAL_RUNS) return { lines, hasRace: hasRace || runs > 1, expected, actual, at }
  }
}

export interface Comparison {
  /** For each schedule that differs, its steps up to the first difference. */
  readonly differences: readonly string[]
  /** How many steps were compared, how many left a statement waiting, and how many schedules had a race. */
  readonly counts: Readonly<Record<'steps' | 'waits' | 'races', number>>
  readonly errorCodes: readonly string[]
}

export async function compareSchedules(count: number): Promise<Comparison> {
  const database = await createDatabase(SCHEMA)
  const real = new RealSessions()
  onTestFinished(() => real.stop())
  const differences: string[] = []
  const counts = { steps: 0, waits: 0, races: 0 }
  const errorCodes = new Set<string>()
  for (const [index, schedule] of fc.sample(schedules, count).entries()) {
    await database.addEngines()
    const { lines, hasRace, expected, actual, at } = await compareWithReal(
      real,
      schedule,
      await simulate(database, schedule),
    )
    counts.steps += lines.length
    counts.waits += lines.filter(line => line.includes(' waits')).length
    counts.races += Number(hasRace)
    for (const [code] of lines.join().matchAll(/(?<="ERROR",")\w+/g)) errorCodes.add(code)
    if (at < 0) continue
    const title = `schedule ${index}, beside ${schedule.others} other connections, ${schedule.isolation}:`
    differences.push([title, ...expected.slice(0, at), `real: ${expected[at]}`, `simulated: ${actual[at]}`].join('\n'))
  }
  return { differences, counts, errorCodes: [...errorCodes].sort() }
}
