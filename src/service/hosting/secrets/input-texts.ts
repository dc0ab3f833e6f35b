/** Visits the texts that a user's generators have put into the operations of a plan. */
import { isPlainObject } from '../../../base/kinds.ts'
import { generatedPartsOf } from '../../../base/secrets/generated-parts.ts'

type Change = (text: string) => string

/** Copies only what has changed. */
function mapFields(value: unknown, map: (name: string, part: unknown) => readonly [string, unknown]): unknown {
  if (!Array.isArray(value) && !isPlainObject(value)) return value
  const fields = Object.entries(value)
  const mapped = fields.map(([name, part]) => map(name, part))
  if (mapped.every(([name, part], at) => name === fields[at]![0] && part === fields[at]![1])) return value
  return Array.isArray(value) ? mapped.map(([, part]) => part) : Object.fromEntries(mapped)
}

/** @param operations any value that contains operations. It is returned itself if no text changes */
export function withInputTexts<T>(operations: T, change: Change): T {
  return mapFields(operations, (name, part) => {
    if (typeof part !== 'string') return [name, withInputTexts(part, change)]
    if (name === 'data') return [name, inStoredData(part, change)]
    return [name, name === 'key' || name === 'route' ? change(part) : part]
  }) as T
}

function inStoredData(data: string, change: Change): string {
  const json: unknown = JSON.parse(data)
  const changed = inJson(json, change)
  return changed === json ? data : JSON.stringify(changed)
}

/** The tags are those of `storeData`. The name of an operation and of an ordinary field is code, and not data. */
function inJson(json: unknown, change: Change): unknown {
  if (typeof json === 'string') return change(json)
  if (typeof json === 'number') return change(String(json)) === String(json) ? json : { $number: change(String(json)) }
  return mapFields(json, (name, part) => {
    if (name === '$bytes') return [name, btoa(change(atob(String(part))))]
    const isCode = name === 'f' && /^[a-z-]+$/i.test(String(part))
    const isPlainName = Array.isArray(json) || (/^\$?[a-z]+$/i.test(name) && generatedPartsOf('', name).length === 0)
    return [isPlainName ? name : change(name), isCode ? part : inJson(part, change)]
  })
}
