/** Validates the names in `sinks` of a service's definition, and the settings that only some sinks can have. */
import { parseSink } from '../../base/names/sink-name.ts'
import type { ServiceDefinition } from './definition.ts'
import type { Refuse } from '../../definition/refusal.ts'

const ENDPOINT = /^(?:host [^\s/]+|[A-Z-]+ https?:\/\/[^\s?]+)$/
const TOPIC = /^[\w.-]{1,249}$/
const NAMES =
  "write 'table NAME', 'collection NAME', 'key PATTERN', 'file PATTERN', 'topic NAME', 'host NAME' or 'POST http://HOST/PATH'"

export function checkSinks({ sinks = {}, redis }: ServiceDefinition, refuse: Refuse): void {
  for (const [entry, { delivery }] of Object.entries(sinks)) {
    const { kind, name } = parseSink(entry)
    const isNamed = kind === 'call' ? ENDPOINT.test(name) : kind === 'topic' ? TOPIC.test(name) : name.trim() !== ''
    if (!isNamed) refuse(`has '${entry}' in \`sinks\`, which is not the name of a sink`, NAMES)
    if (kind === 'key' && redis === undefined) refuse(`has '${entry}' in \`sinks\`, but no Redis`, 'add `redis: true`')
    if (delivery !== undefined && kind !== 'topic')
      refuse(
        `has \`delivery\` for the sink '${entry}', which is not a topic`,
        "to accept repeats there, write allowed: ['handled-twice']",
      )
  }
}
