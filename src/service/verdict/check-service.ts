/** Checks the record of a service's trial, or of the run that has continued it, and adds what the campaign counts. */
import { sentWrites } from '../hosting/injection/sent-writes.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import type { ServiceRecord } from '../record/service-record.ts'
import type { ServiceReferences } from './service-references.ts'
import type { CheckResult } from '../../../checkers/contract.ts'
import { coded, unknownResult, untrusted } from '../../../checkers/verdict.ts'
import { expectingAsIn } from '../../config/expected-failure.ts'
import { KnownWrites } from '../hosting/coverage/known-writes.ts'
import { denialNotes } from './observation/notes.ts'
import { serviceVerdict } from './service-verdict.ts'

const SEEDED_LATE = 'a service got records before the tables of the seeded rows existed: create them in `migrations`'

interface CheckedService {
  readonly definition: ResolvedService
  readonly folder: string
}

export function checkService(
  { definition, folder }: CheckedService,
  trial: ServiceRecord,
  references: ServiceReferences,
): CheckResult {
  if (trial.input.wasSeededLate) return unknownResult(definition.name, coded('start-failed', SEEDED_LATE))
  const { run, comparison } = references.continued ?? { run: trial, comparison: references.comparison }
  const userCheck = run.userCheck ?? trial.userCheck
  // The checkers of the cluster have run only on the trial itself.
  const checked = { ...run, cluster: trial.cluster, ...(userCheck && { userCheck }) }
  const code = new KnownWrites(references.callsInCode).countsOf(trial.coverage.files, folder)
  const result = {
    ...serviceVerdict(expectingAsIn(trial, definition), checked, { ...references, comparison }),
    ...(code && { code }),
    ...sentWrites(definition, trial.writePoints),
  }
  const notes = [...(result.notes ?? []), ...denialNotes(run)]
  const noted = { ...result, ...(notes[0] && { notes }) }
  return userCheck?.whyUntrusted === undefined ? noted : untrusted(noted, userCheck.whyUntrusted)
}
