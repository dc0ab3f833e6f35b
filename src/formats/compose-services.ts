/** Resolves the services of compose files as Docker Compose does: includes, extends, overrides and env files. */
import { dirname, isAbsolute, join, resolve } from 'node:path'
import { checkLimit } from '../base/files/input-limits.ts'
import { buildOf, type ComposeBuild, type ComposePort, portsOf } from './compose-fields.ts'
import { readComposeEnvFile } from './env-file.ts'
import { type Expansion, interpolate, type VariableLookup } from './interpolation.ts'
import { errorAt, type FilePlace, placed, type PlacedValue, textIfKnown, wholeNumberOf } from './places.ts'
import { besideFile } from './read-text.ts'
import { shellWords } from './shell-words.ts'
import { fieldsAt, isNull, itemsAt, nodeAt, parseYamlNodes, textAt, valueOfNode, type YamlNode } from './yaml-nodes.ts'

export interface ComposeMount {
  /** A path on the host. Undefined: a named volume, or memory. */
  readonly source: string | undefined
  readonly target: string
  readonly isInMemory?: boolean
  /** The name of a volume. */
  readonly volume?: string
}

export interface ComposeService {
  readonly name: string
  readonly place: FilePlace
  /** Empty: it is built. */
  readonly image: string
  readonly hosts: readonly string[]
  /** The entry point and the command, joined. */
  readonly command: PlacedValue | undefined
  /** Each as Compose passes it on: a text is split as a shell splits it. Undefined: that of the image counts. */
  readonly words: {
    readonly entrypoint: readonly string[] | undefined
    readonly command: readonly string[] | undefined
  }
  readonly build: ComposeBuild | undefined
  /** Within the container. */
  readonly workingDir: string | undefined
  /** From `ports` and `expose`. */
  readonly ports: readonly ComposePort[]
  /** Names of services, from `depends_on` and `links`. */
  readonly dependsOn: readonly string[]
  /** Without volumes that only this service has, which add no files to its image. */
  readonly mounts: readonly ComposeMount[]
  /** All mounts. */
  readonly storage: readonly ComposeMount[]
  /** Only a profile that is not active would start it. */
  readonly isOptional: boolean
  readonly isList: boolean
  /** Env files that do not exist. Those of other services than Kafka's are not needed. */
  readonly missingFiles: readonly { readonly file: string; readonly place: FilePlace }[]
  readonly variables: ReadonlyMap<string, PlacedValue>
  readonly replicas: () => number
}

/** What Compose takes from outside its files. */
export interface ComposeHost {
  readonly shell: VariableLookup
  readonly exists: (file: string) => boolean
  /** @param namedAt the place in another file that names this one */
  readonly read: (file: string, namedAt?: FilePlace) => string
  /** Called when the value of a variable or setting depends on the shell. */
  readonly onShellVariable?: (name: string) => void
  /** A variable without value gives an empty text, as in Compose, and no error. */
  readonly isLenient?: boolean
}

/** The definitions of one service. A later one overrides an earlier one. */
type Layers = readonly YamlNode[]

/** The first format had no key `services`. */
export function servicesIn(document: YamlNode): ReadonlyMap<string, YamlNode> | undefined {
  if (document.fields?.has('services') === true && !document.fields.has('kind')) return fieldsAt(document, 'services')
  const all = [...(document.fields?.values() ?? [])]
  if (all.length > 0 && all.every(node => textAt(node, 'image') !== undefined || node.fields?.has('build')))
    return document.fields
  return document.fields?.has('include') === true ? new Map() : undefined
}

/** An entry of `include` is a project of its own. */
interface IncludedProject {
  readonly folder: string
  readonly lookup: VariableLookup
}

const ID_VARIABLE = /^(?:KAFKA_(?:CFG_)?(?:NODE|BROKER)_ID|ZOOKEEPER_SERVER_ID|ZOO_(?:MY|SERVER)_ID)$/

export class ComposeProject {
  private readonly layers = new Map<string, Layers>()
  private readonly dotEnvs = new Map<string, ReadonlyMap<string, PlacedValue>>()
  /** Volumes whose content comes from outside the project. */
  private readonly externalVolumes = new Set<string>()
  private readonly memoryVolumes = new Set<string>()
  /** By the place of each node, since one file may be included several times. */
  private readonly included = new WeakMap<FilePlace, IncludedProject>()
  private readonly host: ComposeHost
  private followed = 0
  private first: string | undefined

  constructor(host: ComposeHost) {
    this.host = host
  }

  /** @param through the files that include this one */
  add(document: YamlNode, through: readonly string[] = []): void {
    const { file } = document.place
    this.first ??= file
    for (const item of itemsAt(document, 'include')) this.include(item, [...through, resolve(file)])
    for (const [name, volume] of nodeAt(document, 'volumes')?.fields ?? []) {
      if (volume.fields?.has('external') || volume.fields?.has('driver_opts')) this.externalVolumes.add(name)
      if (textAt(volume, 'driver_opts', 'type') === 'tmpfs') this.memoryVolumes.add(name)
    }
    const services = servicesIn(document) ?? new Map<string, YamlNode>()
    for (const name of services.keys()) {
      const own = this.extended(nodeAt({ ...document, fields: services }, name), document, [])
      const earlier = this.layers.get(name) ?? []
      // With one compose file for each machine, the services have the same name but are different servers.
      const [id, earlierId] = [own, earlier].map(layers => this.idOf(layers))
      const isOther =
        id !== undefined && earlierId !== undefined && id !== earlierId && last(own, 'image') !== undefined
      if (isOther) this.layers.set(`${name}-${id}`, own)
      else if (own.length > 0) this.layers.set(name, [...earlier, ...own])
    }
  }

  services(): ComposeService[] {
    const all = [...this.layers].map(([name, layers]) => this.serviceOf(name, layers))
    // Compose creates a volume with what the image has there, so only another service can put settings into it.
    const addsNothing = ({ volume }: ComposeMount): boolean =>
      volume !== undefined &&
      !this.externalVolumes.has(volume) &&
      all.filter(({ mounts }) => mounts.some(other => other.volume === volume)).length === 1
    return all.map(service => ({
      ...service,
      storage: service.mounts,
      mounts: service.mounts.filter(mount => !addsNothing(mount)),
    }))
  }

  private idOf(layers: Layers): string | undefined {
    return textIfKnown([...this.variablesOf(layers).variables].find(([name]) => ID_VARIABLE.test(name))?.[1])
  }

  /** The variables of the including project override `env_file`, which replaces the included `.env`. */
  private include(item: YamlNode, through: readonly string[]): void {
    const paths = item.fields === undefined ? [item] : itemsAt(item, 'path')
    if (paths.length === 0) return
    const directory = nodeAt(item, 'project_directory')
    const folder = directory === undefined ? dirname(this.pathOf(paths[0]!)) : this.pathOf(directory)
    const named = itemsAt(item, 'env_file').map(node => this.pathOf(node))
    // `trial init` also reads projects whose env files have not been written yet.
    const files = (named.length > 0 ? named : [join(folder, '.env')]).filter(
      file => this.host.exists(file) || (named.length > 0 && !this.host.isLenient),
    )
    const outer = this.lookupFor(item.place)
    const own = new Map(files.flatMap(file => [...this.envFile(file, outer, item.place)]))
    const project: IncludedProject = { folder, lookup: name => outer(name) ?? own.get(name)?.text() }
    for (const path of paths) {
      if (through.includes(resolve(this.pathOf(path))))
        throw errorAt(path.place, 'the files include each other', 'remove one')
      checkLimit('includes', ++this.followed, path.place.file)
      for (const inner of this.load(path, project)) this.add(inner, through)
    }
  }

  private load(path: YamlNode, project: IncludedProject | undefined): readonly YamlNode[] {
    const file = this.pathOf(path)
    const documents = parseYamlNodes(file, this.host.read(file, path.place))
    const nodes = new Set(project && documents)
    for (const { place, items, fields } of nodes) {
      this.included.set(place, project!)
      for (const inner of items ?? fields?.values() ?? []) nodes.add(inner)
    }
    return documents
  }

  private get expansion(): Expansion {
    return this.host.isLenient === true ? 'lenient-compose' : 'compose'
  }

  private envFile(file: string, outer: VariableLookup, namedAt?: FilePlace): ReadonlyMap<string, PlacedValue> {
    return readComposeEnvFile(file, this.host.read(file, namedAt), outer, this.expansion)
  }

  private extended(service: YamlNode | undefined, document: YamlNode, through: readonly string[]): Layers {
    if (service === undefined) return []
    const base = nodeAt(service, 'extends')
    if (base === undefined) return [service]
    checkLimit('includes', ++this.followed, base.place.file)
    const name = base.text ?? textAt(base, 'service') ?? ''
    const path = nodeAt(base, 'file')
    const project = this.included.get(base.place)
    const other =
      path === undefined ? document : this.load(path, project && { ...project, folder: dirname(this.pathOf(path)) })[0]
    const target = other && servicesIn(other)?.get(name)
    if (target === undefined) throw errorAt(base.place, `there is no service '${name}' to extend`, 'check its name')
    const key = `${resolve(target.place.file)}:${name}`
    if (through.includes(key)) throw errorAt(base.place, 'the services extend each other', 'remove one `extends`')
    return [...this.extended(target, other!, [...through, key]), service]
  }

  /** As in Compose, the shell wins over `.env`. */
  private lookupFor(place: FilePlace): VariableLookup {
    const project = this.included.get(place)
    if (project !== undefined) return project.lookup
    const { shell: inShell, exists } = this.host
    const dotEnv = (beside: string): ReadonlyMap<string, PlacedValue> => {
      const path = besideFile(beside, '.env')
      if (!this.dotEnvs.has(path)) this.dotEnvs.set(path, exists(path) ? this.envFile(path, inShell) : new Map())
      return this.dotEnvs.get(path)!
    }
    return name => inShell(name) ?? (dotEnv(place.file).get(name) ?? dotEnv(this.first!).get(name))?.text()
  }

  private value(node: YamlNode, label: string, written = valueOfNode(node, label).text): PlacedValue {
    const lookup: VariableLookup = name => {
      if (this.host.shell(name) !== undefined) this.host.onShellVariable?.(name)
      return this.lookupFor(node.place)(name)
    }
    return { place: node.place, label, text: () => interpolate(written(), lookup, node.place, this.expansion) }
  }

  private lenient(node: YamlNode | undefined): string {
    if (node === undefined) return ''
    const lookup = this.lookupFor(node.place)
    const known: VariableLookup = name =>
      textIfKnown({ place: node.place, label: name, text: () => lookup(name) ?? '' })
    return interpolate(node.text ?? '', known, node.place, 'lenient-compose')
  }

  private pathOf(node: YamlNode, path = this.lenient(node)): string {
    return isAbsolute(path) ? path : join(this.included.get(node.place)?.folder ?? dirname(node.place.file), path)
  }

  private variablesOf(layers: Layers): Pick<ComposeService, 'variables' | 'missingFiles'> {
    const variables = new Map<string, PlacedValue>()
    const missingFiles = []
    for (const item of joined(layers, 'env_file').flatMap(node => node.items ?? [node])) {
      const file = this.pathOf(nodeAt(item, 'path') ?? item)
      const { place } = item
      if (this.host.exists(file))
        for (const [name, value] of this.envFile(file, this.lookupFor(place), place)) variables.set(name, value)
      else if (textAt(item, 'required') !== 'false') missingFiles.push({ file, place })
    }
    // A name without a value takes that of the shell, and is not set if there is none.
    const pass = (name: string, node: YamlNode): void => {
      const value = this.value(node, name, () => `\${${name}}`)
      if (node.tag !== '!reset' && this.lookupFor(node.place)(name) !== undefined) variables.set(name, value)
      else variables.delete(name)
    }
    for (const environment of joined(layers, 'environment')) {
      if (environment.text !== undefined)
        throw errorAt(environment.place, 'environment is neither a map nor a list', 'write `NAME: value` in each line')
      for (const [name, node] of environment.fields ?? [])
        if (isNull(node) || node.tag === '!reset') pass(name, node)
        else variables.set(name, this.value(node, name))
      for (const item of environment.items ?? []) {
        if (item.fields !== undefined)
          throw errorAt(item.place, 'this entry of environment is a map', 'write `- NAME=value` in a list')
        const [, name = '', text] = /^([^=]*)(?:=(.*))?$/s.exec(item.text ?? '')!
        if (text === undefined) pass(name, item)
        else
          variables.set(
            name,
            this.value(item, name, () => text),
          )
      }
    }
    return { variables, missingFiles }
  }

  private mountsOf(layers: Layers): ComposeMount[] {
    const all = (name: string): YamlNode[] => joined(layers, name).flatMap(node => node.items ?? [node])
    const volumes = [...all('volumes'), ...all('configs')].map((item): ComposeMount => {
      const [source = '', target = source] =
        item.fields === undefined
          ? this.lenient(item).split(':')
          : ['source', 'target'].map(name => this.lenient(nodeAt(item, name)))
      const path = /^[./]/.test(source) && source !== target ? this.pathOf(item, source) : undefined
      const isVolume = /^[\w][\w.-]*$/.test(source) && all('volumes').includes(item)
      const isInMemory = textAt(item, 'type') === 'tmpfs' || this.memoryVolumes.has(source)
      return { source: path, target: target.replace(/\/+$/, ''), isInMemory, ...(isVolume && { volume: source }) }
    })
    const inMemory = all('tmpfs').map(item => this.lenient(item).replace(/\/*(?::.*)?$/, ''))
    return [...volumes, ...inMemory.map(target => ({ source: undefined, target, isInMemory: true }))]
  }

  private serviceOf(name: string, layers: Layers): Omit<ComposeService, 'storage'> {
    const { place } = layers.findLast(layer => layer.fields?.has('image')) ?? layers.at(-1)!
    const parts = ['entrypoint', 'command'].flatMap(key => last(layers, key) ?? [])
    const words = parts.flatMap(node => node.items ?? [node]).map(node => this.lenient(node))
    const profiles = (last(layers, 'profiles')?.items ?? []).map(item => item.text)
    const active = this.lookupFor(place)('COMPOSE_PROFILES')?.split(',') ?? []
    const aliases = layers
      .flatMap(layer => [...(nodeAt(layer, 'networks')?.fields?.values() ?? [])])
      .flatMap(network => [...itemsAt(network, 'aliases'), ...itemsAt(network, 'ipv4_address')])
    const hosts = [last(layers, 'hostname'), last(layers, 'container_name'), ...aliases].map(one => this.lenient(one))
    const text = (node: YamlNode | undefined): string => this.lenient(node)
    const listed = (key: string): YamlNode[] => joined(layers, key).flatMap(node => node.items ?? [])
    const wordsAt = (key: string): readonly string[] | undefined => {
      const node = last(layers, key)
      return node && (node.items?.map(text) ?? shellWords(text(node)))
    }
    const needed = [
      ...joined(layers, 'depends_on').flatMap(node => node.items?.map(text) ?? [...(node.fields?.keys() ?? [])]),
      ...listed('links').map(link => text(link).split(':')[0]!),
    ]
    return {
      name,
      place,
      image: this.lenient(last(layers, 'image')),
      hosts: [name, ...hosts.filter(Boolean)],
      command: words.length === 0 ? undefined : placed(parts.at(-1)!.place, 'command', words.join(' ')),
      words: { entrypoint: wordsAt('entrypoint'), command: wordsAt('command') },
      build: buildOf(joined(layers, 'build'), text),
      workingDir: text(last(layers, 'working_dir')) || undefined,
      ports: portsOf([...listed('ports'), ...listed('expose')], text),
      dependsOn: [...new Set(needed)],
      mounts: this.mountsOf(layers),
      isOptional: profiles.length > 0 && !active.some(one => one === '*' || profiles.includes(one)),
      isList: last(layers, 'environment')?.items !== undefined,
      ...this.variablesOf(layers),
      replicas: () => {
        const node = last(layers, 'deploy', 'replicas') ?? last(layers, 'scale')
        return node === undefined ? 1 : wholeNumberOf(this.value(node, 'replicas'), 0, 1_000)
      },
    }
  }
}

/** The values of a key that count: those from the last `!override` on, or after the last `!reset`. */
function joined(layers: Layers, ...path: readonly string[]): YamlNode[] {
  let nodes: YamlNode[] = []
  for (const layer of layers) {
    const tag = nodeAt(layer, ...path.slice(0, -1))?.fields?.get(path.at(-1)!)?.tag
    const node = nodeAt(layer, ...path)
    if (tag === '!reset' || tag === '!override') nodes = []
    if (node !== undefined && tag !== '!reset') nodes.push(node)
  }
  return nodes
}

const last = (layers: Layers, ...path: readonly string[]): YamlNode | undefined => joined(layers, ...path).at(-1)
