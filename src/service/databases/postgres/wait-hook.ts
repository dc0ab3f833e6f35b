/**
 * Patches PGlite's WebAssembly binary so that the harness learns when PostgreSQL waits for a lock, a process or a
 * timer. PostgreSQL waits in `poll`, which PGlite's compiler has removed, so a waiting process would spin forever. The
 * patch inserts a call to the import `__syscall_poll` at that place.
 */
import { invariant, InvariantError } from '../../../base/assert.ts'

const IMPORTED = '__syscall_poll'

const IMPORTS = 2
const CODE = 10
const FUNCTION = 0

/** What is left of `poll` in WaitEventSetWait: it loads the list of events, and drops it. */
const LOAD_EVENTS = [0x20, 0, 0x28, 2, 28]
const DROP = [0x1a]
/** The code after it begins a block and loads the number of events. */
const AFTER = [0x02, 0x40, 0x20, 0, 0x28, 2, 4]

/** @returns the program as WebAssembly, in which waiting calls the import with the timeout as third argument */
export function withWaitHook(program: Uint8Array): Uint8Array {
  const sections = sectionsOf(program)
  const bytesOf = (id: number): Uint8Array => sections.find(section => section.id === id)!.bytes
  const target = functionImports(new Reader(bytesOf(IMPORTS))).indexOf(IMPORTED)
  const code = Buffer.from(bytesOf(CODE))
  const wanted = Buffer.from([...LOAD_EVENTS, ...DROP, ...AFTER])
  const at = code.indexOf(wanted)
  invariant(target >= 0 && at >= 0 && !code.includes(wanted, at + 1), 'the program has no place where it waits')
  // The number of events is not needed; the timeout is the second parameter of the function.
  const call = Uint8Array.from([0x41, 0, 0x20, 1, 0x10, ...encoded(target)])
  const { start, body } = functionAround(code, at)
  const inserted = at + LOAD_EVENTS.length
  const changed = Buffer.concat([
    code.subarray(0, start),
    Uint8Array.from(encoded(body.length + call.length)),
    code.subarray(body.from, inserted),
    call,
    code.subarray(inserted),
  ])
  return Buffer.concat([
    program.subarray(0, 8),
    ...sections.flatMap(({ id, bytes }) => {
      const own = id === CODE ? changed : bytes
      return [Uint8Array.from([id, ...encoded(own.length)]), own]
    }),
  ])
}

/** These instructions in `raise` come before and after the address of the table of signal handlers. */
const BEFORE_TABLE = [0x41, 20, 0x6c, 0x41]
const AFTER_TABLE = [0x6a, 0x22, 1, 0x2d, 0, 12, 0x41, 4, 0x71]

/** Address of the table of signal handlers. */
export function signalHandlersOf(program: Uint8Array): number {
  const code = Buffer.from(program.buffer, program.byteOffset, program.length)
  const before = Buffer.from(BEFORE_TABLE)
  for (let at = code.indexOf(before); at >= 0; at = code.indexOf(before, at + 1)) {
    const reader = new Reader(code, at + before.length)
    const address = reader.number()
    if (reader.take(AFTER_TABLE.length).every((byte, index) => byte === AFTER_TABLE[index])) return address
  }
  throw new InvariantError('the program has no table of signal handlers')
}

/** Finds the start and the body of the function that contains the offset `place`. */
function functionAround(code: Uint8Array, place: number): { start: number; body: { from: number; length: number } } {
  const reader = new Reader(code)
  reader.number()
  for (;;) {
    const start = reader.at
    const length = reader.number()
    const from = reader.at
    reader.skip(length)
    if (reader.at > place) return { start, body: { from, length } }
  }
}

interface Section {
  readonly id: number
  readonly bytes: Uint8Array
}

function sectionsOf(program: Uint8Array): Section[] {
  const reader = new Reader(program, 8)
  const sections: Section[] = []
  while (reader.at < program.length) {
    const id = reader.byte()
    sections.push({ id, bytes: reader.take(reader.number()) })
  }
  return sections
}

/** Names of the imported functions, by index. */
function functionImports(reader: Reader): string[] {
  const names: string[] = []
  for (let count = reader.number(); count > 0; count--) {
    reader.text()
    const name = reader.text()
    const kind = reader.byte()
    if (kind === FUNCTION) names.push(name)
    reader.skipType(kind)
  }
  return names
}

/** Encodes an unsigned number as LEB128, WebAssembly's variable-length format. */
function encoded(value: number): number[] {
  return value < 128 ? [value] : [(value & 127) | 128, ...encoded(value >>> 7)]
}

class Reader {
  readonly bytes: Uint8Array
  at: number

  constructor(bytes: Uint8Array, at = 0) {
    this.bytes = bytes
    this.at = at
  }

  byte(): number {
    return this.bytes[this.at++]!
  }

  number(): number {
    let value = 0
    for (let factor = 1; ; factor *= 128) {
      const byte = this.byte()
      value += (byte & 127) * factor
      if (byte < 128) return value
    }
  }

  take(length: number): Uint8Array {
    this.at += length
    return this.bytes.subarray(this.at - length, this.at)
  }

  skip(length: number): void {
    this.at += length
  }

  text(): string {
    return Buffer.from(this.take(this.number())).toString()
  }

  /** Skips the type of an import, whose kind is function, table, memory, global or tag. */
  skipType(kind: number): void {
    if (kind === FUNCTION) this.number()
    else if (kind === 1 || kind === 2) {
      if (kind === 1) this.skip(1)
      const hasMaximum = (this.number() & 1) === 1
      this.number()
      if (hasMaximum) this.number()
    } else if (kind === 3) this.skip(2)
    else {
      this.skip(1)
      this.number()
    }
  }
}
