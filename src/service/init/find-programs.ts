/** Finds all programs of a project with a Kafka client, in all of its packages. */
import { posix } from 'node:path'
import { type Entry, findEntries } from './find-entries.ts'
import { packagesOf } from './packages.ts'
import { type Project, projectBelow } from './project.ts'
import { SOURCE, Sources } from './sources.ts'

export interface Program {
  readonly entry: Entry
  /** Folder of its package. */
  readonly folder: string
  readonly name: string
}

const TESTS = /(?:^|\/)(?:tests?|__tests__|__mocks__|spec|examples?)\/|[.-](?:test|spec|e2e-spec)\./

/** @param clients names of packages that speak to Kafka */
export function findPrograms(sources: Sources, clients: readonly string[]): readonly Program[] {
  const { project } = sources
  const users = project.files.filter(
    file => SOURCE.test(file) && !TESTS.test(file) && clients.some(name => project.text(file)?.includes(name)),
  )
  if (users.length === 0) return []
  const started = packagesOf(project).flatMap(({ folder, name }) =>
    entriesIn(project, folder).map(entry => ({ entry, folder, name: name ?? folder })),
  )
  const programs = new Map(started.map(program => [program.entry.file, program]))
  for (const program of appsOf(project))
    if (!programs.has(program.entry.file)) programs.set(program.entry.file, program)
  const imported = (file: string): boolean =>
    [...programs.keys()].some(other => other !== file && sources.reachable(other).includes(file))
  for (const [file, { entry }] of programs) if (entry.place === undefined && imported(file)) programs.delete(file)
  const reached = new Set([...programs.keys()].flatMap(file => sources.reachable(file)))
  const strays = users
    .filter(file => !reached.has(file) && /\.(?:subscribe|consume)\(/.test(project.text(file)!))
    .map(file => programAt(file, 'it reads a topic', posix.basename(file)))
  return [...programs.values(), ...strays]
}

const programAt = (file: string, because: string, name: string): Program => ({
  entry: { file, args: [], variables: {}, because },
  folder: '',
  name,
})

/** Applications that share one `package.json`, as those of a NestJS workspace: `apps/billing/src/main.ts`. */
function appsOf(project: Project): readonly Program[] {
  return project.files.flatMap(file => {
    const name =
      /^(?:apps|services|packages|microservices)\/([^/]+)\/(?:src\/)?(?:main|index|server|app)\.[cm]?[jt]s$/.exec(file)
    return name === null ? [] : programAt(file, 'the usual name of a main file', name[1]!)
  })
}

export function entriesIn(project: Project, folder: string): readonly Entry[] {
  if (folder === '') return findEntries(new Sources(project))
  return findEntries(new Sources(projectBelow(project, folder))).map(entry => {
    const { file, place } = entry
    return {
      ...entry,
      file: posix.join(folder, file),
      ...(place === undefined ? {} : { place: { ...place, file: posix.join(folder, place.file) } }),
    }
  })
}
