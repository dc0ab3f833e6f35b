/** Makes up values of the same shape as confidential ones, so that the code that parses or validates them works. */
import { isSecretName } from '../base/secrets/env-file.ts'

const URL_PARTS = /^([a-z][a-z\d+.-]*:\/\/)(?:[^/]*@)?([^/?#:]*)(:\d+)?([^?#]*)(\?)?/i
const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i
/** From this length a value may be a key, whose length matters. */
const MIN_KEY_LENGTH = 16

export function placeholderOf(name: string, value: string): string {
  // Calls to two addresses must stay apart, or a record would seem to be handled twice.
  const own = name
    .toLowerCase()
    .replace(/[^a-z\d]+/g, '-')
    .replace(/^-|-$/g, '')
  const [, scheme, host, port = '', path, query] = URL_PARTS.exec(value) ?? []
  if (scheme !== undefined) {
    const isLocal = /^(?:localhost|127\.0\.0\.1)$/.test(host!)
    const ownPath = path!.length > 1 ? `/${own}${path!.endsWith('/') ? '/' : ''}` : path
    return `${scheme}${isLocal ? host : `${own}.example`}${port}${ownPath}${query === undefined ? '' : '?key=secret'}`
  }
  const [, authorization] = /^(Bearer|Basic|Token) /i.exec(value) ?? []
  if (authorization !== undefined)
    return `${authorization} ${/^basic$/i.test(authorization) ? btoa('trial:secret') : 'secret'}`
  if (/^[^\s@]+@[^\s@]+\.[a-z]+$/i.test(value)) return `${own}@example.com`
  if (/^[\w.-]+:\d{2,5}$/.test(value)) return `${own}.example:${value.split(':')[1]}`
  if (/HOST(?:NAME)?$|DOMAIN$/i.test(name)) return `${own}.example`
  if (value.startsWith('/')) return `/${own}`
  if (/^[{[]/.test(value)) return value.startsWith('{') ? '{}' : '[]'
  if (UUID.test(value)) return '00000000-0000-4000-8000-000000000000'
  if (/^[+-]?\d+$/.test(value)) return value.replace(/\d/g, '9')
  // Two of them may be topics, which must stay apart.
  if (value.length < MIN_KEY_LENGTH) return isSecretName(name) ? 'secret' : own
  if (/^[\da-f]+$/i.test(value)) return 'a'.repeat(value.length)
  const [padding] = /={0,2}$/.exec(value)!
  return 'secret'.padEnd(value.length - padding.length, 'A') + padding
}
