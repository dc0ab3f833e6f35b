/** The footnotes of the table of guarantees: the known issues of Kafka that can break the claim of a row. */
import { count, listed } from '../src/base/text/words.ts'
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
  /** The ways in which the issue breaks the row's guarantee in its stored trial. They may differ from `symptom`. */
  readonly harms: readonly (keyof typeof HARMS)[]
  /** A link to the issue's ticket, or to Kafka's source code. */
  readonly link: string
  /** The kind of configuration that triggers the issue, or undefined if that is not known. */
  readonly kind: KindOfNeeds | undefined
  /** A description of what triggers the issue. */
  readonly needs: string
  /** Whether the issue has been observed on real Kafka. */
  readonly wasSeen: boolean
}

/** Numbers the footnotes in the order of the rows. Rows with the same issues and effects share a footnote. */
export class Footnotes {
  readonly all: (readonly MatrixIssue[])[] = []

  /** @returns undefined for a row without issues */
  numberOf(issues: readonly MatrixIssue[]): number | undefined {
    if (issues.length === 0) return undefined
    const idsOf = (some: readonly MatrixIssue[]): string => some.map(({ id, harms }) => [id, ...harms]).join()
    return this.all.findIndex(other => idsOf(other) === idsOf(issues)) + 1 || this.all.push(issues)
  }
}

/** Returns a phrase such as `a loss or a duplicate`. */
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

/** Returns a text such as `2 known issues of Kafka can break this: 2 with a changed setting`. */
export function footnoteSummary(issues: readonly MatrixIssue[]): string {
  const parts = Object.entries(KINDS).flatMap(([kind, words]) => {
    const { length } = issues.filter(issue => issue.kind === kind)
    return length === 0 ? [] : `${length} ${words}`
  })
  return `${count(issues.length, 'known issue')} of Kafka can break this: ${listed(parts)}`
}
