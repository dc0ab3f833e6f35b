/**
 * The report of a trial as plain data, the input of every renderer (HTML, text, JUnit). Built once from the verdict,
 * the shrunk plan, the history and the trace. It holds no wall-clock time and, except for the command that starts
 * `trial`, nothing that depends on the machine: the same run gives the same bytes.
 */
import type { Conditions } from '../src/config/conditions.ts'
import type { NeededClocks } from '../src/config/wrong-clocks.ts'
import type { Cause } from '../checkers/catalogue/mistakes.ts'
import type { Json } from '../src/history/operation.ts'
import type { StepCauses } from './chain/why-chain.ts'
import type { HostLabels } from './host-labels.ts'
import type { CodeExcerpts } from './page/code-frame.ts'
import type { WhatIf } from './page/page-data.ts'
import type { ReportedCycle } from './history/cycle.ts'
import type { OperationBar } from './history/operations-svg.ts'

export const REPORT_SCHEMA = 1

export interface ReportStep {
  readonly text: string
  /** Virtual microseconds; absent when the step is not an event in time. */
  readonly time?: number
  /** Line of the user's own code: `billing.ts:48`. */
  readonly source?: string
  /** If that line is in a helper that several lines call, the lines that called it, the nearest first. */
  readonly callers?: readonly string[]
  /** The step comes from the trace, not from the checker. */
  readonly isAdded?: boolean
  /** Marks the step that makes the failure inevitable. */
  readonly isDecisive?: true
  /** Marks a step of the chain of effects that leads to the finding. */
  readonly isOnChain?: true
  /** The step tells a fault. */
  readonly isFault?: true
  /** Absent if the stored report lacks it, since only a run can tell. */
  readonly why?: StepCauses
}

/** An event that may explain the failure. */
export interface KeyEvent {
  readonly time: number
  readonly host: string
  readonly text: string
  /** A step of the explanation belongs to it. */
  readonly isInStory: boolean
}

export interface CounterexampleSection {
  /** One line for each record or request. The steps of an entity follow each other. */
  readonly input: readonly string[]
  /** The lines of a failed assertion after its first one, or a row with its expected and actual values. */
  readonly diff: readonly string[]
  /** For a wrong row, this has one line for each record or request that writes it. */
  readonly writers?: readonly string[]
}

/** The settings that decide a failure. */
interface SettingsSection {
  /** A phrase such as `needs acks=1 (default: all)`. */
  readonly text: string
  /** With any one of these at Kafka's default, the run does not show the anomaly, or Kafka rules out its cause. */
  readonly needed: readonly { readonly name: string; readonly value: string; readonly standard: string }[]
}

/** Marks a finding that fails no campaign, because the definition does not state what it needs. */
interface RiskSection {
  /** Says how it can happen in production. */
  readonly text: string
  /** The line of the definition that makes it a failure. */
  readonly require: string
}

/** What the report of a risk says, with the user's labels for hosts. */
export interface RiskReport {
  /** The path of its HTML page. */
  readonly report: string | null
  readonly story?: readonly string[]
  readonly causes?: readonly Cause[]
  /** Says how it can happen in production. */
  readonly inProduction?: string
}

/** Section 1 of the report: the verdict in six parts. */
export interface VerdictSection {
  readonly badge: 'SAFETY' | 'LIVENESS' | 'UNKNOWN' | 'VALID'
  readonly anomaly: string
  /** Why the finding is not a failure: the configuration allows it (a witness), or it is a known issue of Kafka. */
  readonly excuse: 'allowed' | 'known' | null
  /** The finding is about the simulated servers alone, in a trial of a user's code. */
  readonly isClusterBug?: true
  /** The id of that known issue of Kafka. */
  readonly knownIssue?: string
  /** The known finding is a bug of a client library, not of Kafka. */
  readonly isClientBug?: true
  /** The side effect that the default check reports as missing was written by the service, and then lost by Kafka. */
  readonly isLostByKafka?: true
  /** Advice on a bug in the simulated cluster, or a note that the run has such a bug in addition to this finding. */
  readonly clusterNote?: string
  readonly whatBroke: string
  /** The documented guarantee that the anomaly breaks, or null if there is none. */
  readonly promise: { readonly text: string; readonly link: string } | null
  readonly whatHappened: readonly ReportStep[]
  readonly whyImpossible: string
  /** Which of several programs is at fault and why, if the run shows it. */
  readonly program?: { readonly name: string; readonly text: string }
  /** The causes of the failure, if any were recognized. */
  readonly causes?: readonly Cause[]
  /** This is absent if shrinking did not test the settings, and no cause names one. */
  readonly settings?: SettingsSection
  /** The entry of `sinks` that would accept the failure. */
  readonly accept?: string
  readonly whichFaults: string
  readonly when?: FailureConditions
  readonly risk?: RiskSection
  /** The clock skew that the failure needs, if shrinking has shown that it needs any. */
  readonly wrongClocks?: NeededClocks
  /** How this plan was derived from an earlier trial, if it was. */
  readonly howFound?: string
  /** The failing input and its diff. Only failures of a user's code have them. */
  readonly counterexample?: CounterexampleSection
  /** Remarks, such as problems that a service showed even without faults. */
  readonly notes?: readonly string[]
  /** Limits of the verdict on a service. */
  readonly warnings?: readonly string[]
  readonly howSure: readonly string[]
  readonly seenButAllowed: readonly {
    readonly anomaly: string
    readonly count: number
    readonly status: 'allowed' | 'known'
    readonly note: string
  }[]
  readonly evidence: Json
}

/** Section 2 of the report: how to reproduce the run. */
export interface ReproduceSection {
  /** Null when the plan did not fit a token. */
  readonly token: string | null
  /** Generates the trial on any machine, as it was before shrinking. Absent if the run did not come from a seed. */
  readonly portableSeed?: string
  /** For a log: a shorter seed of that trial, and the options that it needs. Absent if the campaign had none. */
  readonly seedWithOptions?: string
  readonly command: string
  readonly build: string
  readonly eventDigest: string
  readonly historyDigest: string
  /** Source of a regression test for the run. */
  readonly vitest: string
  /** Verdict that the test expects. */
  readonly expect: string
  /** Config file that defines the workload, relative to the report's folder; absent when no config file is needed. */
  readonly config?: string
  /** Set if the test names a request of the service instead of the token. */
  readonly point?: RegressionPoint
  /** The test that defines the workload; absent when a config file or this package does. */
  readonly test?: TestCase
}

/** What a test runner needs to run one test again. Paths are relative to the working folder of the test. */
export interface TestCase {
  /** `node` runs a file of `node:test`, or any other program. */
  readonly runner: 'vitest' | 'jest' | 'node'
  readonly file: string
  /** A regular expression for the name of the test; absent: the whole file runs. */
  readonly pattern?: string
  /** The runner's own config file, if it was named. */
  readonly config?: string
  readonly nodeFlags?: readonly string[]
  /** The arguments of a program. */
  readonly args?: readonly string[]
}

/** The options of `runTrials` that reproduced the failure by injecting a fault at a named request. */
export interface RegressionPoint {
  readonly workload: string
  readonly at: string
  readonly conditions?: string
  readonly variant?: string
}

/** The conditions and the input variant of a failure. Shrinking leaves only the ones that it needs. */
export interface FailureConditions {
  readonly conditions: Conditions
  readonly variant?: string
  readonly text: string
  /** The fields of a definition that switch them off. */
  readonly off: string
}

/** A size of the plan, such as its number of faults, before and after shrinking. */
interface SizeRow {
  readonly what: string
  readonly before: string
  readonly after: string
}

/** Section 3 of the report: the smallest plan that still fails, and its events. */
export interface StorySection {
  readonly sizes: readonly SizeRow[]
  /** Number of runs that shrinking needed. */
  readonly executions: number
  /** Whether shrinking ran out of budget, so that the plan may not be minimal. */
  readonly cutShort: boolean
  readonly remaining: readonly {
    readonly text: string
    readonly kind: string
    /** It says how much a power failure has lost, and is no further fault. */
    readonly isDetail?: true
    /** How the run ends if only this element is removed from the plan. */
    readonly without: 'passes' | 'still fails' | 'not tested'
  }[]
  /** Faults that shrinking removed, in words. */
  readonly removed: readonly string[]
}

export type MessageFate = 'delivered' | 'lost' | 'late'

export interface DiagramMessage {
  readonly from: string
  readonly to: string
  readonly sentAt: number
  /** Null when the message never arrived. */
  readonly arrivedAt: number | null
  readonly label: string
  readonly fate: MessageFate
}

export interface DiagramMark {
  readonly host: string
  readonly time: number
  readonly text: string
  readonly kind: 'fault' | 'leader' | 'truncate' | 'crash' | 'isr' | 'append' | 'client' | 'other'
}

export interface DiagramSpan {
  readonly host: string
  readonly from: number
  readonly to: number
  readonly kind: 'down' | 'paused' | 'cut' | 'skewed' | 'slow'
  readonly text: string
}

/** A sequence diagram, with hosts as columns and virtual time running downward. */
export interface DiagramSection {
  readonly hosts: readonly { readonly name: string; readonly group: 'broker' | 'controller' | 'zookeeper' | 'client' }[]
  readonly messages: readonly DiagramMessage[]
  readonly marks: readonly DiagramMark[]
  readonly spans: readonly DiagramSpan[]
  readonly from: number
  readonly to: number
  /** Number and kinds of the messages left out, because of the time window or the limit. */
  readonly omitted: string
}

export interface LogCell {
  readonly baseOffset: number
  readonly lastOffset: number
  readonly leaderEpoch: number
  readonly crc: number
  readonly producer: string
  readonly isControl: boolean
  /** The virtual time at which the batch was truncated or lost, or null if it never was. */
  readonly truncatedAt: number | null
  readonly appendedAt: number
}

export interface ReportedReplicaLog {
  readonly host: string
  readonly logStart: number
  readonly end: number
  readonly highWatermark: number
  readonly cells: readonly LogCell[]
}

export interface PartitionSection {
  readonly key: string
  readonly replicas: readonly ReportedReplicaLog[]
  readonly leaders: readonly {
    readonly time: number
    readonly leader: string
    readonly epoch: number
    readonly reason: string
  }[]
  readonly isr: readonly { readonly time: number; readonly members: readonly string[] }[]
  /** Offsets at which two replicas hold different batches, described in words. */
  readonly divergent: readonly string[]
}

export interface OperationRow {
  readonly index: number
  readonly time: number
  readonly node: string
  readonly process: string
  readonly type: string
  readonly f: string
  readonly value: string
}

/** The servers of a run on real Kafka. */
interface RealKafkaSection {
  /** The version is empty for a user's running cluster, which may be from any vendor, and has an `address` instead. */
  readonly version: string
  readonly address?: string
  /** The timestamp in the servers' logs that corresponds to time 0 of the report. */
  readonly startedAt: string
  /** The last lines of each server's log. */
  readonly logs: readonly { readonly host: string; readonly lines: readonly string[]; readonly omitted: number }[]
}

/** The statements, sends and calls that one run made for some records, in chronological order. */
export interface RunColumns {
  /** The title of each delivery. */
  readonly columns: readonly string[]
  readonly rows: readonly {
    readonly column: number
    readonly fields: { readonly statement: string; readonly result: string }
    readonly source: string | null
    readonly isDifferent: boolean
  }[]
}

export interface SideBySide {
  readonly failing: RunColumns
  readonly reference: RunColumns
}

export interface OperationsPicture {
  readonly bars: readonly OperationBar[]
  /** The number of operations from which they were chosen. */
  readonly total: number
  /** A dependency cycle, which is drawn instead of the bars. */
  readonly cycle?: ReportedCycle
}

export interface ReportModel {
  readonly schema: typeof REPORT_SCHEMA
  readonly workload: string
  readonly seed: string
  readonly verdict: VerdictSection
  readonly reproduce: ReproduceSection
  readonly story: StorySection
  readonly keyEvents: readonly KeyEvent[]
  /** Number of key events that are left out, because they are far from the explanation. */
  readonly keyEventsOmitted?: number
  /** The runs that each omit one element of the plan, if any were made. */
  readonly whatIf?: WhatIf
  /** The labels that renderers show instead of host ids (`withLabels`). Only reports on a user's code have them. */
  readonly hostLabels?: HostLabels
  /** The user's code around the lines that steps and events refer to. */
  readonly code?: CodeExcerpts
  /** The user's own `check` has named the anomaly, so the catalogue says nothing about it. */
  readonly isOwnAnomaly?: true
  /** The entry of the workload's `checkers` that has reported the failure. */
  readonly historyChecker?: { readonly name: string; readonly isBuiltIn: boolean }
  /** The faults that fired, in words. */
  readonly firedFaults: readonly string[]
  /** This is absent if the servers were simulated. */
  readonly realKafka?: RealKafkaSection
  /** The operations to draw for a consistency violation. */
  readonly picture?: OperationsPicture
  /** This is present if a service's writes differ from those of the reference run, which has no faults. */
  readonly sideBySide?: SideBySide
  /** The number of reference runs that a service's run could be compared with. Absent for other workloads. */
  readonly referenceRuns?: number
  readonly diagram: DiagramSection
  readonly partitions: readonly PartitionSection[]
  readonly operations: readonly OperationRow[]
  readonly operationsOmitted: number
  readonly environment: readonly (readonly [name: string, value: string])[]
  /** How often the run has reached rare events. */
  readonly marks: readonly (readonly [mark: string, count: number])[]
  readonly guarantees: readonly string[]
  readonly checkers: readonly string[]
}
