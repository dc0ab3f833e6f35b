/**
 * Adds a fault sequence in which a leader, coordinator or controller changes faster than timeouts expire. It delays a
 * message while the role moves away and back (late-responses.ts), elects several leaders in quick succession
 * (successions.ts), or withholds an acknowledgement (unconfirmed.ts). The sequence runs first, while the cluster is
 * still healthy (prelude.ts).
 */
import fc, { type Random } from 'fast-check'
import { partitionForId } from '../../../base/java-hash.ts'
import { msToUs } from '../../../base/time.ts'
import type { ClientSpec, OperationDraft } from '../../../config/workload.ts'
import type { Focus } from '../../../nemesis/draw-fields.ts'
import { definitionOf, type Fault } from '../../../nemesis/fault.ts'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'
import { statePartitions } from './absence.ts'
import { lateAtController, lateAtCoordinator, lateAtLeader, lateShutdownRequest } from './late-responses.ts'
import { MAX_FAULTS, type Schedule } from '../schedule.ts'
import { controllerSuccession, leaderSuccession } from '../replication/successions.ts'
import { lostAcknowledgements, unconfirmedIsrChange } from './unconfirmed.ts'
import { nextHosts, withDrafts } from '../extension.ts'
import { FaultChain } from '../fault-chain.ts'
import type { Busy, RoleChange } from './role-change.ts'

/** The number of records that are written to the targeted partition during the sequence. */
const WRITES = 16

export function drawRoleChanges(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const { basis, schedule, operations, clients, others, firstId } = bounds
  if (!allowsChain(bounds, schedule)) return {}
  // Only `produce-consume` accepts extra records. Its own operations are then postponed until the sequence ends.
  const takesWrites = basis.workload === 'produce-consume' && basis.options.operations === 0
  const producers = takesWrites ? twoProducers(clients) : []
  const chain = new FaultChain(bounds, random)
  const change = drawChain(chain, drawOne(fc.nat(99), random), producers)
  const isAllowed = ({ action }: Fault): boolean => bounds.families.includes(definitionOf(action.kind).family)
  if (change === undefined || !chain.faults.every(isAllowed)) return {}
  const { word, takesMs, busy, ...needs } = change
  const us = bounds.isChaosFixed ? 0 : msToUs(Math.round(takesMs))
  const end: Fault = {
    id: firstId + chain.faults.length,
    when: { at: us },
    action: chain.faults[0]!.action,
    isMoment: true,
  }
  // Faults of other scenarios may be timed by operations, so they are postponed only together with those.
  const prelude = { us, endId: end.id, postponed: (takesWrites ? others : schedule.faults).map(({ id }) => id) }
  const drawn = { ...needs, faults: [...chain.faults, end], wordsOfFaults: [word], prelude }
  if (!takesWrites) return drawn
  // Consumers start at once, so that they read during the sequence too.
  const later = operations.map(one => ({ ...one, at: one.f === 'consume' ? 0 : one.at + us }))
  const writes = busy === undefined ? [] : writesOf(busy, producers).filter(({ at }) => at <= bounds.chaosUs + us)
  const addedClients = producers.filter(producer => writes.length > 0 && !clients.includes(producer))
  return { ...drawn, operations: withDrafts(later, writes), addedClients }
}

function allowsChain({ services, operations, others }: ScenarioBounds, { maxFaults, faults }: Schedule): boolean {
  return (
    // A chain alone has more faults than the low rate allows.
    maxFaults > MAX_FAULTS.low &&
    // If an earlier scenario has replaced the general schedule, its faults must run undisturbed.
    faults.every(fault => others.includes(fault)) &&
    // Services have faults of their own.
    services.length === 0 &&
    // Moving a leader reorders the replicas, which could undo a reassignment by the workload.
    !operations.some(({ f }) => f === 'reassign')
  )
}

/** Each producer writes at the start, so that it has its connections and its id when the partition gets busy. */
function writesOf({ focus, fromUs, forUs }: Busy, producers: readonly ClientSpec[]): OperationDraft[] {
  const send = (at: number, client: string): OperationDraft => ({ at, client, f: 'send', ...focus, key: null, size: 0 })
  return [
    ...producers.map(({ host }) => send(0, host)),
    ...Array.from({ length: WRITES }, (_, index) =>
      send(fromUs + Math.floor((index * forUs) / WRITES), producers[index % producers.length]!.host),
    ),
  ]
}

/** A producer waits for its pending write, so it takes a second one to write other records at the same offsets. */
function twoProducers(clients: readonly ClientSpec[]): readonly ClientSpec[] {
  const [first, second] = clients.filter(({ kind }) => kind === 'producer')
  return [first!, second ?? { ...first!, host: nextHosts(clients)[0] }]
}

/** Picks a fault sequence that fits the cluster, or none, according to `dice`, a random number from 0 to 99. */
function drawChain(chain: FaultChain, dice: number, producers: readonly ClientSpec[]): RoleChange | undefined {
  const writers = producers.map(({ host }) => host)
  const { topics, partitions, servers } = chain.bounds
  const topic = chain.oneOf(topics)
  const focus = chain.oneOf(partitions.filter(partition => partition.topic === topic.name))
  const states = coordinatorStates(chain.bounds)
  const hasFollowers = topic.replicationFactor > 1
  const hasStandbys = servers.filter(({ roles }) => roles.every(role => role === 'controller')).length > 2
  // Only records that were written with acks=all must survive a change of leader.
  const isAcknowledgedByAll = producers.some(client => client.kind === 'producer' && client.config.acks === -1)
  const isIdempotent = producers.some(client => client.kind === 'producer' && client.config.enableIdempotence === true)
  const chains: readonly (readonly [percent: number, fits: boolean, draw: () => RoleChange])[] = [
    [8, hasFollowers, () => lateAtLeader(chain, focus)],
    [14, states.length > 0, () => lateAtCoordinator(chain, chain.oneOf(states))],
    [8, hasStandbys, () => lateAtController(chain, focus)],
    [3, hasFollowers, () => lateShutdownRequest(chain, focus)],
    [3, hasStandbys, () => controllerSuccession(chain)],
    [isAcknowledgedByAll ? 24 : 3, topic.replicationFactor > 2, () => leaderSuccession(chain, focus, writers)],
    [isAcknowledgedByAll ? 16 : 0, hasFollowers, () => unconfirmedIsrChange(chain, focus)],
    [isIdempotent ? 35 : 4, writers.length > 0, () => lostAcknowledgements(chain, focus, writers[0]!)],
  ]
  let below = 0
  for (const [percent, , draw] of chains.filter(([, fits]) => fits)) {
    below += percent
    if (dice < below) return draw()
  }
  return undefined
}

/** The partitions with the state of a coordinator, that of share groups included. */
function coordinatorStates(bounds: ScenarioBounds): readonly Focus[] {
  const { clients, server } = bounds
  const shareGroups = clients.flatMap(client => (client.kind === 'share' ? [client.config.groupId] : []))
  const groups = new Set(shareGroups.map(id => partitionForId(id, server.offsetsTopicNumPartitions)))
  return [...statePartitions(bounds), ...[...groups].map(partition => ({ topic: '__consumer_offsets', partition }))]
}
