/** Validates `sinks` in a service's definition: the names of the tables, topics and endpoints, and their settings. */
import { WRONG_STATE } from '../../../checkers/sinks.ts'
import type { Refuse } from '../../../workloads/user/scripts/definition-problems.ts'
import { shownValue as shown } from '../../base/shown-value.ts'
import { parseSink } from '../../base/sink-name.ts'
import type { ServiceDefinition } from './definition.ts'
import { checkFields } from './unknown-fields.ts'

const ROLES = ['result', 'dead-letter', 'bookkeeping']
const DELIVERIES = ['exactly-once', 'at-least-once']
const ANOMALIES = ['handled-twice', 'never-handled', WRONG_STATE]
const ENDPOINT = /^(?:host [^\s/]+|[A-Z-]+ https?:\/\/[^\s?]+)$/
const TOPIC = /^[\w.-]{1,249}$/
const NAMES =
  "write 'table NAME', 'collection NAME', 'key PATTERN', 'topic NAME', 'host NAME' or 'POST http://HOST/PATH'"

export function checkSinks({ sinks = {}, redis }: ServiceDefinition, refuse: Refuse): void {
  if (typeof sinks !== 'object' || sinks === null || Array.isArray(sinks))
    refuse(`has sinks: ${shown(sinks)}`, "give settings by sink: { 'topic orders-dlq': { role: 'dead-letter' } }")
  for (const [entry, settings] of Object.entries(sinks)) {
    const { kind, name } = parseSink(entry)
    const isNamed = kind === 'call' ? ENDPOINT.test(name) : kind === 'topic' ? TOPIC.test(name) : name.trim() !== ''
    if (!isNamed) refuse(`has '${entry}' in \`sinks\`, which is not the name of a sink`, NAMES)
    if (kind === 'key' && redis === undefined) refuse(`has '${entry}' in \`sinks\`, but no Redis`, 'add `redis: true`')
    const where = ` for the sink '${entry}'`
    checkFields(settings, ['role', 'optional', 'ignore', 'delivery', 'allowed'], where, refuse)
    const { role = 'result', optional = false, ignore = [], delivery, allowed = [] } = settings
    if (!ROLES.includes(role)) refuse(`has role: ${shown(role)}${where}`, `one of: ${ROLES.join(', ')}`)
    if (typeof optional !== 'boolean') refuse(`has optional: ${shown(optional)}${where}`, 'true or false')
    if (!Array.isArray(ignore) || !ignore.every(column => typeof column === 'string' && column !== ''))
      refuse(`has ignore: ${shown(ignore)}${where}`, "a list of columns, such as ['attempts']")
    if (delivery !== undefined && !DELIVERIES.includes(delivery))
      refuse(`has delivery: ${shown(delivery)}${where}`, `one of: ${DELIVERIES.join(', ')}`)
    if (delivery !== undefined && kind !== 'topic')
      refuse(
        `has \`delivery\`${where}, which is not a topic`,
        "to accept repeats there, write allowed: ['handled-twice']",
      )
    if (!Array.isArray(allowed) || !allowed.every(anomaly => ANOMALIES.includes(anomaly)))
      refuse(`has allowed: ${shown(allowed)}${where}`, `a list of: ${ANOMALIES.join(', ')}`)
  }
}
