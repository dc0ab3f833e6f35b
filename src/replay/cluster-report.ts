/** Makes the report of a trial on a user's running cluster from the run itself. */
import type { Workload } from '../../workloads/contract.ts'
import type { ClusterRun } from '../trial/confirm/run-on-cluster.ts'
import { firstBad } from '../trial/trial-result.ts'
import { describeRun, type TracedRun } from './failure-report.ts'
import { faultsOfRun } from './kafka-report.ts'

/** @param address of the first bootstrap server */
export function describeClusterRun(run: ClusterRun, workload: Workload, name: string, address: string): TracedRun {
  const { plan, result, trace, epochMs, prefix } = run
  const traced = describeRun({ plan, token: undefined, finding: firstBad(result) }, workload, result, trace)
  const { verdict } = traced.model
  const startedAt = new Date(epochMs).toISOString()
  const howSure = [
    ...verdict.howSure.slice(0, 1),
    'The brokers were real. The clients and their faults were simulated, in real time.',
    'The verdict follows from the history alone. What happened to the brokers meanwhile is not known.',
    'It assumes that no broker has lost unsynced data, as in a power failure.',
  ]
  const howFound =
    `In a campaign on the running cluster at ${address}. Time 0 is ${startedAt}. ` +
    `There, all names began with ${prefix}`
  return {
    ...traced,
    realKafka: { name, version: '', logs: {}, address },
    model: {
      ...traced.model,
      verdict: { ...verdict, howFound, howSure, whichFaults: faultsOfRun(result) },
      realKafka: { version: '', address, startedAt, logs: [] },
    },
  }
}
