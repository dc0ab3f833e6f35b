/** Lists the Node.js programs in all packages of a project, so that `trial init` can look for Kafka clients in them. */
import { posix } from 'node:path'
import { type Entry, findEntries, isStarted } from './find-entries.ts'
import { CONSUMER_APIS } from './kafka-clients.ts'
import { nearestFolder, packagesOf } from './packages.ts'
import { ProgramCode } from '../parsers/code/program-code.ts'
import { calleeOf } from '../parsers/code/syntax.ts'
import { flattened } from '../../formats/settings-documents.ts'
import { isBelow, type Project, projectBelow, readJson } from './project.ts'
import { SOURCE, Sources } from './sources.ts'

export interface Program {
  readonly entry: Entry
  /** The folder of the program's package. */
  readonly folder: string
  readonly name: string
}

export const TESTS = /(?:^|\/)(?:tests?|__tests__|__mocks__|spec|e2e)\/|[.-](?:test|spec|e2e-spec|d)\./
const APP =
  /^(?:.*\/)?(?:apps|services|packages|microservices|workers)\/(?:[^/]+\/)??([^/]+)\/(?:src\/)?(?:main|index|server|app)\.[cm]?[jt]s$/

/** Tells whether the code uses a call or decorator with which Kafka clients read topics. */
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
    !isStarted(entry) &&
    candidates.some(({ entry: { file } }) => file !== entry.file && sources.reachable(file).includes(entry.file))
  const programs = candidates.filter(program => !isLibrary(program))
  const reached = new Set(programs.flatMap(({ entry }) => sources.reachable(entry.file)))
  const unreached = own.filter(file => SOURCE.test(file) && !reached.has(file))
  const consumes = new Set(unreached.filter(file => readsTopics(new ProgramCode(project, [file]))))
  if (consumes.size === 0) return programs
  // Some consumer code belongs to no known program. Its entry is the file that reaches it and that nothing imports.
  const imported = new Set(unreached.flatMap(file => sources.reachable(file).slice(1)))
  const roots = unreached.filter(file => !imported.has(file) && sources.reachable(file).some(one => consumes.has(one)))
  const nameOf = (file: string): string =>
    posix.basename(/\/(?:index|main)\.\w+$/.test(file) ? posix.dirname(file) : file)
  return [...programs, ...roots.map(file => programAt(file, 'no script starts it, but it reads a topic', nameOf(file)))]
}

/** Takes the name from a path such as `apps/billing/src/main.ts`, since applications may share one package.json. */
function appName(file: string, folder: string): string | undefined {
  const name = APP.exec(file.replace('/src/', '/'))?.[1]
  return name === posix.basename(folder) ? undefined : name
}

/** Returns the main files that `nest-cli.json` and Nx's `project.json` name. */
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
