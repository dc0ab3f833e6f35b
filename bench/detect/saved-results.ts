/**
 * The file in which `npm run bench:detection` keeps its results, one line of JSON each, so that a long measurement can
 * be made in parts. Lines are only appended: several processes may share the file, and an interrupt loses one result at
 * most.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { reasonOf } from '../../src/base/files/write-file.ts'
import { TrialError } from '../../src/base/trial-error.ts'

/** Says what was measured, and under which conditions. */
type Key = readonly (string | number)[]

export class SavedResults {
  readonly path: string
  private readonly build: string
  private readonly results = new Map<string, unknown>()

  /** Reads the results of this `build`, unless all are to be measured anew. @throws TrialError('usage') */
  constructor(path: string, build: string, isAnew = false) {
    this.path = path
    this.build = build
    try {
      mkdirSync(dirname(path), { recursive: true })
      const text = existsSync(path) ? readFileSync(path, 'utf8') : ''
      // Ends a line that an interrupt has cut off, and fails early if the file cannot be written.
      appendFileSync(path, text === '' || text.endsWith('\n') ? '' : '\n')
      if (!isAnew) for (const line of text.split('\n')) this.read(line)
    } catch (error) {
      throw new TrialError(
        'usage',
        `cannot keep results in '${path}': ${reasonOf(error)}`,
        'name a file with --results',
      )
    }
  }

  get<T>(key: Key): T | undefined {
    return this.results.get(JSON.stringify(key)) as T | undefined
  }

  save<T>(key: Key, result: T): T {
    appendFileSync(this.path, `${JSON.stringify({ build: this.build, key, result })}\n`)
    this.results.set(JSON.stringify(key), result)
    return result
  }

  private read(line: string): void {
    try {
      const { build, key, result } = JSON.parse(line) as { build?: string; key?: Key; result?: unknown }
      if (build === this.build) this.results.set(JSON.stringify(key), result)
    } catch {
      // The result of a damaged line is measured again.
    }
  }
}
