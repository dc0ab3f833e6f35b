/** The risks that a campaign has found and the stated bounds that it has not reached, in words. */
import { unlessSymptom } from '../../checkers/catalogue/mistakes.ts'
import { clocksText } from '../../reports/clock-sentence.ts'
import type { RiskReport } from '../../reports/report-model.ts'
import { count } from '../base/text/words.ts'
import type { ConditionName } from '../config/conditions.ts'
import { describeVariant } from '../config/variants.ts'
import { describeConditions } from '../plan/conditions/describe-conditions.ts'
import { requiredLine } from '../plan/conditions/unstated.ts'
import type { Risk } from '../plan/conditions/condition-results.ts'
import { unreachedBounds } from '../plan/conditions/condition-totals.ts'
import type { CampaignOutcome, DistinctFailure } from './campaign-outcome.ts'
import { type DamageRisk, limitFor } from '../trial/users/damage-risks.ts'

export interface CampaignRisk extends Risk, RiskReport, Partial<Pick<DamageRisk, 'limit' | 'amount' | 'candidates'>> {
  readonly workload: string
  /** Such as `never-handled when calls take 120 ms and 300 records wait`. */
  readonly text: string
  /** The line of the definition that makes it a failure. */
  readonly require: string
}

const OF_DAMAGE = { anomaly: 'limit-exceeded', conditions: {}, report: null }

/** Only the cause tells that two losses are one mistake. A campaign does not find the cause of every duplicate. */
const repeats = ({ anomaly, cause }: Risk, failure: DistinctFailure): boolean =>
  anomaly === failure.anomaly &&
  (cause === undefined ? anomaly === 'handled-twice' : (failure.causes ?? []).some(({ code }) => code === cause))

/** Several probes may find one mistake, and shrinking does not always remove the conditions that it does not need. */
function addsConditions(risk: Risk, other: Risk): boolean {
  const own = Object.keys(risk.conditions)
  const fewer = Object.keys(other.conditions)
  const isAlike = risk.anomaly === other.anomaly && risk.cause === other.cause && risk.variant === other.variant
  const hasCause = fewer.length > 0 || other.variant !== undefined
  return isAlike && hasCause && fewer.length < own.length && fewer.every(name => own.includes(name))
}

/** The condition that makes this damage a failure, if a probe tries one. */
export const conditionOf = ({ limit, cause, ordered }: DamageRisk): ConditionName | undefined =>
  limit === 'overtakingSteps' || (limit === 'ordered' && cause === undefined && ordered === undefined)
    ? limit
    : undefined

/** One run may show several risks. */
export const riskKey = (risk: DamageRisk | CampaignRisk): string =>
  `${risk.command} ${risk.limit === undefined ? risk.anomaly : `${risk.limit} ${risk.amount}`}`

type Found = Pick<CampaignOutcome, 'workloads' | 'failures' | 'riskReports'>

export const risksOf = (outcome: Found): readonly CampaignRisk[] =>
  foundRisks(outcome).map(risk => ({ ...risk, ...outcome.riskReports?.[riskKey(risk)] }))

const foundRisks = ({ workloads, failures }: Found): readonly CampaignRisk[] =>
  Object.entries(workloads).flatMap(([workload, { conditions, damage = [] }]) => [
    ...(conditions?.risks ?? [])
      .filter(risk => !failures.some(one => one.workload === workload && repeats(risk, one)))
      .filter((risk, _, all) => !all.some(other => addsConditions(risk, other)))
      .map(risk => ({
        workload,
        ...risk,
        text: textOf(risk),
        require: requiredLine(risk),
      })),
    // A probe that has found the same risk has also searched for its smallest conditions.
    ...damage
      .filter(risk => !(conditionOf(risk) && conditions?.risks.some(one => risk.limit in one.conditions)))
      .map(risk => ({
        workload,
        ...OF_DAMAGE,
        ...risk,
        ...(risk.limit === 'ordered' && { anomaly: 'out-of-order' }),
        ...(risk.limit === 'overtakingSteps' && { anomaly: 'never-handled', cause: 'overtaking-step' }),
        title: `In a valid trial, ${risk.text}.`,
        require: limitFor(risk),
      })),
  ])

const namedCause = ({ cause }: Risk): string | undefined => unlessSymptom(cause)

/** Two different causes need two fixes, so they stay apart even at one write. */
function isSameMistake(one: CampaignRisk, other: CampaignRisk): boolean {
  if (one.workload !== other.workload || one.anomaly !== other.anomaly || (one.unexplained ?? other.unexplained))
    return false
  if (one.limit !== undefined || other.limit !== undefined) return one.cause !== undefined && one.cause === other.cause
  return one.write !== undefined && one.write === other.write && (namedCause(other) ?? one.cause) === one.cause
}

/** Without a cause, the run may still show a second mistake, so it keeps its command. */
function otherRunText(risk: CampaignRisk): string {
  if (risk.limit !== undefined) return risk.text
  return circumstancesOf(risk) + (namedCause(risk) === undefined ? ` (${risk.command})` : '')
}

/** Returns the risks as people get them: one for each mistake, which names the other runs that have shown it. */
export function distinctRisks(outcome: Found): readonly CampaignRisk[] {
  const all = risksOf(outcome)
  const groups = new Map<CampaignRisk, CampaignRisk[]>()
  // The risk that explains the most stands for its group. Copies are only a consequence.
  const explains = (risk: CampaignRisk): number => Number(namedCause(risk) !== undefined && risk.limit !== 'copies')
  for (const risk of all.toSorted((a, b) => explains(b) - explains(a))) {
    const first = [...groups.keys()].find(one => isSameMistake(one, risk))
    if (first === undefined) groups.set(risk, [])
    else groups.get(first)!.push(risk)
  }
  return all.flatMap(risk => {
    const others = groups.get(risk)?.map(otherRunText)
    return others === undefined
      ? []
      : { ...risk, text: [risk.text, ...new Set(others)].filter(Boolean).join('; also ') }
  })
}

function textOf(risk: Risk): string {
  const { anomaly, unexplained, conditions, variant, faults } = risk
  const cause = namedCause(risk)
  const parts = [
    anomaly,
    cause && `(${cause})`,
    unexplained && `(${count(unexplained, 'unexplained record')}, unless the undeclared sink holds dead letters)`,
  ]
  const hasOnlyFaults = Object.keys(conditions).length === 0 && variant === undefined && faults !== undefined
  return `${parts.filter(Boolean).join(' ')}${hasOnlyFaults ? ',' : ''} ${circumstancesOf(risk)}`.trim()
}

function circumstancesOf({ conditions, variant, faults, wrongClocks, brokenKinds, clientBug }: Risk): string {
  const when = describeConditions(conditions, brokenKinds)
  const clocks = wrongClocks && `(${clocksText(wrongClocks.clocks)}, the smallest skew found)`
  const kind = variant && `with input in which ${describeVariant(variant)}`
  const input = [when && `when ${when}`, clocks, kind].filter(Boolean).join(' ')
  const bug = clientBug === undefined ? '' : ` (a known bug of ${clientBug} fired in that run)`
  return [input, faults && `with ${faults}`].filter(Boolean).join(', ') + bug
}

export const riskLines = (outcome: CampaignOutcome): readonly string[] =>
  distinctRisks(outcome).map(({ workload, text, command }) => `risk of ${workload}: ${text}: ${command}`)

/** A failure may end a campaign early, so only a service without one gets such a line. */
export const unreachedBoundLines = ({ workloads }: CampaignOutcome): readonly string[] =>
  Object.entries(workloads).flatMap(([name, { conditions, invalid }]) => {
    const names = conditions === undefined || invalid > 0 ? [] : unreachedBounds(conditions)
    return names.length === 0 ? [] : `note on ${name}: no trial has reached the stated ${names.join(', ')}`
  })
