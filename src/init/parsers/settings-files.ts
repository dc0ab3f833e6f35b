/** Reads files of settings in YAML, JSON, TOML, INI and Java's properties as flat keys, such as `kafka.brokers`. */
import { posix } from 'node:path'
import { parse as parseToml, TomlError } from 'smol-toml'
import { parseJsonFile } from '../../base/file-text.ts'
import { propertyEntries } from '../../formats/java-properties.ts'
import { errorAt } from '../../formats/places.ts'
import { withPlainLines } from '../../formats/read-text.ts'
import { parseYamlNodes, type YamlNode } from '../../formats/yaml-nodes.ts'

export interface Property {
  readonly key: string
  /** The items of a list are joined by commas. */
  readonly value: string
  readonly file: string
}

type Pair = readonly [key: string, value: string]

/** @throws TrialError('input') with file and line */
export function tomlIn(file: string, text: string): Readonly<Record<string, unknown>> {
  try {
    return parseToml(withPlainLines(text), { integersAsBigInt: 'asNeeded' })
  } catch (error) {
    // The parser's own message quotes the file, which may hold secrets.
    if (error instanceof TomlError)
      throw errorAt({ file, line: error.line }, 'this is not valid TOML', 'check this line')
    throw error
  }
}

const isPlain = (value: unknown): boolean => typeof value !== 'object' || value === null || value instanceof Date

export function flattened(value: unknown, key = ''): readonly Pair[] {
  if (isPlain(value)) return [[key, value instanceof Date ? value.toISOString() : String(value ?? '')]]
  if (Array.isArray(value) && value.every(isPlain)) return [[key, value.join()]]
  return Object.entries(value as object).flatMap(([name, inner]) =>
    flattened(inner, key === '' ? name : `${key}.${name}`),
  )
}

/** Aliases may repeat a node any number of times. */
const MAX_YAML_NODES = 100_000

function yamlDocuments(file: string, text: string): readonly (readonly Pair[])[] {
  let count = 0
  const plain = ({ text: scalar, items, fields }: YamlNode): unknown => {
    if (++count > MAX_YAML_NODES) throw errorAt({ file }, 'its aliases expand to too many values', 'use fewer aliases')
    return (
      scalar ??
      items?.map(plain) ??
      (fields && Object.fromEntries([...fields].map(([key, node]) => [key, plain(node)])))
    )
  }
  // Maven replaces `@project.version@` before the program reads the file.
  const filtered = text.replace(/(?<=[:-] +)@([\w.-]+)@/g, '$${$1:}')
  return parseYamlNodes(file, filtered).map(document => flattened(plain(document)))
}

/** Spring Boot begins a new document at a line `#---`. */
function propertiesDocuments(file: string, text: string): readonly (readonly Pair[])[] {
  const starts = text
    .split('\n')
    .flatMap((line, at) => (at === 0 || ['#---', '!---'].includes(line.trimEnd()) ? at + 1 : []))
  const entries = propertyEntries(file, text)
  return starts.map((start, at) =>
    entries
      .filter(({ startingLineNumber: line }) => line >= start && line < (starts[at + 1] ?? Infinity))
      .map(({ key, value }) => [key, value.trimEnd()]),
  )
}

/** As Python's configparser: a line that is indented deeper than its key continues the value. */
function iniPairs(text: string): readonly Pair[] {
  const pairs: [string, string][] = []
  let [section, depth] = ['', Infinity]
  for (const whole of text.split('\n')) {
    const [line, indentation] = [whole.trim(), whole.length - whole.trimStart().length]
    const at = line.search(/[=:]/)
    if (['', '#', ';'].includes(line.charAt(0))) continue
    if (indentation > depth) pairs.at(-1)![1] = `${pairs.at(-1)![1]}\n${line}`.trim()
    else if (line.startsWith('[')) [section, depth] = [`${line.slice(1, line.lastIndexOf(']'))}.`, Infinity]
    else if (at > 0) {
      pairs.push([section + line.slice(0, at).trim(), line.slice(at + 1).trim()])
      depth = indentation
    }
  }
  return pairs
}

const READERS: Readonly<Record<string, (file: string, text: string) => readonly (readonly Pair[])[]>> = {
  '.yml': yamlDocuments,
  '.yaml': yamlDocuments,
  '.properties': propertiesDocuments,
  '.json': (file, text) => [flattened(parseJsonFile(text, file))],
  '.toml': (file, text) => [flattened(tomlIn(file, text))],
  '.ini': (_, text) => [iniPairs(text)],
}

/**
 * @returns the documents in the order of the file. Of a key that stands twice in one, the last value counts
 * @throws TrialError('input') with file and line
 */
export const documentsIn = (file: string, text: string): readonly (readonly Property[])[] =>
  (READERS[posix.extname(file)]?.(file, withPlainLines(text)) ?? []).map(pairs =>
    [...new Map(pairs)].map(([key, value]) => ({ key, value, file })),
  )
