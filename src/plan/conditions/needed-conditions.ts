/** Finds the conditions that a violation needs, and their smallest values. */
import { conditionEntries, type ConditionName } from '../../config/conditions.ts'
import { isMixed, mixedName, partsOfVariant } from '../../config/variants.ts'
import { conditionNamed } from './catalogue.ts'
import { DAY, HOUR, MINUTE, SECOND, type Unit } from './units.ts'
import { type ConditionsAndVariant, withConditions } from './with-conditions.ts'

export type Fails = (candidate: ConditionsAndVariant) => Promise<boolean>

const BISECTIONS = 3

export const DECADES = [1, 10, 100, 1_000, 10_000, 100_000, 1_000_000].flatMap(power => [power, 2 * power, 5 * power])
export const ROUND_VALUES: Readonly<Record<Unit, readonly number[]>> = {
  records: DECADES,
  bytes: DECADES,
  ms: [
    ...DECADES.filter(ms => ms < SECOND),
    ...[SECOND, MINUTE].flatMap(unit => [1, 2, 5, 10, 30].map(times => times * unit)),
    HOUR,
    6 * HOUR,
    ...[1, 2, 4, 8, 14, 30, 100, 365].map(days => days * DAY),
  ],
}

/** Splits the input variant and the conditions into parts that can be tested separately. */
export const partsOf = ({ conditions, variant }: ConditionsAndVariant): readonly ConditionsAndVariant[] => [
  ...(variant === undefined ? [] : alone(variant).map(one => ({ variant: one }))),
  ...conditionEntries(conditions).map(([name, value]) => ({ conditions: { [name]: value } })),
]

const alone = (variant: string): readonly string[] =>
  isMixed(variant) ? partsOfVariant(variant).map(part => mixedName([part])) : [variant]

const joinVariants = (one: string | undefined, other: string | undefined): string | undefined =>
  one === undefined || other === undefined ? (one ?? other) : mixedName([one, other].flatMap(partsOfVariant))

export const joinParts = (parts: readonly ConditionsAndVariant[]): ConditionsAndVariant =>
  parts.reduce(
    (all, part) =>
      withConditions(
        {},
        { variant: joinVariants(all.variant, part.variant), conditions: { ...all.conditions, ...part.conditions } },
      ),
    {},
  )

/** Removes the parts without which the violation still occurs. Most violations need none, so that is tried first. */
export async function neededParts(failing: ConditionsAndVariant, fails: Fails): Promise<ConditionsAndVariant> {
  const parts = partsOf(failing)
  if (parts.length === 0 || (await fails({}))) return {}
  let kept = parts
  for (const part of parts) {
    const others = kept.filter(one => one !== part)
    if (others.length > 0 && (await fails(joinParts(others)))) kept = others
  }
  return joinParts(kept)
}

/**
 * Bisects each value on round numbers, which rise geometrically.
 * @param floorOf only larger values are tried
 */
export async function smallestValues(
  failing: ConditionsAndVariant,
  fails: Fails,
  floorOf: (name: ConditionName) => number = () => 0,
): Promise<ConditionsAndVariant> {
  let smallest = failing
  for (const [name, given] of conditionEntries(failing.conditions)) {
    const { scale } = conditionNamed(name)
    if (scale === undefined) continue
    const open = ROUND_VALUES[scale.unit].filter(one => one >= scale.least && one > floorOf(name) && one < given)
    const withValue = (value: number) => ({ ...smallest, conditions: { ...smallest.conditions, [name]: value } })
    const found = await bisect(open, value => fails(withValue(value)), BISECTIONS)
    if (found !== undefined) smallest = withValue(found)
  }
  return smallest
}

/** @returns the smallest of the rising values that was seen to fail */
export async function bisect(
  values: readonly number[],
  fails: (value: number) => Promise<boolean>,
  maxRuns = Infinity,
): Promise<number | undefined> {
  let smallest: number | undefined
  for (let runs = 0, open = values; runs < maxRuns && open.length > 0; runs++) {
    const middle = Math.floor(open.length / 2)
    if (await fails(open[middle]!)) [smallest, open] = [open[middle], open.slice(0, middle)]
    else open = open.slice(middle + 1)
  }
  return smallest
}
