/** Lines of `--reporter jsonl` and of campaign files, in which the first versions wrote fewer fields. */
import { withMigratedOrigin } from './seed-origin.ts'

interface Line {
  readonly workload: string
  readonly seed: string
  readonly origin?: { readonly options: object }
  /** The first versions wrote only these fields. */
  readonly failure?: { readonly token?: string | null; readonly anomaly?: string; readonly title?: string }
}

const EMPTY = { virtualUs: 0, wallMs: 0, events: 0, digest: '', marks: {}, anomalies: {}, known: [], owed: [] }

/** Also gives a failure the workload and the seed of its trial, which no version stores twice. */
export function migratedLine<L extends Line>(line: L, replayCommand: (token: string) => string): L {
  const trial = { ...EMPTY, ...withMigratedOrigin(line) }
  if (trial.failure === undefined) return trial
  const { workload, seed, digest } = trial
  const { token = null, anomaly = 'unknown', title = '' } = trial.failure
  const command = token === null ? 'none: the file names no token' : replayCommand(token)
  const filled = {
    token,
    anomaly,
    title,
    digest,
    key: null,
    workload,
    seed,
    command,
    report: null,
    text: `FAIL ${anomaly}  ${title}   workload ${workload}\n  replay  ${command}`,
    reason: `${workload} ${anomaly}`,
    isRepeated: false,
  }
  return { ...trial, failure: { ...filled, ...trial.failure } }
}
