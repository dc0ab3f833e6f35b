import { describe, expect, test } from 'vitest'
import { ClientQuotas as QuotaManager } from '../../../src/kafka/broker/client-quotas.ts'
import type { MetadataImage } from '../../../src/kafka/metadata/metadata-image.ts'
import { Rate } from '../../../src/kafka/quota/rate.ts'
import { quotaFor, withQuotaRecord } from '../../../src/kafka/metadata/client-quota-image.ts'
import type { ClientQuotasImage } from '../../../src/kafka/metadata/client-quota-image.ts'
import { FakeEnv } from '../storage/fake-env.ts'

describe('which quota applies', () => {
  const LEVELS: readonly Readonly<Record<string, string | null>>[] = [
    { user: 'u', 'client-id': 'c' },
    { user: 'u', 'client-id': null },
    { user: 'u' },
    { user: null, 'client-id': 'c' },
    { user: null, 'client-id': null },
    { user: null },
    { 'client-id': 'c' },
    { 'client-id': null },
  ]
  const SHARED_BY = ['u,c', 'u,c', 'u,', 'u,c', 'u,c', 'u,', ',c', ',c']

  test('the most particular one, until it is removed; without a client it is shared by all of a user', () => {
    let quotas: ClientQuotasImage = new Map()
    const entityOf = (level: Readonly<Record<string, string | null>>) =>
      Object.entries(level).map(([entityType, entityName]) => ({ entityType, entityName }))
    LEVELS.forEach(
      (level, value) =>
        (quotas = withQuotaRecord(quotas, {
          entity: entityOf(level),
          key: 'producer_byte_rate',
          value: value + 1,
          remove: false,
        })),
    )
    const found: unknown[] = []
    for (const level of LEVELS) {
      const quota = quotaFor(quotas, 'producer_byte_rate', 'u', 'c')!
      found.push([quota.limit, (JSON.parse(quota.sharedBy) as string[]).join(',')])
      quotas = withQuotaRecord(quotas, { entity: entityOf(level), key: 'producer_byte_rate', value: 0, remove: true })
    }
    expect(found).toEqual(SHARED_BY.map((sharedBy, index) => [index + 1, sharedBy]))
    expect(quotas.size).toBe(0)
  })

  test('a quota of another key, user or client does not', () => {
    let quotas: ClientQuotasImage = new Map()
    quotas = withQuotaRecord(quotas, {
      entity: [{ entityType: 'client-id', entityName: 'd' }],
      key: 'producer_byte_rate',
      value: 1,
      remove: false,
    })
    quotas = withQuotaRecord(quotas, {
      entity: [{ entityType: 'client-id', entityName: 'c' }],
      key: 'consumer_byte_rate',
      value: 1,
      remove: false,
    })
    expect(quotaFor(quotas, 'producer_byte_rate', 'u', 'c')).toBeUndefined()
  })
})

describe('a rate', () => {
  test('counts a first burst against all windows but the last', () => {
    const rate = new Rate({ samples: 11, windowMs: 1_000 })
    rate.record(10_000, 0)
    expect(rate.measure(0)).toBe(1_000)
    expect(rate.measure(500)).toBeCloseTo(10_000 / 10.5)
  })

  test('forgets what lies before its windows', () => {
    const rate = new Rate({ samples: 3, windowMs: 1_000 })
    rate.record(600, 0)
    rate.record(300, 1_500)
    expect(rate.measure(2_000)).toBe(450)
    expect(rate.measure(3_200)).toBeCloseTo(300 / 2.7)
    expect(rate.measure(4_600)).toBe(0)
  })
})

test.each([
  ['counts earlier traffic if another client had a quota of this kind', 'producer_byte_rate', 10_000],
  ['starts from nothing if there were only quotas of other kinds', 'consumer_byte_rate', 0],
])('a new quota %s', (_, keyOfOther, throttleTimeMs) => {
  const image = { quotas: new Map() as ClientQuotasImage }
  const limit = (entityName: string, key: string): void => {
    const entity = [{ entityType: 'client-id', entityName }]
    image.quotas = withQuotaRecord(image.quotas, { entity, key, value: 100, remove: false })
  }
  const windows = { samples: 11, windowMs: 1_000 }
  const manager = new QuotaManager(new FakeEnv(), { key: 'producer_byte_rate', image: image as MetadataImage, windows })
  limit('other', keyOfOther)
  expect(manager.throttleTimeMs('c', 2_000)).toBe(0)
  limit('c', 'producer_byte_rate')
  expect(manager.throttleTimeMs('c', 0)).toBe(throttleTimeMs)
})
