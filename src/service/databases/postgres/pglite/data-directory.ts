/**
 * Provides the data directory of an empty PGlite database. Running `initdb` takes seconds, so its files are cached on
 * disk. They are the same each time, because the clock is frozen and random bytes are fixed.
 */
import { createRequire } from 'node:module'
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { deserialize, serialize } from 'node:v8'
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib'
import { cacheFolder } from '../../../../base/files/cache-folder.ts'
import type { FileNode, FileSystem } from './engine-module.ts'
import type { PglitePackage } from './pglite-package.ts'
import type { Program } from './web-assembly.ts'

export const DATA_DIRECTORY = '/pglite/data'

/** Each entry has a path within the data directory, and the file's bytes, or null for a folder. */
export type DataFiles = readonly (readonly [path: string, bytes: Uint8Array | null])[]

/** Keeps the segments of the write-ahead log small, because PostgreSQL writes each new segment in full. */
const OPTIONS = ['--wal-segsize=1']

export async function dataDirectory(pglite: PglitePackage, program: Program): Promise<DataFiles> {
  try {
    return deserialize(brotliDecompressSync(readFileSync(keptFile(pglite)))) as DataFiles
  } catch {
    // The cache file is missing or damaged.
  }
  const files = await createDatabase(pglite, program)
  try {
    const kept = keptFile(pglite)
    mkdirSync(dirname(kept), { recursive: true })
    const part = `${kept}-${process.pid}`
    writeFileSync(part, brotliCompressSync(serialize(files), { params: { [constants.BROTLI_PARAM_QUALITY]: 1 } }))
    renameSync(part, kept)
  } catch {
    // Without a cache file, the next process runs `initdb` again.
  }
  return files
}

/** @throws when the user has no home folder */
const keptFile = ({ version }: PglitePackage): string => join(cacheFolder(), `postgres-${version}-1`)

async function createDatabase(pglite: PglitePackage, program: Program): Promise<DataFiles> {
  const database = await withFixedAnswers(() =>
    pglite.PGlite.create({ pgliteWasmModule: program, initDbStartParams: OPTIONS }),
  )
  const files = listFiles(database.Module.FS)
  await database.close()
  return files
}

/**
 * Runs `work` with a fixed clock and fixed random bytes. Both are replaced globally, because PGlite starts `initdb`
 * itself and offers no hook for them.
 */
async function withFixedAnswers<T>(work: () => Promise<T>): Promise<T> {
  const crypto = createRequire(import.meta.url)('node:crypto') as { randomFillSync: unknown }
  const { randomFillSync } = crypto
  const { now } = Date
  let state = 12_345
  Date.now = () => CREATED_MS
  crypto.randomFillSync = (bytes: Uint8Array) => {
    for (let index = 0; index < bytes.length; index++) {
      state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fff_ffff
      bytes[index] = state >>> 16
    }
    return bytes
  }
  try {
    return await work()
  } finally {
    Date.now = now
    crypto.randomFillSync = randomFillSync
  }
}

/** The time at which every database is created: 2026-01-01. */
export const CREATED_MS = 1_767_225_600_000

function listFiles(files: FileSystem): DataFiles {
  const found: [string, Uint8Array | null][] = []
  const add = (folder: FileNode, path: string): void => {
    for (const [name, node] of Object.entries(folder.contents as Record<string, FileNode>)) {
      const isFolder = files.isDir(node.mode)
      found.push([`${path}${name}`, isFolder ? null : (node.contents as Uint8Array).slice(0, node.usedBytes)])
      if (isFolder) add(node, `${path}${name}/`)
    }
  }
  add(files.lookupPath(DATA_DIRECTORY).node, '')
  return found
}

export function writeDataFiles(files: FileSystem, data: DataFiles): void {
  files.mkdirTree(DATA_DIRECTORY)
  files.chmod(DATA_DIRECTORY, 0o700)
  for (const [path, bytes] of data) {
    if (bytes === null) files.mkdirTree(`${DATA_DIRECTORY}/${path}`)
    else files.writeFile(`${DATA_DIRECTORY}/${path}`, bytes)
  }
}
