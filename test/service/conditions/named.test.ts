/** What a user gets who names a condition or a variant. */
import { expect, it } from 'vitest'
import { amountText, DAY, MINUTE, readAmount } from '../../../src/plan/conditions/units.ts'
import type { ServiceOptions } from '../../../src/service/definition/definition.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { runTrials } from '../../../src/api/vitest/index.ts'
import { GUARD } from '../../long.ts'

const sessions = (options: Partial<ServiceOptions> = {}) =>
  defineService({
    name: 'sessions',
    entry: '../programs/loaded.cjs',
    feeds: [{ name: 'events', value: id => ({ id }) }],
    records: [4, 4],
    instances: 1,
    sinks: { 'host live.example.com': {} },
    env: { KAFKA_BROKERS: '{kafka}', MISTAKE: 'none', TIMEOUT_MS: '400' },
    ...options,
  })

it.each([120, 3 * MINUTE, DAY, 8 * DAY])('reads %i ms as a risk prints it', ms => {
  expect(readAmount('ms', amountText('ms', ms))).toBe(ms)
})

it('refuses a variant whose field is no part of a record', () => {
  expect(() => sessions({ variants: { 'shared:sku': false } })).toThrow(expect.objectContaining({ code: 'config' }))
  expect(() => sessions({ variants: { 'shared:value.sku': false, 'shared:key': false } })).not.toThrow()
})

it('does not pass a named latency that the trial has lowered', GUARD, async () => {
  const options = { workload: sessions(), seed: '1', seeds: 1, scenario: 'no fault' }
  await runTrials({ ...options, conditions: 'latency=100ms' })
  await expect(runTrials({ ...options, conditions: 'latency=1s' })).rejects.toThrow("latency: '1s'")
})
