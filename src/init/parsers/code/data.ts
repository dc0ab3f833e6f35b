/**
 * Parses JSON and YAML files into the same objects, lists and literals as source code (see syntax.ts), so that `trial
 * init` can search data files and code in one way.
 */
import { parseJsonFile } from '../../../base/files/file-text.ts'
import { parseYamlNodes, type YamlNode } from '../../../formats/yaml-nodes.ts'
import { unlessRefused } from '../refused.ts'
import type { Expression, SourceFile } from './syntax.ts'
import { tokensOf } from './tokens.ts'
import { readTypeScript } from './typescript.ts'

/** Parses JSON as a TypeScript expression. The added parenthesis makes all offsets one too high. */
export const readJsonData = (text: string, source: SourceFile): void => readTypeScript(`(${text}\n)`, source)

/** Parses JSON with comments and trailing commas, as in `tsconfig.json`. Returns undefined if the text is invalid. */
export function jsonWithCommentsIn(text: string): Readonly<Record<string, unknown>> | undefined {
  const tokens = tokensOf(text).flatMap(token => (token.is === 'comment' ? [] : token.text))
  const json = tokens.filter((token, at) => token !== ',' || !['}', ']'].includes(tokens[at + 1] ?? '')).join('')
  return unlessRefused(() => Object(parseJsonFile(json, 'tsconfig.json')))
}

/** Adds the values of a YAML file to `source`. All of them get the offset 0. */
export function readYamlData(code: string, source: SourceFile): void {
  // Each node is converted only once, because YAML aliases may repeat it any number of times.
  const seen = new Map<YamlNode, Expression>()
  const visit = (node: YamlNode): Expression => {
    const { text = '', items, fields = [] } = node
    const scalar = ['true', 'false'].includes(text) ? 'boolean' : Number.isNaN(Number(text)) ? 'string' : 'number'
    const is = items ? 'list' : node.fields ? 'object' : text === '' ? 'other' : scalar
    const named = () => new Map([...fields].map(([key, value]) => [key, visit(value)]))
    if (!seen.has(node)) seen.set(node, source.add(is, 0, { text, items: items?.map(visit) ?? [], named: named() }))
    return seen.get(node)!
  }
  for (const document of unlessRefused(() => parseYamlNodes(source.path, code)) ?? []) visit(document)
}
