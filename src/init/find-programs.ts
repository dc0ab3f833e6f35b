/** Finds all programs of a project that may have a Kafka client, in all of its packages. */
import { posix } from 'node:path'
import { type Entry, findEntries } from './find-entries.ts'
import { CONSUMER_APIS } from './kafka-clients.ts'
import { nearestFolder, packagesOf } from './packages.ts'
import { ProgramCode } from './parsers/code/program-code.ts'
import { calleeOf } from './parsers/code/syntax.ts'
import { flattened } from '../formats/settings-documents.ts'
import { isBelow, type Project, projectBelow, readJson } from './project.ts'
import { SOURCE, Sources } from './sources.ts'

export interface Program {
  readonly entry: Entry
  /** Folder of its package. */
  readonly folder: string
  readonly name: string
}

export const TESTS = /(?:^|\/)(?:tests?|__tests__|__mocks__|spec|e2e)\/|[.-](?:test|spec|e2e-spec|d)\./
const APP =
  /^(?:.*\/)?(?:apps|services|packages|microservices|workers)\/(?:[^/]+\/)??([^/]+)\/(?:src\/)?(?:main|index|server|app)\.[cm]?[jt]s$/

/** By the calls and decorators with which clients read topics. */
export const readsTopics = (code: ProgramCode): boolean =>
  code.mentions('eachMessage', 'eachBatch') ||
  code.callsOf(...CONSUMER_APIS.node).length > 0 ||
  code.callsOf('consume', 'subscribe').some(call => {
    const owner = call.of!.of
    return owner !== undefined && (calleeOf(call) === 'consume' || /consumer/i.test(owner.text))
  })

/** @param below only programs in this folder count */
export function findPrograms(sources: Sources, below: string): readonly Program[] {
  const { project } = sources
  const packages = packagesOf(project)
  const own = project.files.filter(file => isBelow(below, file) && !TESTS.test(file.slice(below.length)))
  const all = new Set(project.files)
  const programAt = (file: string, because: string, name: string): Program => ({
    entry: { file, args: [], variables: {}, because },
    folder: nearestFolder(all, file, 'package.json') ?? below,
    name,
  })
  // A package's own script comes before one of the workspace that starts the same file.
  const started = [
    ...packages,
    ...(packages.some(({ folder }) => folder === below) ? [] : [{ folder: below, name: undefined }]),
  ]
    .filter(({ folder }) => isBelow(below, folder) && !TESTS.test(`${folder.slice(below.length)}/`))
    .flatMap(({ folder, name }) =>
      entriesIn(project, folder).map(entry => ({
        entry,
        folder,
        name: appName(entry.file, folder) ?? (folder === below ? name : undefined) ?? folder,
      })),
    )
    .filter(
      ({ entry, folder }, _, found) =>
        !found.some(one => one.entry.file === entry.file && one.folder.length > folder.length),
    )
  const apps = [...new Set([...declaredApps(sources, own), ...own.filter(file => APP.test(file))])]
    .filter(file => !started.some(({ entry }) => entry.file === file))
    .map(file =>
      programAt(
        file,
        'the main file of an application',
        appName(file, '') ?? posix.dirname(file).replace(/\/?src$/, ''),
      ),
    )
  const candidates = [...started, ...apps]
  const isLibrary = ({ entry }: Program): boolean =>
    !entry.because.endsWith('starts it') &&
    candidates.some(({ entry: { file } }) => file !== entry.file && sources.reachable(file).includes(entry.file))
  const programs = candidates.filter(program => !isLibrary(program))
  const reached = new Set(programs.flatMap(({ entry }) => sources.reachable(entry.file)))
  const strays = own.filter(file => SOURCE.test(file) && !reached.has(file))
  const consumes = new Set(strays.filter(file => readsTopics(new ProgramCode(project, [file]))))
  if (consumes.size === 0) return programs
  // The program is the file that no other one imports.
  const imported = new Set(strays.flatMap(file => sources.reachable(file).slice(1)))
  const tops = strays.filter(file => !imported.has(file) && sources.reachable(file).some(one => consumes.has(one)))
  const nameOf = (file: string): string =>
    posix.basename(/\/(?:index|main)\.\w+$/.test(file) ? posix.dirname(file) : file)
  return [...programs, ...tops.map(file => programAt(file, 'no script starts it, but it reads a topic', nameOf(file)))]
}

/** Applications may share one `package.json`: `apps/billing/src/main.ts`. */
function appName(file: string, folder: string): string | undefined {
  const name = APP.exec(file.replace('/src/', '/'))?.[1]
  return name === posix.basename(folder) ? undefined : name
}

/** The main files that `nest-cli.json` and Nx's `project.json` name. */
function declaredApps(sources: Sources, files: readonly string[]): readonly string[] {
  const { project } = sources
  return files.flatMap(file => {
    const folder = posix.dirname(file)
    if (posix.basename(file) === 'project.json') {
      const main =
        flattened(readJson(project, file)).find(([key]) => key.endsWith('.main'))?.[1] ?? `${folder}/src/main`
      return sources.fileAt(main.replace('{projectRoot}', folder)) ?? []
    }
    if (posix.basename(file) !== 'nest-cli.json') return []
    const settings = readJson(project, file) ?? {}
    return [settings, ...Object.values(settings['projects'] ?? {})].flatMap(app => {
      const { type, sourceRoot = 'src', entryFile = 'main' } = (app ?? {}) as Readonly<Record<string, unknown>>
      return type === 'library' ? [] : (sources.fileAt(`${folder}/${sourceRoot}/${entryFile}`) ?? [])
    })
  })
}

function entriesIn(project: Project, folder: string): readonly Entry[] {
  return findEntries(new Sources(projectBelow(project, folder))).map(entry => {
    const { file, place, built } = entry
    return {
      ...entry,
      file: posix.join(folder, file),
      ...(built === undefined ? {} : { built: posix.join(folder, built) }),
      ...(place === undefined ? {} : { place: { ...place, file: posix.join(folder, place.file) } }),
    }
  })
}
