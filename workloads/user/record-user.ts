/** Makes the record of a run with a user's code from what the run has collected. */
import type { OperationProgress } from './operations/progress.ts'
import type { ProgressRecord, ScriptRecord, UserRecord } from './user-record.ts'
import type { RunRecord } from '../run-record.ts'
import type { UserState } from './user-state.ts'

export function recordUser(ended: RunRecord, runState: UserState): UserRecord {
  const { topics, records: log } = runState.drainedLog
  return {
    ...ended,
    hosts: runState.hosts,
    topics,
    log,
    recordedInvocations: runState.recordedInvocations,
    hasSucceeded: [...runState.recordedFunctions.values()].includes(true),
    progress: recordProgress(runState.progress),
    crashes: runState.clientCrashes,
    hasErrors: runState.hasErrors,
    errorsWithoutFaults: runState.errorsWithoutFaults,
    extraRetryUs: runState.clientSettings.extraRetryUs,
  }
}

export function recordScripts(ended: RunRecord, runState: UserState): ScriptRecord {
  const record = recordUser(ended, runState)
  const activity = runState.scriptActivity
  return {
    ...record,
    writtenTopics: activity.writtenTopics,
    endless: activity.endless,
    whyNothingRead: activity.whyNothingRead(record.topics, Object.keys(record.log).length > 0),
    hasActed: activity.hasActed,
    unusedFactor: runState.unusedFactor,
  }
}

function recordProgress(progress: OperationProgress): ProgressRecord {
  const { abandoned: _abandoned, history: _history, clients, ...counts } = progress
  return {
    ...counts,
    allowedUs: progress.allowedUs,
    clients: clients.map(client => ({ ...client, isUnrecovered: client.isUnrecovered })),
  }
}
