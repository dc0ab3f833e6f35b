/**
 * Turns the settings of a client into a `rd_kafka_conf_t`. The simulation encrypts nothing and accepts every login, so
 * the module has no OpenSSL, Kerberos or curl. A login that would need them becomes a simpler one.
 */
import type { CFunction } from '../module/functions.ts'
import { call, SCRATCH_BYTES, type Work } from '../machine/threads.ts'
import type { Library } from './library.ts'

export type Settings = Readonly<Record<string, unknown>>
type Entries = readonly (readonly [string, string])[]

const OF_SECURITY = /^(?:enable\.)?(?:ssl|sasl|https)[._]/
const MECHANISM = /^sasl\.mechanisms?$/
const OAUTH_METHOD = 'sasl.oauthbearer.method'

export const entriesOf = (settings: Settings): Entries =>
  Object.entries(settings).flatMap(([key, value]) => (typeof value === 'function' ? [] : [[key, String(value)]]))

/** TLS becomes plain text, and SCRAM becomes PLAIN. With Kerberos and OIDC, the client does not log in. */
export function withSimulatedSecurity(entries: Entries): Entries {
  const mechanism = entries.findLast(([key]) => MECHANISM.test(key))?.[1] ?? 'GSSAPI'
  const usesOidc = entries.some(([key, value]) => key === OAUTH_METHOD && value.toLowerCase() === 'oidc')
  const logsIn = mechanism !== 'GSSAPI' && !usesOidc
  return entries.flatMap(([key, value]) => {
    if (key === 'builtin.features' || (key === OAUTH_METHOD && usesOidc)) return []
    if (MECHANISM.test(key)) return logsIn ? [[key, value.replace(/^SCRAM-SHA-(?:256|512)$/, 'PLAIN')]] : []
    const protocol = key === 'security.protocol' ? /^(sasl_)?(?:ssl|plaintext)$/i.exec(value) : null
    if (protocol === null) return [[key, value]]
    return [[key, protocol[1] !== undefined && logsIn ? 'sasl_plaintext' : 'plaintext']]
  })
}

/** Returns librdkafka's message for the first setting that it refuses. */
function* apply(
  { memory, threads }: Library,
  set: CFunction,
  conf: number,
  entries: Entries,
): Work<string | undefined> {
  for (const [key, value] of entries) {
    if ((yield* call(set, conf, memory.string(key), memory.string(value), threads.scratch, SCRATCH_BYTES)) === 0)
      continue
    const problem = memory.text(threads.scratch)
    if (!OF_SECURITY.test(key) || !problem.includes('not supported in this build')) return problem
  }
  return undefined
}

/** Returns the configuration, or the message of an error. */
export function* newConf(library: Library, global: Entries, ofTopics: Entries | undefined): Work<number | string> {
  const { rd } = library
  const conf = yield* call(rd.conf_new)
  const problem = yield* apply(library, rd.conf_set, conf, withSimulatedSecurity(global))
  if (problem !== undefined || ofTopics === undefined) return problem ?? conf
  const topicConf = yield* call(rd.topic_conf_new)
  // As in the add-ons, this replaces the settings of topics that were among the global ones.
  yield* call(rd.conf_set_default_topic_conf, conf, topicConf)
  return (yield* apply(library, rd.topic_conf_set, topicConf, ofTopics)) ?? conf
}

export function* settingOf({ rd, memory, threads }: Library, conf: number, key: string): Work<string> {
  const sizeAt = threads.scratch
  const textAt = sizeAt + 4
  memory.setInt(sizeAt, SCRATCH_BYTES - 4)
  memory.setInt(textAt, 0)
  yield* call(rd.conf_get, conf, memory.string(key), textAt, sizeAt)
  return memory.text(textAt)
}
