/** Finds a client that wraps librdkafka in a project's `node_modules`, its module in the cache, and the compilers. */
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { cacheFolder } from '../../../../../base/files/cache-folder.ts'
import { PACKAGE } from '../../../../../base/package-folder.ts'
import { onReload } from '../../../../../base/runtime/reload.ts'
import type { Compilers } from './compile.ts'
import { COMPILERS, moduleDigest } from './recipe.ts'
import { librdkafkaFolder, sourcesOf } from './sources.ts'

export const CONFLUENT = '@confluentinc/kafka-javascript'
const CLIENTS: readonly string[] = [CONFLUENT, 'node-rdkafka']

/** The arguments of `npm install`. */
export const COMPILER_PACKAGES = Object.entries(COMPILERS).map(([name, version]) => `${name}@${version}`)
export const INSTALL_COMPILERS = `npm install --save-dev --save-exact ${COMPILER_PACKAGES.join(' ')}`

interface Manifest {
  readonly name?: string
  readonly version?: string
  readonly librdkafka?: string
}

export class WrappingClient {
  readonly folder: string
  readonly name: string
  readonly version: string
  readonly librdkafkaVersion: string
  private digest: string | undefined = undefined

  constructor(folder: string, { name = '', version = '', librdkafka = '' }: Manifest) {
    this.folder = folder
    this.name = name
    this.version = version
    this.librdkafkaVersion = librdkafka
  }

  /** Tools that shrink an image may have removed it. */
  get hasSource(): boolean {
    return existsSync(librdkafkaFolder(this.folder))
  }

  /** Such as `2.16.0-3f09c1d2e4ab`. It is the same on every machine. */
  get moduleVersion(): string {
    return `${this.librdkafkaVersion}-${(this.digest ??= moduleDigest(sourcesOf(this.folder)))}`
  }

  get moduleFile(): string {
    return join(cacheFolder(), 'librdkafka', `${this.moduleVersion}.wasm`)
  }

  /** The names of the methods that the C++ source of the add-on declares. */
  methods(): readonly string[] {
    const folder = join(this.folder, 'src')
    const files = existsSync(folder) ? readdirSync(folder).filter(name => name.endsWith('.cc')) : []
    const source = files.map(name => readFileSync(join(folder, name), 'latin1')).join('\n')
    return [...source.matchAll(/SetPrototypeMethod\(\s*tpl,\s*"(\w+)"/g)].map(([, name]) => name!)
  }

  /** Returns undefined unless both are installed in their exact versions, beside the client or Kafka Trial. */
  compilers(): Compilers | undefined {
    const [clang, binaryen] = Object.entries(COMPILERS).map(([name, version]) =>
      [this.folder, PACKAGE].flatMap(from => foldersOf(name, from)).find(one => manifestIn(one).version === version),
    )
    if (clang === undefined || binaryen === undefined) return undefined
    return { clang: join(clang, 'gen', 'bundle.js'), wasmOpt: join(binaryen, 'bin', 'wasm-opt') }
  }
}

const known = new Map<string, WrappingClient | undefined>()
onReload(() => known.clear())

/** Returns undefined if the folder has another package. A client may be installed under any name. */
export function clientAt(folder: string): WrappingClient | undefined {
  if (!known.has(folder)) {
    const manifest = manifestIn(folder)
    known.set(folder, CLIENTS.includes(manifest.name ?? '') ? new WrappingClient(folder, manifest) : undefined)
  }
  return known.get(folder)
}

/** The clients that code in this folder can import. */
export const clientsSeenFrom = (folder: string): readonly WrappingClient[] =>
  CLIENTS.flatMap(name => foldersOf(name, folder).slice(0, 1)).flatMap(one => clientAt(one) ?? [])

/** The installations of a package, in the order in which Node looks for them. */
function foldersOf(name: string, from: string): string[] {
  const folder = join(from, 'node_modules', name)
  const above = dirname(from) === from ? [] : foldersOf(name, dirname(from))
  return existsSync(folder) ? [realpathSync(folder), ...above] : above
}

function manifestIn(folder: string): Manifest {
  const file = join(folder, 'package.json')
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Manifest) : {}
}
