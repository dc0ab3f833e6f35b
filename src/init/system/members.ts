/**
 * Chooses the programs that `trial init` tests together as a system. It matches the containers of a compose file, and
 * the programs that the user names with `--program`, to the programs found in the project's source.
 */
import { posix } from 'node:path'
import { groupBy } from '../../base/group-by.ts'
import { TrialError } from '../../base/trial-error.ts'
import { shellWords } from '../../formats/shell-words.ts'
import { type Checkout, folderOf, type FoundCommand } from '../command/found-command.ts'
import { programStartedBy, typedCommand } from '../command/typed-command.ts'
import { isBelow } from '../project/project.ts'
import { nameOf } from '../project/survey.ts'
import type { Container } from './containers.ts'

/** A program that the user has named with `--program NAME=COMMAND`. */
export interface GivenProgram {
  readonly name: string
  /** If this is undefined, the command is derived from the project's files. */
  readonly command: readonly string[] | undefined
}

export interface Member {
  /** The program's name, which is also its host name in a trial. */
  readonly name: string
  readonly found: FoundCommand
  readonly container: Container | undefined
  /** Further containers with the same command and variables. The instances of the program replace them. */
  readonly replicas?: readonly Container[] | undefined
  /** The main files of all programs that fit equally well, if they also fit another container. The user must choose. */
  readonly tie?: readonly string[] | undefined
}

const EXAMPLE = "for example --program payments='python main.py'"

/** @throws TrialError('usage') */
export function givenPrograms(texts: readonly string[]): readonly GivenProgram[] {
  const names = new Set<string>()
  return texts.map(text => {
    const [name = '', ...rest] = text.split('=')
    const command = rest.length === 0 ? undefined : shellWords(rest.join('='))
    // The error does not quote the text, since a command may contain a password.
    if (name === '' || name.includes(' ') || command?.length === 0)
      throw new TrialError('usage', '--program takes NAME or NAME=COMMAND', EXAMPLE)
    if (names.has(name)) throw new TrialError('usage', `--program names ${name} twice`, 'give each program once')
    names.add(name)
    return { name, command }
  })
}

const plain = (name: string): string => nameOf(name, '')
const inProject = (path: string): string => (posix.normalize(path) === '.' ? '' : posix.join(path, '.'))

/** Returns the folders that may hold a container's source code, the most specific first. */
function foldersOf({ build, mounts }: Container): readonly string[] {
  const mounted = mounts.flatMap(({ source }) => source ?? [])
  return (build === undefined ? mounted : [folderOf(build.dockerfile), build.context]).map(inProject)
}

/** Returns the mounted paths that say more than the build does, unlike a mount of the whole project. */
const narrowMountsOf = ({ build, mounts }: Container): readonly string[] =>
  mounts
    .flatMap(({ source }) => (source === undefined ? [] : inProject(source)))
    .filter(path => build !== undefined && !isBelow(path, inProject(build.context)))

/**
 * Finds the programs that a container may run. There are several only if nothing tells them apart.
 * @param candidates the project's programs, the most likely first
 */
function programsIn(container: Container, candidates: readonly FoundCommand[]): readonly FoundCommand[] {
  const names = [container.name, posix.basename(container.image).split(':')[0]!].map(plain)
  const isNamed = ({ name, folder, main }: FoundCommand): boolean =>
    [name, posix.basename(folder), posix.basename(folderOf(main))].some(one => one !== '' && names.includes(plain(one)))
  const words = container.startWords.flatMap(word => word.split(/[\s/.:]/))
  const isStarted = ({ main, name }: FoundCommand): boolean =>
    words.includes(posix.parse(main).name) || words.includes(name)
  const within = foldersOf(container).map(folder => candidates.filter(({ main }) => isBelow(folder, main)))
  const built = within.find(some => some.length > 0) ?? []
  const isMounted = ({ main }: FoundCommand): boolean => narrowMountsOf(container).some(path => isBelow(path, main))
  const isAtPath = ({ main }: FoundCommand): boolean =>
    foldersOf(container).some(folder => container.startWords.some(word => posix.join(folder, word) === main))
  // A mount hides the files of the image. It may also hold a mere library, so it decides first only with the command.
  const isStartedFromMount = (one: FoundCommand): boolean => isMounted(one) && isStarted(one)
  const own = candidates.filter(one => built.includes(one) || isStartedFromMount(one))
  // An image that is built elsewhere, as by Jib or a script, can only be matched by its name.
  if (own.length === 0) return container.build === undefined ? candidates.filter(isNamed).slice(0, 1) : []
  const narrowed = [isStartedFromMount, isNamed, isAtPath, isStarted, isMounted].reduce(
    (rest, fits) => (rest.some(fits) ? rest.filter(fits) : rest),
    own,
  )
  const [first] = narrowed as [FoundCommand]
  // A build context with several projects may also build a front end, so the context alone is weak evidence.
  const isOwnFolder = foldersOf(container).some(
    folder => isBelow(first.folder, folder) || folderOf(first.folder) === folder,
  )
  const isCertain =
    isNamed(first) ||
    isStartedFromMount(first) ||
    (isOwnFolder && narrowed.every(({ folder }) => folder === first.folder))
  return isCertain ? narrowed.filter(({ isConsumer }) => isConsumer === first.isConsumer) : []
}

export function membersOf(containers: readonly Container[], candidates: readonly FoundCommand[]): readonly Member[] {
  const members = containers.flatMap(container => {
    const isServer = container.server !== undefined && !candidates.some(({ name }) => name === plain(container.name))
    const [found, ...others] = isServer ? [] : programsIn(container, candidates)
    const tie = others.length > 0 ? [found!, ...others].map(({ main }) => main) : undefined
    return found === undefined ? [] : { name: plain(container.name), found, container, tie }
  })
  // Containers may start one program with different commands, as for its migrations. Only one command is kept,
  // preferably the image's default.
  const fitting = members.filter(member => {
    const same = members.filter(({ found }) => found === member.found)
    const best = same.find(({ container: { words } }) => !words.entrypoint && !words.command) ?? same.at(-1)!
    return member.container.startWords.join() === best.container.startWords.join()
  })
  // Containers are replicas only if their variables are equal too, since variables may select another role.
  const groups = groupBy(fitting, ({ found, container }) => JSON.stringify([found.main, [...container.values].sort()]))
  return [...groups.values()].map(([first, ...others]) => {
    const { name, found } = first!
    const isNumbered = others.length > 0 && name.startsWith(found.name) && !members.some(one => one.name === found.name)
    const isShared = [...groups.values()].filter(([one]) => one!.found === found).length > 1
    return {
      ...first!,
      tie: isShared ? first!.tie : undefined,
      name: isNumbered ? found.name : name,
      replicas: others.map(({ container }) => container),
    }
  })
}

export const standsFor = ({ container, replicas = [] }: Member, wanted: Container): boolean =>
  container === wanted || replicas.includes(wanted)

/** Chooses the programs when no compose file does: the most likely program of each folder that has its own build. */
export const membersOfFolders = (candidates: readonly FoundCommand[]): readonly Member[] =>
  candidates
    .filter((one, at) => candidates.findIndex(other => homeOf(other) === homeOf(one)) === at)
    .map(found => ({ name: found.name, found, container: undefined }))

/** One Go module or Node package may hold several programs, which are told apart by their main files' folders. */
const homeOf = ({ language, folder, main }: FoundCommand): string =>
  language === 'go' || language === 'node' ? folderOf(main) : folder

interface Known {
  readonly members: readonly Member[]
  readonly containers: readonly Container[]
  readonly candidates: readonly FoundCommand[]
}

/**
 * Finds the programs that the user has named.
 * @param below the working directory for a command whose program is not found
 * @throws TrialError('usage') if a program is named without a command and is not found
 */
export function givenMembers(given: readonly GivenProgram[], known: Known, checkout: Checkout, below: string) {
  const { project } = checkout
  return given.map(({ name: wanted, command }): Member => {
    const name = plain(posix.basename(wanted))
    const path = inProject(posix.join(below, wanted))
    const member = known.members.find(one => one.name === name)
    const container = member?.container ?? known.containers.find(one => plain(one.name) === name)
    const replicas = member?.replicas
    const typed = member?.tie && command && programStartedBy(command, known.candidates, member.found.folder)
    const found =
      typed ??
      member?.found ??
      known.candidates.find(one => one.name === name || one.folder === path || folderOf(one.main) === path) ??
      (container && programsIn(container, known.candidates)[0])
    if (command === undefined && found !== undefined) return { name, found, container, replicas, tie: member?.tie }
    if (command === undefined) {
      const names = [...new Set([...known.members, ...known.candidates].map(one => one.name))].join(', ') || 'none'
      throw new TrialError(
        'usage',
        `this project has no program '${wanted}'`,
        `give its command, ${EXAMPLE}; found: ${names}`,
      )
    }
    const folder = [...(container ? foldersOf(container) : []), path].find(one =>
      project.files.some(file => isBelow(one, file)),
    )
    const started = found === undefined ? programStartedBy(command, known.candidates, folder ?? below) : undefined
    if (started !== undefined) {
      // Several containers may give one program different roles, and the command does not say which is meant.
      const same = known.members.filter(one => one.found === started)
      const own = container === undefined && same.length === 1 ? same[0]! : { container, replicas }
      return { ...own, tie: undefined, name, found: typedCommand(command, [started], checkout, folder ?? below) }
    }
    const start = found ?? unknownProgram(name, folder ?? below, project)
    const [interpreter = 'python3'] = start.command
    return { name, container, replicas, found: { ...start, command, interpreter, isBuilt: true } }
  })
}

export const hasNoSource = ({ found }: Member): boolean => found.files.length === 0

/** Describes a program whose source was not found: it has no Kafka client, or its language is not supported. */
const unknownProgram = (name: string, folder: string, project: Checkout['project']): FoundCommand => ({
  name,
  language: 'node',
  folder,
  main: folder,
  files: [],
  manifest: '',
  command: [],
  build: { tool: 'npm', command: '', folder },
  isBuilt: true,
  isConsumer: false,
  project,
})
