/**
 * Collects the anomalies that a checker finds: the full count of every anomaly, and its 8 most informative instances.
 * An instance is built only if it is kept, so a history with a hundred thousand anomalies costs little more than a
 * history with eight.
 */
import type { EvidenceByAnomaly } from './evidence/evidence.ts'
import { type AnomalyId, statusOf } from './anomalies.ts'
import type { CheckResult, ExplanationStep, Finding } from './contract.ts'
import type { GuaranteeId, GuaranteeSet } from './guarantees.ts'
import { type UnknownReason, withVerdict } from './verdict.ts'

export const KEPT_INSTANCES = 8

let keptInstances = KEPT_INSTANCES

export const keepsAllFindings = (): boolean => keptInstances === Infinity

/** The checkers that `check` runs keep every instance. They are synchronous, so no other check sees this. */
export function withAllFindings<T>(check: () => T): T {
  keptInstances = Infinity
  try {
    return check()
  } finally {
    keptInstances = KEPT_INSTANCES
  }
}

/** What a checker writes about an instance of an anomaly. `Finding` explains the fields. */
export interface FindingBody<A extends AnomalyId = AnomalyId> {
  readonly title: string
  readonly evidence: EvidenceByAnomaly[A]
  readonly steps: readonly ExplanationStep[]
  readonly contradiction: string
  readonly key?: string
  readonly offset?: number
}

interface Instance {
  readonly status: 'bad' | 'allowed'
  readonly guarantee: GuaranteeId | null
  readonly richness: number
  readonly build: () => FindingBody
}

interface Kind {
  count: number
  bad: number
  readonly kept: Instance[]
}

export class FindingCollector {
  private readonly checker: string
  private readonly guarantees: GuaranteeSet
  private readonly kinds = new Map<string, Kind>()

  constructor(checker: string, guarantees: GuaranteeSet) {
    this.checker = checker
    this.guarantees = guarantees
  }

  get anyBad(): boolean {
    for (const kind of this.kinds.values()) if (kind.bad > 0) return true
    return false
  }

  /**
   * `requires`: the guarantees that must all hold, so that this instance is a violation; absent: those of the
   * catalogue. With an empty list the instance is always a violation, with `never` it is only counted and shown as
   * allowed.
   *
   * `richness`: how well the instance explains the anomaly. Among instances of equal status the collector keeps those
   * with the larger `richness`, then the earlier instances.
   *
   * `guarantees`: what is owed where the instance happened, if that differs from the rest.
   */
  add<A extends AnomalyId>(
    anomaly: A,
    build: () => FindingBody<NoInfer<A>>,
    requires?: readonly GuaranteeId[] | 'never',
    richness = 0,
    guarantees = this.guarantees,
  ): void {
    let kind = this.kinds.get(anomaly)
    if (kind === undefined) {
      kind = { count: 0, bad: 0, kept: [] }
      this.kinds.set(anomaly, kind)
    }
    const instance: Instance = { ...statusOf(anomaly, guarantees, requires), richness, build }
    kind.count++
    if (instance.status === 'bad') kind.bad++
    const { kept } = kind
    let place = kept.length
    while (place > 0 && ranksAbove(instance, kept[place - 1]!)) place--
    if (place >= keptInstances) return
    kept.splice(place, 0, instance)
    if (kept.length > keptInstances) kept.pop()
  }

  /**
   * Counts more instances of an anomaly without keeping them. `requires` as in `add`, which must have been called for
   * this anomaly before.
   */
  count(anomaly: AnomalyId, times: number, requires?: readonly GuaranteeId[] | 'never'): void {
    const kind = this.kinds.get(anomaly)
    if (kind === undefined) return
    kind.count += times
    if (statusOf(anomaly, this.guarantees, requires).status === 'bad') kind.bad += times
  }

  findings(): Finding[] {
    const findings: Finding[] = []
    for (const [anomaly, kind] of this.kinds) {
      for (const { status, guarantee, build } of kind.kept)
        findings.push({ anomaly, checker: this.checker, status, guarantee, ...build() })
    }
    // Bad findings first, otherwise in the order in which their anomalies were first seen.
    return [...findings.filter(one => one.status === 'bad'), ...findings.filter(one => one.status !== 'bad')]
  }

  /** `reason` makes the verdict unknown, unless a bad anomaly was found. */
  result(why?: UnknownReason): CheckResult {
    const counts: { [anomaly: string]: number } = {}
    const bad: { [anomaly: string]: number } = {}
    for (const [anomaly, kind] of this.kinds) {
      counts[anomaly] = kind.count
      bad[anomaly] = kind.bad
    }
    const { checker } = this
    return withVerdict({ checker, findings: this.findings(), counts, bad, ...why })
  }
}

function ranksAbove(a: Instance, b: Instance): boolean {
  if (a.status !== b.status) return a.status === 'bad'
  return a.richness > b.richness
}
