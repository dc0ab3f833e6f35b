/**
 * Describes a random choice of a trial in words. The key in the choice log (src/simulator/kernel/choices.ts) names what
 * it affected, the value how.
 */
import { apiName } from '../../kafka/protocol/api-keys.ts'
import { CHUNK } from '../../simulator/api/network.ts'
import { count } from '../../base/text/words.ts'
import { INTERMITTENT_SITES, isIntermittentSite } from '../../config/intermittent-sites.ts'

/** API key under which packets without content are counted. */
const NO_API = 0x7f

export function describeChoice({ key, value }: { readonly key: string; readonly value: number }): string {
  const [purpose, where, what, nth] = splitKey(key)
  const [from, to] = where.split('>')
  switch (purpose) {
    case 'interleave':
      return `${where} is preempted for ${time(value)} at its ${ordinal(nth)} pause '${what}'`
    case 'force': {
      const [site = '', subject = ''] = what.split(':')
      if (!isIntermittentSite(site)) break
      const name = site === 'late-message' ? frameName(subject, nth) : subject
      return `${where} ${INTERMITTENT_SITES[site].action(value, name)} (buggify site ${site})`
    }
    case 'lossy':
      return `in the ${ordinal(nth)} power cut of ${where}, ${keptText(what, value)}`
  }
  const frame = to === undefined ? undefined : `${frameName(what, nth)} from ${from} to ${to}`
  switch (frame === undefined ? '' : purpose) {
    case 'delay':
      return `${frame} is ${time(value)} late`
    case 'break':
      return `the connection breaks at ${frame}, which ${value === 1 ? 'still arrives' : 'is lost'}`
    case 'lost':
      return `${frame} is lost with its connection, and all after it`
    case 'late':
      return `${frame} outlives its connection and is ${time(value)} late`
    case 'drop':
      return `${frame} never gets past the blocked link, nor does what follows it`
    default:
      return `choice ${key}`
  }
}

/**
 * The parts of a key: purpose, place, what is affected there (such as a path, which may contain colons), and its
 * ordinal number.
 */
function splitKey(key: string): readonly [string, string, string, string] {
  const parts = key.split(':')
  return [parts[0] ?? '', parts[1] ?? '', parts.slice(2, -1).join(':'), parts.length > 3 ? parts.at(-1)! : '']
}

/** The value counts the changes of a folder. For a file it counts bytes, but a truncation as one. */
function keptText(path: string, value: number): string {
  if (value === 0) return `all unsynced writes to ${path} are lost`
  if (path.endsWith('/')) return `${path} keeps only the first ${count(value, 'unsynced change')}`
  return `${path} keeps only about the first ${count(value, 'byte')} of its unsynced writes`
}

function frameName(api: string, nth: string): string {
  const apiKey = Number.parseInt(api, 10)
  if (apiKey === NO_API) return `the ${ordinal(nth)} handshake packet`
  // The bytes of other protocols than Kafka's may be a request, a response, or a part of either.
  if (apiKey === CHUNK) return `the ${ordinal(nth)} data packet`
  return `the ${ordinal(nth)} ${apiName(apiKey)} ${api.endsWith('.response') ? 'response' : 'request'}`
}

function time(us: number): string {
  return us < 1_000
    ? `${us} us`
    : us < 1_000_000
      ? `${Math.round(us / 100) / 10} ms`
      : `${Math.round(us / 10_000) / 100} s`
}

function ordinal(text: string): string {
  const tens = Number(text) % 100
  const ending = tens > 10 && tens < 14 ? 'th' : (['th', 'st', 'nd', 'rd'][tens % 10] ?? 'th')
  return `${text}${ending}`
}
