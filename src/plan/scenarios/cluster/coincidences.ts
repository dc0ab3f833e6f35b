/**
 * Two generic scenarios: one makes rare events in the cluster overlap (src/nemesis/draw-coincidence.ts), and the other
 * sends invalid requests to the servers.
 */
import fc, { type Random } from 'fast-check'
import { drawAction } from '../../../nemesis/draw-action.ts'
import { type CoincidenceBounds, drawCoincidence } from '../../../nemesis/draw-coincidence.ts'
import type { Fault } from '../../../nemesis/fault.ts'
import { drawOne } from '../../seed-random.ts'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'
import { statePartitions } from './absence.ts'
import { isDrawn, ownPartitions } from './stalls.ts'

export function drawCoincidences(bounds: ScenarioBounds, random: Random, share: number): ScenarioParts {
  const { schedule, families, operations, others, firstId } = bounds
  const partitions = [...ownPartitions(bounds), ...statePartitions(bounds)]
  // If an earlier scenario has replaced the general schedule, its faults must run undisturbed.
  if (partitions.length === 0 || !schedule.faults.every(fault => others.includes(fault))) return {}
  if (!isDrawn(bounds, random, share, ['crash', 'partition', 'network'])) return {}
  const mayMoveLeaders = !operations.some(({ f }) => f === 'reassign')
  const around = { families, partitions, mayMoveLeaders, has: needsMet(bounds), others: others.map(({ id }) => id) }
  const draw = (id: number): Fault[] => drawOne(drawCoincidence({ ...schedule.bounds, ...around }, id), random)
  // Two are generated, because the event that one of them waits for often never occurs.
  const first = draw(firstId)
  return { faults: [...first, ...draw(firstId + first.length)], wordsOfFaults: ['coincidences'] }
}

/** The invalid requests are altered copies of real ones. They start early, as some requests are sent only once. */
export function drawBadRequests(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const { schedule, chaosUs, firstId } = bounds
  if (!isDrawn(bounds, random, 20, ['config'])) return {}
  const at = drawOne(fc.oneof(fc.constant(0), fc.nat(Math.floor(chaosUs / 2))), random)
  const drawn = drawOne(drawAction('bad-requests', schedule.bounds, undefined, ['any-broker']), random)
  const action = { ...drawn, durationUs: Math.floor(chaosUs / 2) }
  return { faults: [{ id: firstId, when: { at }, action }], wordsOfFaults: ['bad requests'] }
}

function needsMet(bounds: ScenarioBounds): CoincidenceBounds['has'] {
  const { cluster, coordinators, clients, operations, others, earlier } = bounds
  const settings = [...earlier.values()].flatMap(({ server = {} }) => Object.keys(server))
  const transactions = coordinators.transactions.length > 0
  const groups = coordinators.groups.length > 0
  const shares = clients.some(({ kind }) => kind === 'share')
  const has: Record<CoincidenceBounds['has'][number], boolean> = {
    always: true,
    kraft: cluster.metadata !== 'zookeeper',
    zookeeper: cluster.metadata === 'zookeeper',
    snapshots: settings.includes('metadataLogMaxRecordBytesBetweenSnapshots'),
    transactions,
    transactionalOffsets: transactions && groups,
    expiringIds: settings.includes('transactionalIdExpirationMs'),
    coordinators: transactions || groups || shares,
    groups: groups || shares,
    members: groups && operations.some(({ f }) => f === 'run'),
    shares,
    compaction: settings.includes('logCleanerBackoffMs'),
    deletions: operations.some(({ f }) => f === 'delete-records'),
    moves: others.some(({ action }) => action.kind === 'move-replica'),
    // A plan does not depend on the defects that are switched on.
    defects: false,
  }
  return Object.keys(has).flatMap(need => (has[need as keyof typeof has] ? [need as keyof typeof has] : []))
}
