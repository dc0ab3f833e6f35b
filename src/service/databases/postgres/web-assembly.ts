/** The part of WebAssembly that is used here. The types of the project have none, because its targets have no DOM. */

export interface Memory {
  readonly buffer: ArrayBuffer
}

/** A compiled program. */
export interface Program {
  readonly compiled: unique symbol
}

export interface Instance {
  readonly exports: Readonly<Record<string, unknown>>
}

interface WebAssembly {
  compile(bytes: Uint8Array): Promise<Program>
  instantiate(program: Program, imports: object): Promise<Instance>
}

export const webAssembly = Reflect.get(globalThis, 'WebAssembly') as WebAssembly
