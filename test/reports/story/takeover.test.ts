/** Tests the step in which a process gets partitions in a rebalance. */
import { expect, it } from 'vitest'
import { SuiteTrace } from '../chain/suite-trace.ts'

it('names only the partitions that the other process has had', () => {
  const trace = new SuiteTrace().invoke(1, 'add', 8).end(1)
  const get = (host: string, ...topics: string[]): void => {
    const member = { groupId: 'g', memberId: host, generationId: 1 }
    const partitions = topics.map(topic => ({ topic, partition: 0 }))
    trace.run.observe(trace.now, host, { kind: 'client-rebalance', change: 'assigned', ...member, partitions })
    for (const topic of topics) trace.run.read(trace.now, host, 0, 0, topic)
  }
  get('client-3', 'bills')
  get('client-4', 'orders')
  get('client-3', 'bills', 'orders')
  const { story } = trace.invoke(2, 'read').end(2, []).checkedBy({ name: 'set' })
  expect(story.map(({ text }) => text)).toContain('client-3 takes over orders-0 from client-4.')
})
