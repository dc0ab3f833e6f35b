/** Provides the bodies of Kafka requests and responses. They are compressed in chunks, which are unpacked on demand. */
import { BODIES_PER_LINE } from '../packed.ts'
import { unpackText } from '../unpack.ts'

export class MessageBodies {
  readonly #lines: readonly string[]
  readonly #unpacked = new Map<number, readonly string[]>()

  /** @param text the content of the `#bodies` element, with one chunk on each line */
  constructor(text: string) {
    this.#lines = text.split('\n')
  }

  /**
   * Returns a message's body, or an empty string if it is not unpacked yet or not in the report. If this call starts
   * the unpacking, it calls `onRead` when that is done.
   */
  textOf(message: number, onRead: () => void): string {
    const number = Math.floor(message / BODIES_PER_LINE)
    const line = this.#unpacked.get(number)
    if (line !== undefined) return readable(line[message % BODIES_PER_LINE] ?? '')
    this.#unpacked.set(number, [])
    const packed = this.#lines[number] ?? ''
    if (packed !== '')
      void unpackText<readonly string[]>(packed).then(bodies => {
        this.#unpacked.set(number, bodies)
        onRead()
      })
    return ''
  }
}

/** Drops the quotes around the names of a JSON body's fields, and adds spaces at which its lines can wrap. */
function readable(body: string): string {
  try {
    return JSON.stringify(JSON.parse(body), null, 1)
      .replace(/^ *"(\w+)":/gm, '$1:')
      .replace(/,\n */g, ', ')
      .replace(/\n */g, '')
  } catch {
    return body
  }
}
