/**
 * Compiles the module. Every object file is kept under the digest of its inputs, so an interrupted build goes on where
 * it stopped. A power failure may damage a file, so an object file is used only if its checksum matches.
 */
import { execFileSync } from 'node:child_process'
import { createHash, randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { writeWhole } from '../../../../../base/files/write-file.ts'
import { ASYNCIFY_FLAGS, COMPILE_FLAGS, LINK_FLAGS, objectDigest } from './recipe.ts'
import type { Sources } from './sources.ts'

/** The paths of the two compilers' programs. */
export interface Compilers {
  readonly clang: string
  readonly wasmOpt: string
}

export interface Build {
  readonly sources: Sources
  readonly compilers: Compilers
  /** The folder for object files. */
  readonly objects: string
  /** The path of the module. */
  readonly target: string
  /** Is called before each step. */
  progress(done: number, total: number): void
}

interface Tree {
  [name: string]: Tree | Uint8Array
}

type Output = (bytes: Uint8Array | null) => void
type RunClang = (
  args: string[] | null,
  files: Tree,
  options: { stderr?: Output; fetchProgress?(): void },
) => Promise<Tree>

/** Its message is the compiler's first error. */
export class CompileError extends Error {}

/** Asyncify takes as long as this many C files. */
const LINK_STEPS = 25

export async function compile({ sources, compilers, objects, target, progress }: Build): Promise<void> {
  const { runClang } = (await import(pathToFileURL(compilers.clang).href)) as { readonly runClang: RunClang }
  // Otherwise the package would print its progress while it loads.
  await runClang(null, {}, { fetchProgress() {} })
  const headers = [...sources].filter(([path]) => path.endsWith('.h'))
  const units = [...sources].filter(([path]) => path.endsWith('.c'))
  const compiled: Tree = {}
  mkdirSync(objects, { recursive: true })
  for (const [index, unit] of units.entries()) {
    progress(index, units.length + LINK_STEPS)
    // One C file may include another.
    const included = units.filter(([path]) => unit[1].includes(`#include "${basename(path)}"`))
    const inputs = new Map([...headers, ...included, unit])
    const file = join(objects, `${objectDigest(inputs)}.o`)
    compiled[`unit${index}.o`] =
      intactObject(file) ?? keepObject(file, await run(runClang, [...COMPILE_FLAGS, '-c', unit[0]], treeOf(inputs)))
  }
  progress(units.length, units.length + LINK_STEPS)
  // Containers that share the cache may have the same process id.
  const draft = join(objects, `${randomUUID()}.wasm`)
  try {
    writeWhole(draft, await run(runClang, [...Object.keys(compiled), ...LINK_FLAGS], compiled))
    execFileSync(process.execPath, [compilers.wasmOpt, draft, ...ASYNCIFY_FLAGS, '-o', draft], { stdio: 'pipe' })
    renameSync(draft, target)
  } finally {
    rmSync(draft, { force: true })
  }
}

const checksumOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex')
const checksumFileOf = (file: string): string => `${file}.sha256`

function intactObject(file: string): Uint8Array | undefined {
  if (!existsSync(file) || !existsSync(checksumFileOf(file))) return undefined
  const bytes = readFileSync(file)
  return checksumOf(bytes) === readFileSync(checksumFileOf(file), 'latin1') ? bytes : undefined
}

function keepObject(file: string, bytes: Uint8Array): Uint8Array {
  writeWhole(file, bytes)
  writeWhole(checksumFileOf(file), checksumOf(bytes))
  return bytes
}

async function run(runClang: RunClang, args: readonly string[], files: Tree): Promise<Uint8Array> {
  let messages = ''
  const stderr: Output = bytes => void (messages += Buffer.from(bytes ?? []).toString())
  try {
    const result = await runClang(['clang', ...args, '-o', 'output'], files, { stderr })
    return result['output'] as Uint8Array
  } catch (error) {
    const first = messages.split('\n').find(line => line.includes('error: '))
    throw first === undefined ? error : new CompileError(first)
  }
}

function treeOf(files: Sources): Tree {
  const root: Tree = {}
  for (const [path, bytes] of files) {
    const names = path.split('/')
    const folder = names.slice(0, -1).reduce((above, name) => (above[name] ??= {}) as Tree, root)
    folder[names.at(-1)!] = bytes
  }
  return root
}
