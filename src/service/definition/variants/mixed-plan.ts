/**
 * Arranges a generated plan for the mixed input (see mixed-input.ts), by giving each record and request a role. It is a
 * step of an entity that lasts for the whole trial, of a short-lived entity or of a chain, or it stays single. Each
 * feed begins and ends with the steps of its lasting entities, and a fixed cycle of all roles lies between them.
 */
import { groupBy } from '../../../base/group-by.ts'
import type { Micros } from '../../../base/time.ts'
import { type InputOperation, isInputOperation } from '../../../config/input.ts'
import type { PlanOperation } from '../../../config/workload.ts'
import { inputOf } from '../feeds/seeds.ts'
import { END_OF_IDS, LASTING_ENTITIES, MAX_STEPS, operationIdOf, SHORT_ENTITIES, SINGLE_IDS } from './mixed-ids.ts'

/** A feed gets one lasting entity per this many records, up to `MOST_LASTING`. */
const RECORDS_PER_LASTING = 5
const MOST_LASTING = 3
const SHORT_STEPS = 5
/**
 * The requests of one entity that are sent apart. An experiment aims at one of the first three, and one must follow.
 */
const SPACED_STEPS = 4
const CHAINED_STEPS = 6
/** The ranges of ids have room for this many records from the start and from the end of a plan. */
const MIXED = { first: 200, last: 50 }

export interface MixedFeed {
  /** True if the feed's records can share a field. */
  readonly shares: boolean
  /** True if its steps have a growing field, such as a version. Another feed must then not continue its entities. */
  readonly grows: boolean
  /** True if the feed's records can be steps of the variant `entities`. */
  readonly isChained: boolean
  /** The number of single records in each cycle. */
  readonly singles: number
  /** Returns the lowest id of an operation, from `from` on, that suits the single record with this number. */
  singleId(from: number, nth: number): number
}

type Role = 'lasting' | 'short' | 'chained' | 'single'
type Arrange = (operations: readonly PlanOperation[]) => readonly PlanOperation[]

interface Placed {
  readonly operation: InputOperation
  readonly role: Role
  readonly entity?: number
}

/**
 * @param feeds by topic or route
 * @param chain makes the given sends the steps of the variant `entities`
 */
export function mixedOperations(
  operations: readonly PlanOperation[],
  feeds: ReadonlyMap<string, MixedFeed>,
  chain: Arrange,
): readonly PlanOperation[] {
  if (feeds.size === 0 || operations.some(({ id }) => id >= operationIdOf({ entity: 0, step: 0 }))) return operations
  const isFree = (one: PlanOperation): one is InputOperation =>
    isInputOperation(one) && one.input === undefined && !(one.f === 'send' && one.broken) && feeds.has(inputOf(one)!)
  const free = operations.filter(isFree).filter((_, at, { length }) => at < MIXED.first || at >= length - MIXED.last)
  const placed = withRoles(free, feeds, operations.findLast(isInputOperation)?.at ?? 0)
  const chained = chain(placed.flatMap(({ role, operation }) => (role === 'chained' ? operation : [])))
  // A chain that lacks some of its steps has kept its ids.
  const left = chained.filter(isFree).filter(({ id }) => id < SINGLE_IDS.end)
  const others = [
    ...placed.filter(({ role }) => role !== 'chained'),
    ...left.map((operation): Placed => ({ operation, role: 'single' })),
  ]
  // Conditions and the check of recovery number their records after the highest id, and these belong to no entity.
  const kept = operations.flatMap(one =>
    free.includes(one as InputOperation) ? [] : one.f === 'run' ? { ...one, id: END_OF_IDS + one.id } : one,
  )
  const steps = chained.filter(({ id }) => id >= SINGLE_IDS.end)
  return [...kept, ...numbered(others, feeds), ...steps].sort((a, b) => a.at - b.at)
}

/** @param end the time of the last record or request of the plan */
function withRoles(
  all: readonly InputOperation[],
  feeds: ReadonlyMap<string, MixedFeed>,
  end: Micros,
): readonly Placed[] {
  // Other entities have other keys, so trials differ in the partitions and instances that their entities meet.
  const shift = all.length
  let shorts = 0
  let races = 0
  return [...groupBy(all, one => inputOf(one)!)].flatMap(([name, own], nth) => {
    const feed = feeds.get(name)!
    const lasting = feed.shares ? Math.min(MOST_LASTING, Math.floor(own.length / RECORDS_PER_LASTING)) : 0
    const asLasting = (operation: InputOperation, at: number): Placed => {
      const entity = (MOST_LASTING * (shift + (feed.grows ? nth : 0)) + at) % LASTING_ENTITIES
      return { operation, role: 'lasting', entity }
    }
    const asShort = (steps: readonly InputOperation[]): readonly Placed[] => {
      if (shorts >= SHORT_ENTITIES) return steps.map(operation => ({ operation, role: 'single' }))
      const entity = LASTING_ENTITIES + ((shift + shorts++) % SHORT_ENTITIES)
      return steps.map(operation => ({ operation, role: 'short', entity }))
    }
    const rounds: (readonly [Role, number])[] = [
      ['short', feed.shares ? SHORT_STEPS : 0],
      ['chained', feed.isChained ? CHAINED_STEPS : 0],
    ]
    const cycle = [...(shift % 2 === 0 ? rounds : rounds.toReversed())]
    cycle.splice(feed.shares && feed.isChained ? 1 : 2, 0, ['lasting', lasting], ['single', feed.singles])
    const middle = own.slice(lasting, own.length - lasting)
    const placed = own.slice(0, lasting).map(asLasting)
    // Requests that are sent together have no order, so no fault among them could show that one overtakes another.
    if (feed.shares && own[0]!.f === 'request' && middle.length >= SPACED_STEPS + SHORT_STEPS)
      placed.push(...asShort(evenlySpaced(middle.splice(0, SPACED_STEPS))))
    while (middle.length > 0)
      for (const [role, count] of cycle) {
        const steps = middle.splice(0, count)
        if (role === 'lasting') placed.push(...steps.map(asLasting))
        // The steps race for the first insert of a row in one entity, and for a row that exists in the next.
        else if (role === 'short' && steps.length > 0) placed.push(...asShort(together(steps, races++ % 2)))
        else placed.push(...steps.map(operation => ({ operation, role })))
      }
    // An experiment sends the last records of its plan after its faults.
    const last = own.slice(own.length - lasting).map(one => ({ ...one, at: end }))
    return [...placed, ...last.map(asLasting)]
  })
}

/** Sends the steps at the time of the last one, except the first `early` steps, which keep their times. */
const together = (steps: readonly InputOperation[], early: number): readonly InputOperation[] =>
  steps.map((one, at) => (at < early ? one : { ...one, at: steps.at(-1)!.at }))

function evenlySpaced(steps: readonly InputOperation[]): readonly InputOperation[] {
  const first = steps[0]!.at
  const last = steps.at(-1)!.at
  return steps.map((one, at) => ({ ...one, at: first + Math.floor(((last - first) * at) / (steps.length - 1)) }))
}

function numbered(all: readonly Placed[], feeds: ReadonlyMap<string, MixedFeed>): readonly InputOperation[] {
  const producer = all.find(({ operation }) => operation.f === 'send')?.operation.client
  const steps = new Map<number, number>()
  const singles = new Map<MixedFeed, number>()
  let nextSingle = SINGLE_IDS.first
  return all
    .toSorted((a, b) => a.operation.at - b.operation.at)
    .map(({ operation, entity }) => {
      const step = entity === undefined ? MAX_STEPS : (steps.get(entity) ?? 0)
      if (step >= MAX_STEPS) {
        const feed = feeds.get(inputOf(operation)!)!
        const id = feed.singleId(nextSingle, singles.get(feed) ?? 0)
        if (id >= SINGLE_IDS.end) return operation
        singles.set(feed, (singles.get(feed) ?? 0) + 1)
        nextSingle = id + 1
        return { ...operation, id }
      }
      steps.set(entity!, step + 1)
      const id = operationIdOf({ entity: entity!, step })
      if (operation.f === 'request') return { ...operation, id }
      // One producer keeps the order of the steps. A generated key is not reused, because the ids of a key must rise.
      return { ...operation, id, client: producer!, key: operation.key === null ? null : `k${id}` }
    })
}
