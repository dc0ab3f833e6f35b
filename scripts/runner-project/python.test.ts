/** The example service in Python, as real processes in vitest. */
import { defineService } from 'kafka-trial'
import { replayToken, runTrials } from 'kafka-trial/vitest'
import { expect, test } from 'vitest'

const invoices = (MISTAKE: string) =>
  defineService({
    name: 'invoices',
    cwd: './python-invoices',
    command: ['.venv/bin/python', 'main.py'],
    instances: 1,
    env: { MISTAKE },
    feeds: [{ name: 'orders', value: id => ({ order_id: id, customer: 'ada', cents: 12 }) }],
    postgres: { migrations: './python-invoices/schema.sql' },
  })

test('a lost order is found, and its pin runs the current code', async ({ signal }) => {
  const wrong = invoices('commit-before-write')
  const fixed = invoices('none')
  const options = { faults: ['kill'], signal } as const
  const message = await runTrials({ workload: wrong, ...options }).then(() => 'valid', String)
  expect(message).toContain('FAIL never-handled')
  const pin = /TRIAL_REPLAY=([\w-]+)/.exec(message)![1]!
  await expect(replayToken(pin, { expect: 'valid', workloads: [wrong] })).rejects.toThrow('FAIL never-handled')
  expect(await runTrials({ workload: fixed, regressions: [pin], ...options })).toMatchObject({ trials: 1, valid: 1 })
})
