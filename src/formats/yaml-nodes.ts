/** Parses YAML into values that know their line. Anchors and merge keys are resolved, and scalars stay as written. */
import type { YAMLError, YAMLMap } from 'yaml'
import { yamlParser } from './parsers.ts'
import { errorAt, type FilePlace, type PlacedValue } from './places.ts'
import { lineAt } from './read-text.ts'

/** A null has neither `text` nor `items` nor `fields`. */
export interface YamlNode {
  readonly place: FilePlace
  readonly text?: string
  readonly items?: readonly YamlNode[]
  readonly fields?: ReadonlyMap<string, YamlNode>
  /** Such as `!reset`. */
  readonly tag?: string | undefined
  /** The line in which the same map has this key with another value. */
  readonly conflictsWith?: number | undefined
}

/** The parser's own messages may quote the file. */
const CAUSES: Readonly<Partial<Record<YAMLError['code'], string>>> = {
  BAD_INDENT: 'the indentation is wrong, or a bracket is not closed',
  TAB_AS_INDENT: 'a tab is used for indentation',
  MISSING_CHAR: 'a quote, bracket, colon or comma is missing',
  BAD_DQ_ESCAPE: 'a backslash in double quotes starts no escape sequence',
  BLOCK_AS_IMPLICIT_KEY: 'the indentation is wrong, or a value with a colon needs quotes',
  MULTILINE_IMPLICIT_KEY: 'the indentation is wrong, or a key lacks its colon',
  BAD_SCALAR_START: 'a value that begins with this character needs quotes',
}

/** An action of a template where a key or a value would begin. Within a text, as in an alert rule, it is harmless. */
const TEMPLATE_ACTION = /^[ \t]*(?:- +)?(?:[\w./"-]+: +)?\{[{%]/m

function templateError(file: string, text: string): Error | undefined {
  const found = TEMPLATE_ACTION.exec(text)
  if (found === null) return undefined
  const place = { file, line: lineAt(text, found.index) }
  return errorAt(place, 'this is a template that has not been rendered', 'pass the output, as of `helm template`')
}

/** The documents that are not empty. */
export function parseYamlNodes(file: string, text: string): readonly YamlNode[] {
  const { LineCounter, parseAllDocuments } = yamlParser()
  const lineCounter = new LineCounter()
  const placeAt = (offset: number): FilePlace => ({ file, line: lineCounter.linePos(offset).line })
  const options = { lineCounter, uniqueKeys: false, prettyErrors: false, logLevel: 'silent' } as const
  return parseAllDocuments(text, options).flatMap(({ errors: [error], contents }) => {
    if (error !== undefined) {
      const cause = `this is not valid YAML: ${CAUSES[error.code] ?? 'something unexpected stands here'}`
      throw templateError(file, text) ?? errorAt(placeAt(error.pos[0]), cause, 'check this line and the one above it')
    }
    const node = new Converter(placeAt, () => templateError(file, text)).convert(contents, placeAt(0))
    return isNull(node) ? [] : [node]
  })
}

class Converter {
  private readonly anchors = new Map<string, YamlNode>()
  private readonly placeAt: (offset: number) => FilePlace
  private readonly asTemplate: () => Error | undefined

  constructor(placeAt: (offset: number) => FilePlace, asTemplate: () => Error | undefined) {
    this.placeAt = placeAt
    this.asTemplate = asTemplate
  }

  convert(node: unknown, outer: FilePlace): YamlNode {
    const { isAlias, isMap, isScalar, isSeq } = yamlParser()
    if (!isAlias(node) && !isScalar(node) && !isSeq(node) && !isMap(node)) return { place: outer }
    const place = this.placeAt(node.range?.[0] ?? 0)
    if (isAlias(node)) {
      const target = this.anchors.get(node.source)
      if (target !== undefined) return target
      throw errorAt(place, 'this alias has no anchor above it', 'define the anchor first, or quote a leading *')
    }
    const content = isMap(node)
      ? { fields: this.fieldsOf(node, place) }
      : isSeq(node)
        ? { items: node.items.map(item => this.convert(item, place)) }
        : node.value === null
          ? {}
          : { text: node.source ?? String(node.value) }
    const converted = { place, tag: node.tag, ...content }
    if (node.anchor !== undefined) this.anchors.set(node.anchor, converted)
    return converted
  }

  private fieldsOf(map: YAMLMap, place: FilePlace): Map<string, YamlNode> {
    const own = new Map<string, YamlNode>()
    const merged: YamlNode[] = []
    for (const pair of map.items) {
      const key = this.convert(pair.key, place)
      // `{{ .Values.replicas }}` is valid YAML: a map as the key of a map.
      if (key.fields !== undefined)
        throw this.asTemplate() ?? errorAt(key.place, 'a map stands in place of a key', 'render the template first')
      const value = this.convert(pair.value, key.place)
      const earlier = own.get(key.text ?? '')
      if (key.text === '<<') merged.push(...(value.items ?? [value]))
      else if (earlier === undefined || (earlier.text !== undefined && earlier.text === value.text))
        own.set(key.text ?? '', earlier ?? value)
      else own.set(key.text ?? '', { ...value, conflictsWith: earlier.place.line })
    }
    for (const source of merged) {
      if (source.fields === undefined) throw errorAt(source.place, '<< merges something that is no map', 'use a map')
      for (const [name, value] of source.fields) if (!own.has(name)) own.set(name, value)
    }
    return own
  }
}

export const isNull = (node: YamlNode): boolean => (node.text ?? node.items ?? node.fields) === undefined

/** Keys that stand twice are common in what Helm renders, so only those that are read are refused. */
function checkSingle(node: YamlNode, name: string): void {
  if (node.conflictsWith !== undefined)
    throw errorAt(node.place, `${name} is also given in line ${node.conflictsWith}`, 'remove one of the two')
}

/** Undefined: it is absent or null. */
export function nodeAt(start: YamlNode | undefined, ...path: readonly string[]): YamlNode | undefined {
  let node = start
  for (const name of path) {
    node = node?.fields?.get(name)
    if (node !== undefined) checkSingle(node, name)
  }
  return node === undefined || isNull(node) ? undefined : node
}

export const textAt = (node: YamlNode | undefined, ...path: readonly string[]): string | undefined =>
  nodeAt(node, ...path)?.text

/** A single value counts as a list of one. */
export function itemsAt(start: YamlNode | undefined, ...path: readonly string[]): readonly YamlNode[] {
  const node = nodeAt(start, ...path)
  return node === undefined ? [] : (node.items ?? [node])
}

export function fieldsAt(start: YamlNode | undefined, ...path: readonly string[]): ReadonlyMap<string, YamlNode> {
  const node = nodeAt(start, ...path)
  if (node !== undefined && node.fields === undefined)
    throw errorAt(node.place, `${path.join('.')} is not a map`, 'write a line `name: value` for each entry')
  return node?.fields ?? new Map()
}

export const valueOfNode = (node: YamlNode, label: string): PlacedValue => ({
  place: node.place,
  label,
  text() {
    checkSingle(node, label)
    return node.text ?? node.items?.map(item => item.text).join() ?? (node.fields === undefined ? '' : '{...}')
  },
})

export function valueAt(start: YamlNode | undefined, ...path: readonly string[]): PlacedValue | undefined {
  const node = nodeAt(start, ...path)
  return node && valueOfNode(node, path.join('.'))
}
