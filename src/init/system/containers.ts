/**
 * Reads the containers in a project's compose files for `trial init`, and recognises those that a trial replaces with
 * its own servers: Kafka, the schema registry and the databases.
 */
import { posix } from 'node:path'
import { DATABASE_NAMES, DATABASES } from '../../config/databases.ts'
import type { ComposeService } from '../../formats/compose-services.ts'
import { textIfKnown } from '../../formats/places.ts'
import { folderOf } from '../command/found-command.ts'
import type { System } from '../command/setting-values.ts'
import { composeServicesOf, isComposeFile, withOverride } from '../parsers/compose.ts'
import { unlessRefused } from '../parsers/refused.ts'
import { isBelow, type Project } from '../project/project.ts'
import { addressIn } from './addresses.ts'
import { startWordsOf } from './container-command.ts'

type Server = System | 'registry'

export interface Container extends ComposeService {
  /** The server that replaces this container. It is undefined for a program, or for a server that trials lack. */
  readonly server: Server | undefined
  readonly values: ReadonlyMap<string, string>
  /** The container's entry point and command, from the compose file or else from its Dockerfile. */
  readonly startWords: readonly string[]
}

export interface ComposeFile {
  readonly file: string
  readonly containers: readonly Container[]
}

/** Lists, for each server, the words that identify it in the name of an image. The first match wins. */
const SERVERS: readonly (readonly [Server, readonly string[]])[] = [
  ['registry', ['registry', 'karapace']],
  ['kafka', ['kafka', 'redpanda', 'cp-server', 'confluent-local']],
  ...DATABASE_NAMES.map(name => [name, DATABASES[name].images] as const),
]

/** Returns `elasticsearch` for the image `docker.elastic.co/elasticsearch/elasticsearch:8.15.0`. */
export const productOf = (image: string): string => posix.basename(image.split('@')[0]!).split(':')[0]!

function containerOf(service: ComposeService, project: Project): Container {
  const product = service.build === undefined ? productOf(service.image) : ''
  const values = [...service.variables].map(([name, value]) => [name, textIfKnown(value) ?? ''] as const)
  const [server] = SERVERS.find(([, words]) => words.some(word => product.includes(word))) ?? []
  return { ...service, server, values: new Map(values), startWords: startWordsOf(service, project) }
}

/**
 * @param below only files in this folder count
 * @returns the compose files, each merged with its override file, ordered by depth and then by the length of the path
 */
export function composeFilesOf(project: Project, below: string): readonly ComposeFile[] {
  const files = project.files.filter(
    file => isComposeFile(file) && isBelow(below, file) && !file.includes('.override.'),
  )
  const depth = (file: string): number => folderOf(file).split('/').filter(Boolean).length
  return files
    .sort((a, b) => depth(a) - depth(b) || a.length - b.length)
    .map(file => ({
      file,
      // A file that Compose would refuse is skipped here, because `composeWarnings` reports it.
      containers: (unlessRefused(() => composeServicesOf(project, withOverride(project, file))) ?? [])
        .filter(({ isOptional }) => !isOptional)
        .map(service => containerOf(service, project)),
    }))
}

/** Returns the container whose address a variable holds. `localhost` means the container that publishes the port. */
export function containerAt(name: string, value: string, containers: readonly Container[]): Container | undefined {
  const address = addressIn(value)
  if (address === undefined) return undefined
  const { scheme, host, port } = address
  // A bare word counts as a host only if the variable's name says so, unlike in `POSTGRES_USER: postgres`.
  const lastWord = name.toUpperCase().split('_').at(-1)!
  if (scheme === undefined && port === undefined && !HOST_WORDS.some(word => lastWord.includes(word))) return undefined
  return host === 'localhost' || host === '127.0.0.1'
    ? containers.find(({ ports }) => port !== undefined && ports.some(({ published }) => published === port))
    : containers.find(({ hosts }) => hosts.some(one => one.toLowerCase() === host.toLowerCase()))
}

const HOST_WORDS = ['HOST', 'SERVER', 'ADDR', 'BROKER', 'URL', 'URI']
