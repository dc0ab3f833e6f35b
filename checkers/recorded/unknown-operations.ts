/**
 * Finds the operations of clients that no selected checker knows. Many are harmless, such as Jepsen's `crash`, so they
 * are only named. One that looks like a misspelled read or write makes a valid result unknown.
 */
import { shortened } from '../../src/base/text/shortened.ts'
import type { Operation } from '../../src/history/operation.ts'
import { OPERATION_ROLES, type OperationRoles } from './operation-roles.ts'
import { partsOf } from './reads-and-writes.ts'
import type { CheckScope } from './running-check.ts'

const MAX_NAMED = 12
const LONGEST_NAME = 40

const namesOf = ({ reads, writes }: OperationRoles): readonly string[] => [...reads, ...writes.flat()]
/** A history may have the transactions of several checkers, so a micro-operation of any checker is no misspelling. */
const ALL_PARTS = new Set(Object.values(OPERATION_ROLES).flatMap(roles => (roles?.hasParts ? namesOf(roles) : [])))

interface Known {
  readonly functions: ReadonlySet<string>
  /** The checker knows no functions but these. */
  readonly isComplete: boolean
  readonly parts: ReadonlySet<string>
}

export class UnknownOperations {
  private readonly known = new Map<CheckScope, Known>()
  private readonly missed = new Map<CheckScope, string>()
  private readonly names = new Set<string>()

  constructor(checks: ReadonlyMap<CheckScope, OperationRoles | undefined>) {
    for (const [check, roles] of checks) {
      const names = roles === undefined ? [] : namesOf(roles)
      const hasParts = roles?.hasParts === true
      this.known.set(check, {
        functions: new Set([...names, ...(roles?.others ?? []), ...(hasParts ? ['txn'] : [])]),
        isComplete: roles?.others !== undefined,
        parts: new Set(hasParts ? names : []),
      })
    }
  }

  get notes(): readonly string[] {
    if (this.names.size === 0) return []
    const names = [...this.names].map((name, at) => (at === MAX_NAMED ? '…' : shortened(name, LONGEST_NAME)))
    return [`No selected checker knows these operations, so they were ignored: ${names.join(', ')}.`]
  }

  knows(check: CheckScope, operation: Operation): boolean {
    const { functions, isComplete } = this.known.get(check)!
    return functions.has(operation.f) || (!isComplete && check.concerns(operation))
  }

  add(operation: Operation): void {
    const { process, type, f, value, index } = operation
    if (process === 'nemesis' || (type !== 'invoke' && type !== 'ok')) return
    let isKnown = false
    for (const check of this.known.keys()) isKnown ||= this.knows(check, operation)
    if (!isKnown && type === 'invoke') this.name(f)
    for (const [check, { parts }] of this.known) {
      if (parts.size === 0 || (isKnown && f !== 'txn' && !parts.has(f))) continue
      for (const [part] of partsOf(value) ?? []) {
        if (typeof part !== 'string' || (isKnown ? ALL_PARTS.has(part) : !parts.has(part))) continue
        const name = isKnown ? part : f
        this.name(name)
        if (this.missed.has(check)) continue
        const what = isKnown ? 'has the unknown micro-operation' : `holds a ${part}, but has the unknown function`
        this.missed.set(check, `Operation ${index} ${what} '${shortened(name, LONGEST_NAME)}', so it was not checked.`)
      }
    }
  }

  /** Why the checker may have missed a read or a write. */
  whyMissed(check: CheckScope): string | undefined {
    return this.missed.get(check)
  }

  private name(name: string): void {
    if (this.names.size <= MAX_NAMED) this.names.add(name)
  }
}
