/**
 * What the script of the report page works with. It travels in the page, packed by `pack-page.ts`. The sentences around
 * it are static HTML and need no script.
 */
import type { Timeline } from '../../src/trace/timeline/timeline.ts'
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
  /** Null: the history comes from elsewhere, so that only its operations are known. */
  readonly timeline: Timeline | null
  /** Number of messages left out of a long run. */
  readonly omittedMessages: number
  readonly story: readonly StoryStep[]
  readonly operations: readonly PageOperation[]
  readonly whatIf: WhatIf | null
  /** Absent for workloads that ship, and in older pages. */
  readonly user?: UserPart
  /** Absent in older pages, which fold nothing. */
  readonly involved?: InvolvedParts
  /** What clients have sent. Absent in older pages. */
  readonly input?: PageOutput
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
  /** Partition -> offset -> id of the record that the trial has fed; null: several records had that offset. */
  readonly ids: { readonly [partition: string]: RecordIds }
}

export type RecordIds = { readonly [offset: number]: number | null }

export interface PageOutput {
  /** By time. */
  readonly lines: readonly OutputLine[]
  readonly omitted: number
}

export interface OutputLine {
  readonly time: number
  readonly host: string
  readonly contents: string
  /** It carries the id of the record that the finding is about. */
  readonly isOfRecord: boolean
  /** Why a statement had no effect; empty: it had one. */
  readonly failure: string
  /** When its transaction ended. */
  readonly endedAt: number
  /** Further lines, such as headers and a body. */
  readonly fields?: readonly string[]
}

/**
 * The data as it stands in the page. `pack-page.ts` adds values that the script of the page would otherwise have to
 * compute, because that script must stay small.
 */
export interface PageContents extends PageData {
  /** One weight a message, as `weighMessages` gives them. */
  readonly messageWeights: ArrayLike<number>
  /** As in `EventCauses`. */
  readonly causes: ArrayLike<number>
  readonly carriers: ArrayLike<number>
}

export interface PageOperation {
  /** Index of the invocation in the history. */
  readonly index: number
  readonly from: number
  /** Null: it never returned. */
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
  /** Position in an order that explains the operations, counted from 1; null: not in that order. */
  readonly order: number | null
  readonly source: string | null
}

/** Runs of the plan with one element switched off. */
export interface WhatIf {
  readonly variants: readonly Variant[]
  /** Index of the passing run that tells most about the failure; null: none passes. */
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
  /** It fails for the same reason as the failing run. */
  readonly isSame: boolean
  /** Events of both runs side by side, from shortly before the story until shortly after it. */
  readonly events: readonly AlignedEvent[]
}

export interface AlignedEvent {
  /** Time in the failing run; null: it did not happen there. */
  readonly failing: number | null
  /** Time in the run without the element; null: it did not happen there. */
  readonly other: number | null
  readonly host: string
  readonly text: string
  readonly weight: number
}
