/**
 * Instantiates the WebAssembly build of SQLite from the package `node-sqlite3-wasm`, and gives access to its functions
 * and memory. The package's JavaScript is not run, because it shares one instance across the thread and uses the real
 * disk and clock.
 */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'

/** A function of C. Pointers are numbers; integers of 64 bits are bigints. */
type CFunction = (...given: (number | bigint)[]) => number
export type Imports = Readonly<Record<string, (...given: never[]) => unknown>>

interface Table {
  get(index: number): CFunction
  set(index: number, value: unknown): void
  grow(by: number): number
}
interface Memory {
  readonly buffer: ArrayBuffer
  grow(pages: number): number
}
/** Node's type definitions do not declare WebAssembly. */
const { Module, Instance } = Reflect.get(globalThis, 'WebAssembly') as {
  readonly Module: new (bytes: Uint8Array) => object
  readonly Instance: new (module: object, imports: object) => { readonly exports: Readonly<Record<string, unknown>> }
}

const PAGE = 65_536
const MAX_BYTES = 2 ** 31

interface Compiled {
  readonly module: object
  /** The build minifies all names. These lists pair each original name with its minified name. */
  readonly imports: readonly (readonly [string, string])[]
  readonly exports: readonly (readonly [string, string])[]
}

let compiled: Compiled | undefined

function compile(): Compiled {
  const file = createRequire(import.meta.url).resolve('node-sqlite3-wasm')
  const script = readFileSync(file, 'utf8')
  const [, imported = ''] = /wasmImports=\{(.*?)\}/.exec(script) ?? []
  const [, start = ''] = /function initRuntime\(\)\{.*?wasmExports\["(.+?)"\]/.exec(script) ?? []
  const exported = [...script.matchAll(/(?:Module\["_(?:sqlite3_)?(\w+)"\]|(wasm\w+))=wasmExports\["(.+?)"\]/g)]
  return {
    module: new Module(readFileSync(file.replace(/\.js$/, '.wasm'))),
    imports: [...imported.matchAll(/([\w$]+):_+(\w+)/g)].map(([, short, long]) => [long!, short!]),
    exports: [['start', start], ...exported.map(([, call, other, short]) => [call ?? other!, short!] as const)],
  }
}

const adapters = new Map<string, object>()

/** Builds a module that re-exports one imported function, because tables accept only WebAssembly functions. */
function adapterFor(parameters: number, results: number): object {
  const key = `${parameters} ${results}`
  if (!adapters.has(key)) {
    const integers = (count: number): number[] => [count, ...Array<number>(count).fill(0x7f)]
    const type = [1, 0x60, ...integers(parameters), ...integers(results)]
    const importAndExport = [2, 7, 1, 1, 0x65, 1, 0x66, 0, 0, 7, 5, 1, 1, 0x66, 0, 0]
    adapters.set(
      key,
      new Module(Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0, 1, type.length, ...type, ...importAndExport)),
    )
  }
  return adapters.get(key)!
}

export class Wasm {
  private readonly functions: Readonly<Record<string, CFunction>>
  private readonly memory: Memory
  private readonly table: Table
  private view: Buffer

  /** `imports` is keyed by the functions' names in C. */
  constructor(imports: Imports) {
    compiled ??= compile()
    const all: Imports = { ...imports, emscripten_resize_heap: (size: number) => this.grow(size >>> 0) }
    const given = compiled.imports.map(([long, short]) => [short, all[long] ?? unexpected(long)])
    const { exports } = new Instance(compiled.module, { a: Object.fromEntries(given) })
    const named = Object.fromEntries(compiled.exports.map(([long, short]) => [long, exports[short]]))
    this.functions = named as Record<string, CFunction>
    this.memory = named['wasmMemory'] as Memory
    this.table = named['wasmTable'] as Table
    this.view = Buffer.from(this.memory.buffer)
    this.call('start')
  }

  /** All of the memory. Valid until the next call, which may make it grow. */
  get heap(): Buffer {
    return this.view
  }

  /** Calls a C function, whose `name` is given without the prefix `sqlite3_`. */
  call(name: string, ...given: (number | bigint)[]): number {
    return this.functions[name]!(...given)
  }

  /** For functions that return 64 bits. */
  callBig(name: string, ...given: number[]): bigint {
    return this.call(name, ...given) as unknown as bigint
  }

  int(address: number): number {
    return this.view.readInt32LE(address)
  }

  setInt(address: number, value: number): void {
    this.view.writeInt32LE(value, address)
  }

  /** Reads a zero-terminated string, or returns null for a null pointer. */
  text(address: number): string | null {
    return address === 0 ? null : this.view.toString('utf8', address, this.view.indexOf(0, address))
  }

  /** Allocates zeroed memory, which the caller must free. */
  allocate(size: number): number {
    const address = this.call('malloc', size)
    if (address === 0) throw new RangeError('SQLite is out of memory')
    this.view.fill(0, address, address + size)
    return address
  }

  /** Copies the value, zero-terminated, into SQLite's memory for the duration of `use`. */
  lend<T>(value: string | Uint8Array, use: (address: number, length: number) => T): T {
    const bytes = typeof value === 'string' ? Buffer.from(value) : value
    const address = this.allocate(bytes.length + 1)
    this.view.set(bytes, address)
    try {
      return use(address, bytes.length)
    } finally {
      this.call('free', address)
    }
  }

  functionAt(pointer: number): CFunction {
    return this.table.get(pointer)
  }

  /** Returns a C function pointer to `code`, whose parameters are all integers. */
  pointerTo(code: (...given: number[]) => number | void, returns: 'int' | 'void'): number {
    const pointer = this.table.grow(1)
    const adapter = adapterFor(code.length, returns === 'int' ? 1 : 0)
    this.table.set(pointer, new Instance(adapter, { e: { f: code } }).exports['f'])
    return pointer
  }

  private grow(size: number): boolean {
    if (size >= MAX_BYTES) return false
    const { length } = this.view
    this.memory.grow(Math.ceil((Math.min(MAX_BYTES, Math.max(size, length * 1.2)) - length) / PAGE))
    this.view = Buffer.from(this.memory.buffer)
    return true
  }
}

const unexpected = (name: string) => (): never => {
  throw new Error(`SQLite has called ${name}, which the simulation does not offer`)
}
