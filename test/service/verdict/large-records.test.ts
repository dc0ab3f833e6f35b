/** Tests when a trial is unknown because the service also drops its large record in a reference run. */
import { expect, it } from 'vitest'
import type { CheckResult } from '../../../checkers/contract.ts'
import type { ServiceOptions } from '../../../src/service/definition/definition.ts'
import { resolveService } from '../../../src/service/definition/resolve-service.ts'
import { isUnknownForLargeRecords, rejectsLarge } from '../../../src/service/verdict/exemptions/large-records.ts'

it.each<[Partial<ServiceOptions>, anomaly: string, isUnknown: boolean]>([
  [{ conditions: { recordSize: 5_000 } }, 'never-handled', false],
  [{ conditions: { recordSize: 4_999 } }, 'never-handled', true],
  [{ conditions: { recordSize: 5_000 } }, 'no-progress', true],
  [{ conditions: { recordSize: 5_000 }, allowed: ['never-handled'] }, 'never-handled', true],
])(
  'with the options %j, whether %s for a rejected record of 5,000 bytes is unknown is %s',
  (options, anomaly, isUnknown) => {
    const service = resolveService({ name: 'shop', entry: 'main.js', feeds: [{ name: 'orders' }], ...options })
    const facts = { conditions: { recordSize: 5_000 } }
    const result = { findings: [{ anomaly }] } as unknown as CheckResult
    expect(isUnknownForLargeRecords(service, result, facts)).toBe(isUnknown)
  },
)

it.each([
  [[1, 2], true],
  [[2], false],
])(
  'whether a stuck real process rejects large records, if its reference run leaves %j uncommitted, is %s',
  async (uncommitted, isRejected) => {
    const steps = [1, 2].map(id => ({ id, source: 'orders', checks: 'all', isLarge: id === 1 }))
    const stuckAt = (ids: number[]) => ({ steps, writes: [], errors: [], realTime: { uncommitted: new Set(ids) } })
    const runs = { serial: async () => stuckAt(uncommitted) }
    expect(await rejectsLarge(stuckAt([1, 2]) as never, runs as never)).toBe(isRejected)
  },
)
