/**
 * Tells the ids in the URLs of a run from tokens, which look the same. An id comes from the input or from a response, or
 * a simulated service has generated it.
 */
import { mayBeToken, runsIn } from '../../../base/secrets/url-tokens.ts'
import { textOf } from './http-credentials.ts'

type Data = string | Uint8Array | (() => string)

export class RunIds {
  /** Most runs have no URL with a generated part, so these become texts on demand. */
  private readonly sources: Data[] = []
  private readonly found = new Set<string>()

  /** Whatever stands in this data is an id. */
  add(...data: readonly (Data | null | undefined)[]): void {
    for (const one of data) if (one) this.sources.push(one)
  }

  /** A service may add to an id, as in `invoice-3fa85f64.pdf`. */
  has(value: string): boolean {
    const runs = runsIn(value).filter(mayBeToken)
    return (runs.length === 0 ? [value] : runs).every(run => this.found.has(run) || this.find(run))
  }

  private find(text: string): boolean {
    const { sources } = this
    for (let at = sources.length - 1; at >= 0; at--) {
      const source = sources[at]!
      const searched = typeof source === 'function' ? source() : textOf(source)
      sources[at] = searched
      if (!searched.includes(text)) continue
      this.found.add(text)
      return true
    }
    return false
  }
}
