/**
 * A long history, packed into integer arrays, which take less memory than objects and which the garbage collector does
 * not scan. Operations are created again when they are read.
 *
 * A value is written as a sequence of integers: a small integer, the length of an array, the size of an object
 * (followed by names and values), or the number of an atom. Atoms are all other scalars, and values of operations that
 * are frozen and so cannot change later. Each atom is stored once.
 */
import type { History, Json, Operation, OperationType, Process } from './operation.ts'
import { setOwn } from './operation-fields.ts'

/** Number of operations packed at a time; shorter histories stay unpacked. */
const PACKED = 20_000

/** The two low bits of an integer give the meaning of the others. */
const INTEGER = 0
const ATOM = 1
const ARRAY = 2
const OBJECT = 3
/** Integers below this limit fit into the other 30 bits, with their sign. All others are atoms. */
const INTEGERS = 2 ** 29
/** A JavaScript map cannot hold more than 2^24 entries. Further atoms are stored at each occurrence. */
const MAX_NUMBERED = 2 ** 24 - 1

interface Pack {
  readonly times: Float64Array
  /** By operation: where its code begins. */
  readonly starts: Int32Array
  readonly code: Int32Array
}

export class PackedHistory implements Iterable<Operation> {
  private readonly packs: Pack[] = []
  /** Operations after the last pack. */
  private newest: Operation[] = []
  private readonly atoms: (Json | undefined)[] = []
  private readonly numbers = new Map<Json | undefined, number>()
  /** The output of `pack`, and its current position. */
  private code = new Int32Array(0)
  private end = 0

  get length(): number {
    return this.packs.length * PACKED + this.newest.length
  }

  add(operation: Operation): void {
    this.newest.push(operation)
    if (this.newest.length % PACKED === 0) this.pack()
  }

  /** The operation with this place, counted from 0. */
  at(place: number): Operation {
    const number = Math.floor(place / PACKED)
    const pack = this.packs[number]
    const within = place - number * PACKED
    if (pack === undefined) return this.newest[place - this.packs.length * PACKED]!
    return new Reader(pack.code, this.atoms, pack.starts[within]!).operation(place, pack.times[within]!)
  }

  /** All operations as a list. They stay unpacked until the next pack. */
  get operations(): History {
    if (this.packs.length > 0) {
      this.newest = [...this]
      this.packs.length = 0
    }
    return this.newest
  }

  *[Symbol.iterator](): Generator<Operation, void, undefined> {
    let place = 0
    for (const { times, code } of this.packs) {
      const reader = new Reader(code, this.atoms)
      for (const time of times) yield reader.operation(place++, time)
    }
    yield* this.newest
  }

  private pack(): void {
    for (let from = 0; from < this.newest.length; from += PACKED) this.packPart(this.newest.slice(from, from + PACKED))
    this.newest = []
  }

  /** Every pack has the same number of operations, so that `at` finds the right one. */
  private packPart(operations: readonly Operation[]): void {
    this.end = 0
    const times = new Float64Array(operations.length)
    const starts = new Int32Array(operations.length)
    const first = this.packs.length * PACKED
    operations.forEach(({ index, time, process, type, f, value, node, ...others }, n) => {
      times[n] = time
      starts[n] = this.end
      // Mostly 0, because the `index` of an operation usually equals its place.
      this.write(index - first - n)
      this.write(process)
      this.write(type)
      this.write(f)
      if (typeof value === 'object' && Object.isFrozen(value)) this.put(ATOM, this.numberOf(value))
      else this.write(value)
      this.write(node)
      this.write(others as Json)
    })
    this.packs.push({ times, starts, code: this.code.slice(0, this.end) })
  }

  private write(value: Json | undefined): void {
    if (isSmallInteger(value)) this.put(INTEGER, value)
    else if (typeof value !== 'object' || value === null) this.put(ATOM, this.numberOf(value))
    else if (Array.isArray(value)) {
      this.put(ARRAY, value.length)
      for (let i = 0; i < value.length; i++) this.write((value as readonly Json[])[i])
    } else {
      const names = Object.keys(value)
      this.put(OBJECT, names.length)
      for (const name of names) {
        this.put(ATOM, this.numberOf(name))
        this.write((value as { readonly [name: string]: Json })[name])
      }
    }
  }

  private put(kind: number, rest: number): void {
    if (this.end === this.code.length) {
      const longer = new Int32Array(Math.max(PACKED, 2 * this.end))
      longer.set(this.code)
      this.code = longer
    }
    this.code[this.end++] = (rest << 2) | kind
  }

  private numberOf(atom: Json | undefined): number {
    let number = this.numbers.get(atom)
    if (number === undefined) {
      number = this.atoms.length
      this.atoms.push(atom)
      if (this.numbers.size < MAX_NUMBERED) this.numbers.set(atom, number)
    }
    return number
  }
}

/** False for -0, which JSON can hold, but an integer of the code cannot. */
function isSmallInteger(value: Json | undefined): value is number {
  return Number.isInteger(value) && Math.abs(value as number) < INTEGERS && !Object.is(value, -0)
}

class Reader {
  private readonly code: Int32Array
  private readonly atoms: readonly (Json | undefined)[]
  private at: number

  constructor(code: Int32Array, atoms: readonly (Json | undefined)[], at = 0) {
    this.code = code
    this.atoms = atoms
    this.at = at
  }

  operation(place: number, time: number): Operation {
    const operation = {
      index: place + (this.value() as number),
      time,
      process: this.value() as Process,
      type: this.value() as OperationType,
      f: this.value() as string,
      value: this.value() as Json,
      node: this.value(),
    } as Operation
    // `others` in `pack`, which is always an object: first its size, then its fields.
    this.fields(operation, this.code[this.at++]! >> 2)
    return operation
  }

  private value(): Json | undefined {
    const word = this.code[this.at++]!
    const rest = word >> 2
    switch (word & 3) {
      case INTEGER:
        return rest
      case ATOM:
        return this.atoms[rest]
      case ARRAY: {
        const array = new Array<Json>(rest)
        for (let i = 0; i < rest; i++) array[i] = this.value()!
        return array
      }
      default:
        return this.fields({}, rest) as Json
    }
  }

  private fields(object: object, count: number): object {
    for (let i = 0; i < count; i++) setOwn(object, this.value() as string, this.value() as Json)
    return object
  }
}
