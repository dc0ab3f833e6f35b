/**
 * Parses configuration files (YAML, JSON, TOML, INI and Java properties) into flat keys such as `kafka.brokers`. `trial
 * init` looks through them for the addresses, topics and variables of a program.
 */
import { posix } from 'node:path'
import { parse as parseToml, TomlError } from 'smol-toml'
import { parseJsonFile } from '../../base/files/file-text.ts'
import { withinDepth } from '../../base/files/input-limits.ts'
import { errorAt } from '../../formats/places.ts'
import { withPlainLines } from '../../formats/read-text.ts'
import {
  documentOf,
  flattened,
  type SettingEntry,
  propertiesDocuments,
  type Property,
  yamlDocuments,
} from '../../formats/settings-documents.ts'
import type { Project } from '../project/project.ts'

/** @throws TrialError('input') with file and line */
export function tomlIn(file: string, text: string): Readonly<Record<string, unknown>> {
  try {
    return withinDepth(parseToml(withPlainLines(text), { integersAsBigInt: 'asNeeded' }), file)
  } catch (error) {
    // The parser's message is replaced because it quotes the file, which may hold secrets.
    if (error instanceof TomlError)
      throw errorAt({ file, line: error.line }, 'this is not valid TOML', 'check this line')
    throw error
  }
}

/** Parses INI as Python's configparser does: a line that is indented deeper than its key continues the value. */
function iniPairs(text: string): readonly SettingEntry[] {
  const pairs: [string, string][] = []
  let section = ''
  let depth = Infinity
  for (const whole of text.split('\n')) {
    const line = whole.trim()
    const indentation = whole.length - whole.trimStart().length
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

const READERS: Readonly<Record<string, (file: string, text: string) => readonly (readonly SettingEntry[])[]>> = {
  '.yml': yamlDocuments,
  '.yaml': yamlDocuments,
  '.properties': propertiesDocuments,
  '.json': (file, text) => [flattened(parseJsonFile(text, file))],
  '.toml': (file, text) => [flattened(tomlIn(file, text))],
  '.ini': (_, text) => [iniPairs(text)],
}

/**
 * @returns the documents in the order of the file. If a document repeats a key, the last value wins.
 * @throws TrialError('input') with file and line
 */
export const documentsIn = (file: string, text: string): readonly (readonly Property[])[] =>
  (READERS[posix.extname(file)]?.(file, withPlainLines(text)) ?? []).map(pairs => documentOf(file, pairs))

/** Makes a function that reads the documents of a file, and returns undefined if the project lacks that file. */
export const documentsOfProject = (project: Project) => (file: string) => {
  const text = project.files.includes(file) ? project.text(file) : undefined
  return text === undefined ? undefined : documentsIn(file, text)
}
