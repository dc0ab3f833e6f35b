/**
 * A valid history needs a read that could have contradicted a write. `ReadsAndWrites` finds the histories that lack
 * one: no read succeeded, every write failed, or the values were not recorded.
 */
import type { Json, Operation, Process } from '../../src/history/operation.ts'
import type { OperationRoles } from './operation-roles.ts'

const SPELLING = 'Check that the recorder puts them into the field `value`.'

/** Whether any value was present, both if values are plain and if they are `[key, value]` tuples. */
class Presence {
  private plain = false
  private keyed = false

  add(value: Json | undefined, isPart: boolean): void {
    this.plain ||= value !== null && value !== undefined
    this.keyed ||= (!isPart && isTuple(value) ? value[1] : (value ?? null)) !== null
  }

  holds(independent: boolean): boolean {
    return independent ? this.keyed : this.plain
  }
}

export class ReadsAndWrites {
  private readonly roles: OperationRoles
  /** Sets of the kinds in `roles.writes`, one bit for each. `open`: the kinds in each process's open operation. */
  private readonly open = new Map<Process, number>()
  private invoked = 0
  private unfailed = 0
  private readonly written = new Presence()
  private readonly returned = new Presence()
  private isWriteAcknowledged = false
  private isReadInvoked = false
  private isReadInvokedAfterWrite = false
  private isReadCompleted = false
  private isLastReadEmpty = false
  /** An operation that is no read has succeeded, and the checker may reject its result. */
  private hasOtherResult = false

  constructor(roles: OperationRoles) {
    this.roles = roles
  }

  add({ process, type, f, value }: Operation): void {
    if (process === 'nemesis') return
    if (type !== 'invoke') {
      if (type !== 'fail') this.unfailed |= this.open.get(process) ?? 0
      this.open.delete(process)
      if (type !== 'ok') return
    }
    const parts = this.roles.hasParts === true ? partsOf(value) : undefined
    let kinds = parts === undefined ? this.addAccess(type, f, value, false) : 0
    for (const part of parts ?? []) kinds |= this.addAccess(type, part[0] as string, part[2], true)
    this.invoked |= kinds
    if (type === 'ok') this.unfailed |= kinds
    else if (kinds !== 0) this.open.set(process, kinds)
  }

  /** @param independent the values are `[key, value]` tuples */
  whyUntested(independent: boolean): string | undefined {
    const { roles, invoked } = this
    if (!this.isReadCompleted && (this.isReadInvoked || !this.hasOtherResult))
      return 'No read succeeded, so no write was checked.'
    // A write with an unknown outcome may have happened.
    const unfailed = [...this.open.values()].reduce((all, kinds) => all | kinds, this.unfailed)
    const failed = roles.writes.find((_, kind) => (invoked & ~unfailed & (1 << kind)) !== 0)
    if (failed !== undefined) return `Every write failed (${failed.join(', ')}), so no successful write was checked.`
    if (invoked !== 0 && roles.allowsNoValue !== true && !this.written.holds(independent))
      return `The values of all writes are missing. ${SPELLING}`
    if (roles.readsCollections === true && this.isReadInvokedAfterWrite && !this.returned.holds(independent))
      return `The values of all reads are missing. ${SPELLING} An empty result is [].`
    if (roles.needsElements === true && this.isLastReadEmpty)
      return 'The last read found no output, and none was required, so no output was checked.'
    return undefined
  }

  /** @returns the bit of the kind of write, or 0 */
  private addAccess(type: 'invoke' | 'ok', name: string, value: Json | undefined, isPart: boolean): number {
    const { reads, writes, checkedWrites } = this.roles
    if (reads.includes(name)) {
      if (type === 'ok') {
        this.isReadCompleted = true
        this.isLastReadEmpty = value === null || (Array.isArray(value) && value.length === 0)
        this.returned.add(value, isPart)
      } else {
        this.isReadInvoked = true
        this.isReadInvokedAfterWrite ||= this.isWriteAcknowledged
      }
      return 0
    }
    const kind = writes.findIndex(names => names.includes(name))
    if (type === 'ok') {
      this.isWriteAcknowledged ||= kind !== -1
      this.hasOtherResult ||= kind === -1 || checkedWrites?.includes(name) === true
    } else if (kind !== -1) this.written.add(value, isPart)
    return kind === -1 ? 0 : 1 << kind
  }
}

const isTuple = (value: Json | undefined): value is readonly [Json, Json] =>
  Array.isArray(value) && value.length === 2 && !Array.isArray(value[0])

/** The micro-operations of a transaction, which may be inside a `[key, value]` tuple. */
export function partsOf(value: Json): readonly (readonly Json[])[] | undefined {
  const list = isTuple(value) ? value[1] : value
  return Array.isArray(list) && list.every(Array.isArray) ? (list as readonly (readonly Json[])[]) : undefined
}
