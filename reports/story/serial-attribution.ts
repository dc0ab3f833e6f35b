/**
 * Attributes requests without an id to one record of a fetched batch. This is possible where a process handles one
 * record at a time, because the requests with ids then show which record it has reached.
 */
import { groupBy } from '../../src/base/group-by.ts'
import type { InputDelivery } from './deliveries.ts'
import { processOf } from './observed-events.ts'
import type { ServiceOperation } from './operation-log.ts'

/** Consecutive requests without an id, and the deliveries of the requests with an id before and after them. */
interface Gap {
  readonly works: ServiceOperation[]
  readonly before: InputDelivery | undefined
  after?: InputDelivery | undefined
}

const keyOf = ({ input, route }: InputDelivery): string => `${input.id} ${route}`

/** @param hasId whether the request, or another statement of its transaction, contains a record id */
export function attributeSerially(
  works: readonly ServiceOperation[],
  hasId: (work: ServiceOperation) => boolean,
): ServiceOperation[] {
  // A request that is also made while no record is being processed comes from a timer.
  const ofTimers = new Set(
    works.filter(one => !hasId(one) && one.deliveries.length === 0).map(({ signature }) => signature),
  )
  const ofRecords = works.filter(one => one.deliveries.length > 0 && (hasId(one) || !ofTimers.has(one.signature)))
  const gaps = [...groupBy(ofRecords, processOf).values()].flatMap(own => gapsIn(own, hasId))
  const stepsWhere = (matches: (gap: Gap, work: ServiceOperation) => boolean): ReadonlySet<string> =>
    new Set(gaps.flatMap(gap => gap.works.filter(one => matches(gap, one)).map(({ signature }) => signature)))
  // The two ends of a batch show whether the handler makes a request before or after its requests with an id.
  const leading = stepsWhere(({ before }, { deliveries }) => !deliveries.includes(before!))
  const trailing = stepsWhere(({ after }, { deliveries }) => !deliveries.includes(after!))
  // A request that occurs only at an end of a batch may do the work of all its records.
  const perRecord = stepsWhere(({ before, after }) => before !== undefined && before.start === after?.start)
  const named = new Set(works.filter(hasId).flatMap(({ deliveries }) => deliveries.map(keyOf)))
  const ownerOf = ({ signature, deliveries }: ServiceOperation, { before, after }: Gap): InputDelivery | undefined => {
    if (before === after) return before
    // A record whose id is in no request may have been handled in any gap.
    if (!perRecord.has(signature) || !deliveries.every(one => named.has(keyOf(one)))) return undefined
    if (!leading.has(signature)) return before
    return trailing.has(signature) || deliveries.some(({ previous }) => previous) ? undefined : after
  }
  const owners = new Map(gaps.flatMap(gap => gap.works.map(one => [one, ownerOf(one, gap)] as const)))
  const counted = countedOwners(
    gaps.map(gap => ({ ...gap, works: gap.works.filter(one => perRecord.has(one.signature)) })),
  )
  return works.map(one => {
    const owner = owners.get(one) ?? counted.get(one)
    return owner !== undefined && one.deliveries.includes(owner) ? { ...one, deliveries: [owner] } : one
  })
}

/**
 * If the handler begins each record with the same request, counting that request also finds the records that it has
 * skipped or not finished. The count must arrive at the record of the next request with an id. The last gap of a
 * process has no such request, so it is counted only if the count is right everywhere else.
 */
function countedOwners(gaps: readonly Gap[]): ReadonlyMap<ServiceOperation, InputDelivery | undefined> {
  const between = gaps.filter(({ before, after }) => after === undefined || before !== after)
  const firstSteps = new Set(
    between.map(gap => gap.works.find(({ deliveries }) => deliveries[0] === gap.after)?.signature),
  )
  const counts = between.map(gap => {
    const first = gap.works.find(({ signature }) => firstSteps.has(signature))
    let owner = gap.before
    const owners = gap.works.map(one => {
      if (one.signature === first?.signature) owner = one.deliveries[one.deliveries.indexOf(owner!) + 1]
      return [one, owner] as const
    })
    // The retry of a failed request would count as another record.
    const mayHaveRetried = gap.works.slice(0, -1).some(({ isInterrupted }) => isInterrupted)
    const isCountable = first !== undefined && !mayHaveRetried && owners.every(([, one]) => one !== undefined)
    return { owners: isCountable ? owners : [], isLast: !('after' in gap), isRight: isCountable && owner === gap.after }
  })
  const isAlwaysRight = counts.every(({ isLast, isRight }) => isLast || isRight)
  return new Map(counts.flatMap(({ owners, isRight }) => (isRight || isAlwaysRight ? owners : [])))
}

/** Returns no gaps if the requests of the process overlap, or if it returns to a record after beginning another. */
function gapsIn(works: readonly ServiceOperation[], hasId: (work: ServiceOperation) => boolean): Gap[] {
  const gaps: Gap[] = [{ works: [], before: undefined }]
  const begun = new Set<InputDelivery>()
  for (const [at, work] of works.entries()) {
    if ((works[at - 1]?.end?.index ?? 0) > work.index) return []
    const gap = gaps.at(-1)!
    if (!hasId(work)) {
      gap.works.push(work)
      continue
    }
    const delivery = work.deliveries.length === 1 ? work.deliveries[0] : undefined
    if (delivery !== undefined) {
      if (delivery !== gap.before && begun.has(delivery)) return []
      begun.add(delivery)
    }
    gap.after = delivery
    gaps.push({ works: [], before: delivery })
  }
  return gaps
}
