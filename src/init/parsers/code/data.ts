/** Reads JSON and YAML as the objects, lists and literals that source code has, too. */
import { parseJsonFile } from '../../../base/file-text.ts'
import { parseYamlNodes, type YamlNode } from '../../../formats/yaml-nodes.ts'
import { unlessRefused } from '../refused.ts'
import type { Expression, SourceFile } from './syntax.ts'
import { tokensOf } from './tokens.ts'
import { readTypeScript } from './typescript.ts'

/** Offsets are one too high. */
export const readJsonData = (text: string, source: SourceFile): void => readTypeScript(`(${text}\n)`, source)

/** The JSON of `tsconfig.json`, which allows comments and a comma after the last item. Undefined: it is broken. */
export function jsonWithCommentsIn(text: string): Readonly<Record<string, unknown>> | undefined {
  const tokens = tokensOf(text).flatMap(token => (token.is === 'comment' ? [] : token.text))
  const json = tokens.filter((token, at) => token !== ',' || !['}', ']'].includes(tokens[at + 1] ?? '')).join('')
  return unlessRefused(() => Object(parseJsonFile(json, 'tsconfig.json')))
}

/** Its expressions have no offsets. */
export function readYamlData(code: string, source: SourceFile): void {
  // Aliases may repeat a node any number of times.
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
