/**
 * Keeps the machine's locale out of trials. Node reads its default locale once, at its start, and cannot change it. So
 * the functions that use the default are replaced, and get the trial's locale as an argument. Outside of trials they
 * pass on what they are given. The replacements for the time zone come and go with them.
 */
import { onThreadReturn } from '../../../base/runtime/borrowed-thread.ts'
import { temporalIn } from './temporal.ts'
import { withZoneOption, zoneReplacements } from './time-zone.ts'

/** The locale of Node in a container without `LANG`. */
export const DEFAULT_LOCALE = 'en-US'

let runningTrials = 0
let localeOfProcess = (): string | undefined => undefined

const currentLocale = (): string | undefined => localeOfProcess() ?? (runningTrials > 0 ? DEFAULT_LOCALE : undefined)

/** Gives the default locale to all code that runs until the promise has settled: clients, checks and stubs. */
export async function withFixedLocale<T>(runTrial: () => Promise<T>): Promise<T> {
  const restore = replaceLocaleFunctions(globalThis)
  runningTrials++
  try {
    return await runTrial()
  } finally {
    runningTrials--
    restore()
  }
}

/** `ofProcess` returns the locale of the simulated process whose code is running, if there is one. */
export function followProcessLocales(ofProcess: () => string | undefined): void {
  onThreadReturn(replaceLocaleFunctions(globalThis))
  localeOfProcess = ofProcess
}

const supported = new Map<unknown, boolean>()

/** Node falls back to its default for a locale that it does not have. @throws RangeError for a malformed one */
export function isSupportedLocale(locales: Intl.LocalesArgument): boolean {
  const isSupported = supported.get(locales) ?? Intl.NumberFormat.supportedLocalesOf(locales as string).length > 0
  // A sort asks for each comparison.
  if (typeof locales === 'string') supported.set(locales, isSupported)
  return isSupported
}

/** For a function whose argument with this index is its locale. */
function localeHandler(index: number, withMore = (given: unknown[]) => given): ProxyHandler<Function> {
  const withLocale = (given: unknown[]): unknown[] => {
    const locale = currentLocale()
    const own = given[index] as Intl.LocalesArgument
    if (locale !== undefined && (own === undefined || !isSupportedLocale(own))) given[index] = locale
    return withMore(given)
  }
  return {
    apply: (original, self, given) => Reflect.apply(original, self, withLocale(given)),
    construct: (original, given, target) => Reflect.construct(original, withLocale(given), target) as object,
  }
}

/** The text of a date ends with the name of the time zone, in the language of the locale. */
const DATE_TEXT_HANDLER: ProxyHandler<Function> = {
  apply(original, date: Date) {
    const text = Reflect.apply(original, date, []) as string
    const locale = currentLocale()
    if (locale === undefined || !text.endsWith(')')) return text
    const parts = new Intl.DateTimeFormat(locale, { timeZoneName: 'long' }).formatToParts(date)
    return `${text.slice(0, text.indexOf('('))}(${parts.find(({ type }) => type === 'timeZoneName')!.value})`
  },
}

type Class = Function & { readonly supportedLocalesOf?: unknown }

const classesIn = (namespace: object = {}): (readonly [string, Class])[] =>
  Object.getOwnPropertyNames(namespace)
    .map(name => [name, Reflect.get(namespace, name) as Class] as const)
    .filter(([, value]) => typeof value === 'function' && value.prototype !== undefined)

/** Trials may overlap, so the originals come back only when the last user of a realm's replacements has ended. */
const replaced = new WeakMap<object, { users: number; readonly restore: () => void }>()

/** @returns a function that ends this use of the replacements */
export function replaceLocaleFunctions(realm: typeof globalThis): () => void {
  const state = replaced.get(realm) ?? { users: 0, restore: replaceIn(realm) }
  replaced.set(realm, state)
  state.users++
  return () => {
    if (--state.users > 0) return
    replaced.delete(realm)
    state.restore()
  }
}

function replaceIn(realm: typeof globalThis): () => void {
  const restores: (() => void)[] = []
  const set = (holder: object, name: string, value: unknown): void => {
    const found: unknown = Reflect.get(holder, name)
    Reflect.set(holder, name, value)
    restores.push(() => Reflect.get(holder, name) === value && Reflect.set(holder, name, found))
  }
  const replace = (holder: object, name: string, handler = localeHandler(0)): void =>
    set(holder, name, new Proxy(Reflect.get(holder, name) as Function, handler))
  const ofTemporal = classesIn(temporalIn(realm)).map(([, one]) => one)
  const ofDates = localeHandler(0, withZoneOption)
  for (const replacement of zoneReplacements(realm.Date, temporalIn(realm)?.Now)) replace(...replacement)
  for (const one of [realm.Number, realm.BigInt, realm.Date, realm.String, ...ofTemporal]) {
    const hasZone = one === realm.Date || one.name === 'Instant'
    for (const name of Object.getOwnPropertyNames(one.prototype))
      if (name.startsWith('toLocale')) replace(one.prototype, name, hasZone ? ofDates : undefined)
  }
  replace(realm.String.prototype, 'localeCompare', localeHandler(1))
  for (const name of ['toString', 'toTimeString']) replace(realm.Date.prototype, name, DATE_TEXT_HANDLER)
  for (const [name, { supportedLocalesOf, prototype }] of classesIn(realm.Intl)) {
    if (supportedLocalesOf === undefined) continue
    replace(realm.Intl, name, name === 'DateTimeFormat' ? ofDates : undefined)
    set(prototype, 'constructor', Reflect.get(realm.Intl, name))
  }
  return () => restores.reverse().forEach(restore => restore())
}
