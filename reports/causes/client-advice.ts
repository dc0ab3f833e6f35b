/** Adds to the fix of a cause the settings of the client or framework that the service was seen to use. */
import { adviceFor, type ClientName, clientNamed, GOALS_OF_CAUSES } from '../../checkers/catalogue/client-settings.ts'
import { type Cause, MISTAKES } from '../../checkers/catalogue/mistakes.ts'
import { observedEvents } from '../story/observed-events.ts'
import type { DetectorContext } from './detector.ts'

/** The frameworks that catch the error of a handler and skip its record, each with its client. */
const FRAMEWORKS = [
  { name: 'Spring for Apache Kafka', client: "Kafka's Java client" },
  { name: 'FastStream', client: 'aiokafka' },
] as const

export function withClientAdvice(cause: Cause, context: DetectorContext): Cause {
  const possible = GOALS_OF_CAUSES[cause.code]
  // The settings belong to the usual fix, and would contradict one that the run has called for.
  if (possible === undefined || (cause.code === 'begins-at-end' && !cause.fix?.endsWith(MISTAKES[cause.code].fix)))
    return cause
  const client = clientOf(context)
  const advised = client ?? presumedClient(context)
  if (advised === undefined) return cause
  const isAboutSend = context.attempts.some(
    ({ kind, sink }) => kind === 'send' && (sink === cause.evidence.place || context.activity?.isReportedSink(sink)),
  )
  // The Java client and Spring commit only between two handlers, so it is enough that the handler awaits its send.
  const needsOnlySend = isAboutSend && cause.code === 'write-not-awaited' && client === "Kafka's Java client"
  const goals = possible.filter(goal =>
    goal === 'commit' ? !needsOnlySend : isAboutSend || (goal !== 'send' && goal !== 'idempotence'),
  )
  const ofFramework = FRAMEWORKS.filter(
    framework => cause.code === 'swallowed-error' && framework.client === client,
  ).flatMap(({ name }) => adviceFor(name, ['errors']))
  return {
    ...cause,
    fix: [cause.fix, ...adviceFor(advised, goals), ...ofFramework].join(' '),
    evidence: { ...cause.evidence, ...(client !== undefined && { client }) },
  }
}

/** Presumes kafkajs in the simulation, because the other client that runs there sends its name to the brokers. */
export const presumedClient = ({ isReal }: DetectorContext): ClientName | undefined =>
  isReal === true ? undefined : 'kafkajs'

/** Returns undefined if the client library is unknown, or if the programs of the service use different ones. */
function clientOf({ timeline, trace }: DetectorContext): ClientName | undefined {
  return clientNamed([
    ...observedEvents('service-names-client', 'note', timeline, trace).map(({ data }) => data.name),
    ...observedEvents('client-rebalance', 'group', timeline, trace).map(({ data }) => data.memberId),
  ])
}
