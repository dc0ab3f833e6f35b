/**
 * Patches PGlite's WebAssembly binary so that the harness learns when PostgreSQL waits. All patches insert a call to
 * the import `__syscall_poll`. PostgreSQL waits for a lock, a process or a timer in `poll`, which PGlite's compiler has
 * removed, so a waiting process would spin forever. A commit waits for the disk, which PGlite does not have.
 *
 * The patches fit one build of PGlite. To upgrade it, change package.json and pglite-package.ts, and run the tests in
 * test/service/databases/postgres. If a patch no longer finds its bytes, disassemble `WaitEventSetWait`, and update the
 * byte patterns to the place where the compiler has removed `poll`.
 */
import { invariant, InvariantError } from '../../../../base/assert.ts'

const IMPORTED = '__syscall_poll'

/** The import gets this as its number of events when a commit begins. A result other than 0 skips the commit. */
export const BEGINS_COMMIT = -1
/** The import gets this when `on_shmem_exit` begins. */
export const REGISTERS_CLEANUP = -2
/** The import gets this when `pg_usleep` begins, which would spin on the clock. */
export const BACKS_OFF = -3

const HOOKED_FUNCTIONS = {
  CommitTransactionCommand: BEGINS_COMMIT,
  on_shmem_exit: REGISTERS_CLEANUP,
  pg_usleep: BACKS_OFF,
}

const IMPORTS = 2
const EXPORTS = 7
const CODE = 10
const FUNCTION = 0

/** What is left of `poll` in WaitEventSetWait: it loads the list of events, and drops it. */
const LOAD_EVENTS = [0x20, 0, 0x28, 2, 28]
const DROP = [0x1a]
/** The code after it begins a block and loads the number of events. */
const AFTER = [0x02, 0x40, 0x20, 0, 0x28, 2, 4]

const CONSTANT = 0x41
const GET_LOCAL = 0x20
const CALL = 0x10
const BRANCH_IF = 0x0d

/** @returns the program as WebAssembly, in which waiting calls the import with the timeout as third argument */
export function withWaitHook(program: Uint8Array): Uint8Array {
  const sections = sectionsOf(program)
  const bytesOf = (id: number): Uint8Array => sections.find(section => section.id === id)!.bytes
  const imports = functionImports(new Reader(bytesOf(IMPORTS)))
  const target = imports.indexOf(IMPORTED)
  const code = Buffer.from(bytesOf(CODE))
  const wanted = Buffer.from([...LOAD_EVENTS, ...DROP, ...AFTER])
  const at = code.indexOf(wanted)
  invariant(target >= 0 && at >= 0 && !code.includes(wanted, at + 1), 'the program has no place where it waits')
  const call = [CALL, ...encoded(target)]
  // The number of events is not needed; the timeout is the second parameter of the function.
  let changed = inserted(code, at + LOAD_EVENTS.length, [CONSTANT, 0, GET_LOCAL, 1, ...call])
  for (const [name, event] of Object.entries(HOOKED_FUNCTIONS)) {
    const index = exportedIndex(new Reader(bytesOf(EXPORTS)), name) - imports.length
    // A small negative constant is its lowest seven bits.
    const asks = [CONSTANT, 0, CONSTANT, event & 0x7f, CONSTANT, 0, ...call, BRANCH_IF, 0]
    changed = inserted(changed, firstInstruction(changed, index), asks)
  }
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

/** Inserts instructions at the offset `at` of the code section, and corrects the length of their function. */
function inserted(code: Uint8Array, at: number, instructions: readonly number[]): Uint8Array {
  const reader = new Reader(code)
  reader.number()
  for (;;) {
    const start = reader.at
    const length = reader.number()
    const body = reader.at
    reader.skip(length)
    if (reader.at <= at) continue
    return Buffer.concat([
      code.subarray(0, start),
      Uint8Array.from(encoded(length + instructions.length)),
      code.subarray(body, at),
      Uint8Array.from(instructions),
      code.subarray(at),
    ])
  }
}

/** Returns the offset after the declarations of the local variables of a function in the code section. */
function firstInstruction(code: Uint8Array, index: number): number {
  const reader = new Reader(code)
  reader.number()
  for (let before = 0; before < index; before++) reader.skip(reader.number())
  reader.number()
  for (let declarations = reader.number(); declarations > 0; declarations--) {
    reader.number()
    reader.byte()
  }
  return reader.at
}

function exportedIndex(reader: Reader, wanted: string): number {
  for (let count = reader.number(); count > 0; count--) {
    const name = reader.text()
    // The kind of the export.
    reader.byte()
    const index = reader.number()
    if (name === wanted) return index
  }
  throw new InvariantError(`the program does not export ${wanted}`)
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
