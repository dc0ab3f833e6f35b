/** Adds to the fix of a cause the settings of the client or framework that the service was seen to use. */
import { adviceFor, type ClientName, clientNamed, GOALS_OF_CAUSES } from '../../checkers/catalogue/client-settings.ts'
import type { Cause } from '../../checkers/catalogue/mistakes.ts'
import { factsOf } from '../story/user-facts.ts'
import type { Scene } from './scene.ts'

/** The frameworks that catch the error of a handler and skip its record, each with its client. */
const FRAMEWORKS = [
  { name: 'Spring for Apache Kafka', client: "Kafka's Java client" },
  { name: 'FastStream', client: 'aiokafka' },
] as const

export function withClientAdvice(cause: Cause, scene: Scene): Cause {
  const possible = GOALS_OF_CAUSES[cause.code]
  if (possible === undefined) return cause
  const client = clientOf(scene)
  const advised = client ?? presumedClient(scene)
  if (advised === undefined) return cause
  const isAboutSend = scene.attempts.some(
    ({ kind, place }) => kind === 'send' && (place === cause.evidence.place || scene.told?.isInQuestion(place)),
  )
  const goals = possible.filter(goal => isAboutSend || (goal !== 'send' && goal !== 'idempotence'))
  const ofFramework = FRAMEWORKS.filter(
    framework => cause.code === 'swallowed-error' && framework.client === client,
  ).flatMap(({ name }) => ['A framework may drop the record although you throw.', ...adviceFor(name, ['errors'])])
  return {
    ...cause,
    fix: [cause.fix, ...adviceFor(advised, goals), ...ofFramework].join(' '),
    evidence: { ...cause.evidence, ...(client !== undefined && { client }) },
  }
}

/** kafkajs does not name itself to brokers, unlike the other client that runs in the simulation. */
export const presumedClient = ({ isReal }: Scene): ClientName | undefined => (isReal === true ? undefined : 'kafkajs')

/** Undefined also if the programs of the service use different clients. */
function clientOf({ timeline, trace }: Scene): ClientName | undefined {
  return clientNamed([
    ...factsOf('service-names-client', 'note', timeline, trace).map(({ data }) => data.name),
    ...factsOf('client-rebalance', 'group', timeline, trace).map(({ data }) => data.memberId),
  ])
}
