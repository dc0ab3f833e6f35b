/** Decides which headers of an HTTP call may appear in a recording or a report, and masks the others. */
import { isHarmless } from '../../base/secrets/env-file.ts'
import { masked } from '../../base/secrets/secrets.ts'
import { IDEMPOTENCY_HEADER } from '../../base/names/idempotency-header.ts'

/** These headers only describe the message. Any other may be a credential, since each API names its own differently. */
const OPEN_HEADER = /^(?:content-(?:type|length|encoding|language)|accept(?:-\w+)?|user-agent|expect|date)$/

/** Clients add these by themselves, and they say nothing about a call. */
const OF_TRANSPORT = /^(?:host|connection|transfer-encoding|sec-fetch-\w+)$/

export const describesMessage = (name: string): boolean => OPEN_HEADER.test(name) || OF_TRANSPORT.test(name)

export const isOpenHeader = (name: string, value: string): boolean =>
  OPEN_HEADER.test(name) || IDEMPOTENCY_HEADER.test(name) || (name !== 'authorization' && isHarmless(name, value))

/** Returns the scheme of a credential, such as `Bearer ` for `Bearer abc`, or an empty string if it has none. */
export const schemeOf = (value: string): string => /^(?:Bearer|Basic) /i.exec(value)?.[0] ?? ''

/** Returns a line for each header. A possible credential is replaced by the name of its setting, or by `[masked]`. */
export function shownHeaders(headers: Readonly<Record<string, string | readonly string[] | undefined>>): string[] {
  return Object.entries(headers)
    .filter(([name]) => !OF_TRANSPORT.test(name))
    .flatMap(([name, given]) =>
      [given ?? []].flat().map(value => `${name}: ${isOpenHeader(name, value) ? value : hidden(value)}`),
    )
}

function hidden(value: string): string {
  const scheme = schemeOf(value)
  const rest = value.slice(scheme.length)
  // A value that is a mask already is kept, as in the calls of real processes, which are masked earlier.
  return scheme + (/^\[[\w.:~-]+\]$/.test(masked(rest)) ? masked(rest) : '[masked]')
}
