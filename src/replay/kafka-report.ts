/** Makes the report of a run on real servers from the run itself, since no second run would be the same. */
import type { Finding } from '../../checkers/contract.ts'
import { NONE_TESTED } from '../../reports/fault-sentence.ts'
import type { Workload } from '../../workloads/contract.ts'
import type { KafkaRun } from '../trial/confirm/run-on-kafka.ts'
import { describeRun, type TracedRun } from './failure-report.ts'
import type { Home } from './reproduce-lines.ts'

/** Of each server. The files beside the page have all lines. */
const MAX_LINES_ON_PAGE = 1_500

export interface KafkaReportOptions {
  readonly finding: Finding | undefined
  readonly home: Home
  /** The beginning of the folder's name. */
  readonly name: string
  /** How the run came about, in sentences. */
  readonly howFound: string
}

export function describeKafkaRun(run: KafkaRun, workload: Workload, options: KafkaReportOptions): TracedRun {
  const { plan, result, trace, writes, version, logs, startedAt } = run
  const { finding, home, name, howFound } = options
  const traced = describeRun({ plan, token: undefined, home, finding, writes }, workload, result, trace)
  const { verdict } = traced.model
  const shown = Object.entries(logs).map(([host, lines]) => ({
    host,
    lines: lines.slice(-MAX_LINES_ON_PAGE),
    omitted: Math.max(0, lines.length - MAX_LINES_ON_PAGE),
  }))
  const howSure = [
    ...verdict.howSure.slice(0, 1),
    `The servers were JVMs of Apache Kafka ${version}. Clients, network and faults were simulated, in real time.`,
    'What the report shows of logs, leaders and ISRs was read from their files and messages.',
    'Another run of the same plan has another timing, and may end otherwise.',
  ]
  return {
    ...traced,
    realKafka: { name: `${name}-kafka`, version, logs },
    model: {
      ...traced.model,
      verdict: { ...verdict, howFound, howSure, whichFaults: faultsOfRun(result) },
      realKafka: { version, startedAt, logs: shown },
    },
  }
}

export function faultsOfRun(result: KafkaRun['result']): string {
  const faults = result.faults.map(({ text }) => text)
  return faults.length === 0 ? 'None.' : `${faults.join('; ')}.${faults.length > 1 ? ` ${NONE_TESTED}` : ''}`
}
