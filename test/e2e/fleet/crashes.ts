/**
 * A campaign with a defect on four workers. The starter is killed and resumed in another folder, then two workers are
 * killed, then Redis. The answers must equal those of plain `trial run`.
 */
import assert from 'node:assert/strict'
import { readdirSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { LocalFleet, until } from '../../../bench/fleet/local-fleet.ts'
import {
  activeJobs,
  answersOf,
  assertNothingLeft,
  assertPages,
  CHEAP,
  killStarter,
  REPORTERS,
  trialsOf,
} from './answers.ts'

const EVERY_SECOND = ['--appendonly', 'yes', '--appendfsync', 'everysec']
/** About what Redis appends in half a second of the campaign. */
const MIN_LOST_BYTES = 20_000

/** The file to which Redis appends, in Redis 7 and before. */
function appendOnlyFile(fleet: LocalFleet): string {
  const names = readdirSync(fleet.machine('redis'), { recursive: true, encoding: 'utf8' })
  return join(
    fleet.machine('redis'),
    names.find(name => /incr\.aof$|^appendonly\.aof$/.test(name))!,
  )
}

/** The kernel keeps what a killed process has written, so its last writes are cut off, as by a power failure. */
async function crashRedis(fleet: LocalFleet): Promise<number> {
  const file = appendOnlyFile(fleet)
  const { size } = statSync(file)
  await until('writes of Redis', async () => statSync(file).size >= size + MIN_LOST_BYTES)
  await fleet.server.stop('SIGKILL')
  const lost = statSync(file).size - size
  truncateSync(file, size)
  await fleet.startServer(EVERY_SECOND)
  return lost
}

export function checkCrashes(trials: number, defect: string): Promise<string> {
  return LocalFleet.with(EVERY_SECOND, async fleet => {
    const campaign = [
      'run',
      ...CHEAP,
      '--defect',
      defect,
      '--shrink-budget',
      '10',
      '--seeds',
      `${trials}`,
      ...REPORTERS,
    ]
    const plain = fleet.trial('plain', [...campaign, '--jobs', '1'])
    const workers = [1, 2, 3, 4].map(() => fleet.trial('worker', ['worker', '--redis', fleet.url, '--jobs', '1']))
    const first = fleet.trial('first', [...campaign, '--redis', fleet.url])
    const atStarter = await killStarter(fleet, 'first', first, trials / 5)

    const second = fleet.trial('second', ['run', '--resume', ...REPORTERS], { TRIAL_REDIS: fleet.url })
    await second.prints('going on after')
    const kept = Number(/going on after (\d+)/.exec(second.output)![1])
    assert.ok(kept >= trials / 5, second.output)
    await until('four busy workers', async () => {
      assert.equal(second.code, undefined, `the campaign has ended before all its faults:\n${second.output}`)
      return trialsOf(fleet, 'second').length >= trials / 3 && (await activeJobs(fleet, 2)) === 4
    })
    await Promise.all(workers.slice(0, 2).map(worker => worker.stop('SIGKILL')))
    const atWorkers = trialsOf(fleet, 'second').length
    const lostBytes = await crashRedis(fleet)
    assert.ok(lostBytes > 0 && second.code === undefined, second.output)

    const expected = await answersOf(fleet, 'plain', plain)
    assert.ok(expected.invalid > 1 && expected.digests.length === trials, 'the defect must fail several trials')
    assert.deepEqual(await answersOf(fleet, 'second', second), expected)
    assertPages(fleet, ['first', 'second'], expected)
    await assertNothingLeft(fleet)
    return (
      `${trials} trials, ${expected.invalid} failing, ${expected.failures.length} distinct; starter killed after ` +
      `${atStarter} (${kept} kept), two workers and Redis after ${atWorkers} (${lostBytes} bytes lost)`
    )
  })
}
