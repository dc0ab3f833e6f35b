/** Lists what a shrunk failure requires apart from its faults: non-default settings and admin operations. */
import { changedSettingsOf, hiddenSettingsOf } from '../config/settings/plan-settings.ts'
import { DEFAULT_PRODUCER_CONFIG } from '../config/client.ts'
import type { NeededSetting, Needs } from '../config/needs.ts'
import type { PlanOperation } from '../config/workload.ts'
import { definitionOf } from '../nemesis/fault.ts'
import type { Plan } from './plan.ts'

const OF_ADMINISTRATOR: ReadonlySet<PlanOperation['f']> = new Set([
  'create-topic',
  'delete-topic',
  'recreate-topic',
  'alter-config',
  'create-partitions',
  'delete-records',
  'reassign',
  'elect-leader',
  'delete-offset',
  'delete-group',
  'fence-producer',
])

/** Removes the results of shrinking the settings, which no longer hold once the plan is changed. */
export const withoutNeeds = ({ needs: _, ...plan }: Plan): Plan => plan

/** @returns undefined if shrinking has not tested the settings of this plan for this anomaly */
export function needsOf(plan: Plan, anomaly: string): Needs | undefined {
  if (plan.needs?.anomaly !== anomaly) return undefined
  const changed = [...changedSettingsOf(plan), ...hiddenSettingsOf(plan)]
  const settings = plan.needs.settings.flatMap((name): NeededSetting[] => {
    const texts = changed.filter(one => one.name === name).map(one => one.texts())
    const value = [...new Set(texts.map(([text]) => text))].join(' and ')
    return texts.length === 0 ? [] : [{ name, value, standard: texts[0]![1] }]
  })
  const faults = plan.faults.filter(({ isMoment }) => isMoment !== true).map(({ action }) => action.kind)
  const actions = [
    ...plan.operations.map(({ f }) => f).filter(f => OF_ADMINISTRATOR.has(f)),
    ...faults.filter(kind => definitionOf(kind).needs.includes('admin')),
  ]
  const misconfiguration = misconfigurationOf(plan, settings)
  return {
    settings,
    actions: [...new Set(actions)],
    ...(plan.needs.hasShortTimeouts && { hasShortTimeouts: true }),
    ...((plan.needs.isFragile ?? (plan.needs.mayBeSmaller && actions.length > 0)) && { isFragile: true }),
    ...(misconfiguration !== undefined && { misconfiguration }),
  }
}

/** Kafka's configuration reference advises that the setting `name` be at least as large as the setting `least`. */
const ADVICE = [
  { name: 'producer.id.expiration.ms', least: 'delivery.timeout.ms', ms: DEFAULT_PRODUCER_CONFIG.deliveryTimeoutMs },
] as const

function misconfigurationOf(plan: Plan, needed: readonly NeededSetting[]): string | undefined {
  const valuesOf = (name: string): number[] =>
    changedSettingsOf(plan).flatMap(one => (one.name === name ? Number(one.value) : []))
  const broken = ADVICE.find(({ name, least, ms }) => {
    const others = valuesOf(least)
    const longestMs = others.length === 0 ? ms : Math.max(...others)
    return needed.some(one => one.name === name) && valuesOf(name).some(value => value < longestMs)
  })
  return broken && `Kafka's manual advises a ${broken.name} of at least ${broken.least}`
}
