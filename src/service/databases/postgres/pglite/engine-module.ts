/**
 * Declares the parts of PGlite's Emscripten module that the harness uses: PostgreSQL's exported C functions, and the
 * in-memory file system.
 */

import type { Instance, Memory, Program } from './web-assembly.ts'

export interface FileNode {
  name: string
  parent: FileNode
  mode: number
  /** The bytes of a file, or the entries of a folder. */
  contents: Uint8Array | Record<string, FileNode>
  usedBytes: number
  node_ops: Record<string, (...given: unknown[]) => unknown>
  stream_ops: StreamOperations
}

interface StreamOperations {
  read?(stream: FileStream, buffer: Uint8Array, offset: number, length: number, position: number): number
  write?(stream: FileStream, buffer: Uint8Array, offset: number, length: number, position: number): number
}

export interface FileStream {
  node: FileNode
  fd: number
  position: number
  flags: number
  stream_ops: StreamOperations
}

export interface FileSystem {
  streams: (FileStream | null)[]
  lookupPath(path: string): { readonly node: FileNode }
  /** Finds an entry of a folder. */
  lookupNode(folder: FileNode, name: string): FileNode
  lookup(folder: FileNode, name: string): FileNode
  hashAddNode(node: FileNode): void
  hashRemoveNode(node: FileNode): void
  isDir(mode: number): boolean
  isFile(mode: number): boolean
  getPath(node: FileNode): string
  getDevice(id: number): { stream_ops: StreamOperations }
  mkdirTree(path: string, mode?: number): void
  writeFile(path: string, bytes: Uint8Array): void
  chmod(path: string, mode: number): void
}

export interface EngineModule {
  readonly FS: FileSystem
  addFunction(code: (at: number, length: number) => unknown, signature: string): number
  callMain: (args: string[]) => number
  _pgl_startPGlite(): void
  stackSave(): number
  stackRestore(pointer: number): void
  stringToUTF8OnStack(text: string): number
  UTF8ToString(at: number): string
  _GetConfigOption(name: number, mayBeMissing: number, isRestricted: number): number
  _SetConfigOption(name: number, value: number, context: number, source: number): void
  _PostgresMainLoopOnce(): void
  /** Handles an error of a statement. */
  _PostgresMainLongJmp(): void
  _PostgresSendReadyForQueryIfNecessary(): void
  _pgl_pq_flush(): void
  _pgl_set_rw_cbs(read: number, write: number): void
  _pgl_sendConnData(): void
  _pq_buffer_remaining_data(): number
}

export type ImportedFunction = ((...given: never[]) => unknown) & { sig?: string }

export interface EngineImports {
  readonly env: { readonly memory: Memory } & Record<string, ImportedFunction>
  readonly wasi_snapshot_preview1: Record<string, ImportedFunction>
}

/** The Emscripten options that PGlite lets a custom file system override. */
export interface EngineOptions {
  preRun: ((module: EngineModule) => void)[]
  instantiateWasm(imports: EngineImports, done: (instance: Instance, module: Program) => void): object
}
