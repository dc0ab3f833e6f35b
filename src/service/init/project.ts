/** The files of a user's project, as far as `trial init` reads them. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join, posix, resolve } from 'node:path'
import { decodeLeniently, parseJsonFile } from '../../base/file-text.ts'

export interface Project {
  /** Relative paths, separated by `/`, in order. */
  readonly files: readonly string[]
  /** Text of a file, or undefined if it does not exist or is too large. */
  text(path: string): string | undefined
}

/** A line of a file, for people to look up. */
export interface Place {
  readonly file: string
  readonly line: number
}

export const placeText = ({ file, line }: Place): string => `${file}:${line}`

/** Folders that hold what others wrote, or what was built. */
const SKIPPED = new Set(['node_modules', 'dist', 'build', 'out', 'coverage', 'reports', 'vendor', 'tmp'])
/** Below these, such a name is that of a module. */
const OF_SOURCES = /(?:^|\/)src(?:\/|$)/
const MAX_FILES = 20_000
const MAX_BYTES = 1_000_000

const MAX_LEVELS = 4
const ROOT_FILES = /^(?:\.git|pnpm-workspace\.yaml|nx\.json|lerna\.json|turbo\.json|(?:docker-)?compose[\w.-]*\.ya?ml)$/

/** The repository or workspace of a package: it may hold its libraries, variables and tables. */
export function repositoryOf(start: string): string {
  let found = resolve(start)
  let folder = found
  for (let level = 0; level < MAX_LEVELS && !existsSync(join(folder, '.git')); level++) {
    folder = dirname(folder)
    if (folder === homedir() || dirname(folder) === dirname(dirname(folder))) break
    const hasWorkspaces = /"workspaces"\s*:/.test(readText(join(folder, 'package.json')) ?? '')
    if (hasWorkspaces || entriesOf(folder).some(({ name }) => ROOT_FILES.test(name))) found = folder
  }
  return found
}

/** @param first a folder in it whose files are listed before all others */
export function openProject(folder: string, first = ''): Project {
  const files: string[] = []
  const list = (start: string): void => {
    // Breadth first, so that a limit cuts off the deepest folders.
    const folders = [start]
    for (const inner of folders) {
      if (files.length >= MAX_FILES) break
      const entries = entriesOf(join(folder, inner))
      const has = (file: string): boolean => entries.some(({ name }) => name === file)
      // A virtual environment of Python may have any name.
      for (const entry of has('pyvenv.cfg') && inner !== start ? [] : entries) {
        const { name } = entry
        const path = inner === '' ? name : `${inner}/${name}`
        const isSkipped =
          name.startsWith('.') ||
          (name === 'target' && has('pom.xml')) ||
          (SKIPPED.has(name) && (name === 'node_modules' || !OF_SOURCES.test(inner)))
        if (entry.isDirectory() && path !== first && (!isSkipped || name === '.docker')) folders.push(path)
        if (entry.isFile() && files.length < MAX_FILES) files.push(path)
      }
    }
  }
  for (const start of new Set([first, ''])) list(start)
  const texts = new Map<string, string | undefined>()
  return {
    files: files.sort(),
    text(path) {
      if (!texts.has(path)) texts.set(path, readText(join(folder, path)))
      return texts.get(path)
    },
  }
}

/** A project in memory: paths and their texts. */
export function projectOf(texts: Readonly<Record<string, string>>): Project {
  return {
    files: Object.keys(texts).sort(),
    text: path => (Object.hasOwn(texts, path) ? texts[path] : undefined),
  }
}

function entriesOf(folder: string) {
  try {
    return readdirSync(folder, { withFileTypes: true })
  } catch {
    return []
  }
}

function readText(path: string): string | undefined {
  try {
    return statSync(path).size > MAX_BYTES ? undefined : decodeLeniently(readFileSync(path))
  } catch {
    return undefined
  }
}

export const isBelow = (folder: string, path: string): boolean => folder === '' || `${path}/`.startsWith(`${folder}/`)

/** The part of a project below a folder, with paths relative to it. */
export function projectBelow(project: Project, folder: string): Project {
  if (folder === '') return project
  const start = `${folder}/`
  return {
    files: project.files.filter(file => file.startsWith(start)).map(file => file.slice(start.length)),
    text: path => project.text(start + path),
  }
}

export function readJson(project: Project, path: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(project.text(path) ?? '')
    return typeof value === 'object' && value !== null ? (value as Readonly<Record<string, unknown>>) : undefined
  } catch {
    return undefined
  }
}

/** npm and Node refuse such a package, too. @throws TrialError('input') if its package.json is not JSON */
export function checkManifest(project: Project, folder: string): void {
  const path = posix.join(folder, 'package.json')
  const text = project.text(path)
  if (text !== undefined) parseJsonFile(text, path)
}

/** Line of the first text that matches; 1 if there is none. */
export function lineOf(text: string, pattern: RegExp | string): number {
  const at = typeof pattern === 'string' ? text.indexOf(pattern) : text.search(pattern)
  return at === -1 ? 1 : text.slice(0, at).split('\n').length
}
