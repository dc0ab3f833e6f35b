/** Builds the report model from a verdict, its plan and a traced run. */
import { findAnomaly } from '../checkers/anomalies.ts'
import type { Cause } from '../checkers/catalogue/mistakes.ts'
import { withSafeFix } from '../checkers/catalogue/repeating-fixes.ts'
import type { Finding } from '../checkers/contract.ts'
import { GUARANTEES } from '../checkers/guarantees.ts'
import { formatTime } from '../src/base/time.ts'
import type { Operation } from '../src/history/operation.ts'
import { needsOf } from '../src/plan/needs.ts'
import type { LateFix, Plan } from '../src/plan/plan.ts'
import type { RemainingElement } from '../src/plan/shrink/shrink.ts'
import type { ColumnarTrace } from '../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from './trace/timeline/timeline.ts'
import { buildDiagram } from './build-diagram.ts'
import { stepCauses } from './chain/step-causes.ts'
import type { StepCauses } from './chain/why-chain.ts'
import { count } from '../src/base/text/words.ts'
import { clusterNoteOf } from './cluster-bug-words.ts'
import { failureConditions } from './condition-sentence.ts'
import { faultSentence } from './fault-sentence.ts'
import { decidingSettings, lossInKafka } from './harm-by-kafka.ts'
import { withCycleRetold } from './history/cycle-story.ts'
import { operationsPicture } from './operations-picture.ts'
import { partitionSections } from './partition-sections.ts'
import {
  type OperationRow,
  REPORT_SCHEMA,
  type ReportModel,
  type ReportStep,
  type ReproduceSection,
  type StorySection,
  type VerdictSection,
} from './report-model.ts'
import { isDetailOfFault } from './story/fault-details.ts'
import { isFaultStep } from './story/fault-steps.ts'
import { keyEvents } from './story/key-events.ts'
import { acceptingSetting, isUserAnomaly } from './story/finding-fields.ts'
import type { StoryStep } from './story/story.ts'
import { callEvidenceOf } from '../checkers/evidence/evidence.ts'
import { callersOfHelper } from './callers.ts'
import { shortened } from '../src/base/text/shortened.ts'

export interface ReportSize {
  readonly operations: number
  readonly faults: number
  readonly servers: number
  readonly partitions: number
  readonly virtualUs: number
}

export interface ReportInput {
  readonly plan: Plan
  /** The finding that the report explains, or undefined if nothing failed. */
  readonly finding: Finding | undefined
  /** Whether the run is valid. In that case `finding`, if present, is a known issue of Kafka. */
  readonly isValid?: boolean
  /** If this is set together with `isValid`, the verdict is unknown for this reason. */
  readonly whyUnknown?: string | undefined
  readonly timeline: Timeline
  readonly trace: ColumnarTrace
  readonly story: readonly StoryStep[]
  readonly causes?: readonly Cause[]
  readonly program?: VerdictSection['program'] | undefined
  readonly findings: readonly Finding[]
  /** Ids of the guarantees that the configuration gives. */
  readonly owed: readonly string[]
  readonly checkers: readonly string[]
  readonly history: readonly Operation[]
  /** How often the run reached rare events, by name. */
  readonly marks: { readonly [mark: string]: number }
  readonly digests: { readonly events: string; readonly history: string }
  readonly firedFaults: readonly { readonly id: number; readonly text: string }[]
  readonly token: string | undefined
  readonly reproduce: Pick<ReproduceSection, 'command' | 'vitest' | 'expect' | 'portableSeed' | 'seedWithOptions'>
  readonly build: string
  /** Number of runs of the plan that gave these digests. */
  readonly reproduced: number
  /** Sizes of the plan before and after shrinking, and the number of runs that shrinking took. */
  readonly before: ReportSize
  readonly after: ReportSize
  readonly executions: number
  /** Whether shrinking ran out of budget, so that the plan may not be minimal. */
  readonly cutShort: boolean
  /** As in `ShrunkFailure`. */
  readonly needsConditions?: boolean | undefined
  /** What the shrunk plan still contains. */
  readonly remaining: readonly RemainingElement[]
  /** Descriptions of the faults that shrinking removed. */
  readonly removed?: readonly string[]
  /** The invariant violation in an earlier trial from which this plan was derived, if any. */
  readonly followed?: Finding
  /** Problems that the service showed even without faults. */
  readonly notes?: readonly string[]
  readonly warnings?: readonly string[]
  readonly sideBySide?: ReportModel['sideBySide']
  readonly referenceRuns?: number | undefined
  readonly counterexample?: VerdictSection['counterexample'] | undefined
}

const MAX_OPERATIONS = 400

export function buildReport(input: ReportInput): ReportModel {
  const { plan, digests } = input
  const picture = operationsPicture(input.finding, input)
  return {
    schema: REPORT_SCHEMA,
    workload: plan.workload,
    seed: plan.seed,
    verdict: {
      ...verdictSection(input),
      ...(input.isValid !== true && failureConditions(plan, input.needsConditions)),
    },
    reproduce: {
      token: input.token ?? null,
      build: input.build,
      eventDigest: digests.events,
      historyDigest: digests.history,
      ...input.reproduce,
    },
    story: storySection(input),
    ...keyEvents(input.timeline, input.story),
    firedFaults: input.firedFaults.map(({ text }) => text),
    ...(picture && { picture }),
    ...(input.finding?.historyChecker && { historyChecker: input.finding.historyChecker }),
    ...(input.sideBySide && { sideBySide: input.sideBySide }),
    ...(input.referenceRuns !== undefined && { referenceRuns: input.referenceRuns }),
    diagram: buildDiagram(input.timeline, input.finding),
    partitions: partitionSections(input.timeline, input.trace),
    ...operationsOf(input.history),
    environment: environmentOf(plan),
    marks: Object.entries(input.marks),
    guarantees: input.owed,
    checkers: input.checkers,
  }
}

const howFound = ({ checker, title }: Finding): string =>
  `In a trial that harmed no client, the monitor ${checker} saw: ${title} This plan follows that violation.`

const foundWithFixes = (fixes: readonly LateFix[]): string =>
  `A trial met a known issue of Kafka, and ran again with the fix of ${fixes.map(({ id }) => id).join(' and ')}. ` +
  'That run has this other violation.'

function verdictSection(input: ReportInput): VerdictSection {
  const { finding, whyUnknown, counterexample, program, causes = [] } = input
  const accept = finding && acceptingSetting(finding, causes)
  const settings = finding && decidingSettings(needsOf(input.plan, finding.anomaly), causes)
  // If the headline shows a known issue, a note has to say why the verdict is unknown.
  const isUnexplained = input.isValid === true && finding !== undefined && whyUnknown !== undefined
  const notes = [...(isUnexplained ? [`No verdict: ${whyUnknown}`] : []), ...(input.notes ?? [])]
  const { whys, warnings } = whysOf(input)
  const clusterNote = finding && clusterNoteOf(finding, input.findings, input.plan)
  return {
    badge: input.isValid !== true ? badgeOf(finding) : whyUnknown === undefined ? 'VALID' : 'UNKNOWN',
    anomaly: finding === undefined || input.isValid === true ? 'valid' : finding.anomaly,
    ...(finding?.status === 'bad' && finding.isClusterBug === true ? { isClusterBug: true } : {}),
    ...(finding?.known === undefined
      ? {}
      : finding.known.source === 'client'
        ? { isClientBug: true }
        : { knownIssue: finding.known.fix }),
    ...(clusterNote === undefined ? {} : { clusterNote }),
    excuse: finding?.status === 'allowed' || finding?.status === 'known' ? finding.status : null,
    whatBroke: finding?.title ?? (whyUnknown === undefined ? 'Nothing broke.' : `No verdict: ${whyUnknown}`),
    ...(counterexample && { counterexample }),
    promise: promiseOf(finding),
    whatHappened: input.story.map((step, index) => ({ ...reportStep(step, input.timeline), why: whys[index]! })),
    whyImpossible: (finding?.historyChecker ? withCycleRetold(finding) : finding)?.contradiction ?? '',
    ...lossInKafka(finding, causes),
    ...(program && { program: { name: program.name, text: program.text } }),
    ...(causes.length === 0 ? {} : { causes: causes.map(withSafeFix) }),
    ...(settings && { settings }),
    ...(accept !== undefined && { accept }),
    whichFaults: faultSentence(
      storySection(input),
      input.firedFaults.length,
      undefined,
      Object.keys(input.plan.conditions ?? {}).length > 0,
    ),
    ...(input.plan.lateFixes && { howFound: foundWithFixes(input.plan.lateFixes) }),
    ...(input.followed === undefined ? {} : { howFound: howFound(input.followed) }),
    ...(notes.length === 0 ? {} : { notes }),
    ...(warnings.length === 0 ? {} : { warnings }),
    howSure: howSure(input),
    seenButAllowed: seenButAllowed(input),
    evidence: accept === '' ? { ...(finding!.evidence as object), accept } : (finding?.evidence ?? null),
  }
}

/** A user's code may do anything. A mistake in "Why" must not cost the user the story. */
function whysOf(input: ReportInput): { whys: readonly StepCauses[]; warnings: readonly string[] } {
  const { story, warnings = [] } = input
  try {
    return { whys: stepCauses(story, input), warnings }
  } catch (error) {
    const warning = `"Why" lacks the links between the steps, which is a bug of Kafka Trial: ${String(error)}`
    return { whys: story.map(() => ({ follows: [] })), warnings: [...warnings, warning] }
  }
}

function reportStep(step: StoryStep, timeline: Timeline): ReportStep {
  const { text, time, source, isAdded, isDecisive, isOnChain } = step
  const callers = callersOfHelper(step, timeline)
  return {
    text,
    ...(time === null ? {} : { time }),
    ...(source === null ? {} : { source }),
    ...(callers.length > 0 && { callers }),
    ...(isAdded ? { isAdded } : {}),
    ...(isDecisive && { isDecisive }),
    ...(isOnChain && { isOnChain }),
    ...(isFaultStep(step, timeline) && { isFault: true }),
  }
}

/**
 * Returns the guarantee of Kafka that the finding breaks, or null if none is documented. The anomaly's own wording is
 * preferred, because its guarantee may only say which configurations forbid it. For an allowed finding, this returns
 * the guarantee that the configuration gives up.
 */
function promiseOf(finding: Finding | undefined): VerdictSection['promise'] {
  if (finding === undefined || callEvidenceOf(finding) !== undefined) return null
  const guarantee = GUARANTEES.find(({ id }) => id === finding.guarantee)
  const { promise, link } = (isUserAnomaly(finding) ? undefined : findAnomaly(finding.anomaly)) ?? {}
  if (guarantee !== undefined && (promise === undefined || finding.status === 'allowed'))
    return { text: guarantee.promise, link: guarantee.link }
  return promise === undefined || link === undefined ? null : { text: promise, link }
}

function badgeOf(finding: Finding | undefined): VerdictSection['badge'] {
  if (finding === undefined) return 'VALID'
  return finding.guarantee === 'liveness' || finding.anomaly === 'no-progress' ? 'LIVENESS' : 'SAFETY'
}

function howSure({ finding, reproduced, digests }: ReportInput): string[] {
  const sentences = [
    finding?.historyChecker === undefined
      ? `${finding?.checker ?? 'every checker'} checked the whole history; no operation was excluded.`
      : `${finding.historyChecker.name} checked the operations that the clients recorded for it.`,
    reproduced === 1
      ? `The plan was run once, and the checksum of its events is ${digests.events}.`
      : `The plan was run ${reproduced} times and had the same events each time (checksum ${digests.events}).`,
  ]
  if (finding?.status === 'allowed')
    sentences.push('This configuration allows the anomaly: it is shown as a witness, not as a failure.')
  if (finding?.known?.source === 'kafka') sentences.push('Replaying the plan with the named fix removes the anomaly.')
  return sentences
}

/** Counts the run's other allowed and known findings by anomaly. */
function seenButAllowed({ finding, findings }: ReportInput): VerdictSection['seenButAllowed'] {
  const entries = new Map<string, { count: number; status: 'allowed' | 'known'; note: string }>()
  for (const { anomaly, status, title, known } of findings.filter(other => other !== finding)) {
    if (status === 'bad') continue
    const entry = entries.get(anomaly)
    if (entry !== undefined) entry.count++
    else entries.set(anomaly, { count: 1, status, note: known === undefined ? title : `${title} (${known.link})` })
  }
  return [...entries].map(([anomaly, entry]) => ({ anomaly, ...entry }))
}

function storySection({ before, after, executions, cutShort, remaining, removed = [] }: ReportInput): StorySection {
  const row = (what: string, sizeOf: (size: ReportSize) => string) => ({
    what,
    before: sizeOf(before),
    after: sizeOf(after),
  })
  return {
    sizes: [
      row('client operations', ({ operations }) => String(operations)),
      row('faults, each lost or delayed message counted', ({ faults }) => String(faults)),
      row('servers', ({ servers }) => String(servers)),
      row('partitions', ({ partitions }) => String(partitions)),
      row('virtual time', ({ virtualUs }) => formatTime(virtualUs)),
    ],
    executions,
    cutShort,
    remaining: remaining.map(({ element, text, without }) => ({
      kind: element.kind,
      text,
      without,
      ...(isDetailOfFault(element) && { isDetail: true as const }),
    })),
    removed,
  }
}

function environmentOf({ cluster, topics, clients, latency, ...plan }: Plan): ReportModel['environment'] {
  return [
    ['servers', cluster.servers.map(({ host, roles }) => `${host} (${roles.join('+')})`).join(', ')],
    ...(cluster.metadata === 'zookeeper' ? [['metadata', 'ZooKeeper 3.8.4, as in Kafka 3.9'] as const] : []),
    ['topics', topics.map(describeTopic).join('; ')],
    ['other hosts', clients.map(({ host }) => host).join(', ')],
    // Stored plans have the abbreviation of KIP-890.
    ['features of the generated trial', plan.swarm.join(', ').replace('TV1', 'transaction.version=1') || 'none'],
    ['past bugs of Kafka switched on', plan.defects.join(', ') || 'none'],
    ['known issues of Kafka fixed', plan.fixes.join(', ') || 'none'],
    ['scheduling of threads', plan.interleaving.kind],
    [
      'network latency',
      latency.kind === 'constant' ? `${latency.minUs} us` : `${latency.minUs} to ${latency.maxUs} us`,
    ],
  ]
}

function describeTopic({ name, partitions, replicationFactor, configs }: Plan['topics'][number]): string {
  const settings = Object.entries(configs).map(([config, value]) => `${config}=${value}`)
  return `${name}: ${count(partitions, 'partition')}, RF ${replicationFactor}, ${settings.join(' ')}`
}

function operationsOf(history: readonly Operation[]): {
  operations: readonly OperationRow[]
  operationsOmitted: number
} {
  const rows: OperationRow[] = []
  let total = 0
  for (const operation of history) {
    total++
    const value = JSON.stringify(operation.value)
    // Most operations are polls. Of these, only completions with records or with an error are shown.
    if (operation.f === 'poll' && (operation.type === 'invoke' || value === '[["poll",{}]]')) continue
    rows.push({
      index: operation.index,
      time: operation.time,
      node: operation.node ?? '',
      process: String(operation.process),
      type: operation.type,
      f: operation.f,
      value: `${shortened(value, 300)}${operation.error === undefined ? '' : ` ${operation.error}`}`,
    })
  }
  const shown = rows.slice(-MAX_OPERATIONS)
  return { operations: shown, operationsOmitted: total - shown.length }
}
