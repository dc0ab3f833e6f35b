/** Which headers of an HTTP call may stand in a recording or a report. */
import { isHarmless } from '../base/secrets/env-file.ts'
import { masked } from '../base/secrets/secrets.ts'
import { IDEMPOTENCY_HEADER } from '../base/idempotency-header.ts'

/** These describe the message. Any other header may be a credential, since every API has its own name for one. */
const OPEN_HEADER = /^(?:content-(?:type|length|encoding|language)|accept(?:-\w+)?|user-agent|expect|date)$/

/** Clients add these by themselves, and they say nothing about a call. */
const OF_TRANSPORT = /^(?:host|connection|transfer-encoding|sec-fetch-\w+)$/

export const isOpenHeader = (name: string, value: string): boolean =>
  OPEN_HEADER.test(name) || IDEMPOTENCY_HEADER.test(name) || (name !== 'authorization' && isHarmless(name, value))

/** `Bearer ` of `Bearer abc`; empty: the value has no scheme. */
export const schemeOf = (value: string): string => /^(?:Bearer|Basic) /i.exec(value)?.[0] ?? ''

/** One line for each header. A value that may be a credential has the name of its setting, or else `[masked]`. */
export function shownHeaders(headers: Readonly<Record<string, string | readonly string[] | undefined>>): string[] {
  return Object.entries(headers)
    .filter(([name]) => !OF_TRANSPORT.test(name))
    .flatMap(([name, given]) =>
      [given ?? []].flat().map(value => `${name}: ${isOpenHeader(name, value) ? masked(value) : hidden(value)}`),
    )
}

function hidden(value: string): string {
  const scheme = schemeOf(value)
  const rest = value.slice(scheme.length)
  // The call of a real process is masked already.
  return scheme + (/^\[[\w.:-]+\]$/.test(masked(rest)) ? masked(rest) : '[masked]')
}
