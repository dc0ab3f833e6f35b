/**
 * Makes up the values that `trial init` writes into a config in place of confidential values. A placeholder has the
 * shape of the real value, so that the service can still parse and validate it.
 */
import { isSecretName } from '../base/secrets/env-file.ts'

const URL_PARTS = /^([a-z][a-z\d+.-]*:\/\/)(?:[^/]*@)?([^/?#:]*)(:\d+)?([^?#]*)(\?)?/i
const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i
/** A value of at least this length may be a cryptographic key, so its placeholder keeps the length. */
const MIN_KEY_LENGTH = 16

export function placeholderOf(name: string, value: string): string {
  // Placeholders contain the variable's name. If two addresses became equal, a record would seem to be handled twice.
  const slug = name
    .toLowerCase()
    .replace(/[^a-z\d]+/g, '-')
    .replace(/^-|-$/g, '')
  const [, scheme, host, port = '', path, query] = URL_PARTS.exec(value) ?? []
  if (scheme !== undefined) {
    const isLocal = /^(?:localhost|127\.0\.0\.1)$/.test(host!)
    const newPath = path!.length > 1 ? `/${slug}${path!.endsWith('/') ? '/' : ''}` : path
    return `${scheme}${isLocal ? host : `${slug}.example`}${port}${newPath}${query === undefined ? '' : '?key=secret'}`
  }
  const [, authorization] = /^(Bearer|Basic|Token) /i.exec(value) ?? []
  if (authorization !== undefined)
    return `${authorization} ${/^basic$/i.test(authorization) ? btoa('trial:secret') : 'secret'}`
  if (/^[^\s@]+@[^\s@]+\.[a-z]+$/i.test(value)) return `${slug}@example.com`
  if (/^[\w.-]+:\d{2,5}$/.test(value)) return `${slug}.example:${value.split(':')[1]}`
  if (/HOST(?:NAME)?$|DOMAIN$/i.test(name)) return `${slug}.example`
  if (value.startsWith('/')) return `/${slug}`
  if (/^[{[]/.test(value)) return value.startsWith('{') ? '{}' : '[]'
  if (UUID.test(value)) return '00000000-0000-4000-8000-000000000000'
  if (/^[+-]?\d+$/.test(value)) return value.replace(/\d/g, '9')
  // Short values may be topic names, which must stay distinct.
  if (value.length < MIN_KEY_LENGTH) return isSecretName(name) ? 'secret' : slug
  if (/^[\da-f]+$/i.test(value)) return 'a'.repeat(value.length)
  const [padding] = /={0,2}$/.exec(value)!
  return 'secret'.padEnd(value.length - padding.length, 'A') + padding
}
