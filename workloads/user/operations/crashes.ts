/**
 * Checks how the processes of a suite have ended by themselves. A restart and an `info` make a crash invisible to the
 * checkers, so an uncaught error without faults is a finding, and any other crash gets a warning.
 */
import type { Note } from '../../../checkers/contract.ts'
import type { EvidenceByAnomaly } from '../../../checkers/evidence/evidence.ts'
import { groupBy } from '../../../src/base/group-by.ts'
import type { ExplainedFinding } from '../scripts/finished-trial.ts'
import { callingLine } from '../scripts/user-place.ts'
import type { ClientCrash, UserRecord } from '../user-record.ts'
import type { SuiteReferences } from '../suite-references.ts'

const isFailure = ({ isUncaught, isWithoutFaults }: ClientCrash): boolean => isUncaught && isWithoutFaults

/** An uncaught error after the first fault may not need any, which the same plan without faults shows. */
export function mayCrashWithoutFaults({ crashes }: UserRecord): boolean {
  const uncaught = crashes.filter(({ isUncaught }) => isUncaught)
  return uncaught.length > 0 && !uncaught.some(isFailure)
}

/** @param limit how many uncaught errors without faults the definition accepts */
export function checkCrashes(trial: UserRecord, { withoutFaults }: SuiteReferences, folder: string, limit = 0) {
  const { hosts, crashes } = trial
  const lineOf = ({ stack }: ClientCrash): string | null => callingLine(folder, stack)
  const alike = (some: readonly ClientCrash[]) => [...groupBy(some, one => `${one.kind} ${lineOf(one) ?? ''}`)]
  const described = (crash: ClientCrash): string => {
    const name = hosts[crash.host]?.label ?? crash.host
    const line = lineOf(crash)
    return `${name} ended with ${crash.text}${line === null ? '' : ` (${line})`}`
  }
  const ofReference = mayCrashWithoutFaults(trial) ? (withoutFaults?.crashes ?? []) : []
  const failures = [...crashes, ...ofReference].filter(isFailure)
  const failed = new Map(failures.length > limit ? alike(failures) : [])
  const findings = [...failed.values()].map(([crash]): ExplainedFinding => {
    const { host: node, time } = crash!
    const place = lineOf(crash!)
    return {
      anomaly: 'client-error',
      title: `Without any fault, ${described(crash!)}`,
      because: 'The code of this client let an error escape, which ends its process.',
      evidence: {
        node,
        time,
        stack: null,
        ...(place !== null && { place }),
      } satisfies EvidenceByAnomaly['client-error'],
    }
  })
  const notes = alike(crashes)
    .filter(([sink]) => !failed.has(sink))
    .map(([sink, same]): Note => ({ kind: 'exit', sink, amount: same.length, text: described(same[0]!) }))
  return { findings, notes }
}
