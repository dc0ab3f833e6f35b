/**
 * Findings for processes that died of an error in their own code. They are bad whichever checkers run, with two
 * exceptions: a client may die of an error that Kafka gave it, if its process restarts; and a server may stop when it
 * would have to truncate committed metadata, unless the configuration guarantees that metadata is durable.
 */
import { readFileSync } from 'node:fs'
import { statusOf } from '../../checkers/anomalies.ts'
import type { CheckResult, Finding } from '../../checkers/contract.ts'
import type { EvidenceByAnomaly } from '../../checkers/evidence/evidence.ts'
import type { GuaranteeSet } from '../../checkers/guarantees.ts'
import { sourceStack } from '../base/runtime/source-stack.ts'
import { thrownAt } from '../../workloads/user/scripts/thrown-at.ts'
import { CommittedTruncation } from '../kafka/raft/metadata-log.ts'
import type { ProcessCrash } from '../simulator/kernel/options.ts'
import { isError } from '../base/runtime/built-ins.ts'
import { withVerdict } from '../../checkers/verdict.ts'

const textOf = (error: unknown): string => (isError(error) ? error.message : String(error))

/** Checks the name, not the class: the config file may have loaded this package a second time. */
export const isKafkaError = (error: unknown): boolean => isError(error) && error.name === 'KafkaError'

/** The stack without paths of the machine on which the trial ran. */
const stackOf = (error: unknown): string =>
  isError(error)
    ? sourceStack(error, readFileSync)
        .split('\n')
        .slice(0, 6)
        .map(line => line.replace(/\(?(?:file:\/\/)?\/.*\/(?=[^/]+$)/, '('))
        .join('\n')
    : ''

/** Facts about clients that only a trial knows. */
export interface KnownClients {
  /** Name of the client on a machine. */
  describe(host: string): string
  /** True when the process was restarted after it had ended by itself. */
  cameBack(host: string, incarnation: number): boolean
}

/** For callers without information about clients. */
const UNKNOWN: KnownClients = { describe: host => host, cameBack: () => false }

/**
 * An error of Kafka that ends a client's process is no failure if the process restarts: clients must survive a
 * restart in any case, and the user's check examines the result.
 */
export function ownErrors(
  crashes: readonly ProcessCrash[],
  isServer: (host: string) => boolean,
  guarantees: GuaranteeSet,
  clients: KnownClients = UNKNOWN,
): CheckResult {
  const found = crashes.map(({ node, incarnation, time, error }): Finding => {
    const place = isServer(node) ? undefined : thrownAt(error)
    const isOfKafka = isKafkaError(error) && clients.cameBack(node, incarnation)
    return {
      anomaly: isServer(node) ? 'broker-assertion' : 'client-error',
      checker: 'broker-assertion',
      // Kafka's server also halts when it would have to truncate committed metadata (KafkaRaftLog#truncateToEndOffset).
      ...(error instanceof CommittedTruncation
        ? statusOf('broker-assertion', guarantees, ['metadata-durable'])
        : { status: isOfKafka ? 'allowed' : 'bad', guarantee: null }),
      title: `${clients.describe(node)} died of its own error: ${textOf(error)}${place === undefined ? '' : ` (${place})`}`,
      evidence: {
        node,
        time,
        stack: stackOf(error),
        ...(place === undefined ? {} : { place }),
      } satisfies EvidenceByAnomaly['broker-assertion' | 'client-error'],
      steps: [{ text: `${node} stops at an error of its own.`, time, event: { kind: 'process-stopped', host: node } }],
      contradiction: isServer(node)
        ? 'A server must survive whatever its peers and its disk may do to it; this one stopped by itself.'
        : 'The code of this client let an error escape, which ends its process.',
    }
  })
  const findings = [
    ...found.filter(({ status }) => status === 'bad'),
    ...found.filter(({ status }) => status !== 'bad'),
  ]
  const counts: { [anomaly: string]: number } = {}
  const bad: { [anomaly: string]: number } = {}
  for (const { anomaly, status } of findings) {
    counts[anomaly] = (counts[anomaly] ?? 0) + 1
    if (status === 'bad') bad[anomaly] = (bad[anomaly] ?? 0) + 1
  }
  return withVerdict({ checker: 'broker-assertion', findings: findings.slice(0, 8), counts, bad })
}
