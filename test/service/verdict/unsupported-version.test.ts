/**
 * Tests the verdict on a service whose client sends a version of a request that the simulated cluster does not serve.
 */
import { describe, expect, it } from 'vitest'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import { baselinePlan } from '../../../src/trial/users/control-runs.ts'
import { GUARD } from '../../long.ts'

async function resultWith(check?: () => boolean) {
  const workload = defineService({
    name: 'relay',
    entry: '../programs/old-client.cjs',
    instances: 1,
    feeds: [{ name: 'orders' }],
    writes: [{ name: 'shipments' }],
    ...(check && { check }),
  })
  const { results } = await runTrial(baselinePlan(workload, 3), workload)
  return results.find(({ checker }) => checker === 'relay')!
}

describe('a service that sends a version which the cluster does not serve', () => {
  it('passes with a warning if it works despite that', GUARD, async () => {
    const { verdict, notes = [] } = await resultWith()
    expect(verdict).toBe('valid')
    expect(notes.map(({ kind }) => kind)).toContain('version')
  })

  it('is unknown if its check fails', GUARD, async () => {
    const { verdict, reason, reasonCode } = await resultWith(() => false)
    expect([verdict, reasonCode]).toEqual(['unknown', 'unsupported'])
    expect(reason).toMatch(/OffsetCommit v1.*--metadata zookeeper/)
  })
})
