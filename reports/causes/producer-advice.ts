/** Adds the producer setting that fixes a cause, in the syntax of the client library that sent the record. */
import { adviceFor, clientNamed } from '../../checkers/catalogue/client-settings.ts'
import type { Cause } from '../../checkers/catalogue/mistakes.ts'
import type { ProducerConfig } from '../../src/config/client.ts'
import type { BatchSend } from '../trace/timeline/batch-sends.ts'
import { presumedClient } from './client-advice.ts'
import type { DetectorContext } from './detector.ts'

/** The settings for this package's reference producer, which users configure in their workloads. */
const OWN_SETTINGS = {
  acks: { acks: -1 },
  idempotence: { enableIdempotence: true, acks: -1 },
} satisfies Record<string, Partial<ProducerConfig>>

export function withProducerAdvice(
  cause: Cause,
  goal: 'acks' | 'idempotence',
  send: BatchSend,
  context: DetectorContext,
): Cause {
  const extended = (client: string | undefined, sentences: readonly string[]): Cause => ({
    ...cause,
    fix: [cause.fix, ...sentences].join(' '),
    evidence: { ...cause.evidence, ...(client !== undefined && { client }) },
  })
  const events = context.timeline.events.filter(({ host }) => host === send.client)
  if (context.isReal !== true && !events.some(({ code }) => code === 'service-sent')) {
    const where = events.some(({ code }) => code === 'call-begun') ? 'context.producer()' : 'producerConfig'
    const settings = Object.entries(OWN_SETTINGS[goal]).map(([name, value]) => `\`${name}: ${value}\``)
    return extended(where, [`In \`${where}\`, set ${settings.join(' and ')}.`])
  }
  const names = events.flatMap(({ code, fields }) => (code === 'service-names-client' ? fields.name : []))
  // The writer of kafka-go sends no name, so the library is inferred from the member id of the same host's consumer.
  const members = events.flatMap(({ code, fields }) => (code === 'client-rebalance' ? fields.memberId : []))
  const client = clientNamed([...names, send.clientId]) ?? clientNamed(members)
  const advised = client ?? presumedClient(context)
  return extended(client, advised === undefined ? [] : adviceFor(advised, [goal]))
}
