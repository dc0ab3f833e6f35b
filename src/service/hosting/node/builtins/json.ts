/**
 * Provides `JSON` to a simulated service. Node 22 and later append a line and column to the errors of `JSON.parse`.
 * They are removed, so that a service's output is the same as on Node 20.
 */

const PLACE = / \(line \d+ column \d+\)$/

export function jsonOf(): JSON {
  const own = Object.getOwnPropertyDescriptors(JSON) as PropertyDescriptorMap
  const parse = (text: string, reviver?: Parameters<typeof JSON.parse>[1]): unknown => {
    try {
      return JSON.parse(text, reviver)
    } catch (error) {
      if (error instanceof SyntaxError) error.message = error.message.replace(PLACE, '')
      throw error
    }
  }
  return Object.create(Object.prototype, {
    ...own,
    parse: { value: parse, writable: true, configurable: true },
  }) as JSON
}
