/** The footnotes of the table of guarantees: the known issues of Kafka that can break the claim of a row. */
import { count, listed } from '../src/base/words.ts'
import type { KindOfNeeds } from '../src/config/needs.ts'

const HARMS = {
  loss: 'a loss',
  duplicate: 'a duplicate',
  reorder: 'a wrong order',
  aborted: 'an aborted read',
  stale: 'a stale read',
}

export interface MatrixIssue {
  readonly id: string
  readonly symptom: string
  /** By what it breaks the claim of the row in its stored trial. Its symptom may be another harm. */
  readonly harms: readonly (keyof typeof HARMS)[]
  /** Its ticket, or the code of Kafka. */
  readonly link: string
  /** Undefined: its needs are not known. */
  readonly kind: KindOfNeeds | undefined
  /** In words. */
  readonly needs: string
  /** On real Kafka. */
  readonly wasSeen: boolean
}

/** Numbers the footnotes as rows come. Rows with the same issues and harms share one. */
export class Footnotes {
  readonly all: (readonly MatrixIssue[])[] = []

  /** @returns undefined for a row without issues */
  numberOf(issues: readonly MatrixIssue[]): number | undefined {
    if (issues.length === 0) return undefined
    const idsOf = (some: readonly MatrixIssue[]): string => some.map(({ id, harms }) => [id, ...harms]).join()
    return this.all.findIndex(other => idsOf(other) === idsOf(issues)) + 1 || this.all.push(issues)
  }
}

/** Such as `a loss or a duplicate`. */
export const harmsText = ({ harms }: MatrixIssue): string => harms.map(harm => HARMS[harm]).join(' or ')

export const evidenceText = ({ wasSeen }: MatrixIssue): string =>
  wasSeen ? 'seen on real Kafka' : 'only read in its source'

const KINDS: Readonly<Record<KindOfNeeds, string>> = {
  defaults: 'with default or recommended settings',
  administrator: "after an administrator's action",
  setting: 'with a changed setting',
  misconfiguration: 'by a misconfiguration',
  open: 'whose needs are not established',
}

/** Such as `3 known issues of Kafka can break this: 1 with default settings and 2 with a changed setting`. */
export function footnoteSummary(issues: readonly MatrixIssue[]): string {
  const parts = Object.entries(KINDS).flatMap(([kind, words]) => {
    const { length } = issues.filter(issue => issue.kind === kind)
    return length === 0 ? [] : `${length} ${words}`
  })
  return `${count(issues.length, 'known issue')} of Kafka can break this: ${listed(parts)}`
}
