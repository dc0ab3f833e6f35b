/** How often the statements of a simulated service have run, in one trial or in many. It is JSON. */
import * as z from 'zod/mini'
import { count } from '../schema.ts'
import { groupBy } from '../group-by.ts'

interface WriteInCode {
  /** Its index in the `lines` of its file. */
  readonly counter: number
  readonly line: number
  /** Such as `UPDATE orders` or `producer.send()`. It has no values, which could be secrets. */
  readonly text: string
  readonly isInCatch: boolean
}

interface CountedFile {
  /** As reports name it, from the folder of the definition. */
  readonly name: string
  /** From the working directory. */
  readonly path: string
  /** The line of each counter. */
  readonly lines: readonly number[]
  readonly writes: readonly WriteInCode[]
  /** Calls such as `orders.save()`, which have written although their arguments do not show that. */
  readonly libraryCalls?: readonly string[] | undefined
}

interface Counts {
  /** The counters of all files, one file after the other. `7*3,0` stands for 7, 7, 7 and 0. */
  readonly counts: string
  /** A file of trials has this only in the first trial with its hash. */
  readonly files?: readonly CountedFile[]
}

/** By a hash of `files`. Trials may load different files, and the baselines of variants may show different writes. */
export type CodeCounts = Readonly<Record<string, Counts>>

const writeSchema = z.object({ counter: count, line: count, text: z.string(), isInCatch: z.boolean() })
const fileSchema = z.object({
  name: z.string(),
  path: z.string(),
  lines: z.array(count),
  writes: z.array(writeSchema),
  libraryCalls: z.optional(z.array(z.string())),
})
const countsSchema = z.object({ counts: z.string(), files: z.optional(z.array(fileSchema)) })
export const codeCountsSchema = z.record(z.string(), countsSchema)

export function packCounts(counts: readonly number[]): string {
  const runs: string[] = []
  for (let from = 0, to = 1; from < counts.length; to++) {
    if (counts[to] === counts[from]) continue
    runs.push(to - from === 1 ? `${counts[from]}` : `${counts[from]}*${to - from}`)
    from = to
  }
  return runs.join()
}

const unpackCounts = (text: string): number[] =>
  [...text.matchAll(/(\d+)(?:\*(\d{1,6}))?/g)].flatMap(([, count, times = 1]) =>
    Array<number>(Number(times)).fill(Number(count)),
  )

const sumOf = (a: readonly number[], b: readonly number[]): number[] => a.map((count, at) => count + (b[at] ?? 0))

export function addCodeCounts(sums: CodeCounts | undefined, more: CodeCounts): CodeCounts {
  const added = Object.entries(more).map(([hash, one]): [string, Counts] => {
    const counts = packCounts(sumOf(unpackCounts(one.counts), unpackCounts(sums?.[hash]?.counts ?? '')))
    return [hash, { ...sums?.[hash], ...one, counts }]
  })
  return { ...sums, ...Object.fromEntries(added) }
}

/** @returns a function that removes from a trial the `files` which an earlier trial had */
export function listingFilesOnce(): <T extends { readonly code?: CodeCounts }>(trial: T) => T {
  const listed = new Set<string>()
  const shortened = ([hash, one]: [string, Counts]): [string, Counts] => {
    if (listed.has(hash)) return [hash, { counts: one.counts }]
    if (one.files !== undefined) listed.add(hash)
    return [hash, one]
  }
  return trial =>
    trial.code ? { ...trial, code: Object.fromEntries(Object.entries(trial.code).map(shortened)) } : trial
}

export interface CoveredFile extends CountedFile {
  readonly counts: readonly number[]
}

/** Each file once, sorted by name. Empty if some counts lack their `files`: a write may have run only there. */
export function coveredFiles(code: CodeCounts = {}): readonly CoveredFile[] {
  const all = Object.keys(code)
    .sort()
    .map(hash => code[hash]!)
  if (all.some(({ files }) => files === undefined)) return []
  const parts = all.flatMap(({ files, counts }) => {
    const rest = unpackCounts(counts)
    return files!.map(file => ({ ...file, counts: rest.splice(0, file.lines.length) }))
  })
  return [...groupBy(parts, ({ name, lines }) => `${name} ${lines.join()}`)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, same]) => ({
      ...same[0]!,
      libraryCalls: same.flatMap(({ libraryCalls = [] }) => libraryCalls),
      counts: same.map(({ counts }) => counts).reduce(sumOf),
      writes: [
        ...new Map(same.flatMap(({ writes }) => writes).map(one => [`${one.counter} ${one.line}`, one])).values(),
      ],
    }))
}

type PlacedWrite = Pick<WriteInCode, 'line' | 'text'> & { readonly file: string }

/** Writes in `catch` blocks come last, because other input seldom reaches them. */
export function writesThatNeverRan(code: CodeCounts | undefined): PlacedWrite[] {
  return coveredFiles(code)
    .flatMap(({ name, writes, counts }) =>
      writes.flatMap(one => (counts[one.counter] === 0 ? { ...one, file: name } : [])).sort((a, b) => a.line - b.line),
    )
    .sort((a, b) => Number(a.isInCatch) - Number(b.isInCatch))
    .map(({ file, line, text }) => ({ file, line, text }))
}

/** The calls whose libraries may have further writes in code that never ran. Empty if every statement has run. */
export function callsOfUnlistedWrites(code: CodeCounts | undefined): string[] {
  const files = coveredFiles(code)
  if (!files.some(({ counts }) => counts.includes(0))) return []
  return [...new Set(files.flatMap(({ libraryCalls = [] }) => libraryCalls))].sort()
}

export const describeWrite = ({ file, line, text }: PlacedWrite): string => `${file}:${line} ${text}`
