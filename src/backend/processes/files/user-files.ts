/**
 * Finds the project, which is copied where it can have no layer, and the folders at which the layer of the project and
 * the home must begin. In a user namespace, an overlay that began above them could not change the user's files.
 */
import { existsSync, type Stats, statSync } from 'node:fs'
import { homedir, tmpdir, userInfo } from 'node:os'
import { dirname, isAbsolute, join } from 'node:path'
import { PACKAGE } from '../../../base/package-folder.ts'
import { TrialError } from '../../../base/trial-error.ts'
import { MountTable } from '../namespace/mount-table.ts'
import {
  ancestorsOf,
  ifReadable,
  isMine,
  isOfKernel,
  isWithin,
  isWritable,
  outermost,
  realPathOf,
  walk,
} from './paths.ts'

/** A home is too large to search. Links to other disks are near its top, such as `.cache` or `.m2/repository`. */
const HOME_DEPTH = 2
const STICKY = 0o1000
const EXECUTABLE = 0o111

const statOf = (path: string): Stats | undefined => ifReadable(() => statSync(path))

/** A JVM takes the home from the user's account, and most other programs from HOME. */
const homes = (): readonly string[] =>
  [ifReadable(homedir), ifReadable(() => userInfo().homedir)]
    .flatMap(home => (home !== undefined && isAbsolute(home) ? realPathOf(home) : []))
    .filter(home => !isOfSystem(home) && statOf(home)?.isDirectory())

const isOfSystem = (path: string): boolean => path === '/' || isOfKernel(path)

/** A folder that holds the home or the temporary folder has far more than one project in it. */
const isShared = (folder: string): boolean => [...homes(), realPathOf(tmpdir())].some(one => isWithin(one, folder))

/** Returns the targets of the links below a folder that a process could write to. */
function linkTargets(folder: string, depth?: number): readonly string[] {
  const targets: string[] = []
  for (const [path, entry] of walk(folder, depth)) if (entry.isSymbolicLink()) targets.push(realPathOf(path))
  return targets.filter(target => {
    if (isWithin(target, folder) || isOfSystem(target)) return false
    const stats = statOf(target)
    if (stats === undefined) return isWritable(dirname(target))
    return stats.isDirectory() || (stats.isFile() && isWritable(target))
  })
}

export class UserFiles {
  /** The real paths of the project's folders, and of the files and folders to which its links lead. */
  readonly project: readonly string[]
  /** Targets of links that are too large to copy, or that would not work elsewhere. */
  private readonly linked: string[] = []

  /**
   * @param paths the folders and files that the definition names
   * @throws TrialError('config') if one is the root folder
   */
  constructor(paths: readonly string[]) {
    const named = paths.map(path => realPathOf(path))
    if (named.includes('/'))
      throw new TrialError(
        'config',
        'the project is the root folder, which cannot be protected from its processes',
        'move the project into a folder of its own',
      )
    const project = [...outermost(named.flatMap(path => [path, ...surroundingsOf(path)]))]
    // The list grows, so that the links below each target are followed too.
    for (const folder of project)
      for (const target of linkTargets(folder)) {
        if (project.some(one => isWithin(target, one))) continue
        const stats = statOf(target)
        // A program such as the interpreter of a virtual environment finds its libraries by its own path.
        const isProgram = stats?.isFile() === true && (stats.mode & EXECUTABLE) !== 0
        const stays = isProgram || target === realPathOf(PACKAGE) || isShared(target)
        ;(stays ? this.linked : project).push(target)
      }
    this.project = outermost(project)
  }

  /** Returns the folders for a layer. Their size does not matter there, so they reach as far up as they are the user's. */
  folders(): readonly string[] {
    // A folder with a mount below it needs many overlays, and the temporary folder is not the project's.
    const limits = [...MountTable.of('self').points, join(realPathOf(tmpdir()), 'any')]
    const widened = (path: string): string => {
      const parent = dirname(path)
      const stats = statOf(parent)
      const isOwn = stats !== undefined && isMine(stats) && (stats.mode & STICKY) === 0
      return isOwn && !limits.some(one => one !== parent && isWithin(one, parent)) ? widened(parent) : path
    }
    const ofHomes = homes().flatMap(home => [home, ...linkTargets(home, HOME_DEPTH)])
    const folderOf = (path: string): string => (statOf(path)?.isDirectory() === true ? path : dirname(path))
    const all = [...this.project.map(folderOf).map(widened), ...[...this.linked, ...ofHomes].map(folderOf)]
    return outermost(all.filter(folder => folder !== '/' && existsSync(folder)))
  }
}

/** Returns the repository around a path, and the folders above it from which Node loads packages. */
function surroundingsOf(path: string): readonly string[] {
  const above = [path, ...ancestorsOf(path)].filter(folder => !isShared(folder) || existsSync(join(folder, '.git')))
  const repository = above.find(
    folder => existsSync(join(folder, '.git')) && folder !== '/' && !homes().includes(folder),
  )
  const withPackages = above.filter(folder => !isShared(folder) && existsSync(join(folder, 'node_modules')))
  return [...(repository === undefined ? [] : [repository]), ...withPackages]
}
