/** Parses and formats URL fragments such as `#step=3&tab=logs` and `#t=3044900&m=17`. */

/** What a report shows. A link may name only a part of it. */
export interface ShownState {
  /** The number of the selected step, counted from 1. */
  readonly step?: number | undefined
  /** The time of the cursor in microseconds, if no step is selected. */
  readonly t?: number | undefined
  /** The index of the selected message. */
  readonly m?: number | undefined
  readonly tab?: string | undefined
  /** As in `TimeView`. */
  readonly without?: number | undefined
}

/** Ignores what it cannot read. A fragment that is only a name, such as `#environment`, names a tab. */
export function parseHash(hash: string): ShownState {
  const fields = new URLSearchParams(hash.slice(1))
  const numberIn = (name: string): number | undefined =>
    /^\d{1,15}$/.test(fields.get(name) ?? '') ? Number(fields.get(name)) : undefined
  const tab = fields.get('tab') ?? /^#([\w-]+)$/.exec(hash)?.[1]
  return { step: numberIn('step'), t: numberIn('t'), m: numberIn('m'), tab, without: numberIn('without') }
}

export const hashOf = (shown: ShownState): string =>
  `#${Object.entries(shown)
    .flatMap(([name, value]) => (value === undefined ? [] : `${name}=${value}`))
    .join('&')}`
