/** Starts the record of a session, in a folder that no other session has. */
import { join } from 'node:path'
import { PLAN_FILE } from '../../stored/run-folders/run-folder.ts'
import { seedInName, toJson } from '../../replay/run-store/write-artifacts.ts'
import { isSystemError, reasonOf } from '../../base/files/write-file.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { Plan } from '../../plan/plan.ts'
import { SessionRecorder } from '../../stored/recordings/session-recorder.ts'
import { buildId } from '../../stored/build-id.ts'

/**
 * The folder is `session-SEED`, or `session-SEED-2` and so on beside sessions that were kept.
 * @throws TrialError('output')
 */
export function recordSession(out: string, plan: Plan): SessionRecorder {
  const name = join(out, `session-${seedInName(plan)}`)
  for (let number = 1; ; number++) {
    const folder = number === 1 ? name : `${name}-${number}`
    try {
      return new SessionRecorder(folder, plan, recorded => [
        PLAN_FILE,
        toJson({ format: plan.format, build: buildId(), plan: recorded }),
      ])
    } catch (error) {
      if (!isSystemError(error)) throw error
      if ((error as NodeJS.ErrnoException).code === 'EEXIST') continue
      const sentence = `cannot write '${folder}': ${reasonOf(error)}`
      throw new TrialError('output', sentence, 'make room, or give --out another folder')
    }
  }
}
