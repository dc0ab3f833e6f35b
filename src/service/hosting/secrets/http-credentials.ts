/** Finds the credentials in HTTP messages: those that a request presents, and those that a response issues. */
import { unescape } from 'node:querystring'
import { IDEMPOTENCY_HEADER } from '../../../base/names/idempotency-header.ts'
import {
  declaredCredentialsIn,
  distinctiveCredentialsIn,
  looksGenerated,
  mayIdentify,
} from '../../../base/secrets/credentials.ts'
import { isHarmless, isSecretName } from '../../../base/secrets/env-file.ts'
import { AUTHORIZATION } from '../../../base/secrets/secret-forms.ts'
import { isGeneratedToken, mayBeToken } from '../../../base/secrets/url-tokens.ts'
import { jsonIn } from '../../definition/feeds/responses.ts'
import type { HttpRequest } from '../runtime.ts'
import { MASK } from './masks.ts'

export type Credential = readonly [name: string, value: string]

/** Tells whether a text has the id of a record or a request. */
type HasId = (text: string) => boolean

export interface Message {
  readonly headers?: HttpRequest['headers']
  readonly body?: string | Uint8Array
}

/** These patterns also read a body that is cut off. Their bounds keep the search linear. */
const JSON_FIELDS = /"([\w.-]{1,80})"\s*:\s*\[?\s*"((?:[^"\\]|\\.){1,8192})/g
const PARAMETERS = /(?<![^?&;\s])([\w.-]{1,80})=([^&;\s"<]{1,8192})/g
const XML_ELEMENTS = /<([\w.:-]{1,80})>([^<]{1,8192})/g

/** A shorter token of a login, such as `token`, is also a word of other texts. */
const MIN_PLAIN_LENGTH = 8

function fieldsIn(text: string): readonly Credential[] {
  const found = (pattern: RegExp, decode: (value: string) => string): Credential[] =>
    [...text.matchAll(pattern)].map(([, name, value]) => [name!, decode(value!)])
  return [
    ...found(JSON_FIELDS, value => String(jsonIn(`"${value}"`) ?? value)),
    ...found(PARAMETERS, unescape),
    ...found(XML_ELEMENTS, value => value.trim()),
  ]
}

/** A report must show an idempotency key, because a key that changes explains a duplicate. */
const namesCredential = (name: string): boolean => isSecretName(name) && !IDEMPOTENCY_HEADER.test(name.toLowerCase())

const declared = ([name, value]: Credential): readonly Credential[] =>
  namesCredential(name) ? declaredCredentialsIn(name, value).map(one => [name, one]) : []

function inHeaders({ headers = {} }: Message): readonly Credential[] {
  return Object.entries(headers).flatMap(([name, given = []]) =>
    [given].flat().flatMap((value): readonly Credential[] => {
      if (name.endsWith('authorization')) {
        const credential = AUTHORIZATION.exec(value)?.[2] ?? value
        return declared(['token', credential]).map(([, one]) => [name, one])
      }
      if (name.endsWith('cookie')) return fieldsIn(value).filter(([, one]) => looksGenerated(one))
      // A header such as `location` has a query.
      return [[name, value] as const, ...fieldsIn(value)].flatMap(declared)
    }),
  )
}

/** The calls of a recording are masked already. */
const isNoMask = ([, value]: Credential): boolean => !MASK.test(value)

export const textOf = (body: Message['body'] = ''): string =>
  typeof body === 'string' ? body : Buffer.from(body).toString()

const isForRecord = ({ url, body }: HttpRequest, hasId: HasId): boolean => hasId(`${url} ${body}`)

/** A call that belongs to no record may be a login, unless it only reads something else than a credential. */
export const mayLogIn = (call: HttpRequest, hasId: HasId): boolean =>
  !isForRecord(call, hasId) && (call.method !== 'GET' || isSecretName(lastSegment(call)))

const lastSegment = ({ url }: HttpRequest): string => url.split('?')[0]!.split('/').at(-1)!

export function presentedIn(call: HttpRequest, hasId: HasId): readonly Credential[] {
  const { url, body } = call
  const isData = isForRecord(call, hasId)
  // In the body of a record, a field such as `objectKey` identifies something.
  const ofBody = fieldsIn(body).filter(([name]) => !isData || !mayIdentify(name))
  const login = /^\w+:\/\/[^/:@]*:([^/]+)@/.exec(url)?.[1]
  const fields = [...fieldsIn(url), ...ofBody, ...(login === undefined ? [] : [['password', unescape(login)] as const])]
  return [...inHeaders(call), ...fields.flatMap(declared)].filter(isNoMask)
}

/** A segment of a path has no name of its own. */
export const IN_PATH = 'path'

/** The parts of a URL that look like tokens, whatever their names are. Some may be ids. */
export function possibleTokensIn(url: string): readonly Credential[] {
  const [, path = '', query = ''] = /^(?:\w+:\/\/[^/?]*)?([^?]*)(.*)$/s.exec(url)!
  const segments = path.split('/').map((segment): Credential => [IN_PATH, unescape(segment)])
  const parameters = fieldsIn(query).filter(([name]) => !IDEMPOTENCY_HEADER.test(name.toLowerCase()))
  // A query has all kinds of data, and a long number in a path is no setting such as a port.
  return [
    ...segments.filter(([, value]) => mayBeToken(value)),
    ...parameters.filter(([name, value]) => isGeneratedToken(value) && !isHarmless(name, value)),
  ].filter(isNoMask)
}

/** The credentials that the names of their fields or headers reveal. */
export const declaredIn = (response: Message): readonly Credential[] =>
  [...inHeaders(response), ...fieldsIn(textOf(response.body)).flatMap(declared)].filter(isNoMask)

/** A login may give its token any name, or none, so all that looks generated in its response counts. */
export function issuedBy(call: HttpRequest, response: Message, hasId: HasId): readonly Credential[] {
  const isNew = ([, value]: Credential): boolean => !call.url.includes(value) && !call.body.includes(value)
  if (!mayLogIn(call, hasId))
    return declaredIn(response)
      .filter(isNew)
      .filter(([, value]) => !hasId(value))
  const text = textOf(response.body)
  const whole = /^"?([^\s"{<[]+)"?\s*$/.exec(text)?.[1]
  const fields = [...fieldsIn(text), ...(whole === undefined ? [] : [[lastSegment(call) || 'token', whole] as const])]
  const found = fields.flatMap(([name, value]): readonly Credential[] =>
    namesCredential(name) && !mayIdentify(name) && value.length >= MIN_PLAIN_LENGTH && !isHarmless(name, value)
      ? [[name, value]]
      : distinctiveCredentialsIn(name, value).map(one => [name, one]),
  )
  return [...inHeaders(response), ...found].filter(isNew).filter(isNoMask)
}
