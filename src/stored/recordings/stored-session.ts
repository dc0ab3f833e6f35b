/**
 * Reads the recorded inputs of a run from a JSON Lines file next to the plan file. A recording may have hundreds of
 * megabytes, so it is parsed in chunks each time that the plan runs.
 */
import { closeSync, openSync, readFileSync, readSync } from 'node:fs'
import { basename } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expectedBy, fits } from '../../base/schema.ts'
import { checkLimit, withinDepth } from '../../base/files/input-limits.ts'
import { TrialError } from '../../base/trial-error.ts'
import { sessionInputSchema, type SessionInput } from '../../plan/served-session.ts'

/** The name of the recording in a run folder. */
export const SESSION_FILE = 'session.jsonl.gz'
const PART = 1 << 20
const NEW_LINE = 10

export class StoredRecording implements Iterable<SessionInput> {
  /** A private field is ignored by comparisons, so plans with two copies of one recording are equal. */
  readonly #path: string

  constructor(path: string) {
    this.#path = path
  }

  get path(): string {
    return this.#path
  }

  /** A plan file stores only the file name of the recording. */
  toJSON(): string {
    return basename(this.#path)
  }

  /** An incomplete last line is skipped, because it means that the writing process was killed. */
  *[Symbol.iterator](): Generator<SessionInput> {
    let number = 0
    let rest: Buffer[] = []
    for (const part of this.parts()) {
      if (!part.includes(NEW_LINE)) {
        checkLimit('data-size', rest.push(part) * PART, `${this.#path}:${number + 1}`)
        continue
      }
      const bytes = Buffer.concat([...rest, part])
      let from = 0
      for (let end = bytes.indexOf(NEW_LINE); end >= 0; end = bytes.indexOf(NEW_LINE, from)) {
        number++
        yield this.parse(bytes.toString('utf8', from, end), number)
        from = end + 1
      }
      rest = [bytes.subarray(from)]
    }
  }

  private parse(line: string, number: number): SessionInput {
    let input: unknown
    try {
      input = JSON.parse(line)
    } catch {
      input = undefined
    }
    if (fits(sessionInputSchema, input)) return withinDepth(input, this.#path)
    throw new TrialError(
      'input',
      `line ${number} of '${this.#path}' is not ${expectedBy(sessionInputSchema)}`,
      'the file was changed or is damaged; take the copy that was written',
    )
  }

  private *parts(): Generator<Buffer> {
    if (this.#path.endsWith('.gz')) return yield* this.unpacked()
    const descriptor = this.reading(() => openSync(this.#path, 'r'))
    try {
      for (;;) {
        const part = Buffer.allocUnsafe(PART)
        const length = readSync(descriptor, part)
        if (length === 0) return
        yield part.subarray(0, length)
      }
    } finally {
      closeSync(descriptor)
    }
  }

  private *unpacked(): Generator<Buffer> {
    const bytes = this.reading(() => gunzipSync(readFileSync(this.#path)))
    for (let from = 0; from < bytes.length; from += PART) yield bytes.subarray(from, from + PART)
  }

  private reading<T>(read: () => T): T {
    try {
      return read()
    } catch (error) {
      throw new TrialError(
        'input',
        `cannot read the recording '${this.#path}': ${error instanceof Error ? error.message : String(error)}`,
        'it belongs beside its .trial.json file: copy both, or replay the token that its report shows',
      )
    }
  }
}
