/**
 * Finds warnings for the user in the recording of a run of real processes, whatever its verdict is: features that the
 * trial does not support, and secrets that the recording contains.
 */
import { distinctiveCredentialsIn } from '../../base/secrets/credentials.ts'
import { isDeclaredHarmless } from '../../base/secrets/secrets.ts'
import { listed } from '../../base/text/words.ts'
import type { Plan } from '../../plan/plan.ts'
import { NO_HTTP2 } from '../../service/hosting/process/calls.ts'
import type { RecordedEvent } from '../../service/hosting/process/events.ts'
import { IN_PATH, possibleTokensIn } from '../../service/hosting/secrets/http-credentials.ts'
import { projectSecrets } from '../../service/hosting/secrets/project-secrets.ts'
import type { CommandService } from '../../service/hosting/workload/command-workload.ts'

const eventsOf = ({ served }: Plan): readonly RecordedEvent[] =>
  [...served!.inputs].flatMap(input => (input[1] === 'service' ? [input[3] as RecordedEvent] : []))

/** Lists the unsupported features that the processes have used, such as HTTP/2. Later output may hide those lines. */
export const harnessLimitsHit = (plan: Plan): readonly string[] =>
  eventsOf(plan).some(event => event.kind === 'line' && event.text === NO_HTTP2) ? [NO_HTTP2] : []

/**
 * Warns of secrets in Kafka records and database statements. Those stay unmasked, since the service reads them back.
 */
export function secretsInData(plan: Plan, service: Pick<CommandService, 'definition' | 'folder'>): readonly string[] {
  const { settings, ofSamples, ofEnvironment } = projectSecrets(service.definition, service.folder)
  const data = Buffer.concat(
    eventsOf(plan).flatMap(event => (event.kind === 'data' ? Buffer.from(event.bytes, 'base64') : [])),
  )
  const sent = [
    ...settings.flatMap(({ name, value }) => distinctiveCredentialsIn(name, value).map(one => [name, one] as const)),
    ...[...ofSamples, ...ofEnvironment].map(({ name, value }) => [name, value] as const),
    // `tokensInUrls` warns of the others, which may be ids.
    ...eventsOf(plan).flatMap(({ credentials = [] }) => credentials.filter(([name]) => name !== IN_PATH)),
  ].filter(([, credential]) => data.includes(credential))
  if (sent.length === 0) return tokensInUrls(plan)
  const names = [...new Set(new Map(sent.map(([name, value]) => [value, name])).values())].join(', ')
  return [
    `the service has sent the secret of ${names} to Kafka or a database, ` +
      'so the recording in the run folder holds it. Share only the token and the report, or put a dummy into `env` or the sample',
    ...tokensInUrls(plan),
  ]
}

/** Warns of the possible tokens that `storedInputs` cannot mask. */
function tokensInUrls(plan: Plan): readonly string[] {
  const events = eventsOf(plan)
  const urls = events.flatMap(event => (event.kind === 'call' && event.status !== undefined ? event.url : []))
  const inUrls = new Set(urls.flatMap(possibleTokensIn).map(([, value]) => value))
  const held = events.flatMap(({ credentials = [], urlTokens = [] }) =>
    credentials.filter(
      ([name, value]) =>
        inUrls.has(value) && !urlTokens.includes(value) && !isDeclaredHarmless({ name, value, source: 'traffic' }),
    ),
  )
  if (held.length === 0) return []
  const names = [...new Set(held.map(([name]) => name))]
  return [
    'a part of a URL that may be a token is also in a record, a statement, a body, a file or the definition, so the recording ' +
      `in the run folder holds it. Share only the token and the report, or if it is an id, add ${listed(names.map(name => `'${name}'`))} to \`harmless\``,
  ]
}
