/**
 * Changes a reassignment that is still in progress. The admin client reassigns a partition a second time. Before the
 * new replicas can catch up, it repeats that request, reverts it, chooses other replicas, or cancels it.
 */
import fc, { type Random } from 'fast-check'
import type { PlanOperation } from '../../../config/workload.ts'
import type { ScenarioParts, PlanContext } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

type Reassign = Extract<PlanOperation, { readonly f: 'reassign' }>
type Step = 'again' | 'back' | 'other' | 'cancel'

/** Percentage of plans with repeated reassignments, among those with a reassignment that leaves a broker out. */
const SHARE = 70

/**
 * What follows the second move. After `back` the reassignment stays in progress until it is cancelled (KAFKA-19975).
 */
const SEQUELS: readonly (readonly Step[])[] = [
  ['again'],
  ['again', 'cancel'],
  ['back'],
  ['back', 'cancel'],
  ['back', 'other'],
  ['other', 'back'],
  ['other', 'cancel'],
]

export function drawRepeatedReassignments(
  { servers, chaosUs, operations }: Pick<PlanContext, 'servers' | 'chaosUs' | 'operations'>,
  random: Random,
): ScenarioParts & { readonly operations: readonly PlanOperation[] } {
  const brokers = servers.flatMap(({ nodeId, roles }) => (roles.includes('broker') ? [nodeId] : []))
  const first = operations.find(
    (operation): operation is Reassign =>
      operation.f === 'reassign' && operation.replicas !== null && operation.replicas.length < brokers.length,
  )
  if (first === undefined) return { operations }
  const back = first.replicas!
  const replicas = fc.shuffledSubarray(brokers, { minLength: back.length, maxLength: back.length })
  const { share, again, other, sequel, afterUs, apartUs } = drawOne(
    fc.record({
      share: fc.integer({ min: 0, max: 99 }),
      again: replicas.filter(ids => ids.some(id => !back.includes(id))),
      other: replicas,
      sequel: fc.constantFrom(...SEQUELS),
      afterUs: fc.integer({ min: 100_000, max: 800_000 }),
      // With 0, a request is sent as soon as the previous one has completed.
      apartUs: fc.constantFrom(0, 0, 0, 20_000),
    }),
    random,
  )
  if (share >= SHARE) return { operations }
  const targets = { again, back, other, cancel: null }
  const added = [again, ...sequel.map(step => targets[step])].map((target, index): Reassign => ({
    ...first,
    at: Math.min(chaosUs, first.at + afterUs + index * apartUs),
    replicas: target,
  }))
  // The id of an operation is its index in the plan.
  const all = [...operations, ...added].sort((a, b) => a.at - b.at).map((operation, id) => ({ ...operation, id }))
  return { operations: all, words: ['repeated reassignments'] }
}
