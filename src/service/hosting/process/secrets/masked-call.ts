/**
 * Masks the secrets in an HTTP call of a real process before it is recorded. Known secrets get named masks, and other
 * possible credentials get fingerprints (keyed hashes). Sinks and injection points are named after the masked call.
 */
import { createHmac, randomBytes } from 'node:crypto'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { declaredCredentialsIn } from '../../../../base/secrets/credentials.ts'
import { unpacked } from '../../packed-body.ts'
import { isOpenHeader, schemeOf } from '../../shown-headers.ts'
import { idsIn, withIdsUnescaped } from '../../../side-effects.ts'
import { Masks } from '../../secrets/masks.ts'

export interface Call {
  readonly method: string
  readonly url: string
  readonly headers: Readonly<Record<string, string>>
  readonly bytes: Buffer
  readonly body: string
}

const KEY_NAME = 'kafka-trial:fingerprint-key'
/**
 * This key is never stored, so nobody can test a guessed password against a fingerprint. Worker threads inherit it,
 * because their runs are compared with each other.
 */
const KEY = (getEnvironmentData(KEY_NAME) as string | undefined) ?? randomBytes(32).toString('hex')
setEnvironmentData(KEY_NAME, KEY)

/**
 * Maps masked headers to the original call. A recording in memory shares these header objects; a stored one does not.
 */
const originals = new WeakMap<Call['headers'], Call>()

/** @param ofLogins the credentials that the processes of this run have obtained */
export function maskedCall(call: Call, masks: Masks, ofLogins = new Masks([])): Call {
  const hide = (text: string): string => ofLogins.hide(masks.hide(text), fingerprint)
  const hideUnknown = (value: string): string => (/^\[[^[\]]+\]$/.test(hide(value)) ? hide(value) : fingerprint(value))
  const headers = mapHeaders(call, (value, name) => {
    if (isOpenHeader(name, value)) return hide(value)
    const scheme = schemeOf(value)
    return scheme + hideUnknown(value.slice(scheme.length))
  })
  // The query is masked by itself, because a sink is named without it.
  const [, scheme = '', host = '', path = '', query = ''] = /^(\w+:\/\/)?(?:[^/?]*@)?([^/?]*)([^?]*)(.*)$/s.exec(
    call.url,
  )!
  const parameters = hide(query).replace(/([^?&=]+)=([^&[]+)(?=&|$)/g, (all, name: string, value: string) =>
    declaredCredentialsIn(name, value).length > 0 ? `${name}=${fingerprint(value)}` : all,
  )
  originals.set(headers, call)
  const address = ofLogins.hideAlike(masks.hideAddress(host, path))
  return { ...withBody(call, hide), url: scheme + address + parameters, headers }
}

export const isFromStoredRecording = (call: Call): boolean => !originals.has(call.headers)

/** Restores the call as it was sent, for the user's `check`. In a stored recording, fingerprints stay as they are. */
export function originalCall(call: Call, masks: Masks): Call {
  const reveal = (text: string): string => masks.reveal(text)
  return (
    originals.get(call.headers) ?? {
      ...withBody(call, reveal),
      url: reveal(call.url),
      headers: mapHeaders(call, reveal),
    }
  )
}

const mapHeaders = ({ headers }: Call, map: (value: string, name: string) => string): Call['headers'] =>
  Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, map(value, name)]))

/**
 * Replaces a value by a hash and the record ids in it. The hash has only letters, since digits could look like an id.
 */
export function fingerprint(value: string): string {
  const digest = createHmac('sha256', KEY).update(value).digest().subarray(0, 12)
  const letters = String.fromCharCode(...digest.map(byte => 97 + (byte % 26)))
  return `[${['masked', letters, ...idsIn(withIdsUnescaped(value))].join(':')}]`
}

function withBody(call: Call, change: (text: string) => string): Call {
  const { plain = call.bytes, pack } = unpacked(call) ?? {}
  const changed = Buffer.from(change(plain.toString('latin1')), 'latin1')
  const bytes = changed.equals(plain) ? call.bytes : (pack?.(changed) ?? changed)
  return { ...call, bytes, body: bytes.toString() }
}
