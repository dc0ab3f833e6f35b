/** Random failures, reassignments and deletions: no assertion of the controller fails, and it finishes all its work. */
import { expect, it } from 'vitest'
import { mixString } from '../../../../src/base/random.ts'
import { deleteTopicPath, topicPath } from '../../../../src/kafka/zookeeper/metadata/paths.ts'
import { LONG } from '../../../long.ts'
import { create } from '../ensemble/ensemble.ts'
import { Controllers, hostOf, TOPIC } from './controllers.ts'

const BROKERS = [1, 2, 3, 4]
const SEEDS = Array.from({ length: 12 }, (_, seed) => seed)

it.each(SEEDS)('the controller settles after random events (seed %i)', LONG, seed => {
  let draws = 0
  const below = (limit: number): number => (mixString(seed, `draw ${draws++}`) >>> 8) % limit
  const someBrokers = (): number[] => [...new Set([0, 1, 2].map(() => BROKERS[below(4)]!))]
  const fixes = ['last-replica-standing', 'alter-partition-meets-own-write'] as const
  const world = new Controllers({ fixes: seed % 2 === 0 ? fixes : [] }).createTopic([1, 2, 3], [2, 3, 4])
  const isUp = (id: number): boolean => world.simulation.machine(hostOf(id)).isRunning
  const restart = (id: number): void => {
    world.run(1_500)
    world.startBroker(id, below(2) === 0 ? 'clean' : 'unclean')
  }
  let isDeleted = false
  for (let step = 0; step < 16; step++) {
    const id = BROKERS[below(4)]!
    const kind = below(9)
    if (kind < 3 && !isUp(id)) restart(id)
    else if (kind < 2) world.crash(hostOf(kind === 0 ? id : world.activeId))
    else if (kind === 2) for (const server of world.hosts) world.simulation.network.breakConnections(hostOf(id), server)
    else if (kind === 3 && step > 8) {
      world.admin.call(create(deleteTopicPath(TOPIC)))
      isDeleted = true
    } else if (!isUp(world.activeId) || isDeleted) world.run(500)
    else if (kind < 6) void world.askToReassign(below(4) === 0 ? null : someBrokers())
    else if (world.state().leader >= 0) {
      const isr = [
        world.state().leader,
        ...world
          .assignment()
          .get(0)!
          .replicas.filter(() => below(4) > 0),
      ]
      void world.propose([...new Set(isr)])
    }
    world.run(below(30))
  }
  for (const id of BROKERS) if (!isUp(id)) restart(id)
  world.run(1_500)
  world.settle()
  expect([...world.controllers.values()].filter(({ isActive }) => isActive)).toHaveLength(1)
  expect(world.exists(topicPath(TOPIC))).toBe(!isDeleted)
  if (isDeleted) return
  for (const [partition, { replicas }] of world.assignment()) {
    const { leader, isr, partitionEpoch } = world.state(partition)
    // A cancelled reassignment removes its new replicas even if one of them is the last member of the ISR.
    if (isr.some(id => replicas.includes(id))) expect(replicas).toContain(leader)
    const published = world.all('partition-registered').filter(event => event.partition === partition)
    if (seed % 2 === 0) expect(published.at(-1)).toMatchObject({ leader, isr, partitionEpoch, replicas })
  }
})
