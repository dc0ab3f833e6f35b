/** One suite for all test runners. Each passes in its own `test` and its own strict assertion. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { defineService, type JudgedTrial, TrialError } from 'kafka-trial'
import { replayToken, runTrials } from 'kafka-trial/vitest'

type Test = (name: string, body: () => Promise<void>) => unknown
type Equal = (actual: unknown, expected: unknown) => void

const failureOf = (run: Promise<unknown>): Promise<Error> =>
  run.then(
    () => assert.fail('the trials passed'),
    (error: Error) => error,
  )

const payouts = (check: (trial: JudgedTrial) => void, MISTAKE = 'none') =>
  defineService({
    name: 'payouts',
    entry: './payouts.cjs',
    env: { MISTAKE },
    instances: 1,
    records: [4, 6],
    feeds: [{ name: 'payouts', value: id => fc.record({ id: fc.constant(id), cents: fc.nat(5_000) }) }],
    defaultCheck: false,
    check,
  })

export function suite(test: Test, equal: Equal): void {
  const isPaidOnce = ({ log, calls, requests }: JudgedTrial): void => {
    const paid = new Map(
      calls.filter(call => call.isAccepted).map(call => [call.headers['idempotency-key'], call.body]),
    )
    const asked = Object.values(log).flatMap(records => records.map(({ value }) => value))
    equal([...paid.values()].sort(), asked.sort())
    // A strict assertion also compares the prototypes of what the check gets.
    equal(requests, [])
    equal(calls[0]?.headers, { ...calls[0]?.headers })
  }

  test('a correct service passes', async () => {
    const { valid, anomalies } = await runTrials({ workload: payouts(isPaidOnce), seeds: 2, faults: ['crash'] })
    equal({ valid, anomalies }, { valid: 2, anomalies: {} })
  })

  test('a failed assertion is found with TRIAL_SEED, and its pin passes after the fix', async () => {
    process.env['TRIAL_SEED'] = 'night-7'
    const workload = payouts(isPaidOnce, 'new-key')
    const { message } = await failureOf(runTrials({ workload, seeds: 30, faults: ['crash'], shrinkBudget: 10 }))
    const requireMarks = { 'raft-leader-change': 1_000_000 }
    const missed = await failureOf(runTrials({ workload: payouts(isPaidOnce), seeds: 1, faults: 'none', requireMarks }))
    assert.match(missed.message, /night-7/)
    delete process.env['TRIAL_SEED']
    assert.match(message, /^FAIL [^]*cents[^]*TRIAL_REPLAY=\w+ .*\.test\.[jt]s/)
    assert.match(message, /TRIAL_REPLAY=.*a failed assertion is found with TRIAL_SEED/)
    const pin = /TRIAL_REPLAY=([\w-]+)/.exec(message)![1]!
    assert.match((await failureOf(replayToken(pin, { expect: 'valid', workloads: [workload] }))).message, /FAIL /)
    equal((await replayToken(pin, { expect: 'valid', workloads: [payouts(isPaidOnce)] })).verdict, 'valid')
  })

  test('a signal stops the trials', async () => {
    const controller = new AbortController()
    const { signal } = controller
    const workload = payouts(() => controller.abort())
    assert.equal(await failureOf(runTrials({ workload, seeds: Infinity, faults: 'none', signal })), signal.reason)
  })

  test('a bad option is refused', async () => {
    assert.ok((await failureOf(runTrials({ workload: payouts(isPaidOnce), seeds: NaN }))) instanceof TrialError)
  })
}
