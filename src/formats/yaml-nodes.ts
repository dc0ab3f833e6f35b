/** Parses YAML into values that know their line. Anchors and merge keys are resolved, and scalars stay as written. */
import type { CST, LineCounter, YAMLError, YAMLMap } from 'yaml'
import { checkLimit } from '../base/files/input-limits.ts'
import { yamlParser } from './parsers.ts'
import { errorAt, type FilePlace, type PlacedValue } from './places.ts'
import { lineAt } from './read-text.ts'

/** A null has neither `text` nor `items` nor `fields`. */
export interface YamlNode {
  readonly place: FilePlace
  readonly text?: string
  /** The string, number or boolean that `text` stands for. */
  readonly value?: unknown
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

/** Feeds the parser token by token, so that a limit applies before time and memory are spent. */
function* syntaxTrees(file: string, text: string, lines: LineCounter): Generator<CST.Token> {
  const { Lexer, Parser } = yamlParser()
  const parser = new Parser(lines.addNewLine)
  lines.addNewLine(0)
  let tokens = 0
  for (const token of new Lexer().lex(text)) {
    checkLimit('yaml-tokens', ++tokens, file)
    // The stack also holds the document and a scalar.
    checkLimit('depth', parser.stack.length - 2, file)
    yield* parser.next(token)
  }
  yield* parser.end()
}

/**
 * The documents that are not empty.
 * @param isLenient returns what can be read of a file with errors. The limits still apply
 */
export function parseYamlNodes(file: string, text: string, isLenient = false): readonly YamlNode[] {
  const yaml = yamlParser()
  const lines = new yaml.LineCounter()
  const placeAt = (offset: number): FilePlace => ({ file, line: lines.linePos(offset).line })
  const composer = new yaml.Composer({ uniqueKeys: false, logLevel: 'silent' })
  const converter = new Converter(placeAt, () => templateError(file, text), isLenient)
  const nodes: YamlNode[] = []
  // The parser makes an Error for each wrong token, and their stack traces would take most of the time and memory.
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = 0
  try {
    for (const { errors, contents } of composer.compose(syntaxTrees(file, text, lines))) {
      const [error] = errors
      if (error !== undefined && !isLenient) {
        const cause = `this is not valid YAML: ${CAUSES[error.code] ?? 'something unexpected stands here'}`
        throw templateError(file, text) ?? errorAt(placeAt(error.pos[0]), cause, 'check this line and the one above it')
      }
      nodes.push(converter.document(contents))
    }
  } finally {
    Error.stackTraceLimit = stackTraceLimit
  }
  return nodes.filter(node => !isNull(node))
}

/** A long text counts as one value for each so many characters. */
const CHARACTERS_PER_VALUE = 100

/** How large a node is when its aliases are expanded. */
interface Extent {
  readonly values: number
  readonly depth: number
}

class Converter {
  private readonly anchors = new Map<string, YamlNode>()
  private readonly extents = new Map<YamlNode, Extent>()
  private readonly placeAt: (offset: number) => FilePlace
  private readonly asTemplate: () => Error | undefined
  private readonly isLenient: boolean
  /** The values that the aliases of all documents stand for. */
  private expanded = 0

  constructor(placeAt: (offset: number) => FilePlace, asTemplate: () => Error | undefined, isLenient: boolean) {
    this.placeAt = placeAt
    this.asTemplate = asTemplate
    this.isLenient = isLenient
  }

  document(contents: unknown): YamlNode {
    this.anchors.clear()
    return this.convert(contents, this.placeAt(0), 0)
  }

  /** @param depth the maps and lists around the node */
  private convert(node: unknown, outer: FilePlace, depth: number): YamlNode {
    const { isAlias, isMap, isScalar, isSeq } = yamlParser()
    checkLimit('depth', depth, outer.file)
    if (!isAlias(node) && !isScalar(node) && !isSeq(node) && !isMap(node)) return { place: outer }
    const place = this.placeAt(node.range?.[0] ?? 0)
    if (isAlias(node)) return this.resolve(node.source, place, depth)
    const content = isMap(node)
      ? { fields: this.fieldsOf(node, place, depth + 1) }
      : isSeq(node)
        ? { items: node.items.map(item => this.convert(item, place, depth + 1)) }
        : node.value === null
          ? {}
          : { text: node.source ?? String(node.value), value: node.value }
    const converted = { place, tag: node.tag, ...content }
    if (node.anchor !== undefined) this.anchors.set(node.anchor, converted)
    return converted
  }

  /** An alias costs nothing here, but every reader of the result walks its target again. */
  private resolve(anchor: string, place: FilePlace, depth: number): YamlNode {
    const target = this.anchors.get(anchor) ?? (this.isLenient ? { place } : undefined)
    if (target === undefined)
      throw errorAt(place, 'this alias has no anchor above it', 'define the anchor first, or quote a leading *')
    const extent = this.extentOf(target)
    checkLimit('expansion', (this.expanded += extent.values), place.file)
    checkLimit('depth', depth + extent.depth, place.file)
    return target
  }

  private extentOf(node: YamlNode): Extent {
    const known = this.extents.get(node)
    if (known !== undefined) return known
    const extent = { values: 1 + Math.floor((node.text?.length ?? 0) / CHARACTERS_PER_VALUE), depth: 0 }
    for (const child of node.items ?? node.fields?.values() ?? []) {
      const { values, depth } = this.extentOf(child)
      extent.values += values
      extent.depth = Math.max(extent.depth, depth + 1)
    }
    this.extents.set(node, extent)
    return extent
  }

  private fieldsOf(map: YAMLMap, place: FilePlace, depth: number): Map<string, YamlNode> {
    const own = new Map<string, YamlNode>()
    const merged: YamlNode[] = []
    for (const pair of map.items) {
      const key = this.convert(pair.key, place, depth)
      if (key.fields !== undefined && this.isLenient) continue
      // `{{ .Values.replicas }}` is valid YAML: a map as the key of a map.
      if (key.fields !== undefined)
        throw this.asTemplate() ?? errorAt(key.place, 'a map stands in place of a key', 'render the template first')
      const value = this.convert(pair.value, key.place, depth)
      const earlier = own.get(key.text ?? '')
      if (key.text === '<<') merged.push(...(value.items ?? [value]))
      else if (earlier === undefined || (earlier.text !== undefined && earlier.text === value.text))
        own.set(key.text ?? '', earlier ?? value)
      else own.set(key.text ?? '', { ...value, conflictsWith: earlier.place.line })
    }
    for (const source of merged) {
      if (source.fields === undefined && !this.isLenient)
        throw errorAt(source.place, '<< merges something that is no map', 'use a map')
      for (const [name, value] of source.fields ?? []) if (!own.has(name)) own.set(name, value)
    }
    return own
  }
}

export const isNull = (node: YamlNode): boolean => (node.text ?? node.items ?? node.fields) === undefined

/** The node as `JSON.parse` would return it. */
export const dataOfNode = ({ value = null, items, fields }: YamlNode): unknown =>
  fields === undefined
    ? (items?.map(dataOfNode) ?? value)
    : Object.fromEntries([...fields].map(([name, node]) => [name, dataOfNode(node)]))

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
