/** The risks that a campaign has found and the stated bounds that it has not reached, in words. */
import { clocksText } from '../../reports/clock-sentence.ts'
import { count } from '../base/words.ts'
import { isUpdates, statedUpdatesLine } from '../config/variants.ts'
import { describeConditions } from '../plan/conditions/describe-conditions.ts'
import { conditionLines } from '../plan/conditions/unstated.ts'
import type { Risk } from '../plan/conditions/condition-results.ts'
import { unreachedBounds } from '../plan/conditions/condition-totals.ts'
import type { CampaignOutcome, DistinctFailure } from './campaign-outcome.ts'
import { type DamageRisk, limitFor } from '../trial/users/damage-risks.ts'

export interface CampaignRisk extends Risk, Partial<Pick<DamageRisk, 'limit' | 'amount'>> {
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
  (cause === undefined
    ? anomaly === 'handled-twice'
    : (failure.causes ?? []).some(({ code }) => code === cause && code !== 'first-difference'))

/** Several probes may find one mistake, and shrinking does not always remove the conditions that it does not need. */
function addsConditions(risk: Risk, other: Risk): boolean {
  const [own, fewer] = [Object.keys(risk.conditions), Object.keys(other.conditions)]
  const isAlike = risk.anomaly === other.anomaly && risk.cause === other.cause && risk.variant === other.variant
  const hasCause = fewer.length > 0 || other.variant !== undefined
  return isAlike && hasCause && fewer.length < own.length && fewer.every(name => own.includes(name))
}

export const risksOf = ({ workloads, failures }: CampaignOutcome): readonly CampaignRisk[] =>
  Object.entries(workloads).flatMap(([workload, { conditions, damage = [] }]) => [
    ...(conditions?.risks ?? [])
      .filter(risk => !failures.some(one => one.workload === workload && repeats(risk, one)))
      .filter((risk, _, all) => !all.some(other => addsConditions(risk, other)))
      .map(risk => ({
        workload,
        ...risk,
        text: textOf(risk),
        require: risk.require ?? boundsFor(risk),
      })),
    // A probe that has found the same risk also has a report.
    ...damage
      .filter(({ limit }) => limit !== 'overtakingSteps' || !conditions?.risks.some(one => limit in one.conditions))
      .map(risk => ({
        workload,
        ...risk,
        ...OF_DAMAGE,
        ...(risk.limit === 'ordered' && { anomaly: 'out-of-order' }),
        ...(risk.limit === 'overtakingSteps' && { anomaly: 'never-handled', cause: 'overtaking-step' }),
        title: `In a valid trial, ${risk.text}.`,
        require: limitFor(risk),
      })),
  ])

function textOf({ anomaly, cause, conditions, variant, faults, wrongClocks, brokenKinds, unexplained }: Risk): string {
  const when = describeConditions(conditions, brokenKinds)
  const clocks = wrongClocks && `(${clocksText(wrongClocks.clocks)}, the smallest skew found)`
  const parts = [
    anomaly,
    cause && `(${cause})`,
    unexplained && `(${count(unexplained, 'unexplained record')}, unless the undeclared sink holds dead letters)`,
    when && `when ${when}`,
    clocks,
    variant && `in the input variant ${variant}`,
  ]
  return parts.filter(Boolean).join(' ') + (faults === undefined ? '' : `, with ${faults}`)
}

function boundsFor({ conditions, variant = '' }: Risk): string {
  return conditionLines(conditions)[0] ?? (isUpdates(variant) ? statedUpdatesLine(variant) : 'strict: true')
}

export const riskLines = (outcome: CampaignOutcome): readonly string[] =>
  risksOf(outcome).map(({ workload, text, command }) => `risk of ${workload}: ${text}: ${command}`)

/** A failure may end a campaign early, so only a service without one gets such a line. */
export const unreachedBoundLines = ({ workloads }: CampaignOutcome): readonly string[] =>
  Object.entries(workloads).flatMap(([name, { conditions, invalid }]) => {
    const names = conditions === undefined || invalid > 0 ? [] : unreachedBounds(conditions)
    return names.length === 0 ? [] : `note on ${name}: no trial has reached the stated ${names.join(', ')}`
  })
