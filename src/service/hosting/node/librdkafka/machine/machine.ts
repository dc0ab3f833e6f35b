/** Starts one instance of the module for a process, and connects it to its threads, sockets and system calls. */
import { type CFunction, FUNCTIONS, type Functions, PREFIX } from '../module/functions.ts'
import type { Host } from './host.ts'
import { Memory, type MemoryExports } from './memory.ts'
import { type CauseOf, Sockets } from './sockets.ts'
import { codecCalls, ENOSYS, wasiCalls } from './system-calls.ts'
import { type ThreadExports, Threads } from './threads.ts'

/** A `WebAssembly.Module`. The project compiles without the types of the DOM, which declare it. */
export interface Program {
  readonly compiled: unique symbol
}

type Imports = Record<string, (...given: never[]) => unknown>

interface WebAssembly {
  readonly Module: {
    new (bytes: Uint8Array): Program
    imports(program: Program): readonly { readonly module: string; readonly name: string }[]
  }
  readonly Instance: new (program: Program, imports: object) => { readonly exports: Exports }
}

/** The functions of callbacks.c. */
type Glue = Readonly<Record<'trial_set_callbacks' | 'trial_watch_queue' | 'trial_produce', CFunction>>
type Exports = MemoryExports & ThreadExports & Glue & { _initialize(): void }

const { Module, Instance } = Reflect.get(globalThis, 'WebAssembly') as WebAssembly

export const programOf = (bytes: Uint8Array): Program => new Module(bytes)

export interface Machine {
  readonly host: Host
  readonly memory: Memory
  readonly threads: Threads
  /** The functions of librdkafka. */
  readonly rd: Functions
  readonly glue: Glue
}

/** @param callbacks the functions that callbacks.c imports */
export function startMachine(program: Program, host: Host, callbacks: Imports, causeOf: CauseOf): Machine {
  // The imports need the exports, which exist only after them.
  const known: Imports = {}
  const imports: Record<string, Imports> = {}
  for (const { module, name } of Module.imports(program)) {
    const absent = (): number => (module.startsWith('wasi') ? ENOSYS : lacks(name))
    ;(imports[module] ??= {})[name] = (...given) => (known[name] ?? absent)(...given)
  }
  const { exports } = new Instance(program, imports)
  const memory = new Memory(exports)
  const threads: Threads = new Threads(host, exports, memory, () => sockets.flush())
  const sockets = new Sockets(host, memory, threads, causeOf)
  Object.assign(known, wasiCalls(host, memory), codecCalls(memory), threads.imports, sockets.imports, callbacks)
  exports._initialize()
  const functions = FUNCTIONS.map(name => [name, Reflect.get(exports, PREFIX + name) ?? (() => lacks(PREFIX + name))])
  return { host, memory, threads, rd: Object.fromEntries(functions) as Functions, glue: exports }
}

function lacks(name: string): never {
  throw new Error(`the module has no ${name}`)
}
