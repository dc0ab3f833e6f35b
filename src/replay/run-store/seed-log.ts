/**
 * Keeps the seeds that a campaign prints, so that `trial replay SEED` needs nothing else. Each campaign has a file of
 * JSON lines in `.seeds` below the folder of reports, because shards and tests may share that folder.
 */
import { randomBytes } from 'node:crypto'
import { appendFileSync, readdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as z from 'zod/mini'
import { fits, text } from '../../base/schema.ts'
import { prepareOut } from './write-artifacts.ts'
import { reasonOf } from '../../base/files/write-file.ts'
import { seedOriginSchema } from '../../stored/seeds/seed-origin.ts'
import { withMigratedOrigin } from '../../stored/migrations/seed-origin.ts'
import { orNone } from '../../stored/run-folders/run-folder.ts'

const FOLDER = '.seeds'
const FORMAT = 1
/** Begins with the time, so that names sort by age. */
const NAME = /^\d{13}-[\da-f]{8}\.jsonl$/
const KEEP_CAMPAIGNS = 500

const lineSchema = z.object({
  format: z.literal(FORMAT),
  seed: text,
  workload: text,
  build: text,
  /** The trial had neither a failure nor an unknown verdict. */
  hasPassed: z.boolean(),
  /** Absent for real processes and real brokers, whose runs no seed decides. */
  origin: z.optional(seedOriginSchema),
  token: z.optional(text),
  /** The run folder and the config file, relative to the folder of reports. */
  run: z.optional(text),
  config: z.optional(text),
  /** The command that was printed for the trial. It is shown, never run. */
  command: z.optional(text),
  /** The real processes ran with `--isolate`. */
  isolate: z.optional(z.boolean()),
})
export type LoggedSeed = Omit<z.infer<typeof lineSchema>, 'format'>

export class SeedLog {
  private readonly out: string
  private readonly warn: (sentence: string) => void
  private path: string | undefined
  private hasFailed = false

  /** Writes nothing before the first seed. */
  constructor(out: string, warn: (sentence: string) => void) {
    this.out = out
    this.warn = warn
  }

  add(seed: LoggedSeed): void {
    if (this.hasFailed) return
    try {
      const line = `${JSON.stringify({ format: FORMAT, ...seed })}\n`
      if (this.path === undefined) this.path = this.newFile(line)
      else appendFileSync(this.path, line)
    } catch (error) {
      this.hasFailed = true
      this.warn(`seeds are not kept, so they replay only with their whole commands: ${reasonOf(error)}`)
    }
  }

  private newFile(line: string): string {
    prepareOut(join(this.out, FOLDER))
    for (const old of filesIn(this.out).slice(KEEP_CAMPAIGNS - 1)) rmSync(old, { force: true })
    const path = join(this.out, FOLDER, `${Date.now()}-${randomBytes(4).toString('hex')}.jsonl`)
    try {
      writeFileSync(path, line)
      return path
    } catch (error) {
      rmSync(path, { force: true })
      if (readdirSync(dirname(path)).length === 0) rmdirSync(dirname(path))
      throw error
    }
  }
}

/** The trials with this seed, the newest first. */
export function loggedSeeds(seed: string, out: string): LoggedSeed[] {
  const quoted = JSON.stringify(seed)
  return filesIn(out)
    .flatMap(path => orNone(() => readFileSync(path, 'utf8').split('\n')).filter(line => line.includes(quoted)))
    .flatMap(line => orNone(() => [withMigratedOrigin(JSON.parse(line) as LoggedSeed)]))
    .filter(line => fits(lineSchema, line) && line.seed === seed)
}

const filesIn = (out: string): string[] =>
  orNone(() => readdirSync(join(out, FOLDER)))
    .filter(name => NAME.test(name))
    .sort()
    .reverse()
    .map(name => join(out, FOLDER, name))
