/**
 * What the instrumented code calls, as `$m`. A mutant that is off changes nothing, but still records where it would
 * have acted. The flags lie in shared memory, so that they outlive a thread that has to be ended.
 */
export interface Flags {
  /** By mutant. */
  readonly on: Uint8Array
  readonly acted: Uint8Array
  /** By branch. */
  readonly ran: Uint8Array
}

/** Rounds of loops while virtual time does not advance. */
export const MAX_STEPS = 20_000_000

const NONE: Uint8Array = new Uint8Array(0)
let on = NONE
let acted = NONE
let branches = NONE
let changed = NONE
let steps = 0

export function connect(flags: Flags): void {
  ;({ on, acted, ran: branches } = flags)
  changed = new Uint8Array(on.length)
  steps = 0
}

export const isEndless = (): boolean => steps > MAX_STEPS

export function progress(): void {
  if (!isEndless()) steps = 0
}

/** Goes on throwing, since the code around the loop may catch the error. */
export function step(): void {
  if (++steps > MAX_STEPS) throw new Error('a loop without end')
}

export function ran(branch: number): void {
  branches[branch] = 1
}

/** Called where the mutant makes a difference. @returns whether it is on */
export function acts(id: number): boolean {
  acted[id] = 1
  return on[id] === 1
}

export function force(id: number, value: boolean, real: unknown): unknown {
  return Boolean(real) !== value && acts(id) ? value : real
}

/** While the mutant is off, the operands after this one are not evaluated, so it only may have acted. */
export function operand(id: number, value: boolean, real: unknown): unknown {
  changed[id] = 0
  if (Boolean(real) === value) return real
  if (on[id] === 0) acted[id] = 1
  changed[id] = on[id]!
  return on[id] === 1 ? value : real
}

/** A changed operand has acted only if the others let it decide. */
export function decided(id: number, value: boolean, result: unknown): unknown {
  if (changed[id] === 1 && Boolean(result) === value) acted[id] = 1
  changed[id] = 0
  return result
}

export function compare(id: number, operator: '<' | '<=' | '>' | '>=', left: number, right: number): boolean {
  if (left === right) return (operator === '<=' || operator === '>=') !== acts(id)
  return operator === '<' || operator === '<=' ? left < right : left > right
}

export function write(id: number, old: unknown, value: unknown): unknown {
  return !Object.is(old, value) && acts(id) ? old : value
}

const IGNORING = { set() {}, add() {}, delete() {}, clear() {} }

/** Stands in for the receiver of one call of `set`, `add`, `delete` or `clear`. */
export function collection(id: number, real: unknown): unknown {
  if (!(real instanceof Map || real instanceof Set)) return acts(id) ? IGNORING : real
  const map = real as Map<unknown, unknown>
  const skips = (changes: boolean): boolean => changes && acts(id)
  return {
    set: (key: unknown, value: unknown) => skips(!map.has(key) || map.get(key) !== value) || map.set(key, value),
    add: (key: unknown) => skips(!real.has(key)) || (real as Set<unknown>).add(key),
    delete: (key: unknown) => skips(real.has(key)) || real.delete(key),
    clear: () => skips(real.size > 0) || real.clear(),
  }
}
