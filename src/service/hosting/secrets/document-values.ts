/** Lists the values of a YAML or JSON document, each with its name and its row. */
import type { SecretRow } from '../../../base/secrets/secrets.ts'
import type { YamlNode } from '../../../formats/yaml-nodes.ts'

export type NamedValue = readonly [name: string, value: string, row?: SecretRow | undefined]

type Fields = ReturnType<SecretRow['fields']>

/** The values of a node, at any depth. */
function fieldsOf({ text, items = [], fields }: YamlNode, path: readonly string[]): Fields {
  if (text !== undefined) return [[path, text]]
  if (fields !== undefined) return [...fields].flatMap(([key, node]) => fieldsOf(node, [...path, key]))
  return items.flatMap(item => fieldsOf(item, path))
}

/** Each value is named after its nearest key. Replay tokens contain these names. */
export function valuesBelow(node: YamlNode, path: readonly string[] = [], row?: SecretRow): readonly NamedValue[] {
  const { text, items = [], fields } = node
  if (text !== undefined) return [[path.at(-1) ?? 'value', text, row]]
  if (fields !== undefined) {
    // Outside of lists, the row of a value is its own map.
    const own = row?.isListed ? row : { isListed: false, fields: () => fieldsOf(node, path) }
    return [...fields].flatMap(([key, inner]) => valuesBelow(inner, [...path, key], own))
  }
  const around = (): Fields => (row?.isListed ? row.fields() : [])
  return items.flatMap((item): readonly NamedValue[] => {
    const assigned = /^(\w+)=(.*)$/s.exec(item.text ?? '')
    // As in the `environment` of a compose file, such a list stands for a map.
    if (assigned !== null) return [[assigned[1]!, assigned[2]!, row]]
    return valuesBelow(item, path, { isListed: true, fields: () => [...around(), ...fieldsOf(item, path)] })
  })
}
