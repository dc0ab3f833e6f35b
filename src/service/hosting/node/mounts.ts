/**
 * Maps the files of the host to the paths at which a simulated process sees them. Paths end up in its logs and records,
 * so they must not depend on the operating system or on the folder of a clone. The project is at /app. Modules that
 * the process loads from elsewhere, such as linked packages, are below /mnt, numbered in the order of their loading.
 */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { dirname, join, posix, sep } from 'node:path'
import { withSlashes } from '../../../base/files/native-path.ts'
import { onReload } from '../../../base/runtime/reload.ts'

export const PROJECT = '/app'
/** A path in a stack or a message. */
const MOUNTED_PATH = /(?<![\w.-])\/(?:app|mnt\/\d+)\/[^\s'"`:)\\]+/g

/** Both folders end with a slash, and `host` has no backslashes. */
interface Mount {
  readonly host: string
  readonly seen: string
}

const asFolder = (path: string): string => (path.endsWith('/') ? path : `${path}/`)

/** A service may use the name of such a folder, as `/data` or `/api`, for its own files and routes. */
const isShort = (folder: string): boolean => /^\/(?:[^/]+\/)?$/.test(folder)

/** Moves a path from below one folder to below another. Returns undefined if it is elsewhere. */
function moved(path: string, from: string, to: string): string | undefined {
  if (path.startsWith(from)) return to + path.slice(from.length)
  if (`${path}/` !== from) return undefined
  return /^(?:[A-Za-z]:)?\/$/.test(to) ? to : to.slice(0, -1)
}

export class Mounts {
  private readonly mounts: Mount[]
  private added = 0

  /** @param folder the working directory on the host */
  constructor(folder: string) {
    this.mounts = namesOfProject(folder).map(name => ({ host: asFolder(withSlashes(name)), seen: `${PROJECT}/` }))
  }

  /** Returns the path at which the process sees a file of the host, whose folder is mounted if necessary. */
  readonly seen = (file: string): string => this.known(file) ?? this.mount(file)

  /** Like `seen`, but returns undefined for a file that is not mounted. */
  known(file: string): string | undefined {
    const path = withSlashes(file)
    for (const { host, seen } of this.mounts) {
      const found = moved(path, host, seen)
      if (found !== undefined) return found
    }
    return undefined
  }

  /** Returns the host's path for an absolute, normalized path of the process, or undefined if it is not mounted. */
  readonly onHost = (path: string): string | undefined => {
    for (const { host, seen } of this.mounts) {
      const found = moved(path, seen, host)
      if (found !== undefined) return found.replaceAll('/', sep)
    }
    return undefined
  }

  /** Like `onHost`, for a file that exists with exactly this name. Windows and macOS would ignore its case. */
  readonly existing = (path: string): string | undefined => {
    const file = this.onHost(path)
    if (file === undefined || !existsSync(file)) return undefined
    for (let at = path; !this.mounts.some(({ seen }) => seen === asFolder(at)); at = posix.dirname(at))
      if (!isListed(this.onHost(posix.dirname(at))!, posix.basename(at))) return undefined
    return file
  }

  /** Returns the names in a folder that lead to mounts, such as `app` in `/`. */
  namesIn(folder: string): string[] {
    const above = asFolder(folder)
    return this.mounts.flatMap(({ seen }) =>
      seen !== above && seen.startsWith(above) ? seen.slice(above.length).split('/', 1) : [],
    )
  }

  /** Resolves a path that the process names. It may be the host's, which generated code and .env files contain. */
  resolve(folder: string, path: string): string {
    const isOwn = this.onHost(path) !== undefined || this.isInShortFolder(path)
    return posix.resolve(folder, (isOwn ? undefined : this.known(path)) ?? path)
  }

  /** Replaces the host's paths in a message, also in `file:` URLs. */
  readonly withSeenPaths = (text: string): string => this.replaced(text, () => true)

  /**
   * Replaces the host's paths in a value of the definition, which a config file computes there. Below a short folder,
   * only an existing name shows that the value means the project.
   */
  readonly given = (text: string): string =>
    this.replaced(text, (host, rest) => {
      const [name] = /^\/[^/?,;:][^?,;:]*/.exec(rest) ?? []
      return !isShort(host) || (name !== undefined && existsSync(join(host, name)))
    })

  /** Replaces the paths of existing files in what the process wrote, so that a message leads to the user's files. */
  readonly withHostPaths = (text: string): string =>
    text.replace(MOUNTED_PATH, path => this.existing(posix.normalize(path)) ?? path)

  private isInShortFolder(path: string): boolean {
    return this.mounts.some(({ host }) => isShort(host) && asFolder(path).startsWith(host))
  }

  private replaced(text: string, isOfHost: (host: string, rest: string) => boolean): string {
    const mounts = this.mounts.filter(({ host }) => host !== '/')
    if (!mounts.some(({ host }) => text.includes(posix.basename(host)) || text.includes('%'))) return text
    const names = mounts.flatMap(({ host }) => [host.slice(0, -1), encodeURI(host.slice(0, -1))])
    const escaped = names.map(name => name.replace(/[$()*+.?[\]^{|}\\]/g, '\\$&').replaceAll('/', '[/\\\\]'))
    // What follows `://` is the host of a URL.
    const inText = new RegExp(`(?<![\\w.-]|:/)(?:/(?=\\w:))?(${escaped.join('|')})(?![\\w.-])([^\\s'"]*)`, 'g')
    return text.replace(inText, (all, name: string, rest: string) => {
      const { host, seen } = mounts[names.indexOf(withSlashes(name)) >> 1] ?? mounts[0]!
      return isOfHost(host, rest) ? seen.slice(0, -1) + rest.replaceAll(sep, '/') : all
    })
  }

  private mount(file: string): string {
    const [packages] = /^.*?\/node_modules\//s.exec(withSlashes(file)) ?? []
    const host = packages ?? asFolder(withSlashes(namesOfProject(dirname(file)).at(-1)!))
    this.mounts.push({ host, seen: `/mnt/${++this.added}/${packages === undefined ? '' : 'node_modules/'}` })
    return this.known(file)!
  }
}

const listings = new Map<string, ReadonlySet<string>>()

/** A folder is read again only for a name that it lacked, which a user may have added meanwhile. */
function isListed(folder: string, name: string): boolean {
  if (listings.get(folder)?.has(name) !== true) listings.set(folder, new Set(readdirSync(folder)))
  return listings.get(folder)!.has(name)
}

const projects = new Map<string, readonly string[]>()
onReload(() => [projects, listings].forEach(known => known.clear()))

/** Returns the project's folder without symbolic links, as modules are resolved, and as given if that differs. */
function namesOfProject(folder: string): readonly string[] {
  let names = projects.get(folder)
  if (names === undefined) {
    const given = projectOf(folder)
    projects.set(folder, (names = [...new Set([existsSync(given) ? realpathSync(given) : given, given])]))
  }
  return names
}

/** Finds the root of the clone, or else the topmost package.json, because a service may read its whole workspace. */
function projectOf(folder: string): string {
  let found = folder
  for (let at = folder; dirname(at) !== at; at = dirname(at)) {
    if (isClone(join(at, '.git'))) return at
    if (existsSync(join(at, 'package.json'))) found = at
  }
  return found
}

const SUBMODULE = /\.git\/(?:worktrees\/[^/]+\/)?modules\//

/** In a work tree and in a submodule, `.git` is a file. A submodule is only a part of its project. */
function isClone(git: string): boolean {
  const stats = statSync(git, { throwIfNoEntry: false })
  return stats !== undefined && (stats.isDirectory() || !SUBMODULE.test(readFileSync(git, 'utf8')))
}
