/** Reads the fields of a compose service that have a short and a long syntax: `build` and `ports`. */
import { dirname, isAbsolute, join } from 'node:path'
import { besideFile } from './read-text.ts'
import { nodeAt, type YamlNode } from './yaml-nodes.ts'

export interface ComposeBuild {
  /** A folder, which begins where the path of the compose file begins, or the URL of a repository. */
  readonly context: string
  /** A path that begins there, too. */
  readonly dockerfile: string
  /** The stage of the Dockerfile. */
  readonly target: string | undefined
}

export interface ComposePort {
  /** Within the container. */
  readonly target: number
  /** On the host. Undefined: none, or any free one. */
  readonly published: number | undefined
}

/** The text of a node with its variables filled in; empty without a node. */
type TextOf = (node: YamlNode | undefined) => string

/** @param layers a later one overrides the fields of an earlier one */
export function buildOf(layers: readonly YamlNode[], text: TextOf): ComposeBuild | undefined {
  if (layers.length === 0) return undefined
  const field = (name: string) => layers.flatMap(layer => nodeAt(layer, name) ?? []).at(-1)
  const node = layers.flatMap(layer => (layer.fields === undefined ? layer : (nodeAt(layer, 'context') ?? []))).at(-1)
  const written = text(node)
  const isRemote = written.includes('://') || written.startsWith('git@')
  const context =
    node === undefined
      ? dirname(layers[0]!.place.file)
      : isRemote
        ? written
        : besideFile(node.place.file, `${written}/.`)
  const dockerfile = text(field('dockerfile')) || 'Dockerfile'
  return {
    context,
    dockerfile: isAbsolute(dockerfile) ? dockerfile : join(context, dockerfile),
    target: text(field('target')) || undefined,
  }
}

const MAX_PORT = 65_535

/** `8080` or `8080-8082`. Empty if it is neither. */
function rangeOf(text = ''): readonly number[] {
  const [first = 0, last = first] = text.split('-').map(Number)
  return first > 0 && last <= MAX_PORT ? Array.from({ length: last - first + 1 }, (_, at) => first + at) : []
}

/** The ports for TCP. The short syntax is `[[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]`. */
export function portsOf(items: readonly YamlNode[], text: TextOf): readonly ComposePort[] {
  const ports = items.flatMap(item => {
    const [mapping = '', suffix] = text(item).split('/')
    const [target, published, protocol] =
      item.fields === undefined
        ? [mapping.split(':').at(-1), mapping.split(':').at(-2), suffix]
        : ['target', 'published', 'protocol'].map(name => text(nodeAt(item, name)))
    if (protocol && protocol !== 'tcp') return []
    const onHost = rangeOf(published)
    return rangeOf(target).map((port, at) => ({ target: port, published: onHost[at] }))
  })
  return [...new Map(ports.map(port => [`${port.published}:${port.target}`, port])).values()]
}
