/**
 * Attributes a service's operations (statements, sends and HTTP calls) that contain no record id to one record of a
 * fetched batch. This is possible if a process handles one record at a time, because the operations with ids then show
 * which record it has reached. For a batch of the records 17 and 18:
 * 1. `SELECT price` has no id. It opens the batch, so the handler makes it before its INSERT.
 * 2. `INSERT 17` has an id.
 * 3. `SELECT price` therefore belongs to record 18, and not to record 17.
 * 4. `INSERT 18` has an id.
 */
import { groupBy } from '../../src/base/group-by.ts'
import type { InputDelivery } from './deliveries.ts'
import { processOf } from './observed-events.ts'
import type { ServiceOperation } from './operation-log.ts'

/** Consecutive operations without an id, and the deliveries of the operations with an id before and after them. */
interface Gap {
  readonly operations: ServiceOperation[]
  readonly before: InputDelivery | undefined
  /**
   * This is absent in the last gap of a process. It is undefined if the next operation may belong to several records.
   */
  after?: InputDelivery | undefined
}

const keyOf = ({ input, route }: InputDelivery): string => `${input.id} ${route}`

/**
 * Returns the operations, each with a single delivery where the order reveals it.
 * @param hasId whether the operation, or another statement of its transaction, contains a record id
 */
export function attributeSerially(
  operations: readonly ServiceOperation[],
  hasId: (operation: ServiceOperation) => boolean,
): ServiceOperation[] {
  // An operation that is also made while no record is being processed comes from a timer.
  const outsideDeliveries = operations.filter(operation => !hasId(operation) && operation.deliveries.length === 0)
  const timerSignatures = new Set(outsideDeliveries.map(({ signature }) => signature))
  const forRecords = operations.filter(
    operation => operation.deliveries.length > 0 && (hasId(operation) || !timerSignatures.has(operation.signature)),
  )
  const gaps = [...groupBy(forRecords, processOf).values()].flatMap(ofProcess => gapsIn(ofProcess, hasId))
  const signaturesWhere = (matches: (gap: Gap, operation: ServiceOperation) => boolean): ReadonlySet<string> =>
    new Set(
      gaps.flatMap(gap =>
        gap.operations.filter(operation => matches(gap, operation)).map(({ signature }) => signature),
      ),
    )
  // The two ends of a batch show whether the handler makes an operation before or after its operations with an id.
  const leading = signaturesWhere(({ before }, { deliveries }) => !deliveries.includes(before!))
  const trailing = signaturesWhere(({ after }, { deliveries }) => !deliveries.includes(after!))
  // An operation that occurs only at an end of a batch may do the work of all its records.
  const perRecord = signaturesWhere(({ before, after }) => before !== undefined && before.start === after?.start)
  const identified = new Set(operations.filter(hasId).flatMap(({ deliveries }) => deliveries.map(keyOf)))
  const ownerOf = ({ signature, deliveries }: ServiceOperation, { before, after }: Gap): InputDelivery | undefined => {
    if (before === after) return before
    // A record whose id is in no operation may have been handled in any gap.
    if (!perRecord.has(signature) || !deliveries.every(delivery => identified.has(keyOf(delivery)))) return undefined
    if (!leading.has(signature)) return before
    // The handler may skip a redelivered record after its first operations, which would then be in this gap too.
    return trailing.has(signature) || deliveries.some(({ previous }) => previous) ? undefined : after
  }
  const owners = new Map(
    gaps.flatMap(gap => gap.operations.map(operation => [operation, ownerOf(operation, gap)] as const)),
  )
  const counted = countedOwners(
    gaps.map(gap => ({ ...gap, operations: gap.operations.filter(({ signature }) => perRecord.has(signature)) })),
  )
  return operations.map(operation => {
    const owner = owners.get(operation) ?? counted.get(operation)
    return owner !== undefined && operation.deliveries.includes(owner)
      ? { ...operation, deliveries: [owner] }
      : operation
  })
}

/**
 * If the handler begins each record with the same operation, counting that operation also finds the records that it has
 * skipped or not finished. For example, two SELECTs between `INSERT 17` and `INSERT 19` belong to the records 18 and
 * 19. The count must arrive at the record of the next operation with an id. The last gap of a process has no such
 * operation, so it is counted only if the count is right everywhere else.
 */
function countedOwners(gaps: readonly Gap[]): ReadonlyMap<ServiceOperation, InputDelivery | undefined> {
  const between = gaps.filter(({ before, after }) => after === undefined || before !== after)
  const openingSignatures = new Set(
    between.map(gap => gap.operations.find(({ deliveries }) => deliveries[0] === gap.after)?.signature),
  )
  const counts = between.map(gap => {
    const first = gap.operations.find(({ signature }) => openingSignatures.has(signature))
    let owner = gap.before
    const owners = gap.operations.map(operation => {
      if (operation.signature === first?.signature)
        owner = operation.deliveries[operation.deliveries.indexOf(owner!) + 1]
      return [operation, owner] as const
    })
    // The retry of a failed operation would count as another record.
    const mayHaveRetried = gap.operations.slice(0, -1).some(({ isInterrupted }) => isInterrupted)
    const isCountable = first !== undefined && !mayHaveRetried && owners.every(([, delivery]) => delivery !== undefined)
    return { owners: isCountable ? owners : [], isLast: !('after' in gap), isRight: isCountable && owner === gap.after }
  })
  const isAlwaysRight = counts.every(({ isLast, isRight }) => isLast || isRight)
  return new Map(counts.flatMap(({ owners, isRight }) => (isRight || isAlwaysRight ? owners : [])))
}

/** Returns no gaps if the operations of the process overlap, or if it returns to a record after beginning another. */
function gapsIn(operations: readonly ServiceOperation[], hasId: (operation: ServiceOperation) => boolean): Gap[] {
  const gaps: Gap[] = [{ operations: [], before: undefined }]
  const begun = new Set<InputDelivery>()
  for (const [position, operation] of operations.entries()) {
    if ((operations[position - 1]?.end?.index ?? 0) > operation.index) return []
    const gap = gaps.at(-1)!
    if (!hasId(operation)) {
      gap.operations.push(operation)
      continue
    }
    const delivery = operation.deliveries.length === 1 ? operation.deliveries[0] : undefined
    if (delivery !== undefined) {
      if (delivery !== gap.before && begun.has(delivery)) return []
      begun.add(delivery)
    }
    gap.after = delivery
    gaps.push({ operations: [], before: delivery })
  }
  return gaps
}
