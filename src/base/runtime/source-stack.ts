/** Names the TypeScript sources in stacks of compiled code, which is bundled: its own lines would help no reader. */
import { SourceMap, type SourceMapPayload } from 'node:module'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { PACKAGE } from '../package-folder.ts'

const PROGRAM = join(PACKAGE, 'dist/')
const maps = new Map<string, SourceMap | undefined>()

/** `readFileSync` of the caller: code that simulations share reads no files by itself. */
type ReadFile = (path: string, encoding: 'utf8') => string

/** The stack of an error; what was thrown as text if it is no error. */
export function sourceStack(error: unknown, read: ReadFile): string {
  if (!(error instanceof Error)) return String(error)
  return (error.stack ?? error.message).replace(
    /((?:file:\/\/|\/|[A-Za-z]:\\)[^\n]*?\.js):(\d+):(\d+)(?=\)?$)/gm,
    (place, file: string, line: string, column: string) => {
      const path = file.startsWith('file://') ? fileURLToPath(file) : file
      return sourcePlace(path, Number(line), Number(column), read) ?? place
    },
  )
}

/** Undefined for code of others, and where the source map is missing. */
function sourcePlace(path: string, line: number, column: number, read: ReadFile): string | undefined {
  if (!path.startsWith(PROGRAM)) return undefined
  if (!maps.has(path)) maps.set(path, readMap(`${path}.map`, read))
  // Stacks count lines and columns from 1, source maps from 0.
  const entry = maps.get(path)?.findEntry(line - 1, column - 1)
  if (entry === undefined || !('originalSource' in entry)) return undefined
  return `${join(dirname(path), entry.originalSource)}:${entry.originalLine + 1}:${entry.originalColumn + 1}`
}

function readMap(path: string, read: ReadFile): SourceMap | undefined {
  try {
    return new SourceMap(JSON.parse(read(path, 'utf8')) as SourceMapPayload)
  } catch {
    return undefined
  }
}
