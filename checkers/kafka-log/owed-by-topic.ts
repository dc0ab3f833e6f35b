/**
 * Histories of served clusters begin with what was owed, because each topic has its own settings and producers:
 *
 *   guarantees   by the nemesis: [{topics: [name, ...], config: GuaranteeConfig, logStart: {partition: offset}}, ...]
 *
 * `drained: false`: not every partition was read to its end after the faults. Topics with equal guarantees are checked
 * together, and topics that are not named (those that were deleted) not at all.
 */
import type { Operation } from '../../src/history/operation.ts'
import { mergeResults } from '../compose.ts'
import type { CheckContext, CheckResult, Finding, HistoryCheck } from '../contract.ts'
import { evidenceOf } from '../evidence/evidence.ts'
import { type GuaranteeConfig, type GuaranteeId, type GuaranteeSet, guaranteesFor, whyNotOwed } from '../guarantees.ts'
import { show } from '../show.ts'
import { AcrossTopics, type TopicPart } from './across-topics.ts'
import { partOf } from './part-of-operation.ts'

export const OWED = 'guarantees'

export interface OwedTopics {
  readonly topics: readonly string[]
  readonly config: GuaranteeConfig
  readonly logStart: { readonly [key: string]: number }
}

interface Part extends TopicPart {
  readonly check: HistoryCheck
}

export class OwedByTopic implements HistoryCheck {
  private readonly parts: readonly Part[]
  private readonly across: AcrossTopics
  private readonly none: HistoryCheck

  /** `operation`: what was owed. `begin`: begins the check of one part. */
  constructor(operation: Operation, context: CheckContext, begin: (context: CheckContext) => HistoryCheck) {
    const drained = context.drained && operation['drained'] !== false
    // The history has everything that a trial knows. Its equal values are numbered already.
    const whole = { ...context, isRecorded: false, hasEqualValues: true, drained }
    this.none = begin(whole)
    this.parts = (operation.value as unknown as readonly OwedTopics[]).map(({ topics, config, logStart }) => {
      const guarantees = guaranteesFor(config)
      return { topics: new Set(topics), guarantees, logStart, check: begin({ ...whole, guarantees, logStart }) }
    })
    this.across = new AcrossTopics(this.parts, own => begin({ ...whole, ...own }))
  }

  add(operation: Operation): void {
    for (const { topics, check } of this.parts) {
      const part = partOf(operation, topics)
      if (part !== undefined) check.add(part)
    }
    this.across.add(operation)
  }

  finish(): CheckResult {
    const finished = this.parts.map(({ check, guarantees }) => ({ result: check.finish(), guarantees }))
    const results = [...finished, ...this.across.finish()].map(({ result, guarantees }) => ({
      ...result,
      findings: result.findings.filter(isTold).map(finding => withReason(finding, guarantees)),
    }))
    const owed = new Set(this.parts.flatMap(({ guarantees }) => [...guarantees.owed]))
    return { ...(mergeResults(results) ?? this.none.finish()), owed: [...owed] }
  }
}

/** Leaves out what is no loss under any settings, such as records of several producers side by side. */
const isTold = ({ status, guarantee, anomaly }: Finding): boolean =>
  status === 'bad' || guarantee !== null || anomaly === 'unconfirmed-loss'

/** A title says why the cluster may do that: its user chose the settings, perhaps without knowing. */
function withReason(finding: Finding, guarantees: GuaranteeSet): Finding {
  const { status, guarantee, title, anomaly, key } = finding
  const why = status === 'allowed' && guarantee !== null ? whyNotOwed(guarantee as GuaranteeId, guarantees) : undefined
  if (why === undefined) return finding
  const what =
    anomaly === 'lost-write' || anomaly === 'unseen'
      ? `Acknowledged record ${show(evidenceOf(finding).value!)} on ${show(key!)} was lost`
      : title.replace(/\.$/, '')
  return { ...finding, title: `${what}; ${why}.` }
}
