/** The placeholders of Spring, Quarkus and Micronaut: `${key}` and `${key:fallback}`, which may nest. */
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
 * @param within the keys whose values are being filled in. In `port: ${PORT:80}`, the placeholder means a variable
 */
export function resolved(text: string, properties: readonly Property[], within: readonly string[] = []): string {
  return placeholdersIn(text).reduceRight((rest, { key, fallback, from, to }) => {
    const known = within.includes(relaxed(key)) ? undefined : propertyAt(properties, key)?.value
    const value = known ?? fallback
    if (value === undefined) return rest
    return rest.slice(0, from) + resolved(value, properties, [...within, relaxed(key)]) + rest.slice(to)
  }, text)
}
