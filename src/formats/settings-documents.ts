/** Reads the settings of a program from YAML or Java's properties as flat keys, such as `kafka.brokers`. */
import { propertyEntries } from './java-properties.ts'
import { parseYamlNodes, type YamlNode } from './yaml-nodes.ts'

export interface Property {
  readonly key: string
  /** The items of a list are joined by commas. */
  readonly value: string
  readonly file: string
  readonly line?: number
}

export type SettingEntry = readonly [key: string, value: string, line?: number]

const isPlain = (value: unknown): boolean => typeof value !== 'object' || value === null || value instanceof Date

export function flattened(value: unknown, key = ''): readonly SettingEntry[] {
  if (isPlain(value)) return [[key, value instanceof Date ? value.toISOString() : String(value ?? '')]]
  if (Array.isArray(value) && value.every(isPlain)) return [[key, value.join()]]
  return Object.entries(value as object).flatMap(([name, inner]) =>
    flattened(inner, key === '' ? name : `${key}.${name}`),
  )
}

/** Maven replaces `@project.version@` before the program reads the file. */
export const withoutMavenVariables = (text: string): string => text.replace(/(?<=[:-] +)@([\w.-]+)@/g, '$${$1:}')

export function yamlDocuments(file: string, text: string): readonly (readonly SettingEntry[])[] {
  const plain = ({ text: scalar, items, fields }: YamlNode): unknown =>
    scalar ?? items?.map(plain) ?? (fields && Object.fromEntries([...fields].map(([key, node]) => [key, plain(node)])))
  return parseYamlNodes(file, withoutMavenVariables(text)).map(document => flattened(plain(document)))
}

/** Spring Boot begins a new document at a line `#---`. */
export function propertiesDocuments(file: string, text: string): readonly (readonly SettingEntry[])[] {
  const starts = text
    .split('\n')
    .flatMap((line, at) => (at === 0 || ['#---', '!---'].includes(line.trimEnd()) ? at + 1 : []))
  const entries = propertyEntries(file, text)
  return starts.map((start, at) =>
    entries
      .filter(({ startingLineNumber: line }) => line >= start && line < (starts[at + 1] ?? Infinity))
      .map(({ key, value, startingLineNumber: line }) => [key, value.trimEnd(), line]),
  )
}

/** Of a key that stands twice, the last value counts. */
export const documentOf = (file: string, pairs: readonly SettingEntry[]): readonly Property[] => [
  ...new Map(pairs.map(([key, value, line]) => [key, { key, value, file, ...(line && { line }) }])).values(),
]
