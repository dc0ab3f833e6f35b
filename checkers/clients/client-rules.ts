/** The rules that every producer and consumer must keep on the wire, as one monitor. */
import type { CheckResult } from '../contract.ts'
import { FindingCollector } from '../finding-collector.ts'
import type { GuaranteeSet } from '../guarantees.ts'
import type { WireWatch } from '../invariants/rules/watch.ts'
import {
  type BrokenRule,
  type ClientRule,
  ClientWire,
  type ReportRule,
  softwareOf,
  type WireClient,
} from './client-wire.ts'
import { reportDeliveredJumps } from './delivered-jumps.ts'
import { OwnerRule } from './owner-rule.ts'
import { PositionRule } from './position-rule.ts'
import { SequenceRule } from './sequence-rule.ts'

export const CLIENT_RULES = {
  name: 'client-rules',
  describes: 'consumers neither skip nor go back, producers reuse no sequence number, and only owners commit offsets',
} as const

/**
 * `reference`: our own clients, whose seeks are observed. `library`: a real client that never seeks. `application`: it
 * may seek, which looks the same on the wire, so a broken rule only explains other findings.
 */
export type ClientKind = 'reference' | 'library' | 'application'

const PROMISES: Readonly<Record<ClientRule, string>> = {
  'position-goes-back': 'Without a rebalance, a seek or a truncation, a consumer reads no delivered record again',
  'position-skips': 'Without a rebalance, a seek or a reset, a consumer continues where it was',
  'sequence-reused': 'A sequence number belongs to one record, once a broker may have stored it',
  'offsets-from-non-owner': 'Only the owner of a partition commits its offsets',
}

/** An application that seeks all the time must not fill the memory. */
const MAX_KEPT = 10_000

export class ClientRules {
  readonly kind: ClientKind
  readonly broken: BrokenRule[] = []
  private readonly guarantees: GuaranteeSet
  private readonly wire: ClientWire

  constructor(watch: WireWatch, kind: ClientKind, guarantees: GuaranteeSet) {
    this.kind = kind
    this.guarantees = guarantees
    const wire = (this.wire = new ClientWire(watch))
    const report: ReportRule = broken => {
      // Some plans leave out the group's metadata on purpose, and their configuration allows the duplicates.
      if (kind === 'reference' && broken.isAnonymous === true) return
      if (this.broken.length < MAX_KEPT) this.broken.push({ time: watch.now, ...broken })
    }
    const filtered = kind === 'library' ? reportDeliveredJumps(wire, report) : report
    for (const Rule of [PositionRule, SequenceRule, OwnerRule]) new Rule(wire, filtered, kind !== 'reference')
  }

  get clients(): readonly WireClient[] {
    return this.wire.all
  }

  results(): readonly CheckResult[] {
    if (this.kind === 'application') return []
    const found = new FindingCollector(CLIENT_RULES.name, this.guarantees)
    for (const { rule, client, key, offsets, what, before, time } of this.broken) {
      const title = `${client.host} ${what}.`
      found.add(rule, () => ({
        title,
        evidence: { node: client.host, software: softwareOf(client), time, ...(offsets && { offsets }) },
        steps: [...before.map(step => ({ text: step.text, time: step.time })), { text: title, time }],
        contradiction: `${PROMISES[rule]}; however, ${title}`,
        key,
      }))
    }
    return [found.result()]
  }
}
