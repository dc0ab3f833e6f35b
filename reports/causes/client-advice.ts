/** Adds to the fix of a cause the settings of the client or framework that the service was seen to use. */
import { adviceFor, type ClientName, clientNamed, GOALS_OF_CAUSES } from '../../checkers/catalogue/client-settings.ts'
import type { Cause } from '../../checkers/catalogue/mistakes.ts'
import { factsOf } from '../story/user-facts.ts'
import type { Scene } from './scene.ts'

/** Each with its client, and with what it logs when it has caught the error of a handler and skips the record. */
const FRAMEWORKS = [
  { name: 'Spring for Apache Kafka', client: "Kafka's Java client", logs: /Backoff .* exhausted for / },
  { name: 'FastStream', client: 'aiokafka', logs: /File ".*[/\\]faststream[/\\]/ },
] as const

export function withClientAdvice(cause: Cause, scene: Scene): Cause {
  const possible = GOALS_OF_CAUSES[cause.code]
  if (possible === undefined) return cause
  const frameworks = cause.code === 'swallowed-error' && scene.isReal === true ? FRAMEWORKS : []
  const seen = frameworks.find(({ logs }) => hasLogged(logs, scene))?.name
  if (seen !== undefined) {
    const fix = [`The handler threw the error, and ${seen} dropped the record.`, ...adviceFor(seen, ['errors'])]
    return { ...cause, fix: fix.join(' '), evidence: { ...cause.evidence, framework: seen } }
  }
  const client = clientOf(scene)
  const advised = client ?? presumedClient(scene)
  if (advised === undefined) return cause
  const isAboutSend = scene.attempts.some(
    ({ kind, place }) => kind === 'send' && (place === cause.evidence.place || scene.told?.isInQuestion(place)),
  )
  const goals = possible.filter(goal => isAboutSend || (goal !== 'send' && goal !== 'idempotence'))
  const ofFramework = frameworks
    .filter(framework => framework.client === client)
    .flatMap(({ name }) => ['A framework may drop the record although you throw.', ...adviceFor(name, ['errors'])])
  return {
    ...cause,
    fix: [cause.fix, ...adviceFor(advised, goals), ...ofFramework].join(' '),
    evidence: { ...cause.evidence, ...(client !== undefined && { client }) },
  }
}

/** kafkajs does not name itself to brokers, unlike the other client that runs in the simulation. */
export const presumedClient = ({ isReal }: Scene): ClientName | undefined => (isReal === true ? undefined : 'kafkajs')

function hasLogged(pattern: RegExp, { timeline, trace, told }: Scene): boolean {
  const since = told?.reads[0]?.index ?? 0
  return factsOf('service-wrote', 'note', timeline, trace).some(one => one.index > since && pattern.test(one.data.line))
}

/** Undefined also if the programs of the service use different clients. */
function clientOf({ timeline, trace }: Scene): ClientName | undefined {
  return clientNamed([
    ...factsOf('service-names-client', 'note', timeline, trace).map(({ data }) => data.name),
    ...factsOf('client-rebalance', 'group', timeline, trace).map(({ data }) => data.memberId),
  ])
}
