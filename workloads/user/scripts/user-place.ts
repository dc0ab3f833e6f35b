/** Finds places of users' code on a stack: the first one that is neither in this package nor in Node or a library. */
import { basename, dirname, isAbsolute, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { PACKAGE } from '../../../src/base/package-folder.ts'

/** With source maps switched on, Node names the sources also for compiled code. */
const OWN_FOLDERS = ['src', 'checkers', 'workloads', 'reports', 'dist'].map(folder => `${PACKAGE}${folder}${sep}`)
/** This folder holds output and none of our sources. The benchmarks copy services into it. */
const RUNS_FOLDER = `${PACKAGE}reports${sep}runs${sep}`
/**
 * How many frames of a stack are recorded. Node records 10 by default, too few if users' code calls through a library.
 */
const DEEPEST = 50

export interface UserPlace {
  readonly path: string
  readonly line: string
  readonly column: string
}

/** Finds the host's file for a path that the latest stack of a simulated service shows. */
let onHost: ((seen: string) => string | undefined) | undefined

export const findFilesWith = (find: typeof onHost): void => void (onHost = find)

export function userPlace(stack: string): UserPlace | undefined {
  for (const frame of stack.split('\n')) {
    const [, file, line, column] = /(?:^|[\s(])((?:file:\/\/|\/|[A-Za-z]:\\).*?):(\d+):(\d+)\)?$/.exec(frame) ?? []
    if (file === undefined) continue
    const path = file.startsWith('file://') ? fileURLToPath(file) : (onHost?.(file) ?? file)
    if (isUserPath(path)) return { path, line: line!, column: column! }
  }
  return undefined
}

/** Whether an absolute path is that of users' code. */
export const isUserPath = (path: string): boolean =>
  isAbsolute(path) &&
  !path.includes(`${sep}node_modules${sep}`) &&
  (path.startsWith(RUNS_FOLDER) || !OWN_FOLDERS.some(folder => path.startsWith(folder)))

/** By folder and name, the paths for which `pathBelow` has given that name. */
const named = new Map<string, Set<string>>()

/** The path below the folder, or only the file's name if it is elsewhere: reports hold no path of the machine. */
export function pathBelow(folder: string, path: string): string {
  const below = relative(folder, path)
  const name = below.startsWith('..') ? basename(path) : below.split(sep).join('/')
  const key = `${folder}\n${name}`
  named.set(key, (named.get(key) ?? new Set<string>()).add(path))
  return name
}

/** The file that `pathBelow` has given this name; undefined: none has it, or several. */
export function pathNamed(folder: string, name: string): string | undefined {
  const [path, other] = named.get(`${folder}\n${name}`) ?? []
  return other === undefined ? path : undefined
}

/** The stack of the current call, which also has the functions that await it. */
export function callingStack(): string {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = DEEPEST
  const holder: { stack?: string } = {}
  Error.captureStackTrace(holder)
  Error.stackTraceLimit = stackTraceLimit
  return String(holder.stack)
}

/** The file that has made the current call; '' if it is not known. */
export const callingFile = (): string => userPlace(callingStack())?.path ?? ''

export const folderOfFile = (file: string): string => file && dirname(file)

/** Line of the current call in users' code, `billing.ts:48`. The path begins at `folder`. */
export function callingLine(folder: string, stack = callingStack()): string | null {
  const place = userPlace(stack)
  return place === undefined ? null : `${pathBelow(folder, place.path)}:${place.line}`
}
