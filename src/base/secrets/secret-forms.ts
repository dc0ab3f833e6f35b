/** The texts by which a confidential value may show in output: the value, its parts, and their usual encodings. */
import { isWord } from './generated-parts.ts'

/** Shorter texts would match everywhere. */
export const MIN_LENGTH = 4
/** Encoded texts match within words, so they must be too long to stand there by coincidence. */
const MIN_ENCODED_LENGTH = 6

export const AUTHORIZATION = /^(Bearer|Basic|Token|Bot|ApiKey)\s+(\S+)$/i
/** Without a bound on the scheme, a long run of letters and digits would take quadratic time. */
export const URLS = /[a-z][a-z\d+.-]{0,63}:\/\/[^\s"',]+/gi

export interface SecretForm {
  readonly text: string
  /** It also counts within a word. */
  readonly isEmbedded: boolean
  /** It is from the path of a URL, and has only such words as many URLs have, as `/api/v1/` does. */
  readonly isOrdinaryPath?: boolean
}

export const formsOf = (value: string): readonly SecretForm[] =>
  secretPartsOf(value).flatMap(part => {
    const isOrdinaryPath = isOrdinaryPathOf(value, part)
    return encodingsOf(part).map(form => ({ ...form, isOrdinaryPath }))
  })

/** The text as it is, escaped and encoded. */
export const encodingsOf = (part: string): readonly SecretForm[] => [
  ...[...new Set(escapedForms(Buffer.from(part).toString()))].map(text => ({ text, isEmbedded: isRandom(part) })),
  ...binaryForms(part)
    .filter(({ length }) => length >= MIN_ENCODED_LENGTH)
    .map(text => ({ text, isEmbedded: true })),
]

/** The value, and its parts that are secrets by themselves, such as the password of a URL. Tokens count them. */
export const secretPartsOf = (value: string): readonly string[] =>
  [...new Set([value, value.trim(), ...partsOf(value)])].filter(({ length }) => length >= MIN_LENGTH)

/** An abbreviation, a year, or a word with a version, such as `sms`, `2027`, `oauth2` or `v1beta1`. */
export const SHORT_NAME = /^(?:[a-z]{0,4}|\d{1,4}|(?:v\d)?[a-z]{1,6}\d)$/

/** Tells whether `part` is the path of a URL in `value`, or a segment of it, and has only ordinary words. */
export function isOrdinaryPathOf(value: string, part: string): boolean {
  const isOfPath = (url: string): boolean => {
    const [, origin = '', path = '', rest = ''] = /^(.*?\/\/[^/?#]*)([^?#]*)(.*)$/s.exec(url) ?? []
    return path.includes(part) && (part.startsWith('/') || !`${origin} ${rest}`.includes(part))
  }
  const isOrdinary = (piece: string): boolean => SHORT_NAME.test(piece) || isWord(piece)
  const isOrdinarySegment = (segment: string): boolean =>
    SHORT_NAME.test(segment) || (!isRandom(segment) && segment.split(/[._-]/).every(isOrdinary))
  return (value.match(URLS) ?? []).some(isOfPath) && part.split('/').every(isOrdinarySegment)
}

/** Unlike a word, such as `services` in a path or `Server` in a connection string. */
export const isRandom = (text: string): boolean =>
  text.length >= 16 || (text.length >= 6 && /\d\D|\D\d|[a-z][A-Z]|[A-Z]{6}/.test(text))

function partsOf(value: string): readonly string[] {
  const [, scheme = '', credentials = ''] = AUTHORIZATION.exec(value) ?? []
  const login = /^basic$/i.test(scheme) ? Buffer.from(credentials, 'base64').toString() : value
  const urls = value.match(URLS) ?? []
  return [
    credentials,
    ...(/^[^\s:/]+:(?!\/\/)(\S*[^\s\d]\S*)$/.exec(login) ?? []),
    ...[...value.matchAll(/(?:password|pwd|secret|key|token)"?\s*[=:]\s*"?([^\s;,"&]+)/gi)].map(([, text]) => text!),
    ...urls.flatMap(partsOfUrl),
    // Lists, JSON, connection strings, and the lines of a key. The name in a reference is no secret.
    ...(urls[0] === value ? [] : value.split(/\\n|\$\{\w+(?::?-|\})|[\s;,=:"'{}[\]]+/).filter(isRandom)),
  ]
}

function partsOfUrl(text: string): readonly string[] {
  // Not every URL of a database is one for `URL`.
  const password = /\/\/[^/:]*:(.+)@/.exec(text)?.[1] ?? ''
  if (!URL.canParse(text)) return [password, decoded(password)]
  const { href, username, hostname, pathname, search, searchParams, hash } = new URL(text)
  const pieces = [username, ...pathname.split('/'), ...hostname.split('.').slice(0, -2), ...searchParams.values()]
  return [
    href,
    password,
    hash.slice(1),
    search.slice(1),
    /\.[a-z]+$/.test(hostname) ? hostname : '',
    pathname.lastIndexOf('/') > 0 ? pathname : '',
    ...pieces.filter(isRandom),
  ].flatMap(part => [part, decoded(part)])
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

export const inJson = (text: string): string => JSON.stringify(text).slice(1, -1)

const escapedForms = (text: string): readonly string[] => [
  text,
  encodeURIComponent(text),
  encodeURI(text),
  new URLSearchParams({ a: text }).toString().slice('a='.length),
  new URL(`a:?${text.replaceAll('#', '%23')}`).search.slice(1),
  inJson(text),
  inJson(inJson(text)),
  // As `console.log` shows it in an object, and as SQL quotes it.
  inJson(text).replaceAll('\\"', '"'),
  text.replaceAll("'", "''"),
]

/**
 * Hexadecimal and base64. Within a longer text, such as `user:password` of basic authentication, base64 has one of
 * three forms; the characters at their ends also depend on the neighbours.
 */
function binaryForms(text: string): readonly string[] {
  const bytes = Buffer.from(text)
  const shifted = [0, 1, 2].map(shift =>
    Buffer.concat([Buffer.alloc(shift), bytes])
      .toString('base64')
      .slice(Math.ceil((shift * 4) / 3), Math.floor(((shift + bytes.length) * 4) / 3)),
  )
  const base64 = [bytes.toString('base64'), ...shifted]
  return [
    bytes.toString('hex'),
    ...base64.flatMap(form => [form, encodeURIComponent(form), form.replaceAll('+', '-').replaceAll('/', '_')]),
  ]
}
