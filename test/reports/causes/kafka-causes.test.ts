/** Tests that a cause in Kafka or in a built-in application is only named where it can apply. */
import { expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import type { GuaranteeConfig } from '../../../checkers/guarantees.ts'
import { kafkaCauses } from '../../../reports/causes/cluster/kafka-causes.ts'
import { guaranteeConfigOf } from '../../../src/backend/plan-guarantees.ts'
import { SMALL } from '../../plan/fixture.ts'
import { FINDING } from '../story/story-parts.ts'

const causesOf = (finding: Partial<Finding>, config: Partial<GuaranteeConfig>): string[] =>
  kafkaCauses({
    finding: { ...FINDING, status: 'allowed', ...finding },
    plan: SMALL,
    config: { ...guaranteeConfigOf(SMALL), acks: -1, lossyCrashes: 0, ...config },
    marks: { 'lossy-crash-bytes-dropped': 1 },
  }).map(({ code }) => code)

it('blames acks=1 only if the partition has followers', () => {
  const loss = { anomaly: 'unseen', guarantee: 'no-loss' } as const
  expect(causesOf(loss, { acks: 1, replicationFactor: 3 })).toEqual(['acknowledged-unreplicated'])
  expect(causesOf(loss, { acks: 1, replicationFactor: 1, lossyCrashes: 1 })).toEqual(['too-few-copies'])
  expect(causesOf(loss, { acks: 0, replicationFactor: 1 })).toEqual(['acknowledged-unreplicated'])
})

it('blames an early commit only if the pipeline makes one', () => {
  const missing = (checker: string): string[] => causesOf({ anomaly: 'missing-output', checker }, {})
  expect(missing('at-most-once')).toEqual(['commit-before-work'])
  // Such a finding is allowed if the final read was incomplete.
  expect(missing('at-least-once')).toEqual([])
})
