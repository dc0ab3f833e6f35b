/** Sums up what the trials of a service have shown about its conditions. The order of the trials does not matter. */
import { groupBy } from '../../base/group-by.ts'
import { conditionEntries, type ConditionName, type Conditions } from '../../config/conditions.ts'
import { partsOfVariant } from '../../config/variants.ts'
import type { ConditionResults, Gap, Risk } from './condition-results.ts'

export interface ConditionTotals extends Omit<ConditionResults, 'runs'> {
  readonly largestPassed: Conditions
  /** For each condition, all the conditions of the violation in which it had its smallest value. */
  readonly smallestFailed: { readonly [Name in ConditionName]?: Conditions }
  /** The input variants that have run. */
  readonly variants: readonly string[]
}

const NONE: ConditionTotals = { largestPassed: {}, smallestFailed: {}, variants: [], risks: [] }

export function conditionTotalsOf({ runs, ...rest }: ConditionResults): ConditionTotals {
  const ofRuns = runs.map(({ conditions, variant, isValid }) => ({
    ...NONE,
    variants: variant === undefined ? [] : partsOfVariant(variant),
    ...(isValid
      ? { largestPassed: conditions }
      : { smallestFailed: Object.fromEntries(namesOf(conditions).map(name => [name, conditions])) }),
  }))
  return ofRuns.reduce<ConditionTotals>(addConditionTotals, { ...NONE, ...rest })
}

export function addConditionTotals(earlier: ConditionTotals | undefined, b: ConditionTotals): ConditionTotals {
  const a = earlier ?? NONE
  return {
    ...a,
    ...b,
    largestPassed: merge(a.largestPassed, b.largestPassed, (x, y) => y - x),
    smallestFailed: merge(a.smallestFailed, b.smallestFailed, (x, y, name) => x[name]! - y[name]! || bySize(x, y)),
    variants: [...new Set([...a.variants, ...b.variants])].sort(),
    risks: smallestRisks([...a.risks, ...b.risks]),
    notTried: merge(a.notTried ?? {}, b.notTried ?? {}, byText),
    undecided: merge(a.undecided ?? {}, b.undecided ?? {}, byText),
    droppedVariants: merge<string>(a.droppedVariants ?? {}, b.droppedVariants ?? {}, byText),
    ...mergeGaps(a, b),
  }
}

/** A fault that another run has tested is no gap. An unknown result stays one, because it may hide a violation. */
function mergeGaps(a: ConditionTotals, b: ConditionTotals): Pick<ConditionTotals, 'gaps' | 'errorPaths'> {
  const errorPaths: Record<string, string> = merge<string>(a.errorPaths ?? {}, b.errorPaths ?? {}, byText)
  const isUnknown = ({ result }: Gap): boolean => result === 'unknown'
  const all = [...(a.gaps ?? []), ...(b.gaps ?? [])]
    .filter(gap => gap.kind !== 'error-path' || isUnknown(gap) || errorPaths[gap.name] !== '')
    .sort((x, y) => Number(isUnknown(y)) - Number(isUnknown(x)) || byText(JSON.stringify(x), JSON.stringify(y)))
  const gaps = [...groupBy(all, ({ kind, name }) => `${kind} ${name}`).values()].map(([first]) => first!)
  for (const { kind, name, reason = '' } of gaps) if (kind === 'error-path') errorPaths[name] = reason
  return { ...((a.errorPaths ?? b.errorPaths) && { errorPaths }), ...((a.gaps ?? b.gaps) && { gaps }) }
}

/** The conditions that the definition states, and that no run has passed at their bound. */
export const unreachedBounds = ({ stated = {}, largestPassed }: ConditionTotals): readonly ConditionName[] =>
  namesOf(stated).filter(name => Number(stated[name]) > (largestPassed[name] ?? 0))

type ByName<T> = { readonly [Name in ConditionName]?: T }

const namesOf = (values: ByName<unknown>): ConditionName[] => Object.keys(values).sort() as ConditionName[]

/** Of two values for one name, keeps the one that sorts first. */
function merge<T>(a: ByName<T>, b: ByName<T>, compare: (x: T, y: T, name: ConditionName) => number): ByName<T> {
  // `sort` puts an absent value last, and does not compare it.
  const first = (name: ConditionName) => [a[name], b[name]].sort((x, y) => compare(x!, y!, name))[0]
  return Object.fromEntries(namesOf({ ...a, ...b }).map(name => [name, first(name)]))
}

const byText = (a: string, b: string): number => Number(a > b) - Number(a < b)

function bySize(a: Conditions, b: Conditions): number {
  const product = (conditions: Conditions) => conditionEntries(conditions).reduce((all, [, value]) => all * value, 1)
  return namesOf(a).length - namesOf(b).length || product(a) - product(b)
}

/** Keeps one risk per anomaly and set of conditions. A risk without faults is preferred, since it is more likely. */
function smallestRisks(risks: readonly Risk[]): Risk[] {
  const kindOf = ({ variant, anomaly, require = '' }: Risk): string =>
    `${variant} ${anomaly} ${require.replace(/^conditions: {.*?}(?: and )?/, '')}`
  const keyOf = (risk: Risk): string => `${namesOf(risk.conditions)} ${kindOf(risk)}`
  const sorted = risks.toSorted(
    (a, b) =>
      Number(a.faults !== undefined) - Number(b.faults !== undefined) ||
      byText(keyOf(a), keyOf(b)) ||
      bySize(a.conditions, b.conditions) ||
      byText(a.command, b.command),
  )
  return [...groupBy(sorted, keyOf).values()].map(([smallest]) => smallest!)
}
