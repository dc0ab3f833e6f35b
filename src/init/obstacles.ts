/**
 * Finds the problems that no config can solve, such as a missing package, a native add-on or a server that a trial does
 * not have. `trial init` reports such an obstacle to the user, with advice.
 */
import { posix } from 'node:path'
import { INSTALL_COMPILERS } from '../service/hosting/node/librdkafka/module/installed.ts'
import type { Observed } from './draft.ts'
import { isServed, protocolOf } from './learners/connections-learner.ts'
import { wordsOf, workingTopics } from './progress.ts'
import { packagesOf } from './project/packages.ts'
import { ProgramCode } from './parsers/code/program-code.ts'
import { isBelow, type Project, readJson } from './project/project.ts'
import { dependenciesOf, type FoundService, NATIVE_CLIENT } from './project/survey.ts'

export interface Obstacle {
  readonly kind: 'system' | 'native' | 'not-installed' | 'not-built'
  /** `RabbitMQ`, or the name of a package. */
  readonly name: string
  readonly text: string
}

const AGAIN = 'and run `trial init` again'

/** Returns the systems to which the service has connected, and which a trial does not have. */
export const absentSystems = ({ connections }: Observed): readonly string[] => [
  ...new Set(connections.flatMap(connection => protocolOf(connection) ?? []).filter(protocol => !isServed(protocol))),
]

const system = (name: string): Obstacle => ({
  kind: 'system',
  name,
  text:
    `it needs ${name}, which a trial does not have. Its client can be replaced by \`standIns\`, or the service ` +
    `tested with \`trial serve\``,
})

/** The simulation cannot run a native add-on, but a real process can. */
const addOn = (name: string): Obstacle => ({ kind: 'native', name, text: `${name} is a native add-on` })

const PRISMA_ENGINE = "Prisma's query engine"

const hasPrisma = ({ sources, files }: FoundService): boolean =>
  new ProgramCode(sources.project, files).mentions('PrismaClient')

const hasAdapter = ({ sources, files }: FoundService): boolean =>
  files.some(file => sources.importsOf(file).some(name => name.startsWith('@prisma/adapter-')))

/** These methods of librdkafka's clients block the event loop, in which no virtual time can pass. */
const BLOCKING_METHODS = ['commitSync', 'commitMessageSync']

export function blockingCallOf({ client, sources, files }: FoundService): Obstacle | undefined {
  if (!NATIVE_CLIENT.test(client)) return undefined
  const code = new ProgramCode(sources.project, files)
  const method = BLOCKING_METHODS.find(name => code.mentions(name))
  return method === undefined
    ? undefined
    : { kind: 'native', name: client, text: `\`${method}\` blocks the event loop` }
}

/** Detects what the simulation of librdkafka has refused. No trial then has a verdict, even if records have effects. */
export function librdkafkaObstacleOf(observed: Observed): Obstacle | undefined {
  const words = wordsOf(observed)
  const name = 'librdkafka'
  const method = /(?<= asked for )`\w+`(?= to block the event loop)/.exec(words)?.[0]
  if (method !== undefined) return { kind: 'native', name, text: `${method} blocks the event loop` }
  const ofSource = /the librdkafka of \S+ \S+ does not compile to WebAssembly/.exec(words)?.[0]
  if (ofSource !== undefined) return { kind: 'native', name, text: ofSource }
  const ofBuild = /the build of the librdkafka of .*? continues it/.exec(words)?.[0]
  return ofBuild === undefined ? undefined : { kind: 'not-installed', name, text: ofBuild }
}

/** Detects a native add-on from the source code alone. */
export function addOnOf(service: FoundService): Obstacle | undefined {
  return blockingCallOf(service) ?? (hasPrisma(service) && !hasAdapter(service) ? addOn(PRISMA_ENGINE) : undefined)
}

/** Returns undefined if records have side effects, because the service then works without whatever is missing. */
export function obstacleOf(service: FoundService, observed: Observed): Obstacle | undefined {
  if (workingTopics(observed).length > 0) return undefined
  const words = wordsOf(observed)
  if (words.includes(INSTALL_COMPILERS))
    return {
      kind: 'not-installed',
      name: 'librdkafka',
      text: `its client needs two compilers for librdkafka. Run \`${INSTALL_COMPILERS}\`, ${AGAIN}`,
    }
  const [absent] = absentSystems(observed)
  if (absent !== undefined) return system(absent)
  if (/prisma|Cannot find [^\n]*generated/i.test(words) && hasPrisma(service)) {
    if (!hasAdapter(service)) return addOn(PRISMA_ENGINE)
    if (/did not initialize yet|Cannot find [^\n]*(?:\.prisma|generated)/.test(words))
      return {
        kind: 'not-installed',
        name: '@prisma/client',
        text: `Prisma's client is not generated. Run \`npx prisma generate\`, ${AGAIN}`,
      }
  }
  const lacking = missingDependencyOf(service, observed)
  if (lacking !== undefined) return lacking
  const { refusal } = observed
  const wanted = /(?<= needs its own copy of )PGlite|(?<= needs the program )\S+/.exec(refusal?.message ?? '')?.[0]
  if (wanted !== undefined)
    return { kind: 'not-installed', name: wanted, text: `${refusal!.message}: ${refusal!.hint}, ${AGAIN}` }
  if (refusal?.message.endsWith('which a trial cannot repeat') === true)
    return { kind: 'system', name: 'a database', text: `${refusal.message}: ${refusal.hint}` }
  const name = /^(\S+) asked for the native add-on\b/m.exec(words)?.[1] ?? /\S+(?= is a native add-on)/.exec(words)?.[0]
  return name === undefined ? undefined : addOn(name)
}

/** Detects that the service has exited on a missing package or file, as it would outside a trial. */
function missingDependencyOf(service: FoundService, { ends }: Observed): Obstacle | undefined {
  const { sources, entry, files } = service
  const { project } = sources
  const [end = ''] = ends
  const settings = /ENOENT[^']*'[^']*?(\.env[\w.]*)'/.exec(end)?.[1]
  if (settings !== undefined)
    return {
      kind: 'not-built',
      name: settings,
      text: `it needs the file ${settings}. Create it, if only empty, ${AGAIN}`,
    }
  const name = /Cannot find (?:module|package) '([^']+)'/.exec(end)?.[1]
  if (name === undefined || entry.preload?.includes(name) === true) return undefined
  const importer = files.find(file => sources.importsOf(file).includes(name))
  const { folder = service.folder } =
    packagesOf(project).findLast(
      one => one.folder !== '' && (importer === undefined ? end : `/${importer}`).includes(`/${one.folder}/`),
    ) ?? {}
  if (/^[\w@][^:]*$/.test(name))
    return {
      kind: 'not-installed',
      name,
      text: `${name} is not installed. Run ${installCommand(project, folder, importer && name)}, ${AGAIN}`,
    }
  const scripts = Object.keys(readJson(project, posix.join(folder, 'package.json'))?.['scripts'] ?? {})
  const script = scripts.find(one => /generate|codegen|proto/.test(one) && !/migrat/.test(one)) ?? 'build'
  const command = commandIn(`npm run ${script}`, folder)
  return {
    kind: 'not-built',
    name,
    text: `it imports ${name}, which does not exist. Make it, perhaps by ${command}, ${AGAIN}`,
  }
}

export const commandIn = (command: string, folder: string): string => `\`${command}\` in ${folder || 'the top folder'}`

/** @param imported the missing module, if the package in `folder` imports it; the package may not declare it */
function installCommand(project: Project, folder: string, imported: string | undefined): string {
  const above = packagesOf(project).filter(one => isBelow(one.folder, folder))
  const has = (at: string, file: string): boolean => project.files.includes(posix.join(at, file))
  const { folder: root = folder } =
    above.find(
      one =>
        has(one.folder, 'pnpm-workspace.yaml') ||
        readJson(project, posix.join(one.folder, 'package.json'))?.['workspaces'] !== undefined,
    ) ?? {}
  const manager = has(root, 'pnpm-lock.yaml') ? 'pnpm' : has(root, 'yarn.lock') ? 'yarn' : 'npm'
  const name = imported && /^(?:@[^/]+\/)?[^/]+/.exec(imported)![0]
  return name === undefined || above.some(one => dependenciesOf(project, one.folder).includes(name))
    ? commandIn(`${manager} install`, root)
    : commandIn(`${manager} add ${name}`, folder)
}
