/** `JSON` of a service: Node 22 and later add the place to errors of `parse`, in words that Node 20 does not have. */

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
