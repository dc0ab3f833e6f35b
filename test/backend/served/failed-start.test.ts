/** Settings with which a served cluster does not start. */
import { expect, it } from 'vitest'
import { withSetting } from '../../../src/config/settings/server-settings.ts'
import { servedPlan } from '../../../src/backend/served/served-plan.ts'
import { runServed } from '../../../src/trial/run-plan.ts'
import { served } from '../../../workloads/served.ts'
import { LONG } from '../../long.ts'

it('names the settings when the cluster does not start', LONG, async () => {
  const server = withSetting({}, 'default.replication.factor', '3')
  const topics = [{ name: 't', partitions: 1 }]
  const plan = servedPlan({ brokers: 1, topics, server, seed: 's', beyondBudget: false }, 1_790_000_000_000)
  const serve = () => Promise.reject(new Error('the cluster has started'))
  await expect(runServed(plan, served, serve)).rejects.toMatchObject({
    code: 'usage',
    message: expect.stringMatching(/start.* 60 s/),
    hint: expect.stringContaining('--set'),
  })
})
