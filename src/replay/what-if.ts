/**
 * Runs a failing plan without one of its faults, random events or operations at a time, and puts the events of each run
 * beside those of the failing run. The report shows what each of them is needed for.
 */
import type { Finding } from '../../checkers/contract.ts'
import { alignEvents } from '../../reports/page/sections/align-events.ts'
import type { Variant, WhatIf } from '../../reports/page/page-data.ts'
import { nearestPassing } from '../../reports/page/variants.ts'
import { isHarness } from '../../reports/story/host-names.ts'
import type { Workload } from '../../workloads/contract.ts'
import { ColumnarTrace } from '../simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../reports/trace/timeline/build-timeline.ts'
import type { Timeline, TimelineEvent } from '../../reports/trace/timeline/timeline.ts'
import { runAttributed } from '../trial/attribution/attribute-findings.ts'
import { backendOf, canVaryPlans } from '../backend/backend.ts'
import { DRAIN_HOST } from '../backend/reserved-hosts.ts'
import { controlSettings } from '../trial/explain/cause-controls.ts'
import { sameReason } from '../trial/same-failure.ts'
import { firstBad, type TrialResult } from '../trial/trial-result.ts'
import type { TracedRun } from './failure-report.ts'
import { type Switchable, switchables } from './switchable.ts'

export interface WhatIfBudget {
  readonly runs: number
  /** Kernel events of all runs together: the same on every machine, unlike seconds. */
  readonly events: number
  /** True: no further run begins. */
  readonly isInterrupted?: (() => boolean) | undefined
}

/** Events of some five seconds of one processor. */
export const WHAT_IF_BUDGET: WhatIfBudget = { runs: 8, events: 100_000 }

/** These events name their hosts in their text, so the page need not write the host before it. */
const NAMES_HOSTS: ReadonlySet<TimelineEvent['kind']> = new Set(['fault', 'fault-ended'])
/** Events of one run that are compared. */
const MAX_EVENTS = 300
/** Events from this long before the story to this long after it are compared. */
const BEFORE_US = 2_000_000
const AFTER_US = 3_000_000

/** @returns undefined when the run has no finding, its backend cannot vary plans, or nothing can be left out */
export async function runWhatIf(
  run: TracedRun,
  workload: Workload,
  budget: WhatIfBudget = WHAT_IF_BUDGET,
): Promise<WhatIf | undefined> {
  const { finding, result } = run
  if (finding === undefined || !canVaryPlans(backendOf(run.plan))) return undefined
  const variants: Variant[] = []
  const untried: string[] = []
  let spent = 0
  for (const candidate of switchables(run)) {
    // The failing run tells how long the next run may take.
    const isOver = variants.length >= budget.runs || spent + result.digests.eventCount > budget.events
    if (isOver || budget.isInterrupted?.() === true) untried.push(candidate.text)
    else variants.push(await runWithout(candidate, run, { workload, finding, onRun: count => void (spent += count) }))
  }
  return variants.length + untried.length === 0 ? undefined : { variants, nearest: nearestPassing(variants), untried }
}

interface WhatIfCheck {
  readonly workload: Workload
  readonly finding: Finding
  /** Called after each run with the number of its events. */
  readonly onRun: (eventCount: number) => void
}

async function runWithout(
  { kind, text, planWithout }: Switchable,
  failing: TracedRun,
  { workload, finding, onRun }: WhatIfCheck,
): Promise<Variant> {
  const { checkers } = failing
  const trace = new ColumnarTrace()
  const variant = { without: text, kind }
  let result: TrialResult
  try {
    result = await runAttributed(planWithout, workload, {
      trace,
      coverage: false,
      given: controlSettings(failing),
      onRun,
      ...(checkers === undefined ? {} : { checkers }),
    })
  } catch {
    // A user's client may fail in a way that ends the run. The report of the failure is still wanted.
    return { ...variant, ends: 'error', isSame: false, events: [] }
  }
  const other = buildTimeline(trace, { servers: planWithout.cluster.servers, faults: result.faults })
  return { ...variant, ...endOf(result, workload, finding), events: compare(failing, other) }
}

function endOf(result: TrialResult, workload: Workload, finding: Finding): Pick<Variant, 'ends' | 'isSame'> {
  const isSame = result.findings.some(other => sameReason(workload.name, finding, other))
  if (isSame) return { ends: finding.anomaly, isSame }
  const ends = firstBad(result)?.anomaly ?? (result.verdict === 'unknown' ? 'undecided' : 'valid')
  return { ends, isSame }
}

function compare({ timeline, story }: TracedRun, other: Timeline): Variant['events'] {
  const times = story.flatMap(({ time }) => (time === null ? [] : [time]))
  const from = Math.min(...times) - BEFORE_US
  const to = Math.max(...times) + AFTER_US
  const both = [timeline, other].map(({ events, ...rest }) => {
    const end = Math.min(to, drainStart({ events, ...rest }))
    return events
      .filter(({ time, weight, host }) => weight > 0 && time >= from && time < end && !isHarness(host))
      .map(event => (NAMES_HOSTS.has(event.kind) ? { ...event, host: '' } : event))
  })
  const isLong = both.some(({ length }) => length > MAX_EVENTS)
  const [left, right] = both.map(events => (isLong ? keyEventsOf(events) : events))
  return alignEvents(left!, right!)
}

/** The last ones are closest to the failure. */
const keyEventsOf = (events: readonly TimelineEvent[]): readonly TimelineEvent[] =>
  events.filter(({ weight }) => weight >= 2).slice(-MAX_EVENTS)

/** When everything is read back at the end of the trial. */
function drainStart({ hosts, messages, end }: Timeline): number {
  const drain = hosts.findIndex(({ name }) => name === DRAIN_HOST)
  const first = Array.prototype.indexOf.call(messages.from, drain)
  return first < 0 ? end + 1 : messages.sentAt[first]!
}
