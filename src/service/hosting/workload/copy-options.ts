/** Copies the options of a service, because worker threads get them later, when a test may have changed them. */
import { isPlainObject } from '../../../base/kinds.ts'

export function copyOptions<T extends object>(object: T, copies = new Map<object, object>()): T {
  const copy = Array.isArray(object) ? [...object] : { ...object }
  copies.set(object, copy)
  for (const [name, part] of Object.entries(object)) {
    // A method may use the state of its object.
    const isData = isPlainObject(part) && !Object.values(part).some(one => typeof one === 'function')
    if (isData || Array.isArray(part)) Reflect.set(copy, name, copies.get(part) ?? copyOptions(part, copies))
  }
  return copy as T
}
