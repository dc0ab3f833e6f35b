/** Declares the part of the WebAssembly API that PGlite's host needs, since the project compiles without DOM types. */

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
