/**
 * Tells the ids in the URLs of a run from tokens, which look the same. An id comes from the input or from a response, or
 * a simulated service has generated it.
 */
import { RECORD_IDS } from '../../../base/names/record-ids.ts'
import { besideWords, mayBeToken, runsIn } from '../../../base/secrets/url-tokens.ts'
import { textOf } from './http-credentials.ts'

type Data = string | Uint8Array | (() => string)

export class RunIds {
  /** Most runs have no URL with a generated part, so these become texts on demand. */
  private readonly sources: Data[] = []
  private readonly found = new Set<string>()

  private readonly sent = new Set<number>()

  /** The run sends a record or a request with this id. */
  addSent(id: number): void {
    this.sent.add(id)
  }

  /** Such a text is data that the verdict follows. A token may have digits that only look like an id. */
  readonly hasSentIn = (text: string): boolean => (text.match(RECORD_IDS) ?? []).some(id => this.sent.has(Number(id)))

  /** Whatever stands in this data is an id. */
  add(...data: readonly (Data | null | undefined)[]): void {
    for (const one of data) if (one) this.sources.push(one)
  }

  /** A service may add to an id, as in `invoice-3fa85f64.pdf`. */
  has(value: string): boolean {
    const runs = runsIn(value).filter(mayBeToken)
    const parts = [runs, besideWords(value)].find(({ length }) => length > 0) ?? [value]
    return parts.every(part => this.found.has(part) || this.find(part))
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
