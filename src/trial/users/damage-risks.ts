/** Collects the damage that valid trials of a service have allowed. A campaign keeps the worst trial of each kind. */
import type { CheckResult, Finding } from '../../../checkers/contract.ts'
import { type AllowedDamage, USUAL_DAMAGE } from '../../../checkers/exemptions.ts'
import { groupBy } from '../../base/group-by.ts'
import type { RiskReport } from '../../../reports/report-model.ts'
import { usualFix } from '../../../checkers/catalogue/repeating-fixes.ts'

export interface DamageRisk extends AllowedDamage, Partial<RiskReport> {
  /** The experiment of its trial, such as `kill before OffsetCommit`. Absent if the faults were random. */
  readonly faults?: string
  /** The experiments of its run, if there were several and the damage names no record. */
  readonly candidates?: readonly string[]
  readonly token: string | null
  /** The shell command that replays the trial. */
  readonly command: string
}

export const damageIn = (results: readonly CheckResult[]): readonly AllowedDamage[] =>
  results.flatMap(({ risks = [] }) => risks)

const byText = (a: string, b: string): number => Number(a > b) - Number(a < b)

/** The result does not depend on the order in which trials end. */
export function worstDamage<T extends DamageRisk>(...lists: readonly (readonly T[] | undefined)[]): T[] {
  const all = lists.flatMap((list = []) => list)
  all.sort((a, b) => byText(a.limit, b.limit) || b.amount - a.amount || byText(a.command, b.command))
  return [...groupBy(all, ({ limit, cause }) => `${limit} ${cause}`).values()].map(([worst]) => worst!)
}

export function limitFor({ limit, ordered = [] }: AllowedDamage): string {
  if (limit === 'overtakingSteps' || (limit === 'ordered' && ordered.length === 0))
    return `conditions: { ${limit}: true }`
  // At-least-once delivery always makes some copies, so no correct service could meet a limit of 0.
  if (limit === 'copies') return `limits: { copies: ${USUAL_DAMAGE.copies} }`
  return limit === 'ordered' ? `ordered: [${ordered.map(name => `'${name}'`).join(', ')}]` : `limits: { ${limit}: 0 }`
}

/** For the replay of a single trial. */
export const damageLines = (service: string, damage: readonly AllowedDamage[] = []): string[] =>
  damage.map(one => {
    const fix = one.cause === undefined ? '' : ` The cause is ${one.cause}. ${usualFix(one.cause)}`
    return `risk of ${service}: ${one.text}.${fix} It is a failure with ${limitFor(one)}`
  })

/** Returns the risk of a valid trial as the subject of its report. */
export function riskFinding(workload: string, risk: AllowedDamage): Finding {
  const { limit, amount, id, rewind, text } = risk
  return {
    anomaly: 'limit-exceeded',
    checker: workload,
    status: 'allowed',
    isUsers: true,
    isBuiltIn: true,
    guarantee: null,
    title: `${text[0]!.toUpperCase()}${text.slice(1)}.`,
    contradiction: '',
    evidence: { limit, amount, ...(id !== undefined && { id }), ...(rewind && { rewind }) },
    steps: [],
  }
}
