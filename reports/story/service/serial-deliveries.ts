/**
 * Finds which record of a fetched batch was in progress during an attempt (a statement, send or HTTP call) without a
 * record id. This is possible if a process handles one record at a time, because the attempts with ids then show which
 * record it has reached. For a batch of the records 17 and 18:
 * 1. `SELECT price` has no id. It opens the batch, so the handler makes it before its INSERT.
 * 2. `INSERT 17` has an id.
 * 3. A second `SELECT price` follows. As the handler selects before it inserts, it belongs to record 18, and not to 17.
 * 4. `INSERT 18` has an id.
 */
import { groupBy } from '../../../src/base/group-by.ts'
import type { InputDelivery } from './deliveries.ts'
import { processOf } from '../observed-events.ts'
import type { ServiceAttempt } from './attempt-log.ts'

/** Consecutive attempts without an id, and the deliveries of the attempts with an id before and after them. */
interface Gap {
  readonly attempts: ServiceAttempt[]
  readonly before: InputDelivery | undefined
  /** This is undefined in the last gap, and if the next attempt may belong to several records. */
  after: InputDelivery | undefined
  /** Whether no attempt with an id follows in this process. */
  isLast: boolean
}

const keyOf = ({ input, topicAndProgram }: InputDelivery): string => `${input.id} ${topicAndProgram}`

const hasId = ({ attributedBy }: ServiceAttempt): boolean => attributedBy === 'id'

/** Returns for each attempt the delivery that its process had reached, where the order reveals it. See `originOf`. */
export function reachedDeliveries(attempts: readonly ServiceAttempt[]): readonly (InputDelivery | undefined)[] {
  // A timer would disturb the order.
  const forRecords = attempts.filter(one => one.deliveries.length > 0 && one.attributedBy !== 'time-or-timer')
  const gaps = [...groupBy(forRecords, processOf).values()].flatMap(gapsIn)
  const signaturesWhere = (matches: (gap: Gap, attempt: ServiceAttempt) => boolean): ReadonlySet<string> =>
    new Set(
      gaps.flatMap(gap => gap.attempts.filter(attempt => matches(gap, attempt)).map(({ signature }) => signature)),
    )
  // The two ends of a batch show whether the handler makes an attempt before or after its attempts with an id.
  const leadingSignatures = signaturesWhere(({ before }, { deliveries }) => !deliveries.includes(before!))
  const trailingSignatures = signaturesWhere(({ after }, { deliveries }) => !deliveries.includes(after!))
  // An attempt that occurs only at an end of a batch may do the work of all its records. One between two
  // deliveries with the same start (the same fetch) is inside a batch, so it is made for each record.
  const perRecordSignatures = signaturesWhere(
    ({ before, after }) => before !== undefined && before.start === after?.start,
  )
  const identifiedKeys = new Set(attempts.filter(hasId).flatMap(({ deliveries }) => deliveries.map(keyOf)))
  const ownerOf = ({ signature, deliveries }: ServiceAttempt, { before, after }: Gap): InputDelivery | undefined => {
    if (before === after) return before
    // A record whose id is in no attempt may have been handled in any gap.
    if (!perRecordSignatures.has(signature) || !deliveries.every(delivery => identifiedKeys.has(keyOf(delivery))))
      return undefined
    if (!leadingSignatures.has(signature)) return before
    // The handler may skip a redelivered record after its first attempts, which would then be in this gap too.
    return trailingSignatures.has(signature) || deliveries.some(({ previousDelivery }) => previousDelivery)
      ? undefined
      : after
  }
  const owners = new Map(gaps.flatMap(gap => gap.attempts.map(attempt => [attempt, ownerOf(attempt, gap)] as const)))
  const ownersByCount = countedOwners(
    gaps.map(gap => ({ ...gap, attempts: gap.attempts.filter(({ signature }) => perRecordSignatures.has(signature)) })),
  )
  return attempts.map(attempt => owners.get(attempt) ?? ownersByCount.get(attempt))
}

/**
 * If the handler begins each record with the same attempt, counting that attempt also finds the records that it has
 * skipped or not finished. For example, two SELECTs between `INSERT 17` and `INSERT 19` belong to the records 18 and
 * 19. The count must arrive at the record of the next attempt with an id. The last gap of a process has no such
 * attempt, so it is counted only if the count is right everywhere else.
 */
function countedOwners(gaps: readonly Gap[]): ReadonlyMap<ServiceAttempt, InputDelivery | undefined> {
  const gapsBetweenRecords = gaps.filter(({ before, after }) => after === undefined || before !== after)
  const openingSignatures = new Set(
    gapsBetweenRecords.map(gap => gap.attempts.find(({ deliveries }) => deliveries[0] === gap.after)?.signature),
  )
  const countedGaps = gapsBetweenRecords.map(gap => {
    const first = gap.attempts.find(({ signature }) => openingSignatures.has(signature))
    let owner = gap.before
    const owners = gap.attempts.map(attempt => {
      if (attempt.signature === first?.signature) owner = attempt.deliveries[attempt.deliveries.indexOf(owner!) + 1]
      return [attempt, owner] as const
    })
    // The retry of a failed attempt would count as another record.
    const mayHaveRetried = gap.attempts.slice(0, -1).some(({ isInterrupted }) => isInterrupted)
    const isCountable = first !== undefined && !mayHaveRetried && owners.every(([, delivery]) => delivery !== undefined)
    return { owners: isCountable ? owners : [], isLast: gap.isLast, isRight: isCountable && owner === gap.after }
  })
  const isAlwaysRight = countedGaps.every(({ isLast, isRight }) => isLast || isRight)
  return new Map(countedGaps.flatMap(({ owners, isRight }) => (isRight || isAlwaysRight ? owners : [])))
}

/** Returns no gaps if the attempts of the process overlap, or if it returns to a record after beginning another. */
function gapsIn(attempts: readonly ServiceAttempt[]): Gap[] {
  const gaps: Gap[] = [{ attempts: [], before: undefined, after: undefined, isLast: true }]
  const begunDeliveries = new Set<InputDelivery>()
  for (const [position, attempt] of attempts.entries()) {
    if ((attempts[position - 1]?.end?.index ?? 0) > attempt.index) return []
    const gap = gaps.at(-1)!
    if (!hasId(attempt)) {
      gap.attempts.push(attempt)
      continue
    }
    const delivery = attempt.deliveries.length === 1 ? attempt.deliveries[0] : undefined
    if (delivery !== undefined) {
      if (delivery !== gap.before && begunDeliveries.has(delivery)) return []
      begunDeliveries.add(delivery)
    }
    gap.after = delivery
    gap.isLast = false
    gaps.push({ attempts: [], before: delivery, after: undefined, isLast: true })
  }
  return gaps
}
