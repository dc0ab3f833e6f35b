/**
 * Finds, for `trial init`, the JVM, Go and Python programs of a project that have a Kafka client, and ranks them by how
 * likely each is the service to test. Such programs can only run as real processes.
 */
import { posix } from 'node:path'
import { isNamedLikeConsumer } from '../project/kafka-clients.ts'
import { ProgramCode, sourceOf } from '../parsers/code/program-code.ts'
import { shellCommandsIn } from '../parsers/shell.ts'
import { startLinesOf } from '../parsers/start-lines.ts'
import { isUnused } from '../project/program-choice.ts'
import { isBelow } from '../project/project.ts'
import { type FoundService, writesData } from '../project/survey.ts'
import { findGoPrograms } from './find-go.ts'
import { findJvmPrograms } from './find-jvm.ts'
import { findPythonPrograms } from './find-python.ts'
import { type Checkout, exists, type FoundCommand, upFrom, wayFrom } from './found-command.ts'

const AUXILIARY_FOLDER = /(?:^|\/)(?:examples?|scripts?|tools?|docs?|bench\w*)\//

/** Normalises a path, so that `cmd/worker` and `cmd.worker` are equal. */
const partsOf = (path: string): string => ` ${path.split(/\W/).join(' ')} `

/**
 * @param below only programs in this folder count
 * @param needsClient if false, programs without a known Kafka client count too
 * @returns the programs, the most likely service first
 */
export function findCommands(checkout: Checkout, below = '', needsClient = true): readonly FoundCommand[] {
  const { project } = checkout
  const starts = startLinesOf(project)
    .flatMap(({ command }) => shellCommandsIn(command))
    .flatMap(({ words }) => words.map(partsOf))
  const hasStartLine = ({ folder, main }: FoundCommand): boolean =>
    starts.some(word => word.includes(partsOf(wayFrom(folder, main).replace(/(?:\/main)?\.\w+$/, ''))))
  const found = [findJvmPrograms, findGoPrograms, findPythonPrograms]
    .flatMap(find => find(checkout, needsClient))
    .filter(({ main }) => isBelow(below, main))
    .map(one => ({ ...one, isStarted: hasStartLine(one) }))
  const likelihood = ({ isConsumer, isBuilt, isStarted, main, name, files }: FoundCommand): number =>
    (isConsumer ? 64 : 0) +
    (isBuilt ? 16 : 0) +
    (AUXILIARY_FOLDER.test(wayFrom(below, main)) ? 0 : 8) +
    (isStarted ? 4 : 0) +
    (isNamedLikeConsumer(`${name} ${posix.basename(main)}`) ? 2 : 0) +
    (writesData(new ProgramCode(project, files), 'add', 'send', 'produce', 'post') ? 1 : 0)
  const ranks = new Map(found.map(one => [one, likelihood(one) + (isUnused(one, found) ? 0 : 32)]))
  const taken = new Set<string>()
  return found
    .toSorted((a, b) => ranks.get(b)! - ranks.get(a)! || b.files.length - a.files.length)
    .map(one => {
      const name = taken.has(one.name) ? `${one.name}-${taken.size + 1}` : one.name
      taken.add(name)
      return { ...one, name }
    })
}

/** Describes how to start a Node service as a real process, as is needed for a service with a native add-on. */
export function commandOfService(checkout: Checkout, service: FoundService): FoundCommand {
  const { name, entry, folder, files, isConsumer } = service
  const { project } = checkout
  const has = (path: string): boolean => upFrom(folder).some(one => exists(checkout, one, 'node_modules', path))
  const built = entry.built && [entry.built, `${entry.built}.js`].find(file => exists(checkout, file))
  const loaders = [
    ...(has('tsx') && !files.some(file => sourceOf(project, file).annotations.length > 0) ? [['--import', 'tsx']] : []),
    ...(has('ts-node') ? [['--require', 'ts-node/register/transpile-only']] : []),
  ]
  const isTypeScript = !built && /\.[cm]?tsx?$/.test(entry.file)
  const needsBuild = isTypeScript && loaders.length === 0 && entry.built !== undefined
  const preload = (entry.preload ?? []).flatMap(module => ['--require', module])
  return {
    name,
    language: 'node',
    folder,
    main: entry.file,
    files,
    manifest: project.text(posix.join(folder, 'package.json')) ?? '',
    command: [
      'node',
      ...((isTypeScript && loaders[0]) || []),
      ...preload,
      wayFrom(folder, built || entry.file),
      ...entry.args,
    ],
    env: entry.variables,
    build: { tool: 'npm', command: needsBuild ? 'npm run build' : 'npm install', folder },
    isBuilt: !needsBuild,
    isConsumer,
    project,
  }
}
