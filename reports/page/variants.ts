/** Describes the "what if" runs, each of which repeats a failing plan without one fault, operation or random event. */
import type { ReportModel } from '../report-model.ts'
import type { AlignedEvent, Variant, WhatIf } from './page-data.ts'

export const isInBoth = ({ failing, other }: AlignedEvent): boolean => failing !== null && other !== null

/** Returns the CSS class and the text for the outcome of such a run. */
export function endingOf({ ends, isSame }: Pick<Variant, 'ends' | 'isSame'>): readonly ['ok' | 'bad' | 'none', string] {
  if (ends === 'valid') return ['ok', 'passes without it']
  if (ends === 'undecided') return ['none', 'cannot be checked without it']
  if (ends === 'error') return ['none', 'does not run without it']
  return ['bad', isSame ? 'fails without it, too' : `another failure without it: ${ends}`]
}

/**
 * Returns the index of the passing run that differs least from the failing run, or null if none passes. A run that
 * omits an operation may pass trivially, so it is chosen only if no other run passes.
 */
export function nearestPassing(variants: readonly Variant[]): number | null {
  const passing = variants.flatMap(({ ends, kind, events }, index) => {
    if (ends !== 'valid') return []
    return [{ index, isOperation: kind === 'operation', differences: events.filter(one => !isInBoth(one)).length }]
  })
  passing.sort((a, b) => Number(a.isOperation) - Number(b.isOperation) || a.differences - b.differences)
  return passing[0]?.index ?? null
}

type Remaining = ReportModel['story']['remaining'][number]

export interface Matched {
  /** For each element of the plan, the run that omits it, if there is one. */
  readonly ofElements: readonly (Variant | undefined)[]
  /** The runs that omit something other than these elements. */
  readonly others: readonly Variant[]
}

/** Matches runs to elements by their descriptions. Two elements with the same description get different runs. */
export function matchVariants(remaining: readonly Remaining[], whatIf: WhatIf | undefined): Matched {
  const others = [...(whatIf?.variants ?? [])]
  const ofElements = remaining.map(({ text, kind }) => {
    const place = others.findIndex(variant => variant.without === text && variant.kind === kind)
    return place < 0 ? undefined : others.splice(place, 1)[0]
  })
  return { ofElements, others }
}
