/** A stored seed keeps the fixes that it has under the old name of that option. */
import { expect, it } from 'vitest'
import { readRecord } from '../../src/campaign/trial-record.ts'
import { originIn, portableSeedOf } from '../../src/stored/seeds/portable-seed.ts'
import type { SeedOrigin } from '../../src/stored/seeds/seed-origin.ts'

const origin = { seed: 'a', workload: 'bank', options: { brokers: 3, mends: ['KAFKA-14359'] } } as SeedOrigin
const options = { brokers: 3, fixes: ['KAFKA-14359'] }

it('in a portable seed', () => {
  expect(originIn(portableSeedOf(origin))?.options).toEqual(options)
})

it('in the line of a trial', () => {
  const line = { index: 0, seed: 'a', workload: 'bank', verdict: 'valid', origin }
  expect(readRecord(line, 'line 1').trial.origin?.options).toEqual(options)
})
