/** The placeholders of Spring, Quarkus and Micronaut: `${key}` and `${key:fallback}`, which may nest. */
import { checkLimit } from '../base/files/input-limits.ts'
import { closingBrace } from './interpolation.ts'
import type { Property } from './settings-documents.ts'

interface Placeholder {
  readonly key: string
  readonly fallback: string | undefined
  readonly from: number
  readonly to: number
}

/** Without those within a fallback. */
export function placeholdersIn(text: string): readonly Placeholder[] {
  const found: Placeholder[] = []
  for (let from = text.indexOf('${'); from >= 0; from = text.indexOf('${', from + 1)) {
    const end = closingBrace(text, from + 2)
    const [key = '', ...rest] = text.slice(from + 2, end).split(':')
    if (end < 0 || text[from - 1] === '\\' || !/^[\w.[\]-]+$/.test(key)) continue
    // Micronaut puts a fallback with a colon into backticks.
    found.push({ key, fallback: rest.length === 0 ? undefined : rest.join(':').replaceAll('`', ''), from, to: end + 1 })
    from = end
  }
  return found
}

const relaxed = (key: string): string => key.replaceAll('-', '').replaceAll('_', '').toLowerCase()

/** As Spring binds names: `app.pricesUrl` is `app.prices-url`. */
export const propertyAt = (properties: readonly Property[], key: string): Property | undefined =>
  properties.find(one => relaxed(one.key) === relaxed(key))

/**
 * Fills in placeholders, as far as properties and fallbacks go.
 * @throws LimitError
 */
export function resolved(text: string, properties: readonly Property[]): string {
  if (!text.includes('${')) return text
  const byKey = new Map(properties.toReversed().map(one => [relaxed(one.key), one]))
  let filled = 0
  // `within` has the keys whose values are being filled in. In `port: ${PORT:80}`, the placeholder means a variable.
  const fill = (part: string, within: readonly string[], file: string): string =>
    placeholdersIn(part).reduceRight((rest, { key, fallback, from, to }) => {
      const name = relaxed(key)
      const known = within.includes(name) ? undefined : byKey.get(name)
      const value = known?.value ?? fallback
      if (value === undefined) return rest
      checkLimit('expansion', ++filled, file)
      checkLimit('depth', within.length, file)
      const whole = rest.slice(0, from) + fill(value, [...within, name], known?.file ?? file) + rest.slice(to)
      checkLimit('variable-length', whole.length, file)
      return whole
    }, part)
  return fill(text, [], properties.find(({ value }) => value === text)?.file ?? 'a placeholder')
}
