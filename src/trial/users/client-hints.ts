/** Adds to findings about users' clients the causes that the settings of these clients show. */
import { type Cause, causeOf } from '../../../checkers/catalogue/mistakes.ts'
import type { CheckResult, Finding } from '../../../checkers/contract.ts'
import { evidenceOf } from '../../../checkers/evidence/evidence.ts'
import type { SharedInstanceId } from '../../../workloads/user/scripts/client-settings.ts'
import type { AbandonedTransaction } from './abandoned-transactions.ts'
import type { RunningTrial } from '../running-trial.ts'
import { hasUserState } from '../../../workloads/user/user-state.ts'

type Describe = (host: string) => string

export function withClientHints(trial: RunningTrial, result: CheckResult): CheckResult {
  if (!hasUserState(trial)) return result
  const { runState, abandonedTransactions, describeClient } = trial
  const settings = runState.clientSettings
  const hints = [
    ...abandonedTransactions.all.slice(0, 1).map(one => abandonedHint(one, describeClient)),
    ...settings.sharedInstanceIds.map(one => sharedHint(one, describeClient)),
  ]
  const waited = `The time for recovery counts ${settings.timeouts.join(', ')}.`
  const hinted = (finding: Finding): Finding => {
    if (!isOfClient(finding)) return finding
    const own = finding.anomaly === 'no-progress' && settings.timeouts.length > 0 ? [waited] : []
    const contradiction = [finding.contradiction, ...own].join(' ')
    return { ...finding, contradiction, ...(hints.length === 0 ? {} : { causes: hints }) }
  }
  return hints.length === 0 && settings.timeouts.length === 0
    ? result
    : { ...result, findings: result.findings.map(hinted) }
}

function isOfClient({ isUsers, anomaly, evidence }: Finding): boolean {
  const isUnfinished = anomaly === 'no-progress' && evidenceOf({ evidence }).client
  return isUsers === true || anomaly === 'client-error' || Boolean(isUnfinished)
}

function abandonedHint(abandoned: AbandonedTransaction, describe: Describe): Cause {
  const { host, transactionalId, successor, timeoutMs } = abandoned
  const until = timeoutMs === undefined ? '' : ` until transaction.timeout.ms=${timeoutMs} had passed`
  const text =
    `${describe(host)} restarted with transactional.id ${successor}, so the transaction of ${transactionalId} stayed ` +
    `open${until}, and read_committed consumers had to wait for it.`
  return causeOf('new-transactional-id', text, { transactionalId, successor, timeoutMs: timeoutMs ?? null })
}

function sharedHint({ group, instanceId, hosts }: SharedInstanceId, describe: Describe): Cause {
  const text =
    `${[...hosts].map(describe).join(' and ')} ran at the same time with one group.instance.id, ${instanceId}: group ` +
    `${group} admits one of them, and fences or refuses the other.`
  return causeOf('shared-instance-id', text, { group, instanceId })
}
