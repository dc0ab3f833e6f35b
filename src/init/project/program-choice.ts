/**
 * Keeps `trial init` with the program that a project starts. Another file may work where that program fails, but a pass
 * of that file says nothing about what runs in production.
 */
import type { Observed } from '../draft.ts'

export interface CandidateProgram {
  readonly main: string
  /** The folder of the program's application. */
  readonly folder: string
  readonly isConsumer: boolean
  /** True if a script or a container file starts the program. */
  readonly isStarted?: boolean
}

/** True if nothing starts the program, while its application does start another consumer. */
export const isUnused = (program: CandidateProgram, all: readonly CandidateProgram[]): boolean =>
  !program.isStarted && all.some(one => one.isStarted && one.isConsumer && one.folder === program.folder)

/** Tells whether `next` may be tried in place of a program that had no side effects in the try `observed`. */
export function mayReplace(failed: CandidateProgram, observed: Observed, next: CandidateProgram): boolean {
  if (!failed.isStarted || failed.main === next.main) return true
  // A web server may import the code of a consumer that only the worker beside it runs.
  const { refusal, ends, topics } = observed
  const isNoConsumer = refusal === undefined && ends.length === 0 && topics.reads.size + topics.groups.size === 0
  return isNoConsumer && (next.isStarted === true || next.folder !== failed.folder)
}
