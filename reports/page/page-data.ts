/**
 * Defines the data for the browser script of the HTML report. `pack-page.ts` embeds it in the file. The report's text
 * is static HTML, and needs no script.
 */
import type { Timeline } from '../trace/timeline/timeline.ts'
import type { StepCauses } from '../chain/why-chain.ts'
import type { Latencies } from '../history/latencies.ts'
import type { StoryStep } from '../story/story.ts'
import type { CodeExcerpts } from './code-frame.ts'

export interface PageData {
  readonly title: string
  /**
   * Partition that the finding concerns, and the offset of the record there (null if the finding names no record). The
   * whole field is null if the finding concerns no partition.
   */
  readonly focus: { readonly partition: string; readonly offset: number | null } | null
  /** This is null for an imported history, of which only the operations are known. */
  readonly timeline: Timeline | null
  /** Number of messages left out of a long run. */
  readonly omittedMessages: number
  readonly story: readonly StoryStep[]
  /** One entry for each step of the story. Absent in older pages. */
  readonly details?: readonly StepDetails[]
  readonly operations: readonly PageOperation[]
  readonly whatIf: WhatIf | null
  /** This is absent for built-in workloads, and in older reports. */
  readonly user?: UserPart
  /** This is absent in older reports, which collapse no part of the cluster. */
  readonly involved?: InvolvedParts
  /** What clients have sent. Absent in older pages. */
  readonly input?: PageOutput
}

export interface HeldResponse {
  /** The id of the hold among the faults. */
  readonly hold: number
  /** When the code got the response; null if it never did. */
  readonly until: number | null
}

export interface StepExchange {
  /** The indices of its requests, each followed by that of its response, if there is one. */
  readonly messages: readonly number[]
  /** Its request, if a fault has held it in the process. `row` is the row of the step's event. */
  readonly held?: {
    readonly from: string
    readonly to: string
    readonly api: string
    readonly time: number
    readonly row: number
  }
  /** The hold of its response, which the trace shows as delivered before it. */
  readonly heldResponse?: HeldResponse
  /** The text of a statement, command, call or operation. `response` is null if none came. */
  readonly contents?: { readonly request: string; readonly response: string | null }
}

export interface StepDetails extends StepExchange {
  readonly why: StepCauses
}

/** The lists that the static page shows. Only the page of a run on real brokers asks for `latencies`. */
export type PageLists = { readonly [List in 'input' | 'log' | 'rows' | 'calls']?: PageOutput | undefined } & {
  readonly latencies?: () => Latencies
}

export interface InvolvedParts {
  readonly replicas: boolean
  readonly quorum: boolean
}

export interface UserPart {
  readonly code: CodeExcerpts
  readonly log: PageOutput
  readonly rows: PageOutput
  /** HTTP calls that the code has made or got. Absent in older pages. */
  readonly calls?: PageOutput
  /** The ids of the input records by partition and offset. Null means that several records had that offset. */
  readonly ids: { readonly [partition: string]: RecordIds }
}

export type RecordIds = { readonly [offset: number]: number | null }

export interface PageOutput {
  /** The lines in chronological order. */
  readonly lines: readonly OutputLine[]
  readonly omitted: number
}

export interface OutputLine {
  readonly time: number
  readonly host: string
  readonly contents: string
  /** Whether the line contains the id of the record that the finding is about. */
  readonly isOfRecord: boolean
  /** Why the operation failed or had no effect. It is empty after a success. */
  readonly failure: string
  /** When its transaction ended. */
  readonly endedAt: number
  /** Further lines, such as headers and a body. */
  readonly fields?: readonly string[]
}

/**
 * The data as it is embedded in the report. `pack-page.ts` precomputes the added values, to keep the browser script
 * small.
 */
export interface PageContents extends PageData {
  /** The importance of each message, from `weighMessages`. */
  readonly messageWeights: ArrayLike<number>
}

export interface PageOperation {
  /** Index of the invocation in the history. */
  readonly index: number
  readonly from: number
  /** The completion time, or null if the operation never completed. */
  readonly to: number | null
  readonly host: string
  readonly process: string
  readonly f: string
  readonly outcome: 'ok' | 'fail' | 'info'
  readonly value: string
  /** What it returned, or its error. */
  readonly result: string
  /** `evidence`: the finding relies on this operation. `impossible`: no order of the operations explains its result. */
  readonly part: 'none' | 'evidence' | 'impossible'
  /** The operation's position in the linearization, counted from 1, or null if it is not part of it. */
  readonly order: number | null
  readonly source: string | null
}

/** Runs of the plan with one element switched off. */
export interface WhatIf {
  readonly variants: readonly Variant[]
  /** The index of the passing run that differs least from the failing run, or null if none passes. */
  readonly nearest: number | null
  /** Elements that were not tried: more runs would have taken too long, or were not asked for. */
  readonly untried: readonly string[]
}

export interface Variant {
  /** The fault, operation or random event that this run lacks. */
  readonly without: string
  readonly kind: string
  /** `valid`, `undecided`, `error` (it could not be checked), or the anomaly that the run still shows. */
  readonly ends: string
  /** Whether this run fails for the same reason as the original run. */
  readonly isSame: boolean
  /** Events of both runs side by side, from shortly before the story until shortly after it. */
  readonly events: readonly AlignedEvent[]
}

export interface AlignedEvent {
  /** The event's time in the failing run, or null if it did not occur there. */
  readonly failing: number | null
  /** The event's time in the run without the element, or null if it did not occur there. */
  readonly other: number | null
  readonly host: string
  readonly text: string
  readonly weight: number
}
